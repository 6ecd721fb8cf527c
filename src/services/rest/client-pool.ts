/** One client for all short requests of a caller, so that they share connections and record batches. */

import type { Cluster } from '../../client/cluster';
import { BatchingProducer } from '../../client/produce/batching-producer';
import { brokerCaller, type Caller } from '../../security/principal';
import type { RestContext } from './context';
import { TopicFramings } from './framings';

export interface PooledClient {
  readonly cluster: Cluster;
  readonly producer: BatchingProducer;
}

interface Entry extends PooledClient {
  users: number;
  readonly timer: NodeJS.Timeout;
}

/** Quotas by client id apply to this one. */
const CLIENT_ID = 'pyralog-rest';
const IDLE_MS = 60_000;
/** More exist only while they are in use, which the limit on connections bounds. */
const CLIENTS_MAX = 128;

export const newClient = (context: RestContext, caller: Caller): Cluster =>
  context.clientFor(caller, { clientId: CLIENT_ID, timeoutMs: context.settings.brokerTimeoutMs });

export class ClientPool {
  readonly framings = new TopicFramings();
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>();
  #isClosed = false;

  constructor(private readonly context: RestContext) {}

  /** Not for long polls, which would delay the caller's other requests. */
  async use<T>(caller: Caller, work: (client: PooledClient) => Promise<T>): Promise<T> {
    const { clientAddress, principal } = caller;
    // No user gets the broker's own client, whatever the user's name is.
    const key = JSON.stringify([caller === brokerCaller, principal.type, principal.name, clientAddress]);
    const entry = this.#entries.get(key) ?? this.#create(key, caller);
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    entry.users++;
    if (this.#isClosed) this.close();
    try {
      return await work(entry);
    } finally {
      entry.users--;
      entry.timer.refresh();
      for (const oldest of this.#entries.keys()) {
        if (this.#entries.size <= CLIENTS_MAX) break;
        this.#removeIfIdle(oldest);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const key of this.#entries.keys()) this.#remove(key);
  }

  #create(key: string, caller: Caller): Entry {
    const cluster = newClient(this.context, caller);
    // Frees the connections of a caller that has gone.
    const timer = setTimeout(() => this.#removeIfIdle(key), IDLE_MS).unref();
    return { cluster, producer: new BatchingProducer(cluster), users: 0, timer };
  }

  #removeIfIdle(key: string): void {
    if (this.#entries.get(key)?.users === 0) this.#remove(key);
  }

  #remove(key: string): void {
    const { cluster, timer } = this.#entries.get(key)!;
    this.#entries.delete(key);
    clearTimeout(timer);
    cluster.destroy();
  }
}
