/** Carries out a plan: fills the new stores with partitions, the state of the coordinators, and the metadata log. */
import type { LogKey, LogStore } from '../../../../storage';
import { type BrokerConfig, withDynamicSettings } from '../../../config/broker-config';
import { ResourceType } from '../../../config/config-entry';
import { resolveTopicConfig } from '../../../config/topic-config';
import { offsetRecord } from '../../../coordinator/group/offset-records';
import { inParallel } from '../../../data-dir/files';
import { LogLoader } from '../../../data-dir/log-loader';
import { CONSUMER_OFFSETS_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME } from '../../../metadata/internal-topics';
import { encodeMetadataRecord, type MetadataRecord } from '../../../metadata/records';
import { METADATA_TOPIC_ID } from '../../../metadata/topic-names';
import { ISSUED_PRODUCER_IDS_END } from '../../../partition/producers/issued-ids';
import type { MachineRecord } from '../../../replicated/machine';
import { counted, someOf } from '../../../text/counted';
import { concerning, KafkaDirectoryError } from '../errors';
import { replayGroups } from '../groups';
import { type PartitionFolder, partitionName } from '../log-directory';
import { batchesOf } from '../record-batches';
import { TransactionOutcomes } from '../transactions';
import { type ImportedLog, offsetsDigest } from './imported-state';
import { readIntactReplica } from './intact-replica';
import type { ImportPlan } from './plan';
import type { PlannedPartition, PlannedTopic } from './planned-topic';
import { DamagedReplicaError, liveSizeBytes, type SourceLog } from './source-log';

export interface CopyOptions {
  readonly plan: ImportPlan;
  /** By node id. */
  readonly stores: ReadonlyMap<number, LogStore>;
  readonly config: BrokerConfig;
  readonly nowMs: number;
  warn(message: string): void;
  /** This many more of Kafka's bytes were read. */
  onRead(sizeBytes: number): void;
}

interface Task {
  readonly topic: PlannedTopic;
  readonly partition: PlannedPartition;
}

/** Enough to overlap reads, checksums and writes. */
const PARTITIONS_AT_ONCE = 4;
/** Logs that are written and wait for their fsync. One manifest completes all of them. */
const UNFINISHED_MAX = 200;
/** With ZooKeeper, running producers may have ids that no record shows. */
const PRODUCER_ID_MARGIN = 1_000_000;
/** Leaves room for elections and recoveries below the limit of int32. */
const LEADER_EPOCH_MAX = 2 ** 30;

export class ImportCopy {
  readonly groups = new Set<string>();
  /** What was read from Kafka, by partition name. */
  readonly logs = new Map<string, ImportedLog>();
  readonly #options: CopyOptions;
  readonly #outcomes: TransactionOutcomes;
  /** By partition name. */
  readonly #ends = new Map<string, { readonly endOffset: number; readonly term: number }>();
  /** Topics that have group offsets and no folder. */
  readonly #unknownTopics = new Set<string>();
  /** The configuration with the imported defaults for all brokers. */
  readonly #config: BrokerConfig;
  #unfinished: Promise<void>[] = [];
  #producerIdMax = -1;

  constructor(options: CopyOptions) {
    this.#options = options;
    this.#outcomes = new TransactionOutcomes(options.nowMs);
    const defaults = options.plan.records.flatMap((record) =>
      record.kind === 'resource-config' && record.resourceType === ResourceType.broker
        ? [[record.name, record.value!] as const]
        : [],
    );
    this.#config = withDynamicSettings(options.config, { broker: new Map(defaults), cluster: new Map() });
  }

