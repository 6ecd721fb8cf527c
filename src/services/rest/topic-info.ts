/** Looks up topics and partitions for the routes of both versions. */

import { earliestTimestamp, latestTimestamp, listOffsets } from '../../client/admin/offsets';
import type { Cluster, Topic, TopicPartition } from '../../client/cluster';
import { check } from '../../client/errors';
import type { MemoryAccount } from '../../http/memory';
import { RestError, RestErrorCode } from './errors';

/** Unlike `Cluster.topic`, does not wait for leaders. */
export function describeTopic(cluster: Cluster, name: string): Promise<Topic> {
  return cluster.retrying(async () => {
    const topic = (await cluster.describe([name])).topics[0]!;
    check(topic.errorCode, `Topic ${name}`);
    return topic;
  });
}

/** Omits internal topics, as REST Proxy does. */
export async function listTopics(cluster: Cluster, memory: MemoryAccount): Promise<readonly Topic[]> {
  await memory.reserveListing('topics');
  const { topics } = await cluster.retrying(() => cluster.describe(null));
  return topics
    .filter(({ isInternal }) => !isInternal)
    .sort((left, right) => (left.name < right.name ? -1 : 1));
}

export const partitionNotFound = (
  topic: string,
  partition: string | number,
  errorCode: number = RestErrorCode.PARTITION_NOT_FOUND,
): RestError => new RestError(errorCode, `Topic ${topic} has no partition ${partition}`);

export function findPartition({ name, partitions }: Topic, text: string, errorCode?: number): TopicPartition {
  const partition = partitions.find(({ index }) => String(index) === text);
  if (partition === undefined) throw partitionNotFound(name, text, errorCode);
  return partition;
}

/** The first offset of a partition, and the one after its last record. */
export function offsetRangeOf(cluster: Cluster, name: string, partition: string) {
  return cluster.retrying(async () => {
    const topic = await describeTopic(cluster, name);
    const { index } = findPartition(topic, partition);
    const offsetAt = async (timestamp: number) =>
      (await listOffsets(cluster, topic, timestamp, [index])).get(index)!;
    return { index, start: await offsetAt(earliestTimestamp), end: await offsetAt(latestTimestamp) };
  });
}
