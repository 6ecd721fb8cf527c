/** Infers topics from the folders alone, because a cluster with ZooKeeper has no metadata in its log directories. */
import { newTopicId } from '../../../metadata/topic-id';
import { checkTopicName, isInternalTopicName } from '../../../metadata/topic-names';
import { KafkaDirectoryError } from '../errors';
import { lastEpochOf, type PartitionFolder, partitionName } from '../log-directory';
import { compactedTopics } from './compacted-topics';
import {
  highWatermarkOf,
  mostComplete,
  type PlannedPartition,
  type PlannedTopic,
  replicasByName,
} from './planned-topic';
import { internalConfigs, type SettingsContext } from './settings';

/** A replica records an epoch only when it leads or appends in it, so clients may have seen later ones. */
const EPOCH_MARGIN = 100;
/** The largest int64. Kafka Connect and registries see the policy that they require, and the cleaner removes nothing. */
const UNLIMITED_LAG_MS = '9223372036854775807';
const HOW_TO_CONFIRM =
  'Compaction is inferred from the files, and removes nothing until you confirm it: pyralog topic alter TOPIC --delete min.compaction.lag.ms.';

export async function zooKeeperTopics(
  folders: readonly PartitionFolder[],
  { config, random, warn }: SettingsContext,
): Promise<readonly PlannedTopic[]> {
  const replicas = replicasByName(folders);
  const counts = new Map<string, number>();
  for (const { index, topic } of folders) counts.set(topic, Math.max(counts.get(topic) ?? 0, index + 1));
  const topics: Omit<PlannedTopic, 'configs'>[] = [];
  for (const [name, count] of counts) {
    const problem = checkTopicName(name);
    if (problem !== null) throw new KafkaDirectoryError(problem);
    const partitions: PlannedPartition[] = [];
    const ids = new Set<string>();
    for (let index = 0; index < count; index++) {
      const copies = replicas.get(partitionName(name, index));
      if (copies === undefined) {
        throw new KafkaDirectoryError(
          `${partitionName(name, index)} is on another broker or in another of the log.dirs. Name all directories of the cluster: pyralog import DIR DIR...`,
        );
      }
      for (const { topicId } of copies) if (topicId !== null) ids.add(topicId);
      const source = await mostComplete(copies);
      const nodeIds = copies.map((_, at) => copies[(at + index) % copies.length]!.nodeId);
      const leaderEpoch = Math.max(...copies.map(lastEpochOf)) + EPOCH_MARGIN;
      partitions.push({
        index,
        source,
        alternatives: copies.filter((copy) => copy !== source),
        replicas: nodeIds,
        leaderEpoch,
        highWatermark: highWatermarkOf(copies),
      });
    }
    if (ids.size > 1 || topics.some(({ id }) => ids.has(id))) {
      throw new KafkaDirectoryError(
        `the folders of topic ${name} do not have one topic id of their own: it was deleted and created again. Start Kafka once to remove the old ones`,
      );
    }
    topics.push({ name, id: [...ids][0] ?? newTopicId(random, () => false), partitions });
  }
  const compacted = await compactedTopics(
    new Map(
      topics
        .filter(({ name }) => !isInternalTopicName(name))
        .map(({ name, partitions }) => [name, partitions.map(({ source }) => source)]),
    ),
  );
  warn(
    'Topic settings, ACLs, SCRAM users and quotas are in ZooKeeper, and are not imported. Topics keep their records for ever until you set retention.ms. ' +
      (compacted.size === 0
        ? 'No topic is compacted.'
        : `${HOW_TO_CONFIRM} Compacted: ${[...compacted].sort().join(', ')}.`),
  );
  return topics.map((topic) => {
    const { name } = topic;
    if (isInternalTopicName(name)) return { ...topic, configs: internalConfigs(name, config) };
    const configs = new Map([
      ['cleanup.policy', compacted.has(name) ? 'compact' : 'delete'],
      ['retention.ms', '-1'],
      ['retention.bytes', '-1'],
    ]);
    if (compacted.has(name)) configs.set('min.compaction.lag.ms', UNLIMITED_LAG_MS);
    return { ...topic, configs };
  });
}
