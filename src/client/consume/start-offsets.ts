/** Finds where a consumer starts in partitions for which its group has no offset. */
import {
  availableOffsets,
  earliestTimestamp,
  latestTimestamp,
  logRanges,
  type Offsets,
  offsetsByKey,
  offsetsForTimestamp,
  partitionKey,
  type TopicPartition,
} from '../admin/offsets';
import { locate, type Target } from '../admin/points';
import type { Cluster } from '../cluster';
import type { PartitionOffset } from './assignment';

export type Start = 'earliest' | 'latest' | Target;

export const targetOf = (start: Start): Target =>
  start === 'earliest' ? { kind: 'start', plus: 0 } : start === 'latest' ? { kind: 'end', minus: 0 } : start;

/** Leaves out the partitions whose offset must be looked up and that have no leader. */
export async function startsOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  start: Start,
  lookUp = availableOffsets,
): Promise<readonly PartitionOffset[]> {
  const found = await offsetsOf(cluster, partitions, targetOf(start), lookUp);
  return partitions.flatMap(({ partition, topic }) => {
    const offset = found.get(partitionKey({ topic, partition }));
    return offset === undefined ? [] : { topic, partition, offset };
  });
}

async function offsetsOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  target: Target,
  lookUp: typeof availableOffsets,
): Promise<Offsets> {
  // An explicit offset stays as it is, so that the fetch reports one that is after the end.
  if (target.kind === 'offset') return new Map(partitions.map((one) => [partitionKey(one), target.offset]));
  if (target.kind === 'offsets') return target.offsets;
  if (target.kind === 'start' && target.plus === 0) return lookUp(cluster, partitions, earliestTimestamp);
  if (target.kind === 'end' && target.minus === 0) return lookUp(cluster, partitions, latestTimestamp);
  return offsetsByKey(await locate(cluster, await logRanges(cluster, partitions, lookUp), target));
}

/** The offsets for a timestamp or one of the two ends. A partition without such a record has its end offset. */
export function offsetsAt(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestampMs: number,
): Promise<readonly PartitionOffset[]> {
  const end = timestampMs === earliestTimestamp ? 'earliest' : 'latest';
  return startsOf(
    cluster,
    partitions,
    timestampMs < 0 ? end : { kind: 'time', timestampMs },
    offsetsForTimestamp,
  );
}
