/** Decides what an import copies, and from which replicas. Reads Kafka's directories and changes nothing. */
import { basename, resolve } from 'node:path';
import type { BrokerConfig } from '../../../config/broker-config';
import type { Random } from '../../../host/host';
import type { MetadataRecord } from '../../../metadata/records';
import { checkTopicName } from '../../../metadata/topic-names';
import { counted, someOf } from '../../../text/counted';
import { KafkaDirectoryError } from '../errors';
import { KraftMetadata, type KraftPartition } from '../kraft-metadata';
import {
  type LogDirectory,
  lastEpochOf,
  type PartitionFolder,
  partitionName,
  readLogDirectory,
} from '../log-directory';
import { checkStopped } from '../running';
import { metadataDigests } from './imported-state';
import {
  highWatermarkOf,
  mostComplete,
  type PlannedPartition,
  type PlannedTopic,
  replicasByName,
} from './planned-topic';
import { clusterRecords, topicConfigs } from './settings';
import { zooKeeperTopics } from './zookeeper';

export interface PlanOptions {
  /** Kafka's log directories, of one cluster. */
  readonly directories: readonly string[];
  /** null: every node of Kafka becomes a node here. Otherwise one broker with this id gets all data. */
  readonly merged: { readonly nodeId: number | null } | null;
  /** Settings are checked against it. */
  readonly config: BrokerConfig;
  readonly random: Random;
  warn(message: string): void;
}

export interface PlannedNode {
  readonly nodeId: number;
  /** The first of its log directories. */
  readonly directory: string;
  readonly isVoter: boolean;
}

export interface ImportPlan {
  readonly sources: readonly LogDirectory[];
  readonly clusterId: string | null;
  readonly nodes: readonly PlannedNode[];
  readonly topics: readonly PlannedTopic[];
  /** ACLs, users, quotas, tokens, and settings other than those of topics. */
  readonly records: readonly MetadataRecord[];
  /** See `ImportedState`. */
  readonly metadataDigests: Readonly<Record<string, string>>;
  readonly nextProducerId: number;
  readonly usesZooKeeper: boolean;
  /** Kafka's brokers that have replicas and whose directories were not named. */
  readonly absentIds: readonly number[];
}

/** @throws KafkaDirectoryError, and errors of the file system */
export async function planImport(options: PlanOptions): Promise<ImportPlan> {
  const { config, merged, random, warn } = options;
  const sources = await readSources(options.directories, warn);
  const metadata = await newestMetadata(sources, warn);
  const folders = sources.flatMap(({ partitions }) => partitions);
  const givenIds = [...new Set(sources.map(({ nodeId }) => nodeId))];
  const topics =
    metadata === null
      ? await zooKeeperTopics(folders, { config, random, warn })
      : await kraftTopics(metadata, folders, givenIds, options);
  const replicaIds = new Set(
    topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas)),
  );
  const absentIds = [...replicaIds].filter((id) => !givenIds.includes(id));
  const brokerIds = replicaIds.size === 0 ? givenIds : [...replicaIds];
  const nodeId = merged?.nodeId ?? (brokerIds.length === 1 ? brokerIds[0]! : 1);
  const nodes =
    merged === null
      ? nodesOf(sources, metadata, absentIds)
      : [{ nodeId, directory: sources[0]!.path, isVoter: true }];
  const newIds = new Map(
    merged === null ? givenIds.map((id) => [id, id]) : brokerIds.map((id) => [id, nodeId]),
  );
  const onOneBroker = (topic: PlannedTopic): PlannedTopic => ({
    ...topic,
    partitions: topic.partitions.map((partition) => ({
      ...partition,
      replicas: [nodeId],
      wantedFactor: partition.replicas.length > 1 ? partition.replicas.length : undefined,
    })),
  });
  return {
    sources,
    clusterId: sources.find(({ clusterId }) => clusterId !== null)?.clusterId ?? null,
    nodes,
    topics: merged === null ? topics : topics.map(onOneBroker),
    records: metadata === null ? [] : clusterRecords(metadata, newIds, { config, random, warn }),
    metadataDigests: metadata === null ? {} : metadataDigests(metadata),
    nextProducerId: metadata?.nextProducerId ?? 0,
    usesZooKeeper: metadata === null,
    absentIds,
  };
}

