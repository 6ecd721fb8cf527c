/** Offsets of partitions: the earliest, the latest, or by timestamp. */
import { ErrorCode, type Int64, ListOffsetsRequest, ListOffsetsResponse } from '../../../protocol';
import type { Cluster, Topic } from '../cluster';
import { check, ResponseError } from '../errors';

const exchange = { request: ListOffsetsRequest, response: ListOffsetsResponse };

export const earliestTimestamp = -2;
export const latestTimestamp = -1;

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Offsets by `partitionKey`. */
export type Offsets = ReadonlyMap<string, number>;

export const partitionKey = ({ partition, topic }: TopicPartition): string => `${topic} ${partition}`;

export const offsetsByKey = (list: readonly (TopicPartition & { readonly offset: number })[]): Offsets =>
  new Map(list.map((one) => [partitionKey(one), one.offset]));

export interface LogRange extends TopicPartition {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** As Kafka prints it: `orders-3`. */
export const partitionName = ({ partition, topic }: TopicPartition): string => `${topic}-${partition}`;

export function byTopic<T extends TopicPartition>(
  partitions: readonly T[],
): ReadonlyMap<string, readonly T[]> {
  const groups = new Map<string, T[]>();
  for (const one of partitions) {
    if (!groups.has(one.topic)) groups.set(one.topic, []);
    groups.get(one.topic)!.push(one);
  }
  return groups;
}

export const comparePartitions = (left: TopicPartition, right: TopicPartition): number =>
  left.topic === right.topic ? left.partition - right.partition : left.topic < right.topic ? -1 : 1;

/**
 * Offset of each requested partition, by index.
 *
 * @param timestamp  Unix milliseconds (first record at or after it, -1 if there is
 * none), or one of the two above.
 */
export async function listOffsets(
  cluster: Cluster,
  topic: Topic,
  timestamp: Int64,
  partitions: readonly number[] = topic.partitions.map(({ index }) => index),
): Promise<ReadonlyMap<number, number>> {
  const offsets = new Map<number, number>();
  const byLeader = new Map<number, number[]>();
  for (const index of partitions) {
    const leaderId = topic.partitions[index]!.leaderId;
    if (leaderId < 0) check(ErrorCode.LEADER_NOT_AVAILABLE, `Topic ${topic.name}, partition ${index}`);
    if (!byLeader.has(leaderId)) byLeader.set(leaderId, []);
    byLeader.get(leaderId)!.push(index);
  }
  await Promise.all(
    [...byLeader].map(async ([leaderId, indexes]) => {
      const connection = await cluster.broker(leaderId);
      const response = await connection.send(exchange, {
        replicaId: -1,
        topics: [
          {
            name: topic.name,
            partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp })),
          },
        ],
        timeoutMs: cluster.timeoutMs,
      });
      for (const { partitionIndex, errorCode, offset } of response.topics[0]?.partitions ?? []) {
        check(errorCode, `Topic ${topic.name}, partition ${partitionIndex}`);
        offsets.set(partitionIndex, offset);
      }
    }),
  );
  return offsets;
}

/**
 * `listOffsets` for partitions of several topics. Waits within the timeout for the leaders of these partitions.
 *
 * @throws ResponseError  if a partition does not exist or has no leader
 */
export async function offsetsForTimestamp(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<Offsets> {
  const offsets = new Map<string, number>();
  const lookUp = async (name: string, indexes: readonly number[]): Promise<void> => {
    const topic = (await cluster.describe([name])).topics[0]!;
    check(topic.errorCode, `Topic ${name}`);
    const missing = indexes.filter((index) => topic.partitions[index] === undefined);
    if (missing.length > 0)
      throw new ResponseError(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        `Topic ${name}`,
        `The partitions "${missing.map((index) => `${name}-${index}`).join(',')}" do not exist`,
      );
    for (const [partition, offset] of await listOffsets(cluster, topic, timestamp, indexes))
      offsets.set(partitionKey({ topic: name, partition }), offset);
  };
  for (const [name, list] of byTopic(partitions)) {
    const indexes = [...new Set(list.map(({ partition }) => partition))];
    await cluster.retrying(() => lookUp(name, indexes));
  }
  return offsets;
}

/** Those of `partitions` that exist and whose current metadata matches. */
export async function partitionsWhere<T extends TopicPartition>(
  cluster: Cluster,
  partitions: readonly T[],
  matches: (partition: Topic['partitions'][number]) => boolean,
): Promise<readonly T[]> {
  if (partitions.length === 0) return [];
  const { topics } = await cluster.describe([...byTopic(partitions).keys()]);
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  return partitions.filter(({ partition, topic }) => {
    const described = byName.get(topic)?.partitions[partition];
    return described !== undefined && matches(described);
  });
}

export const startOffsets = (cluster: Cluster, partitions: readonly TopicPartition[]): Promise<Offsets> =>
  offsetsForTimestamp(cluster, partitions, earliestTimestamp);

export const endOffsets = (cluster: Cluster, partitions: readonly TopicPartition[]): Promise<Offsets> =>
  offsetsForTimestamp(cluster, partitions, latestTimestamp);

/** Like `offsetsForTimestamp`, but omits partitions that do not exist or have no leader. */
export const availableOffsets = (
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<Offsets> => cluster.retryingBriefly(() => askCurrentLeaders(cluster, partitions, timestamp));

async function askCurrentLeaders(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<Offsets> {
  const offsets = new Map<string, number>();
  if (partitions.length === 0) return offsets;
  const wanted = new Set(partitions.map(partitionKey));
  const { topics } = await cluster.describe([...new Set(partitions.map(({ topic }) => topic))]);
  for (const topic of topics) {
    if (topic.errorCode !== ErrorCode.NONE) continue;
    const keyOf = (partition: number): string => partitionKey({ topic: topic.name, partition });
    const indexes = topic.partitions
      .filter(({ index, leaderId }) => leaderId >= 0 && wanted.has(keyOf(index)))
      .map(({ index }) => index);
    for (const [index, offset] of await listOffsets(cluster, topic, timestamp, indexes))
      offsets.set(keyOf(index), offset);
  }
  return offsets;
}

export const availableEndOffsets = (
  cluster: Cluster,
  partitions: readonly TopicPartition[],
): Promise<Offsets> => availableOffsets(cluster, partitions, latestTimestamp);

/**
 * Where a read from the start begins. A partition without a leader begins at 0, and a `Reader` moves on to the start of
 * its log when it returns. If none has a leader, this waits like `startOffsets`.
 */
export async function firstReadOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
): Promise<Offsets> {
  const known = await cluster.retrying(() => askCurrentLeaders(cluster, partitions, earliestTimestamp));
  if (known.size === 0) return startOffsets(cluster, partitions);
  return new Map(partitions.map((one) => [partitionKey(one), known.get(partitionKey(one)) ?? 0]));
}

/** Both ends of each log, in the given order. Leaves out the partitions that `lookUp` omits. */
export async function logRanges(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  lookUp = offsetsForTimestamp,
): Promise<LogRange[]> {
  const starts = await lookUp(cluster, partitions, earliestTimestamp);
  const ends = await lookUp(cluster, partitions, latestTimestamp);
  return partitions.flatMap(({ partition, topic }) => {
    const key = partitionKey({ topic, partition });
    const [startOffset, endOffset] = [starts.get(key), ends.get(key)];
    return startOffset === undefined || endOffset === undefined
      ? []
      : { topic, partition, startOffset, endOffset };
  });
}
