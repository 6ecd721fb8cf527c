/** Offsets of many partitions at once, by `topic partition`. */
import { ErrorCode } from '../../../../protocol';
import type { Cluster } from '../../../client/cluster';
import { RefusedError } from '../../../client/errors';
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../client/offsets';
import type { Partition } from './options';

export type Offsets = ReadonlyMap<string, number>;

export const keyOf = ({ partition, topic }: Partition): string => `${topic} ${partition}`;

/** Partitions that are gone or have no leader are left out. */
export async function endOffsets(cluster: Cluster, partitions: readonly Partition[]): Promise<Offsets> {
  const offsets = new Map<string, number>();
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  if (names.length === 0) return offsets;
  const { topics } = await cluster.describe(names);
  for (const topic of topics) {
    const led = topic.partitions.filter(
      ({ index, leaderId }) =>
        leaderId >= 0 && partitions.some((one) => one.topic === topic.name && one.partition === index),
    );
    if (topic.errorCode !== ErrorCode.NONE || led.length === 0) continue;
    const indexes = led.map(({ index }) => index);
    for (const [index, offset] of await listOffsets(cluster, topic, latestTimestamp, indexes))
      offsets.set(keyOf({ topic: topic.name, partition: index }), offset);
  }
  return offsets;
}

/**
 * -1 where no record is that late.
 *
 * @throws RefusedError  for partitions that do not exist
 */
export async function offsetsOf(
  cluster: Cluster,
  partitions: readonly Partition[],
  timestamp: number,
): Promise<Offsets> {
  const offsets = new Map<string, number>();
  for (const name of new Set(partitions.map(({ topic }) => topic))) {
    const topic = await cluster.topic(name);
    const indexes = partitions.filter((one) => one.topic === name).map(({ partition }) => partition);
    const missing = indexes.filter((index) => !topic.partitions.some((one) => one.index === index));
    if (missing.length > 0)
      throw new RefusedError(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        `Topic ${name}`,
        `The partitions "${missing.map((index) => `${name}-${index}`).join(',')}" do not exist`,
      );
    for (const [index, offset] of await listOffsets(cluster, topic, timestamp, indexes))
      offsets.set(keyOf({ topic: name, partition: index }), offset);
  }
  return offsets;
}

export const startsOf = (cluster: Cluster, partitions: readonly Partition[]): Promise<Offsets> =>
  offsetsOf(cluster, partitions, earliestTimestamp);

export const endsOf = (cluster: Cluster, partitions: readonly Partition[]): Promise<Offsets> =>
  offsetsOf(cluster, partitions, latestTimestamp);
