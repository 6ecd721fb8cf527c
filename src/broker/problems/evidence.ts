/** What all brokers know about some clients. An observer asks for it only when it has a suspicion. */
import { apiByKey } from '../../../protocol';
import { json, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { BrokerServices } from '../../handlers/common/handler';
import type { ClientActivity } from '../../telemetry/client-activity';
import type { ProblemClient } from '../../telemetry/problem';
import { allConnections, clientOf, isOwnClient } from './clients';

export interface EvidenceQuery {
  readonly topics?: readonly string[];
  readonly addresses?: readonly string[];
  readonly clientIds?: readonly (string | null)[];
}

export interface Reader extends ProblemClient {
  readonly topic: string;
  readonly bytes: number;
  readonly isConnected: boolean;
  readonly readsCommitted: boolean;
  /** It has received the records at this offset `count` times in a row. */
  readonly repeated?: { readonly index: number; readonly offset: number; readonly count: number };
}

/** A consumer has just learned that its group has no offsets for these partitions, which may be none. */
export interface FreshStart extends ProblemClient {
  readonly group: string;
  readonly topic: string;
  readonly partitions: readonly number[];
  /** The group has committed for the topic since. */
  readonly hasCommitted?: boolean;
}

export interface Evidence {
  /** Of the topics in the query. */
  readonly readers: readonly Reader[];
  readonly starts: readonly FreshStart[];
  /** `readers` is complete: the list is below its limit, and the broker has tracked every client. */
  readonly hasAllReaders?: boolean;
  /** The addresses of the query from which a client has got beyond the bootstrap, each with the listener. */
  readonly reached: readonly (readonly [address: string, listener: string])[];
  /** The clients with an id of the query whose requests have just failed. */
  readonly failing: readonly ProblemClient[];
  /** Every broker has responded. */
  readonly isComplete: boolean;
}

/** Asks a broker which clients read some topics, which have just had errors, and whether clients from some addresses have reached it. */
const evidenceCall = peerCall({
  name: 'clients.evidence',
  request: json<EvidenceQuery>(),
  response: json<Evidence>(),
});

const RESPONSE_MS = 2_000;
const READERS_MAX = 500;
/** A fetch may wait this long, and a consumer may have ended a moment ago. */
const READ_RECENTLY_MS = 30_000;
/** Longer than the backoff of a client that retries. */
const FAILED_RECENTLY_MS = 5_000;
/** Clients may send these to a bootstrap server. */
const BOOTSTRAP_REQUESTS =
  /^(?:ApiVersions|Sasl|Metadata|FindCoordinator|InitProducerId|DescribeCluster)|Telemetry/;

const isBeyondBootstrap = ({ clientId, reads, requests, writes }: ClientActivity): boolean =>
  (reads ?? writes) !== null ||
  (!isOwnClient(clientId) &&
    requests.some((count, key) => count > 0 && !BOOTSTRAP_REQUESTS.test(apiByKey(key)!.name)));

export class EvidenceSource {
  constructor(
    private readonly broker: () => BrokerServices,
    private readonly peers: Peers | null,
    private readonly positions: Pick<Evidence, 'starts'>,
  ) {
    evidenceCall.handle(peers, (query, respond) => respond(this.#local(query)));
  }

  gather(query: EvidenceQuery, done: (evidence: Evidence) => void): void {
    const { metadata, nodeId } = this.broker();
    const parts = [this.#local(query)];
    const others = [...metadata.image.nodes.keys()].filter((id) => id !== nodeId);
    if (this.peers === null || others.length === 0) return done(parts[0]!);
    const send = evidenceCall.prepare(this.peers, query, RESPONSE_MS);
    let pending = others.length;
    for (const id of others)
      send(id, (_error, part) => {
        if (part !== null) parts.push(part);
        if (--pending > 0) return;
        done({
          readers: parts.flatMap(({ readers }) => readers),
          starts: parts.flatMap(({ starts }) => starts),
          hasAllReaders: parts.every(({ hasAllReaders }) => hasAllReaders),
          reached: parts.flatMap(({ reached }) => reached),
          failing: parts.flatMap(({ failing }) => failing),
          isComplete: parts.length > others.length,
        });
      });
  }

  #local(query: EvidenceQuery): Evidence {
    const { counters, host } = this.broker();
    const [topics, addresses] = [new Set(query.topics), new Set(query.addresses)];
    const clientIds = new Set(query.clientIds);
    const nowMs = host.monotonic.nowMs();
    const sinceMs = nowMs - READ_RECENTLY_MS;
    const failing: ProblemClient[] = [];
    const readers: Reader[] = [];
    const reached = new Map<string, readonly [string, string]>();
    for (const [activity, { info }] of allConnections(counters.clients)) {
      const { listenerName, remoteAddress } = info;
      const key = addresses.has(remoteAddress) ? `${remoteAddress} ${listenerName}` : null;
      if (key !== null && !reached.has(key) && isBeyondBootstrap(activity))
        reached.set(key, [remoteAddress, listenerName]);
      if (nowMs - activity.failedAtMs < FAILED_RECENTLY_MS && failing.length < READERS_MAX) {
        const client = clientOf(info, activity);
        if (clientIds.has(client.clientId)) failing.push(client);
      }
      if (topics.size === 0 || activity.reads === null || activity.atMs < sinceMs) continue;
      const isConnected = counters.clients.open.has(activity);
      for (const [topic, { bytes, repeatCount, sampledIndex, sampledOffset }] of activity.reads) {
        if (!topics.has(topic) || readers.length >= READERS_MAX) continue;
        const { readsCommitted } = activity;
        const repeated = { index: sampledIndex, offset: sampledOffset, count: repeatCount };
        readers.push({ ...clientOf(info, activity), topic, bytes, isConnected, readsCommitted, repeated });
      }
    }
    const starts = this.positions.starts.filter(({ topic }) => topics.has(topic));
    const hasAllReaders = readers.length < READERS_MAX && counters.clients.untracked.atMs === 0;
    return {
      readers,
      hasAllReaders,
      starts,
      reached: [...reached.values()],
      failing,
      isComplete: true,
    };
  }
}
