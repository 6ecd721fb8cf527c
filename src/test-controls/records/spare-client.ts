/** Keeps one client between commands, because connecting costs more than sending or reading a record. */
import type { RunningBroker } from '../../broker/broker';
import type { Cluster } from '../../client/cluster';
import { controlClient, isRunning, runningOf } from '../common/control-client';
import type { Operations } from '../live/operations';

export interface BorrowedClient {
  readonly cluster: Cluster;
  readonly broker: RunningBroker;
  /** Call once, when no request is pending. The client is kept only after a success. */
  release(hasSucceeded: boolean): void;
}

export class SpareClient {
  /** `madeFor` has the metadata image and the running brokers, on which the client's cached view depends. */
  #spare: { readonly cluster: Cluster; readonly madeFor: readonly object[] } | null = null;

  constructor(
    private readonly operations: Operations,
    private readonly timeoutMs: number,
  ) {}

  /** @throws TestControlError  if every node is stopped */
  borrow(): BorrowedClient {
    const brokers = runningOf(this.operations.brokers());
    const madeFor = this.#current();
    this.dropIfStale();
    const cluster = this.#spare?.cluster ?? controlClient(brokers, this.timeoutMs);
    this.#spare = null;
    const release = (hasSucceeded: boolean): void => {
      this.#drop();
      if (hasSucceeded) this.#spare = { cluster, madeFor };
      else cluster.destroy();
    };
    return { cluster, broker: brokers[0]!, release };
  }

  /** The client refers to its brokers, and would keep the data of stopped ones in memory. */
  dropIfStale(): void {
    const madeFor = this.#spare?.madeFor ?? [];
    const current = this.#current();
    if (madeFor.length !== current.length || madeFor.some((one, index) => one !== current[index]))
      this.#drop();
  }

  #current(): readonly object[] {
    return [this.operations.metadata.image, ...this.operations.brokers().filter(isRunning)];
  }

  #drop(): void {
    this.#spare?.cluster.destroy();
    this.#spare = null;
  }
}
