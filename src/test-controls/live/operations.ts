/** Operations on the brokers of this process, each sent to the node that leads its subject. */
import { ErrorCode, errorName, errorOf } from '../../../protocol';
import type { RunningBroker } from '../../broker/broker';
import { byTopic, type LogRange, partitionName, type TopicPartition } from '../../client/admin/offsets';
import { ResourceType } from '../../config/config-entry';
import type { GroupView } from '../../coordinator/group/types';
import type { BrokerServices } from '../../handlers/common/handler';
import { keptIn, whenInternalTopic } from '../../handlers/common/internal-topics';
import { resourceKey } from '../../metadata/image';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../metadata/internal-topics';
import { isProtectedSchemasTopic } from '../../metadata/schemas-topic';
import type { Metadata, TopicImage } from '../../metadata/types';
import type { Partition } from '../../partition/types';
import { isRunning } from '../common/control-client';
import { TestControlError } from '../common/errors';

/** Enough for an election. */
export const TIMEOUT_MS = 15_000;
const POLL_MS_MAX = 20;

export interface Outcome {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}

export type Done = (outcomes: readonly Outcome[]) => void;
export type PartitionOffset = TopicPartition & { readonly offset: number };

export class Operations {
  constructor(readonly brokers: () => readonly RunningBroker[]) {}

  /** Of the node that is furthest ahead; a stopped node still has its last image. */
  get services(): BrokerServices {
    const running = this.brokers().filter(isRunning);
    return (running.length > 0 ? running : this.brokers())
      .map(({ services }) => services)
      .reduce((best, one) => (one.metadata.image.endOffset > best.metadata.image.endOffset ? one : best));
  }

  get metadata(): Metadata {
    return this.services.metadata;
  }

  /** Whether every broker of the cluster runs in this process. */
  get hasWholeCluster(): boolean {
    return [...this.metadata.image.brokers.keys()].every((id) =>
      this.brokers().some(({ nodeId }) => nodeId === id),
    );
  }

  /** undefined unless it is set for this group. */
  groupSetting(groupId: string, key: string): string | undefined {
    return this.metadata.image.resources
      .get(resourceKey(ResourceType.group, groupId))
      ?.configs.get(key)
      ?.trim();
  }

  startsSharesAtLatest(groupId: string): boolean {
    return (this.groupSetting(groupId, 'share.auto.offset.reset') ?? 'latest') === 'latest';
  }

  /** Without those of the coordinators and the schema registry. */
  topics(): readonly TopicImage[] {
    const { image } = this.metadata;
    return [...image.topicsByName.values()].filter(
      ({ isInternal, name }) => !isInternal && !isProtectedSchemasTopic(name, image),
    );
  }

  /** Leaves out the topics that do not exist. */
  partitionsOf(topics: readonly string[]): readonly TopicPartition[] {
    const { topicsByName } = this.metadata.image;
    return topics.flatMap(
      (topic) => topicsByName.get(topic)?.partitions.map(({ index }) => ({ topic, partition: index })) ?? [],
    );
  }

  leaderOf(
    topicId: string,
    index: number,
  ): { readonly broker: RunningBroker; readonly log: Partition } | undefined {
    for (const broker of this.brokers().filter(isRunning)) {
      const log = broker.services.partitions.get(topicId, index);
      if (log?.checkLeader(-1) === ErrorCode.NONE && log.isReady) return { broker, log };
    }
    return undefined;
  }

  /** The leader's log, if it is in this process. */
  logOf({ partition, topic }: TopicPartition): Partition | undefined {
    return this.leaderOf(this.metadata.image.topicsByName.get(topic)?.id ?? '', partition)?.log;
  }

  /** undefined until a member has fetched the partition. The offset is stored only with the first acknowledgement. */
  shareStartOf(groupId: string, { partition, topic }: TopicPartition): number | undefined {
    const topicId = this.metadata.image.topicsByName.get(topic)?.id ?? '';
    const shares = this.leaderOf(topicId, partition)?.broker.services.shares;
    return shares?.find({ groupId, topicId, partition })?.share?.startOffset;
  }

  isEmpty({ id, partitions }: TopicImage): boolean {
    const logs = partitions.map(({ index }) => this.leaderOf(id, index)?.log);
    return logs.every((log) => log !== undefined && log.startOffset === log.endOffset);
  }

  coordinatorOf(groupId: string): BrokerServices['groups'] | undefined {
    const { services } = this;
    const topic = services.metadata.image.topicsByName.get(CONSUMER_OFFSETS_TOPIC_NAME);
    return topic && this.leaderOf(topic.id, keptIn(topic.name, groupId, services)!)?.broker.services.groups;
  }

  groupView(groupId: string): GroupView | undefined {
    for (const view of this.coordinatorOf(groupId)?.views() ?? []) if (view.groupId === groupId) return view;
    return undefined;
  }

  committedOffsets(groupId: string): readonly PartitionOffset[] {
    return [...(this.groupView(groupId)?.offsets ?? [])].flatMap(([topic, offsets]) =>
      Array.from(offsets, ([partition, { offset }]) => ({ topic, partition, offset })),
    );
  }

  /** Polls in real time. Returns false after the timeout. */
  async until(holds: () => boolean | Promise<boolean>, timeoutMs = TIMEOUT_MS): Promise<boolean> {
    const { monotonic } = this.services.host;
    const deadlineMs = monotonic.nowMs() + timeoutMs;
    for (let pauseMs = 1; !(await holds()); pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
      if (monotonic.nowMs() >= deadlineMs) return false;
      await new Promise<void>((resume) => void monotonic.after(pauseMs, resume));
    }
    return true;
  }

