/** A group whose consumer hangs before its first commit ends up with neither members nor offsets to tell what it reads. */
import type { TopicPartition } from '../admin/offsets';
import { gatherEvents } from '../admin/reports';
import type { Cluster } from '../cluster';

const EVENTS_MAX = 1_000;

/** By group, the partitions of the topics that it subscribed to when a member last timed out. */
export async function abandonedPartitions(
  cluster: Cluster,
  groups: readonly string[],
): Promise<ReadonlyMap<string, TopicPartition[]>> {
  if (groups.length === 0) return new Map();
  const query = {
    kinds: ['member-left' as const],
    limit: EVENTS_MAX,
    ...(groups.length === 1 && { group: groups[0]! }),
  };
  const [wanted, topicsByGroup] = [new Set(groups), new Map<string, readonly string[]>()];
  for (const { cause, group = '' } of (await gatherEvents(cluster, query)).events)
    if (cause?.type === 'departure' && wanted.has(group))
      topicsByGroup.getOrInsert(group, cause.topics ?? []);
  if (topicsByGroup.size === 0) return new Map();
  const { topics } = await cluster.describe([...new Set([...topicsByGroup.values()].flat())]);
  const partitions = new Map(
    topics.map(({ name, partitions: all }) => [
      name,
      all.map(({ index }) => ({ topic: name, partition: index })),
    ]),
  );
  return new Map(
    [...topicsByGroup].map(([group, names]) => [group, names.flatMap((name) => partitions.get(name) ?? [])]),
  );
}