async function readSources(
  paths: readonly string[],
  warn: PlanOptions['warn'],
): Promise<readonly LogDirectory[]> {
  const sources: LogDirectory[] = [];
  const damaged: { readonly name: string; readonly error: Error }[] = [];
  for (const path of new Set(paths.map((each) => resolve(each)))) {
    await checkStopped(path);
    sources.push(await readLogDirectory(path, warn, (name, error) => damaged.push({ name, error })));
  }
  for (const { error, name } of damaged) {
    if (!sources.some(({ partitions }) => partitions.some(({ path }) => basename(path) === name)))
      throw error;
    warn(`${error.message}. Skipping that replica`);
  }
  const [first, ...others] = sources.filter(({ clusterId }) => clusterId !== null);
  const foreign = others.find(({ clusterId }) => clusterId !== first!.clusterId);
  if (foreign !== undefined) {
    throw new KafkaDirectoryError(
      `${first!.path} belongs to cluster ${first!.clusterId}, and ${foreign.path} to cluster ${foreign.clusterId}`,
    );
  }
  const paired = new Map<string, string>();
  for (const { index, nodeId, path, topic } of sources.flatMap(({ partitions }) => partitions)) {
    const key = `${nodeId} ${topic} ${index}`;
    if (paired.has(key))
      throw new KafkaDirectoryError(
        `${paired.get(key)} and ${path} are the same replica of broker ${nodeId}`,
      );
    paired.set(key, path);
  }
  return sources;
}

/** null for a cluster with ZooKeeper. Brokers keep a copy of the metadata log too, which may be behind. */
async function newestMetadata(
  sources: readonly LogDirectory[],
  warn: PlanOptions['warn'],
): Promise<KraftMetadata | null> {
  const newest = await newestReadable(
    sources.flatMap(({ metadata }) => metadata ?? []),
    warn,
  );
  if (newest?.isMigrating) {
    throw new KafkaDirectoryError(
      "the cluster is being migrated from ZooKeeper: finish the migration first. If it is finished, name the controllers' directories too; if it was reverted, remove __cluster_metadata-0",
    );
  }
  if (newest !== null && newest.endOffset > 0) return newest;
  if (sources.every(({ beganWithZooKeeper }) => beganWithZooKeeper)) return null;
  throw new KafkaDirectoryError(
    `${sources[0]!.path} has no records in __cluster_metadata-0, which has the topics and their settings. ` +
      'Name the metadata.log.dir too: pyralog import DIR METADATA_DIR',
  );
}

/** A majority of the controllers has each committed record, so the logs of any half of them include it. */
async function newestReadable(
  folders: readonly PartitionFolder[],
  warn: PlanOptions['warn'],
): Promise<KraftMetadata | null> {
  let newest: KraftMetadata | null = null;
  const readIds = new Set<number>();
  const errors: Error[] = [];
  for (const folder of folders) {
    try {
      const metadata = await KraftMetadata.read(folder, warn);
      readIds.add(folder.nodeId);
      if (newest === null || (metadata.epoch - newest.epoch || metadata.endOffset - newest.endOffset) > 0)
        newest = metadata;
    } catch (error) {
      if (!(error instanceof KafkaDirectoryError)) throw error;
      errors.push(error);
    }
  }
  const voterIds = newest?.controllerIds.length ? newest.controllerIds : folders.map(({ nodeId }) => nodeId);
  for (const error of errors) {
    if (voterIds.filter((id) => readIds.has(id)).length * 2 < voterIds.length) throw error;
    warn(`${error.message}. Using the metadata log of another node`);
  }
  return newest;
}

