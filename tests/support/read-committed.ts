import assert from 'node:assert/strict';
import { logRanges, partitionName, type TopicPartition } from '../../src/client/admin/offsets';
import type { Cluster } from '../../src/client/cluster';
import { Reader } from '../../src/client/consume/reader';

export interface TextRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

/** Waits for the markers of the transactions that have ended. */
export async function readCommitted(cluster: Cluster, { partition, topic }: TopicPartition) {
  const range = (await logRanges(cluster, [{ topic, partition }]))[0]!;
  const reader = new Reader(cluster, [{ ...range, offset: range.startOffset }], {
    isolation: 'read_committed',
    waitMs: 20,
  });
  const records: TextRecord[] = [];
  const deadlineMs = performance.now() + cluster.timeoutMs;
  while (!reader.isAtEnd) {
    assert(performance.now() < deadlineMs, `a transaction stays open in ${partitionName(range)}`);
    for (const { key, offset, value } of await reader.poll())
      records.push({ offset, key: String(key), value: value && String(value) });
  }
  return { ...range, records };
}
