/** What clients of replicated partitions were told or shown: it must stay so after every fault. */
import assert from 'node:assert/strict';
import { batchPositions, recordsOf } from '../../../protocol/batch';
import type { FetchOutcome } from '../../../src/partition/types';
import type { PartitionCluster } from '../../support/partition-cluster';

export class PartitionLedger {
  electionCount = 0;
  readonly #cluster: PartitionCluster;
  /** Word at each offset, by partition, as any reader saw it. */
  readonly #seen: readonly Map<number, string>[];
  /** Words that were acknowledged, with their offsets. */
  readonly #acknowledged: readonly Map<string, number>[];
  /** Epoch to leader, by partition: an epoch has one leader. */
  readonly #leaders: readonly Map<number, number>[];

  constructor(cluster: PartitionCluster, partitionCount: number) {
    this.#cluster = cluster;
    const perPartition = <T>(make: () => T): T[] => Array.from({ length: partitionCount }, make);
    this.#seen = perPartition(() => new Map());
    this.#acknowledged = perPartition(() => new Map());
    this.#leaders = perPartition(() => new Map());
  }

  acknowledge(partition: number, baseOffset: number, words: readonly string[]): void {
    for (const [at, word] of words.entries()) {
      this.#acknowledged[partition]!.set(word, baseOffset + at);
      this.#see(partition, baseOffset + at, word);
    }
  }

  /** Records the result of a read. */
  seeAll(partition: number, { buffers }: FetchOutcome): void {
    for (const buffer of buffers) {
      for (const at of batchPositions(buffer)) {
        for (const { offset, value } of recordsOf(buffer, at)) this.#see(partition, offset, `${value}`);
      }
    }
  }

  /** A word that was visible once must stay at its offset. */
  #see(partition: number, offset: number, word: string): void {
    const seen = this.#seen[partition]!;
    const before = seen.get(offset);
    assert(
      before === undefined || before === word,
      `${partition}: offset ${offset} was ${before} and is ${word}`,
    );
    seen.set(offset, word);
  }

  checkLeaders(): void {
    for (const { partitions } of this.#cluster.nodes) {
      for (const { index, isLeader, leaderEpoch, leaderId, membership } of partitions?.all() ?? []) {
        if (membership.isFenced) assert.fail(this.#cluster.lines.find((line) => line.includes('is fenced')));
        if (!isLeader) continue;
        const leaders = this.#leaders[index]!;
        if (!leaders.has(leaderEpoch)) this.electionCount++;
        const before = leaders.get(leaderEpoch) ?? leaderId;
        assert.equal(
          before,
          leaderId,
          `one-leader: two leaders of partition ${index} in epoch ${leaderEpoch}`,
        );
        leaders.set(leaderEpoch, leaderId);
      }
    }
  }

  /** After everything has healed: all replicas are equal and contain each acknowledged word once. */
  checkLogs(): void {
    for (const [index, acknowledged] of this.#acknowledged.entries()) {
      const leader = this.#cluster.leader(index)!;
      const logs = leader.replicas.map((id) => this.#cluster.committed(id, index));
      for (const log of logs) assert.equal(log, logs[0], `partition ${index}: replicas differ`);
      const locations = new Map<string, number>();
      for (const word of logs[0] === '' ? [] : logs[0]!.split(' ')) {
        const [offset, value] = word.split(':') as [string, string];
        assert(!locations.has(value), `partition ${index}: ${value} is there twice`);
        locations.set(value, Number(offset));
        this.#see(index, Number(offset), value);
      }
      for (const [value, offset] of acknowledged) {
        if (offset < leader.startOffset) continue;
        assert.equal(
          locations.get(value),
          offset,
          `partition ${index}: ${value} was acknowledged at ${offset}`,
        );
      }
    }
  }
}
