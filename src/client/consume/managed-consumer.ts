/**
 * The consumer behind every front end. It follows the changes of its topics, keeps its place in a group, finds positions and
 * commits them. It keeps no records, so an idle one takes little memory.
 */
import { ErrorCode } from '../../../protocol';
import { type CommittedOffset, commitOffsets, committedOffsets, type OffsetToCommit } from '../admin/groups';
import {
  earliestTimestamp,
  endOffsets,
  latestTimestamp,
  offsetsByKey,
  partitionKey,
  partitionName,
  partitionsWhere,
  type TopicPartition,
} from '../admin/offsets';
import { type Cluster, isOffline, pause, type Topic, uuidOf } from '../cluster';
import { BrokerConnectionError, check, ResponseError } from '../errors';
import { Assignment, type PartitionOffset } from './assignment';
import { ConsumerStateError, isUnknownTopic, NoOffsetError } from './consumer-errors';
import { GroupMember } from './group-member';
import { offsetsAt, type Start, startsOf } from './start-offsets';
import { type TopicChange, WatchedTopics } from './watched-topics';

export interface ManagedConsumerOptions {
  /** Its committed offsets are the first positions. */
  readonly group: string | null;
  /** false: a subscription takes all partitions without joining the group. True by default if there is a group. */
  readonly joins?: boolean;
  /** Without joining, a subscription takes only these partitions of each topic. */
  readonly partitions?: readonly number[] | undefined;
  /** For partitions without a committed offset. Unless it is `none`, one that is created later is read from its start. */
  readonly offsetReset: Start | 'none';
  readonly isAutoCommit: boolean;
  /** How often a subscription looks for new topics and partitions. */
  readonly metadataAgeMsMax: number;
  /**
   * For a caller that reads continuously and advances the positions only after processing the records. Its positions are
   * committed in the background at this interval, and it keeps its partitions until it takes the next snapshot. Other
   * callers may be away for long, so their consumer rejoins in the background, and commits when they return.
   */
  readonly backgroundCommitMs?: number;
  onTopicChange?(change: TopicChange): void;
  /** Receives the failures of automatic commits and of background work. */
  onError?(error: Error): void;
}

/** Chooses among all topics of the cluster. */
export type TopicFilter = (topics: readonly Topic[]) => readonly Topic[] | Promise<readonly Topic[]>;
export type Subscription = readonly string[] | TopicFilter;

/** The positions at one moment. They are stale after a seek, a rebalance or a change of the topics. */
export interface Snapshot {
  /** The topic id makes a broker reject the position for another topic of the same name. */
  readonly positions: readonly (PartitionOffset & { readonly topicId?: string })[];
  /** Assigned partitions that have no position until they get a leader. */
  readonly leaderless: readonly TopicPartition[];
  /** Assigned partitions that the last Metadata response lacked. */
  readonly missing: readonly TopicPartition[];
  isStale(): boolean;
  /** Moves the consumer past records that were read. */
  advance(positions: readonly PartitionOffset[]): void;
  /** Moves the consumer back to records that must be read again, unless it is before them already. */
  rewind(positions: readonly PartitionOffset[]): void;
}

export const METADATA_AGE_MS_MAX = 5_000;
export const AUTO_COMMIT_MS = 5_000;
/** A position such as the end is looked up directly after an election, as in a new topic, so that no record is missed. */
export const ELECTION_WAIT_MS = 2_000;
const ELECTION_POLL_MS = 20;
const LOOK_UP_MS = 250;
const FAILED_LOOK_UP_MS = 2_000;
/** Another member's join waits for the next heartbeat. */
const HEARTBEAT_MS = 1_000;
const RETRY_PAUSE_MS = 100;
/** Heartbeats and reads wait behind a periodic commit, and the next one makes up for its failure. */
const PERIODIC_COMMIT_TIMEOUT_MS = 3_000;
const CLOSE_TIMEOUT_MS = 5_000;

export class ManagedConsumer {
  /** For the coordinator. A join blocks its connection. */
  readonly #control: Cluster;
  /** For the caller's fetches. */
  readonly fetcher: Cluster;
  readonly #options: ManagedConsumerOptions;
  readonly #member: GroupMember | null;
  readonly #topics: WatchedTopics;
  readonly #assigned = new Assignment();
  #subscription: Subscription | null = null;
  /** The membership and the partition counts for which the partitions were assigned. */
  #assignedFor = { memberId: '', generationId: -1, counts: '' };
  #version = 0;
  #needsJoin = false;
  #isJoining = false;
  #isClosed = false;
  /** null: not since the subscription or assignment changed. */
  #describedMs: number | null = null;
  #committedMs = performance.now();
  /** null while no position waits for a leader. */
  #electionEndMs: number | null = null;
  #timer: NodeJS.Timeout | null = null;
  #lookUpTimer: NodeJS.Timeout | null = null;
  /** Operations run one at a time. */
  #last: Promise<unknown> = Promise.resolve();

