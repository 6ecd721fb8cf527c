/** A group whose consumer hangs before its first commit ends up with neither members nor offsets to tell what it reads. */
import type { GroupReport } from '../../telemetry/reports';
import type { TopicPartition } from '../admin/offsets';
import { gatherReports, joined } from '../admin/reports';
import type { Cluster } from '../cluster';

/** By group, the partitions of the topics that it subscribed to when its last member timed out. */
export async function abandonedPartitions(
  cluster: Cluster,
  groups: readonly string[],
  reports?: readonly GroupReport[],
): Promise<ReadonlyMap<string, TopicPartition[]>> {
  if (groups.length === 0) return new Map();
  const [wanted, topicsByGroup] = [new Set(groups), new Map<string, readonly string[]>()];
  for (const { group, lastTimeout } of reports ?? joined(await gatherReports(cluster, 'groups', {})))
    if (lastTimeout !== undefined && wanted.has(group)) topicsByGroup.set(group, lastTimeout.topics);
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
