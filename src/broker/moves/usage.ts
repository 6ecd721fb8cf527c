/** Queries all partition leaders for the size and traffic of their partitions. */

import { json, noBody, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { MonotonicClock } from '../../host/host';
import type { PartitionRegistry } from '../../partition/hosted/partitions';

export interface Usage {
  readonly sizeBytes: number;
  readonly bytesPerSecond: number;
}

export interface UsageSurveyOptions {
  readonly clock: MonotonicClock;
  readonly peers: Peers;
  readonly registry: Pick<PartitionRegistry, 'all'>;
}

/** Partition, leader epoch, size, and the bytes that clients have written to and read from this replica. */
type Row = readonly [name: string, leaderEpoch: number, sizeBytes: number, trafficBytes: number];

interface Sample extends Usage {
  readonly leaderEpoch: number;
  readonly trafficBytes: number;
  readonly atMs: number;
}

/** Returns the size and the traffic of the partitions that the receiver leads. */
const usageCall = peerCall({
  name: 'balance.usage',
  request: noBody,
  response: json<readonly Row[]>(),
});

const RESPONSE_MS = 1_000;
/** Traffic is averaged over about this time, so that a burst moves nothing. */
const MEMORY_MS = 300_000;

const nameOf = (topicId: string, index: number): string => `${topicId}/${index}`;

export class UsageSurvey {
  readonly #options: UsageSurveyOptions;
  readonly #samples = new Map<string, Sample>();

  constructor(options: UsageSurveyOptions) {
    this.#options = options;
    usageCall.handle(options.peers, (_request, respond) => respond(this.#ownRows()));
  }

  /** `usageOf` has nothing for a partition whose leader has not responded. */
  request(done: (usageOf: (topicId: string, index: number) => Usage | undefined) => void): void {
    const { clock, peers } = this.#options;
    const requestedMs = clock.nowMs();
    for (const [name, { atMs }] of this.#samples)
      if (requestedMs - atMs > MEMORY_MS) this.#samples.delete(name);
    const others = [...peers.peers()].filter(({ isHeard }) => isHeard);
    let missing = others.length + 1;
    const take = (rows: readonly Row[]): void => {
      for (const row of rows) this.#note(row, requestedMs);
      if (--missing > 0) return;
      done((topicId, index) => {
        const sample = this.#samples.get(nameOf(topicId, index));
        return sample?.atMs === requestedMs ? sample : undefined;
      });
    };
    for (const { identity } of others) {
      usageCall.send(peers, identity.nodeId, null, RESPONSE_MS, (_error, rows) => take(rows ?? []));
    }
    take(this.#ownRows());
  }

  #ownRows(): Row[] {
    return [...this.#options.registry.all()]
      .filter(({ isLeader }) => isLeader)
      .map(({ topicId, index, leaderEpoch, sizeBytes, traffic }) => [
        nameOf(topicId, index),
        leaderEpoch,
        sizeBytes,
        traffic.bytesIn + traffic.bytesOut,
      ]);
  }

  #note([name, leaderEpoch, sizeBytes, trafficBytes]: Row, atMs: number): void {
    const before = this.#samples.get(name);
    let bytesPerSecond = before?.bytesPerSecond ?? 0;
    // Each leader has its own counters.
    if (before?.leaderEpoch === leaderEpoch && atMs > before.atMs) {
      const elapsedMs = atMs - before.atMs;
      const recent = (1000 * (trafficBytes - before.trafficBytes)) / elapsedMs;
      bytesPerSecond += (recent - bytesPerSecond) * (1 - Math.exp(-elapsedMs / MEMORY_MS));
    }
    this.#samples.set(name, { leaderEpoch, sizeBytes, trafficBytes, bytesPerSecond, atMs });
  }
}