  /** Takes ownership of two clients. They may be the same one if the consumer joins no group. */
  constructor(control: Cluster, fetcher: Cluster, options: ManagedConsumerOptions) {
    const { group, joins = true } = options;
    this.#control = control;
    this.fetcher = fetcher;
    this.#options = options;
    this.#member = group !== null && joins ? new GroupMember(control, group, []) : null;
    this.#topics = new WatchedTopics(control.timeoutMs);
  }

  /** For a pattern, the topics that matched when the consumer last looked. */
  get topics(): readonly string[] {
    if (typeof this.#subscription !== 'function') return this.#subscription ?? [];
    return [...this.#topics.partitionCounts.keys()].filter((topic) => this.#exists({ topic, partition: 0 }));
  }

  get assignment(): readonly TopicPartition[] {
    return this.#assigned.partitions.filter((one) => this.#exists(one));
  }

  /** Whether `snapshot` will wait for the group. */
  get needsJoin(): boolean {
    return this.#needsJoin && this.#member !== null;
  }

  /**
   * The consumer joins its group when it first needs positions.
   *
   * @param described  The topics, if the caller has already seen them.
   */
  subscribe(subscription: Subscription, described?: readonly Topic[]): Promise<void> {
    return this.#run(async () => {
      if (this.#subscription === null && this.#assigned.partitions.length > 0) throw exclusive();
      this.#watch(subscription);
      if (described !== undefined) this.#topics.update(described, performance.now());
    });
  }

  /** Also drops partitions that were assigned by hand. */
  unsubscribe(): Promise<void> {
    return this.#run(async () => {
      await this.#autoCommit();
      await this.#member?.leave();
      this.#assigned.replace([], 'none', () => false);
      this.#watch(null);
    });
  }

  assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return this.unsubscribe();
    return this.#run(async () => {
      if (this.#subscription !== null) throw exclusive();
      await this.#autoCommit();
      this.#assigned.replace(partitions, 'all', () => false);
      this.#watch(null);
    });
  }

  /** Moves all positions or none. A timestamp after the last record stands for the end. */
  seek(
    offsets: readonly PartitionOffset[],
    times: readonly (TopicPartition & { timestamp: number })[],
  ): Promise<void> {
    return this.#run(async () => {
      await this.#prepareSeek([...offsets, ...times]);
      const targets = [...offsets];
      for (const { timestamp, ...partition } of times)
        targets.push(...(await offsetsAt(this.#control, [partition], timestamp)));
      this.#move(targets);
    });
  }

  /** An empty list stands for all assigned partitions. */
  seekTo(end: 'earliest' | 'latest', partitions: readonly TopicPartition[]): Promise<void> {
    return this.#run(async () => {
      await this.#prepareSeek(partitions);
      const targets = partitions.length === 0 ? this.assignment : partitions;
      this.#move(
        await offsetsAt(this.#control, targets, end === 'earliest' ? earliestTimestamp : latestTimestamp),
      );
    });
  }

  /**
   * @param offsets  null: the current positions.
   * @param advances  Whether the offsets also become the positions, for a caller that reads ahead of them.
   */
  commit(offsets: readonly OffsetToCommit[] | null, advances = false): Promise<void> {
    return this.#run(async () => {
      await (offsets === null ? this.#refresh() : this.#joinIfNeeded());
      if (advances) this.#assigned.mover()(offsets?.filter((one) => this.#assigned.has(one)) ?? []);
      if (await this.#commit(offsets ?? this.#assigned.positions.filter((one) => this.#exists(one)))) return;
      throw new ConsumerStateError('ILLEGAL_STATE', 'The group has rebalanced; read again before you commit');
    });
  }

  committed(): Promise<readonly CommittedOffset[]> {
    return this.#run(() => this.#committed());
  }

  /** Starts a read. With automatic commits, this acknowledges the records of earlier reads. */
  snapshot(): Promise<Snapshot> {
    return this.#run(async () => {
      if (this.#subscription === null && this.#assigned.partitions.length === 0)
        throw new ConsumerStateError('ILLEGAL_STATE', 'The consumer has no subscription and no assignment');
      if (!this.#isContinuous) await this.#commitIfDue();
      await this.#joinIfNeeded();
      if (this.#subscription === null) await this.#refreshIfDue();
      await this.#control.retrying(() => this.#findPositions());
      const version = this.#version;
      return {
        positions: this.#assigned.positions.flatMap((position) => {
          const id = this.#topics.idOf(position);
          if (id !== null) return { ...position, topicId: uuidOf(id) };
          return this.#exists(position) ? position : [];
        }),
        leaderless: this.#unpositioned(),
        missing: this.#assigned.partitions.filter((one) => !this.#exists(one)),
        isStale: () => version !== this.#version || this.#needsJoin,
        advance: this.#assigned.mover(),
        rewind: this.#assigned.mover(true),
      };
    });
  }

  /** Returns whether a read that failed with this error may succeed, with a new snapshot if the last one is stale. */
  async maybeRecover(error: unknown): Promise<boolean> {
    if (this.#isClosed) throw closed();
    if (isUnknownTopic(error)) {
      // A partition that was assigned by hand must exist.
      if (this.#subscription === null && error.errorCode !== ErrorCode.UNKNOWN_TOPIC_ID) return false;
      await pause(RETRY_PAUSE_MS);
      await this.#run(() => this.#refresh());
      return true;
    }
    if (!(error instanceof ResponseError && error.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE)) return false;
    await this.#run(async () => {
      const positions = this.#assigned.positions.filter((one) => this.#exists(one));
      const ends = await endOffsets(this.#control, positions);
      await this.#reset(positions.filter((position) => position.offset > ends.get(partitionKey(position))!));
    });
    return true;
  }

  /**
   * Commits if that is automatic, and leaves the group, as far as the brokers respond in time. Never rejects.
   *
   * @returns  Why the commit failed, or null.
   */
  async close(timeoutMs = CLOSE_TIMEOUT_MS): Promise<Error | null> {
    if (this.#isClosed) return null;
    this.#isClosed = true;
    this.#version++;
    clearTimeout(this.#timer ?? undefined);
    clearTimeout(this.#lookUpTimer ?? undefined);
    // Fails the requests below if a broker does not respond.
    const timer = setTimeout(() => this.destroy(), timeoutMs);
    const isJoining = this.#isJoining;
    if (isJoining || this.#member === null) this.#control.destroy();
    await this.#last;
    // A join begins with a commit.
    const failure = isJoining ? null : await this.#commitPositions().catch((error: Error) => error);
    await this.#member?.leave(isJoining ? this.fetcher : this.#control).catch(() => {});
    clearTimeout(timer);
    this.destroy();
    if (!(failure instanceof BrokerConnectionError && failure.code === 'CLOSED')) return failure ?? null;
    return new BrokerConnectionError(
      'TIMED_OUT',
      `Group ${this.#options.group}: no broker responded in time`,
    );
  }

  /** Whether the last Metadata response lacked one of the topics. */
  get hasMissingTopic(): boolean {
    return this.#topics.hasMissing;
  }

  /** Makes a `close` in progress give up. It still tells the group, which would otherwise wait for the session to end. */
  destroy(): void {
    if (this.#isClosed) this.#member?.leaveAtOnce();
    this.#control.destroy();
    this.fetcher.destroy();
  }

  get #isContinuous(): boolean {
    return this.#options.backgroundCommitMs !== undefined;
  }

  /** The position of a partition that the consumer has seen come into being; a fetch moves it into the log. */
  get #newOffset(): number | null {
    return this.#options.offsetReset === 'none' ? null : 0;
  }

  #run<T>(operation: () => Promise<T>): Promise<T> {
    const result = this.#last
      .then(() => (this.#isClosed ? Promise.reject(closed()) : operation()))
      .catch((error) => Promise.reject(this.#isClosed ? closed() : error));
    this.#last = result.catch(() => {});
    return result;
  }

  #watch(subscription: Subscription | null): void {
    this.#subscription = subscription;
    this.#needsJoin = subscription !== null;
    this.#topics.restart();
    this.#describedMs = null;
    this.#version++;
  }

  /** A partition that was assigned by hand is taken to exist, so that a request reports why it does not. */
  #exists(partition: TopicPartition): boolean {
    return this.#subscription === null || this.#topics.idOf(partition) !== null;
  }

  #move(targets: readonly PartitionOffset[]): void {
    this.#assigned.mover()(targets);
    if (targets.length > 0) this.#version++;
  }

  /** A seek applies to the topic that has the name now. */
  async #prepareSeek(partitions: readonly TopicPartition[]): Promise<void> {
    if (!this.#needsJoin) await this.#refresh();
    await this.#joinIfNeeded();
    const other = partitions.find((partition) => !this.#assigned.has(partition));
    if (other !== undefined)
      throw new ConsumerStateError(
        'ILLEGAL_STATE',
        `${partitionName(other)} is not assigned to the consumer`,
      );
  }

  #unpositioned(): readonly TopicPartition[] {
    return this.#assigned.withoutPosition.filter((one) => this.#exists(one));
  }

  async #committed(): Promise<readonly CommittedOffset[]> {
    const { group } = this.#options;
    return group === null ? [] : committedOffsets(this.#control, group);
  }

  /** Waits briefly for elections. The partitions that still have no leader are looked up in the background. */
  async #findPositions(): Promise<void> {
    const wanted = this.#unpositioned();
    if (wanted.length > 0) {
      this.#assigned.resume(wanted, offsetsByKey(await this.#committed()));
      if (this.#unpositioned().length < wanted.length) this.#version++;
    }
    while (this.#unpositioned().length > 0) {
      await this.#reset(this.#unpositioned());
      const left = this.#unpositioned();
      if (left.length === 0) break;
      // This fails for a partition that was assigned by hand and does not exist.
      await endOffsets(
        this.#control,
        left.filter((one) => this.#topics.idOf(one) === null),
      );
      this.#electionEndMs ??= performance.now() + ELECTION_WAIT_MS;
      const isRecent = performance.now() < this.#electionEndMs;
      if (!isRecent || (await partitionsWhere(this.#control, left, isOffline)).length === left.length) {
        this.#control.rotate();
        return this.#scheduleLookUp(isRecent ? ELECTION_POLL_MS : LOOK_UP_MS);
      }
      await pause(ELECTION_POLL_MS);
    }
    this.#electionEndMs = null;
  }

  /** Finds the end of an offline partition when it returns. Waiting for the next read would skip the records until then. */
  #scheduleLookUp(delayMs: number): void {
    if (this.#lookUpTimer !== null || this.#isClosed) return;
    const lookUp = (): void => {
      this.#lookUpTimer = null;
      // A lasting error is reported by the next read.
      this.#run(() => this.#findPositions()).catch((error) => {
        this.#options.onError?.(error);
        this.#scheduleLookUp(FAILED_LOOK_UP_MS);
      });
    };
    this.#lookUpTimer = setTimeout(lookUp, delayMs).unref();
  }

  async #reset(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return;
    const { offsetReset } = this.#options;
    if (offsetReset === 'none') throw new NoOffsetError(partitions);
    this.#move(await startsOf(this.#control, partitions, offsetReset));
  }

  async #commitIfDue(): Promise<void> {
    if (performance.now() - this.#committedMs >= (this.#options.backgroundCommitMs ?? AUTO_COMMIT_MS))
      await this.#autoCommit(Math.min(PERIODIC_COMMIT_TIMEOUT_MS, this.#control.timeoutMs));
  }

  async #autoCommit(timeoutMs?: number): Promise<void> {
    try {
      await this.#commitPositions(timeoutMs);
    } catch (error) {
      // As in Kafka's consumer, this does not fail the read: the topic may be gone, or the group may have members.
      if (!(error instanceof ResponseError)) throw error;
      this.#options.onError?.(error);
    } finally {
      this.#committedMs = performance.now();
    }
  }

  async #commitPositions(timeoutMs?: number): Promise<void> {
    // The offsets of a group without members expire unless they are committed again.
    const due = () => (this.#subscription === null ? this.#assigned.positions : this.#assigned.uncommitted);
    if (!this.#options.isAutoCommit || this.#member === null || due().length === 0) return;
    // A broker before Kafka 4.2 takes only the names of topics, so a commit would also apply to one that has replaced them.
    await this.#refresh();
    const offsets = due().map((position) => {
      const id = this.#topics.idOf(position);
      return id === null ? position : { ...position, topicId: uuidOf(id) };
    });
    await this.#commit(offsets, timeoutMs);
  }

  /** false: the consumer has lost its membership. */
  async #commit(offsets: readonly OffsetToCommit[], timeoutMs?: number): Promise<boolean> {
    const member = this.#member;
    if (offsets.length === 0 || member === null) return true;
    if (this.#subscription === null)
      await commitOffsets(this.#control, this.#options.group!, offsets, undefined, timeoutMs);
    else if (member.membership.memberId === '' || !(await member.commit(offsets, timeoutMs))) {
      this.#needsJoin = true;
      return false;
    }
    this.#assigned.markCommitted(offsets);
    return true;
  }

  async #joinIfNeeded(): Promise<void> {
    if (!this.#needsJoin) return;
    this.#version++;
    await this.#autoCommit();
    await this.#refresh();
    const counts = this.#partitionCounts();
    const assigned = await this.#assignedTopics(counts);
    const before = this.#assignedFor;
    const { generationId, memberId } = this.#member?.membership ?? before;
    // Otherwise another member may have owned the partitions in between.
    const isSuccessor = memberId === before.memberId && generationId <= before.generationId + 1;
    this.#assigned.replace(
      assigned.flatMap(({ partitions, topic }) => partitions.map((partition) => ({ topic, partition }))),
      isSuccessor ? 'all' : this.#isContinuous ? 'uncommitted' : 'none',
      (partition) => this.#newOffset !== null && this.#topics.isNew(partition),
    );
    this.#topics.markAssigned();
    this.#assignedFor = { memberId, generationId, counts: [...counts].join() };
    this.#needsJoin = false;
    this.#scheduleUpkeep();
  }

  async #assignedTopics(counts: ReadonlyMap<string, number>) {
    if (this.#member === null)
      return Array.from(counts, ([topic, length]) => ({
        topic,
        partitions: this.#options.partitions?.filter((index) => index < length) ?? [...Array(length).keys()],
      }));
    this.#member.subscribe(counts);
    if (this.#isClosed) throw closed();
    this.#isJoining = true;
    return this.#member.join().finally(() => {
      this.#isJoining = false;
    });
  }

  /** Keeps the membership alive between reads, and looks for changes of the topics. */
  #scheduleUpkeep(): void {
    if (this.#timer !== null || this.#isClosed) return;
    const upkeep = async (): Promise<void> => {
      this.#timer = null;
      if (this.#subscription === null || this.#member?.membership.memberId === '') return;
      try {
        if ((await this.#member?.heartbeat()) === false) this.#needsJoin = true;
        await this.#refreshIfDue();
        await (this.#isContinuous ? this.#commitIfDue() : this.#joinIfNeeded());
      } catch (error) {
        this.#options.onError?.(error as Error);
        if (!this.#isContinuous) {
          // The next read joins again, and reports the error if it persists.
          this.#needsJoin = true;
          return;
        }
      }
      this.#scheduleUpkeep();
    };
    const delayMs = Math.min(HEARTBEAT_MS, Math.max(RETRY_PAUSE_MS, this.#options.metadataAgeMsMax));
    this.#timer = setTimeout(() => this.#run(upkeep).catch(() => {}), delayMs).unref();
  }

  /** The subscribed topics; 0 for one that does not exist. */
  #partitionCounts(): ReadonlyMap<string, number> {
    const known = this.#topics.partitionCounts;
    const names = typeof this.#subscription === 'function' ? [...known.keys()] : this.topics;
    return new Map(names.map((name) => [name, known.get(name) ?? 0]));
  }

  async #refreshIfDue(): Promise<void> {
    const awaitsTopic = this.#topics.hasMissing || [...this.#partitionCounts().values()].includes(0);
    const ageMs = performance.now() - (this.#describedMs ?? Number.NEGATIVE_INFINITY);
    if (awaitsTopic || ageMs >= this.#options.metadataAgeMsMax) await this.#refresh();
  }

  async #refresh(): Promise<void> {
    const described = await this.#control.retrying(() => this.#describe());
    this.#describedMs = performance.now();
    for (const change of this.#topics.update(described, this.#describedMs)) {
      const { kind, topic } = change;
      if (kind === 'recreated' || kind === 'deleted') this.#assigned.forget(topic, this.#newOffset);
      this.#version++;
      this.#options.onTopicChange?.(change);
    }
    // Another broker may know the topic.
    if (this.#topics.hasMissing) this.#control.rotate();
    if (this.#subscription !== null && [...this.#partitionCounts()].join() !== this.#assignedFor.counts)
      this.#needsJoin = true;
  }

  /** The subscribed or assigned topics that exist. */
  async #describe(): Promise<readonly Topic[]> {
    const wanted = this.#subscription ?? [...new Set(this.#assigned.partitions.map(({ topic }) => topic))];
    const view = await this.#control.describe(typeof wanted === 'function' ? null : wanted);
    const topics = typeof wanted === 'function' ? await wanted(view.topics) : view.topics;
    if (this.#subscription !== null)
      for (const { errorCode, name } of topics)
        if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) check(errorCode, `Topic ${name}`);
    return topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
  }
}

const closed = (): Error => new ConsumerStateError('CLOSED', 'The consumer was closed');
const exclusive = (): Error =>
  new ConsumerStateError(
    'ILLEGAL_STATE',
    'A consumer has either a subscription or an assignment; unsubscribe first',
  );
