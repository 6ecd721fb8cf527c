/** What consumers must find in the cluster. A backup or an export keeps a copy of it. */
import assert from 'node:assert/strict';
import { committedOffsets } from '../../../src/client/admin/groups';
import { logRanges, partitionName, type TopicPartition } from '../../../src/client/admin/offsets';
import type { Cluster } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';

export const GROUP = 'readers';

export interface ModelRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

export interface ModelPartition extends TopicPartition {
  readonly isCompacted: boolean;
  startOffset: number;
  /** Committed, and in the order of their offsets. */
  records: ModelRecord[];
  groupOffset?: number;
}

export interface Model {
  partitions: ModelPartition[];
  /** The subject of each schema id. */
  readonly schemas: Map<number, string>;
}

/** Waits for the markers of the transactions that have ended. */
export async function readCommitted(cluster: Cluster, { partition, topic }: TopicPartition) {
  const range = (await logRanges(cluster, [{ topic, partition }]))[0]!;
  const reader = new Reader(cluster, [{ ...range, offset: range.startOffset }], {
    isolation: 'read_committed',
    waitMs: 20,
  });
  const records: ModelRecord[] = [];
  const deadlineMs = performance.now() + cluster.timeoutMs;
  while (!reader.isAtEnd) {
    assert(performance.now() < deadlineMs, `a transaction stays open in ${partitionName(range)}`);
    for (const { key, offset, value } of await reader.poll())
      records.push({ offset, key: String(key), value: value && String(value) });
  }
  return { ...range, records };
}

const lastValues = (records: readonly ModelRecord[]): Set<ModelRecord> =>
  new Set([...new Map(records.map((one) => [one.key, one])).values()].filter(({ value }) => value !== null));

export async function compare(model: Model, cluster: Cluster, registryUrl: string): Promise<void> {
  const served = (await cluster.describe(null)).topics
    .filter(({ name }) => !name.startsWith('_'))
    .flatMap(({ name, partitions }) => partitions.map(({ index }) => `${name}-${index}`));
  assert.deepEqual(served.sort(), model.partitions.map(partitionName).sort());
  const offsets = new Map(
    (await committedOffsets(cluster, GROUP)).map((one) => [partitionName(one), one.offset]),
  );
  for (const expected of model.partitions) {
    const name = partitionName(expected);
    const view = ({ records, startOffset }: Pick<ModelPartition, 'records' | 'startOffset'>) =>
      expected.isCompacted ? { name, values: lastValues(records) } : { name, records, startOffset };
    assert.deepEqual(view(await readCommitted(cluster, expected)), view(expected));
    assert.deepEqual([name, offsets.get(name)], [name, expected.groupOffset]);
  }
  const schemas = (await (await fetch(`${registryUrl}/schemas`)).json()) as { id: number; subject: string }[];
  assert.deepEqual(new Map(schemas.map(({ id, subject }) => [id, subject])), model.schemas);
}