async function kraftTopics(
  metadata: KraftMetadata,
  folders: readonly PartitionFolder[],
  givenIds: readonly number[],
  { config, warn }: PlanOptions,
): Promise<readonly PlannedTopic[]> {
  const unused = replicasByName(folders);
  const topics: PlannedTopic[] = [];
  const missing: string[] = [];
  const holders = new Set<number>();
  const names = new Set<string>();
  for (const { id, name, partitions: known } of metadata.topics.values()) {
    const problem =
      checkTopicName(name) ?? (names.has(name) || known.size === 0 ? `Topic ${name} is incomplete.` : null);
    if (problem !== null) throw new KafkaDirectoryError(`the metadata log is invalid: ${problem}`);
    names.add(name);
    const configs = topicConfigs(name, metadata, { config, warn });
    const partitions: PlannedPartition[] = [];
    for (let index = 0; index < known.size; index++) {
      const label = partitionName(name, index);
      const partition = known.get(index);
      if (partition === undefined || new Set(partition.replicas).size !== partition.replicas.length)
        throw new KafkaDirectoryError(`the metadata log has no valid record of ${label}`);
      const complete = completeReplicas(partition);
      const copies = (unused.get(label) ?? []).filter(
        ({ nodeId, topicId }) => (topicId ?? id) === id && complete.includes(nodeId),
      );
      unused.delete(label);
      if (copies.length === 0) {
        missing.push(label);
        for (const nodeId of complete) holders.add(nodeId);
        continue;
      }
      // A leader that has crashed may have lost records that its followers have.
      const leader = copies.find(({ nodeId, wasClosed }) => nodeId === partition.leader && wasClosed);
      const source = leader ?? (await mostComplete(copies));
      const leaderEpoch = Math.max(partition.leaderEpoch, ...copies.map(lastEpochOf));
      partitions.push({
        index,
        source,
        alternatives: copies.filter((copy) => copy !== source),
        replicas: partition.replicas,
        leaderEpoch,
        highWatermark: highWatermarkOf(copies),
      });
    }
    topics.push({ name, id, configs, partitions });
  }
  if (missing.length > 0) {
    const absent = [...holders].filter((id) => !givenIds.includes(id));
    const all = 'Name all directories of the cluster: pyralog import DIR DIR...';
    const advice =
      absent.length > 0
        ? `The in-sync replicas are on broker ${absent.join(', ')}. ${all}`
        : `Its folder is missing, or belongs to a deleted topic of the same name. If Kafka stopped while it created the topic, start and stop it once. Otherwise the folder may be in another of the log.dirs. ${all}`;
    throw new KafkaDirectoryError(`there is no complete copy of ${someOf(missing)}. ${advice}`);
  }
  if (unused.size > 0)
    warn(
      `Skipping ${counted(unused.size, 'folder')} that Kafka's metadata does not list: ${someOf([...unused.keys()])}`,
    );
  return topics;
}

/** The replicas that have every acknowledged record, or else those that Kafka would elect. */
function completeReplicas({ eligible, isr, lastKnownEligible, replicas }: KraftPartition): readonly number[] {
  const sets = [replicas.length === 1 ? replicas : [], [...isr, ...eligible], lastKnownEligible, replicas];
  return (sets.find((ids) => ids.length > 0) ?? []).filter((id) => replicas.includes(id));
}

function nodesOf(
  sources: readonly LogDirectory[],
  metadata: KraftMetadata | null,
  absentIds: readonly number[],
): readonly PlannedNode[] {
  const ids = [...new Set(sources.map(({ nodeId }) => nodeId))].sort((left, right) => left - right);
  const controllerIds = metadata?.controllerIds.length ? metadata.controllerIds : ids;
  const voterIds = controllerIds.filter((id) => ids.includes(id));
  // Controllers that start empty could found a cluster of their own if they were a majority.
  const lacking =
    voterIds.length * 2 > controllerIds.length ? [] : controllerIds.filter((id) => !ids.includes(id));
  const needed = [...new Set([...absentIds, ...lacking])].sort((left, right) => left - right);
  if (needed.length > 0) {
    throw new KafkaDirectoryError(
      `the cluster also has node ${needed.join(', ')}. Name the directories of all nodes, or merge the cluster into one broker with --data-dir`,
    );
  }
  return ids.map((nodeId) => {
    const own = sources.filter((source) => source.nodeId === nodeId);
    const { path } = own.find(({ partitions }) => partitions.length > 0) ?? own[0]!;
    return { nodeId, directory: path, isVoter: voterIds.includes(nodeId) };
  });
}