  async run(): Promise<void> {
    const tasks = this.#options.plan.topics.flatMap((topic) =>
      topic.partitions.map((partition) => ({ topic, partition })),
    );
    const ofTransactions = tasks.filter(({ topic }) => topic.name === TRANSACTION_STATE_TOPIC_NAME);
    const ofGroups = tasks.filter(({ topic }) => topic.name === CONSUMER_OFFSETS_TOPIC_NAME);
    const others = tasks.filter(
      ({ topic }) =>
        topic.name !== TRANSACTION_STATE_TOPIC_NAME && topic.name !== CONSUMER_OFFSETS_TOPIC_NAME,
    );
    const readEach = (
      some: readonly Task[],
      read: (task: Task, source: SourceLog, untried: readonly PartitionFolder[]) => Promise<unknown>,
    ): Promise<void> =>
      inParallel(some, PARTITIONS_AT_ONCE, (task) =>
        readIntactReplica(task.partition, this.#options, (source, untried) => read(task, source, untried)),
      );
    try {
      const states = new Map<Task, readonly MachineRecord[]>();
      await readEach(ofTransactions, async (task, source) =>
        states.set(task, await this.#outcomes.replay(source.chunks())),
      );
      await readEach(others, (task, source, untried) => this.#copyPartition(task, source, untried));
      await readEach(ofGroups, (task, source) => this.#copyGroups(task, source));
      // The term of these logs is the epoch of their coordinator.
      await inParallel(ofTransactions, PARTITIONS_AT_ONCE, (task) =>
        concerning(task.partition.source.path, () =>
          this.#writeState(task, states.get(task)!, { epochMin: this.#outcomes.coordinatorEpochMax }),
        ),
      );
      await this.#writeMetadata();
      await Promise.all(this.#unfinished);
    } finally {
      await Promise.allSettled(this.#unfinished);
    }
    this.#report();
  }

  #loader(key: LogKey, nodeIds: readonly number[], startOffset: number): LogLoader {
    const { nowMs, stores } = this.#options;
    const producerCutoffMs = nowMs - this.#config.producerIdExpirationMs;
    return new LogLoader({
      key,
      stores: nodeIds.map((id) => stores.get(id)!),
      startOffset,
      producerCutoffMs,
    });
  }

  async #copyPartition(task: Task, source: SourceLog, untried: readonly PartitionFolder[]): Promise<void> {
    const { partition, topic } = task;
    const { index, leaderEpoch, replicas } = partition;
    const { path, startOffset } = source.folder;
    const { cleanupPolicies } = resolveTopicConfig(topic.configs, this.#config);
    const loader = this.#loader({ topicId: topic.id, partition: index }, replicas, startOffset);
    try {
      for await (const { batches, startsSegment } of source.chunks())
        await loader.add(batches, startsSegment);
      const mayLackSegment = loader.gapCount > 0 && !cleanupPolicies.compact;
      const hasMore = (other: PartitionFolder): boolean =>
        other.highWatermark >= partition.highWatermark && liveSizeBytes(other) > liveSizeBytes(source.folder);
      if (mayLackSegment && untried.some(hasMore))
        throw new DamagedReplicaError(`it lacks ${counted(loader.gapCount, 'offset')} between its records`);
    } catch (error) {
      if (error instanceof DamagedReplicaError) loader.discard();
      throw error;
    }
    this.logs.set(partitionName(topic.name, index), { startOffset, endOffset: source.endOffset });
    const markers = this.#outcomes.markers(
      { topic: topic.name, partition: index },
      loader.producers.describe(),
      {
        endOffset: source.endOffset,
        leaderEpoch: loader.term,
      },
    );
    await loader.add(Buffer.concat(markers));
    this.#producerIdMax = Math.max(this.#producerIdMax, loader.producerIdMax);
    await this.#finish(task, loader, source.endOffset + markers.length, leaderEpoch);
    if (loader.gapCount > 0 && !cleanupPolicies.compact) {
      this.#options.warn(
        `${path} lacks ${counted(loader.gapCount, 'offset')} between its records. Either it was compacted once, or a segment file is missing`,
      );
    }
    if (source.endOffset < partition.highWatermark) {
      this.#options.warn(
        `${path} ends at offset ${source.endOffset}, and Kafka had committed records up to ${partition.highWatermark}. No replica has the rest`,
      );
    }
  }

  async #copyGroups(task: Task, source: SourceLog): Promise<void> {
    const { warn } = this.#options;
    const name = { topic: task.topic.name, partition: task.partition.index };
    const { offsets, others, unknownCount } = await replayGroups(source.chunks(), (producerId) =>
      this.#outcomes.isCommitted(producerId, name),
    );
    const { path, startOffset } = source.folder;
    this.logs.set(partitionName(name.topic, name.partition), {
      startOffset,
      endOffset: source.endOffset,
      offsetsDigest: offsetsDigest(offsets),
    });
    if (unknownCount > 0) warn(`Skipping ${counted(unknownCount, 'record')} of unknown types in ${path}`);
    const records = offsets.flatMap(({ committed, group, partition, topic }) => {
      const endOffset = this.#ends.get(partitionName(topic, partition))?.endOffset;
      if (endOffset === undefined) {
        this.#checkDeleted(group, topic, partition);
        return [];
      }
      this.groups.add(group);
      // A client may commit any int64, which is a bigint above 2^53.
      const isBeyondEnd = committed.offset > endOffset;
      if (isBeyondEnd) {
        warn(
          `Group ${group} had committed offset ${committed.offset} of ${partitionName(topic, partition)}, which ends at ${endOffset}. It continues from there`,
        );
      }
      return offsetRecord(group, topic, partition, {
        ...committed,
        offset: isBeyondEnd ? endOffset : committed.offset,
      });
    });
    // The epochs of exported partitions may have jumped. No offset must look older than that: see `limitingEpoch`.
    const batchEpoch = offsets.reduce(
      (highest, { partition, topic }) =>
        Math.max(highest, (this.#ends.get(partitionName(topic, partition))?.term ?? 0) - 1),
      1,
    );
    await this.#writeState(task, [...others, ...records], { batchEpoch });
  }

  /** Kafka removes the offsets of a deleted topic. With ZooKeeper they are the only trace of folders on other brokers. */
  #checkDeleted(group: string, topic: string, partition: number): void {
    if (!this.#options.plan.usesZooKeeper) return;
    if (this.#ends.has(partitionName(topic, 0))) {
      throw new KafkaDirectoryError(
        `group ${group} has an offset of ${partitionName(topic, partition)}, which is on another broker or in another of the log.dirs. Name all directories of the cluster: pyralog import DIR DIR...`,
      );
    }
    this.#unknownTopics.add(topic);
  }

  async #writeState(
    task: Task,
    records: readonly MachineRecord[],
    { batchEpoch = 1, epochMin = 0 },
  ): Promise<void> {
    const { index, leaderEpoch, replicas } = task.partition;
    const loader = this.#loader({ topicId: task.topic.id, partition: index }, replicas, 0);
    const units = records.map((record) => [record]);
    for (const batch of batchesOf(units, this.#options.nowMs, batchEpoch)) await loader.add(batch);
    await this.#finish(task, loader, loader.nextOffset, Math.max(leaderEpoch, epochMin));
  }

  /** Clients that stay up during the move ignore a leader whose epoch is below one that they have seen. */
  async #finish(
    { partition, topic }: Task,
    loader: LogLoader,
    endOffset: number,
    epoch: number,
  ): Promise<void> {
    const term = Math.max(epoch, loader.term, 1) + 1;
    if (term > LEADER_EPOCH_MAX)
      throw new KafkaDirectoryError(`it has the impossible leader epoch ${term - 1}`);
    this.#ends.set(partitionName(topic.name, partition.index), { endOffset, term });
    const finished = concerning(partition.source.path, () => loader.finish(endOffset, term));
    // The error is thrown where the list is awaited.
    finished.catch(() => {});
    this.#unfinished.push(finished);
    if (this.#unfinished.length > UNFINISHED_MAX) await this.#unfinished.shift();
  }

  /** The first registration of a broker adds the feature levels. */
  async #writeMetadata(): Promise<void> {
    const { nowMs, plan } = this.#options;
    const usedMax = Math.max(this.#producerIdMax, this.#outcomes.producerIdMax);
    const nextProducerId = Math.max(
      plan.nextProducerId,
      usedMax + 1 + (plan.usesZooKeeper ? PRODUCER_ID_MARGIN : 0),
    );
    if (nextProducerId > ISSUED_PRODUCER_IDS_END)
      throw new KafkaDirectoryError(
        `producer id ${nextProducerId - 1} is above the limit of ${ISSUED_PRODUCER_IDS_END}`,
      );
    const units: (readonly MetadataRecord[])[] = [
      [{ kind: 'producer-ids', brokerId: -1, brokerEpoch: -1, nextProducerId }],
      ...plan.records.map((record) => [record]),
      ...plan.topics.map((topic) => this.#topicRecords(topic)),
    ];
    const encoded = units.map((unit) =>
      unit.map((record) => ({ key: null, value: encodeMetadataRecord(record) })),
    );
    const voterIds = plan.nodes.filter(({ isVoter }) => isVoter).map(({ nodeId }) => nodeId);
    const loader = this.#loader({ topicId: METADATA_TOPIC_ID, partition: 0 }, voterIds, 0);
    for (const batch of batchesOf(encoded, nowMs, 1)) await loader.add(batch);
    await loader.finish(loader.nextOffset, 2);
  }

  #topicRecords({
    configs,
    id: topicId,
    name: topicName,
    partitions,
  }: PlannedTopic): readonly MetadataRecord[] {
    return [
      { kind: 'topic', name: topicName, topicId },
      ...[...configs].map(([name, value]) => ({ kind: 'topic-config' as const, topicName, name, value })),
      ...partitions.map(({ index, replicas, wantedFactor }) => ({
        kind: 'partition' as const,
        topicId,
        index,
        replicas,
        wantedFactor,
        directories: replicas.map((id) => this.#options.stores.get(id)!.identity.incarnation),
        epochFloor: this.#ends.get(partitionName(topicName, index))!.term,
      })),
    ];
  }

  #report(): void {
    const { warn } = this.#options;
    const { aborted } = this.#outcomes;
    if (aborted.size > 0) warn(`Aborted ${counted(aborted.size, 'transaction')} that Kafka had left open`);
    if (this.#unknownTopics.size > 0) {
      warn(
        `Skipping the group offsets of ${someOf([...this.#unknownTopics].sort())}. Those topics were deleted, or are on brokers whose directories were not named`,
      );
    }
  }
}
