/** Infers topics from the folders alone, because a cluster with ZooKeeper has no metadata in its log directories. */
import { batchPositions, isControl, recordsOf } from '../../../protocol/batch';
import { CONSUMER_OFFSETS_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME } from '../../metadata/internal-topics';
import { SCHEMAS_TOPIC_NAME } from '../../metadata/schemas-topic';
import { newTopicId } from '../../metadata/topic-id';
import { checkTopicName, isInternalTopicName } from '../../metadata/topic-names';
import { concerning, KafkaDirectoryError, someOf } from '../errors';
import { type PartitionFolder, partitionName } from '../log-directory';
import { readBatches } from '../segments';
import { mostComplete, type PlannedPartition, type PlannedTopic, replicasByName } from './planned-topic';
import { internalConfigs, type SettingsContext } from './settings';

/** A replica records an epoch only when it leads or appends in it, so clients may have seen later ones. */
const EPOCH_MARGIN = 100;
/** The keys in the config, status and offset topics of Kafka Connect. */
const CONNECT_KEYS: readonly RegExp[] = [
  /^(?:session-key$|(?:connector|task|commit|target-state|restart-connector|tasks-fencing|logger-cluster)-)/,
  /^status-(?:connector|task|topic)-/,
  /^(?:\{"schema":null,"payload":)?\["[^"]+",(?:\{.*\}|null)\]\}?$/s,
];
const CONNECT_NAME = /offset|status|config/i;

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
      partitions.push({ index, source, replicas: nodeIds, leaderEpoch: source.leaderEpoch + EPOCH_MARGIN });
    }
    if (ids.size > 1 || topics.some(({ id }) => ids.has(id))) {
      throw new KafkaDirectoryError(
        `the folders of topic ${name} do not have one topic id of their own: it was deleted and created again. Start Kafka once to remove the old ones`,
      );
    }
    topics.push({ name, id: [...ids][0] ?? newTopicId(random, () => false), partitions });
  }
  const compacted = await compactedTopics(topics);
  warn(
    'Topic settings, ACLs, SCRAM users and quotas are in ZooKeeper, and are not imported. Topics keep their records for ever until you set retention.ms. ' +
      (compacted.size === 0 ? 'No topic is compacted.' : `Compacted: ${someOf([...compacted].sort())}.`),
  );
  return topics.map((topic) => {
    const { name } = topic;
    if (isInternalTopicName(name)) return { ...topic, configs: internalConfigs(name, config) };
    const configs = new Map([
      ['cleanup.policy', compacted.has(name) ? 'compact' : 'delete'],
      ['retention.ms', '-1'],
      ['retention.bytes', '-1'],
    ]);
    return { ...topic, configs };
  });
}

/** Connect refuses its topics unless they are compacted, and Kafka's cleaner may not have listed them yet. */
async function compactedTopics(
  topics: readonly Omit<PlannedTopic, 'configs'>[],
): Promise<ReadonlySet<string>> {
  const compacted = new Set<string>();
  const empty: string[] = [];
  let hasConnect = false;
  for (const { name, partitions } of topics) {
    if (name === CONSUMER_OFFSETS_TOPIC_NAME || name === TRANSACTION_STATE_TOPIC_NAME) continue;
    const sources = partitions.map(({ source }) => source);
    const isEmpty = sources.every(({ segments }) => segments.every(({ sizeBytes }) => sizeBytes === 0));
    const isOfConnect = !isEmpty && (await hasOnlyConnectRecords(sources));
    hasConnect ||= isOfConnect;
    if (isEmpty) empty.push(name);
    if (isOfConnect || name === SCHEMAS_TOPIC_NAME || sources.some(({ wasCompacted }) => wasCompacted))
      compacted.add(name);
  }
  for (const name of hasConnect ? empty : []) if (CONNECT_NAME.test(name)) compacted.add(name);
  return compacted;
}

/** Compacting another topic would delete records, so every record must fit, and Connect's name or signature too. */
async function hasOnlyConnectRecords(sources: readonly PartitionFolder[]): Promise<boolean> {
  let patterns = CONNECT_KEYS;
  let isConfirmed = false;
  const fits = async ({ segments, topic }: PartitionFolder): Promise<boolean> => {
    for await (const { batches } of readBatches(segments, {
      onTornTail: () => {},
      chunkSizeBytes: 64 << 10,
    })) {
      for (const at of batchPositions(batches)) {
        for (const { key, value } of isControl(batches, at) ? [] : recordsOf(batches, at)) {
          const text = key?.toString() ?? '';
          patterns = patterns.filter((pattern) => pattern.test(text));
          if (patterns.length === 0) return false;
          isConfirmed ||=
            CONNECT_NAME.test(topic) || text === 'session-key' || value?.includes('"worker_id"') === true;
        }
      }
    }
    return true;
  };
  for (const source of sources) if (!(await concerning(source.path, () => fits(source)))) return false;
  return isConfirmed;
}
