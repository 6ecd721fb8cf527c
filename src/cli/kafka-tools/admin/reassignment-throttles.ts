/** The replication throttles that `kafka-reassign-partitions` sets and clears. */

import { alterConfigs, ResourceType } from '../../../client/admin/configs';
import { byTopic, partitionName } from '../../../client/admin/offsets';
import type { Assignment, Reassignment } from '../../../client/admin/replicas';
import type { Cluster } from '../../../client/cluster';
import type { Terminal } from '../shell/terminal';

const rateKeys: readonly string[] = [
  'leader.replication.throttled.rate',
  'follower.replication.throttled.rate',
];
const LOG_DIR_RATE_KEY = 'replica.alter.log.dirs.io.max.bytes.per.second';
const LEADERS_KEY = 'leader.replication.throttled.replicas';
const FOLLOWERS_KEY = 'follower.replication.throttled.replicas';

/** @param value  null deletes the keys. */
async function alterBrokers(
  cluster: Cluster,
  brokerIds: readonly number[],
  keys: readonly string[],
  value: number | null,
): Promise<void> {
  const changes = keys.map((key) =>
    value === null
      ? ({ operation: 'delete', key, value } as const)
      : ({ operation: 'set', key, value: String(value) } as const),
  );
  // A broker that is down cannot be configured, and replicas are often moved for that very reason.
  const { brokers } = await cluster.describe([]);
  for (const id of new Set(brokerIds))
    if (cluster.usesControllers || brokers.some((broker) => broker.id === id))
      await alterConfigs(cluster, { type: ResourceType.broker, name: String(id) }, changes);
}

/** Throttles the new reassignments and those in progress. @param current  The present replicas of `targets`. */
export async function throttleReplication(
  cluster: Cluster,
  targets: readonly Assignment[],
  current: readonly Assignment[],
  ongoing: readonly Reassignment[],
  bytesPerSecond: number,
): Promise<void> {
  const without = (ids: readonly number[], others: readonly number[]) =>
    ids.filter((id) => !others.includes(id));
  const sourcesOf = new Map([
    ...current.map((one) => [partitionName(one), one.replicas] as const),
    ...ongoing.map((one) => [partitionName(one), without(one.replicas, one.adding)] as const),
  ]);
  const moves = [...new Map([...ongoing, ...targets].map((one) => [partitionName(one), one]))].map(
    ([name, one]) => ({
      ...one,
      sources: sourcesOf.get(name)!,
      destinations: without(one.replicas, sourcesOf.get(name)!),
    }),
  );
  for (const [name, own] of byTopic(moves)) {
    const listOf = (side: 'sources' | 'destinations'): string =>
      own
        .flatMap((move) => move[side].map((id) => `${move.partition}:${id}`))
        .sort()
        .join();
    await alterConfigs(cluster, { type: ResourceType.topic, name }, [
      { operation: 'set', key: LEADERS_KEY, value: listOf('sources') },
      { operation: 'set', key: FOLLOWERS_KEY, value: listOf('destinations') },
    ]);
  }
  const brokerIds = moves.flatMap(({ destinations, sources }) => [...sources, ...destinations]);
  await alterBrokers(cluster, brokerIds, rateKeys, bytesPerSecond);
}

export const throttleLogDirs = (
  cluster: Cluster,
  brokerIds: readonly number[],
  bytesPerSecond: number,
): Promise<void> => alterBrokers(cluster, brokerIds, [LOG_DIR_RATE_KEY], bytesPerSecond);

/** Clears the throttles of all brokers and of the topics of `targets`. */
export async function clearThrottles(
  cluster: Cluster,
  targets: readonly Assignment[],
  terminal: Terminal,
): Promise<void> {
  const live = (await cluster.describe([])).brokers.map(({ id }) => id);
  // Controllers do not list the brokers.
  const named = cluster.usesControllers ? targets.flatMap(({ replicas }) => replicas) : [];
  const ids = [...new Set([...live, ...named])].sort((left, right) => left - right);
  await terminal.print(
    `Clearing broker-level throttles on broker${ids.length === 1 ? '' : 's'} ${ids.join()}\n`,
  );
  await alterBrokers(cluster, ids, [...rateKeys, LOG_DIR_RATE_KEY], null);
  const topics = [...byTopic(targets).keys()];
  await terminal.print(
    `Clearing topic-level throttles on topic${topics.length === 1 ? '' : 's'} ${topics.join()}\n`,
  );
  const changes = [LEADERS_KEY, FOLLOWERS_KEY].map(
    (key) => ({ operation: 'delete', key, value: null }) as const,
  );
  for (const name of topics) await alterConfigs(cluster, { type: ResourceType.topic, name }, changes);
}