  /**
   * Repeats an operation while it fails with a retriable error.
   *
   * @param goal  Completes "cannot ...".
   * @param harmless  Errors that count as success.
   * @throws TestControlError
   */
  async run(goal: string, operation: (done: Done) => void, harmless: readonly number[] = []): Promise<void> {
    let failure: Outcome | undefined;
    await this.until(async () => {
      const outcomes = await new Promise<readonly Outcome[]>(operation);
      failure = outcomes.find(
        ({ errorCode }) => errorCode !== ErrorCode.NONE && !harmless.includes(errorCode),
      );
      return failure === undefined || errorOf(failure.errorCode)?.retriable !== true;
    });
    if (failure !== undefined)
      throw new TestControlError(`cannot ${goal}: ${failure.errorMessage ?? errorName(failure.errorCode)}`);
  }

  /** Runs an operation on every partition of a topic, unless a client deletes that meanwhile. */
  async onLeaders(
    goal: string,
    { id, name, partitions }: TopicImage,
    operation: (log: Partition, broker: RunningBroker, done: Done) => void,
  ): Promise<void> {
    await Promise.all(
      partitions.map(({ index }) =>
        this.run(`${goal} ${partitionName({ topic: name, partition: index })}`, (done) => {
          const leader = this.leaderOf(id, index);
          if (leader !== undefined) operation(leader.log, leader.broker, done);
          else
            done(
              this.metadata.image.topicsById.has(id) ? [{ errorCode: ErrorCode.LEADER_NOT_AVAILABLE }] : [],
            );
        }),
      ),
    );
  }

  /** Creates an empty topic like this one. */
  async createTopic({ configs, name, partitions }: TopicImage): Promise<void> {
    const topic = {
      name,
      numPartitions: partitions.length,
      replicationFactor: partitions[0]!.replicas.length,
      assignments: null,
      configs: Array.from(configs, ([key, value]) => ({ name: key, value })),
    };
    const request = { topics: [topic], validateOnly: false, timeoutMs: TIMEOUT_MS, isAutomatic: true };
    await this.run(`create topic ${name}`, (done) => this.metadata.createTopics(request, done), [
      ErrorCode.TOPIC_ALREADY_EXISTS,
    ]);
  }

  async addPartitions(name: string, count: number): Promise<void> {
    const request = {
      topics: [{ name, count, assignments: null }],
      validateOnly: false,
      timeoutMs: TIMEOUT_MS,
    };
    await this.run(`add partitions to topic ${name}`, (done) =>
      this.metadata.createPartitions(request, done),
    );
  }

  async deleteTopics(topics: readonly TopicImage[]): Promise<void> {
    const request = { topics: topics.map(({ id }) => ({ name: null, topicId: id })), timeoutMs: TIMEOUT_MS };
    await this.run('delete the topics', (done) => this.metadata.deleteTopics(request, done), [
      ErrorCode.UNKNOWN_TOPIC_ID,
    ]);
  }

  async rangesOf(topic: TopicImage): Promise<readonly LogRange[]> {
    const ranges: LogRange[] = [];
    await this.onLeaders('read', topic, ({ highWatermark, index, startOffset }, _broker, done) => {
      ranges.push({ topic: topic.name, partition: index, startOffset, endOffset: highWatermark });
      done([]);
    });
    return ranges;
  }

  /** After a start, a log's high watermark may be too low until it has a leader. Returns a warning for those that get none. */
  async awaitCommits(): Promise<readonly string[]> {
    const late = (): readonly string[] =>
      this.brokers()
        .filter(isRunning)
        .flatMap(({ upkeep }) => upkeep.replicas())
        .filter(({ endOffset, highWatermark }) => highWatermark < endOffset)
        .map(({ index, topicName }) => ({ topic: topicName, partition: index }))
        .filter((partition) => this.logOf(partition) === undefined)
        .map(partitionName);
    if (!this.hasWholeCluster || (await this.until(() => late().length === 0))) return [];
    return [
      `Partition ${late()[0]} has no leader after ${TIMEOUT_MS / 1000} s, so its records cannot be counted yet`,
    ];
  }

  /** Like `run`, on the coordinator of a group. */
  onCoordinator(
    goal: string,
    groupId: string,
    operation: (groups: BrokerServices['groups'], done: Done) => void,
    harmless?: readonly number[],
  ): Promise<void> {
    const attempt = (done: Done): void => {
      const groups = this.coordinatorOf(groupId);
      if (groups === undefined) done([{ errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE }]);
      else operation(groups, done);
    };
    return this.run(
      `${goal} group ${groupId}`,
      (done) => whenInternalTopic(CONSUMER_OFFSETS_TOPIC_NAME, this.services, () => attempt(done)),
      harmless,
    );
  }

  /** Commits offsets, also for a group with members. */
  async commit(groupId: string, offsets: readonly PartitionOffset[]): Promise<void> {
    const topics = [...byTopic(offsets)].flatMap(([name, ofTopic]) => {
      const topicId = this.metadata.image.topicsByName.get(name)?.id;
      const partitions = ofTopic.map(({ offset, partition }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: -1,
        committedMetadata: null,
      }));
      return topicId === undefined ? [] : { name, topicId, partitions };
    });
    if (topics.length === 0) return;
    const sender = { generationId: -1, memberId: '', groupInstanceId: null, isForced: true };
    await this.onCoordinator('set the offsets of', groupId, (groups, done) =>
      groups.commitOffsets(
        { groupId, topics, retentionTimeMs: -1, canMissGroup: false, ...sender },
        (response) => done(response.topics.flatMap(({ partitions }) => partitions)),
      ),
    );
  }
}
