/**
 * A consumer that stays in its group between reads: it heartbeats and rejoins in the background. It keeps positions
 * and no records, so an idle one takes little memory.
 */
import { ErrorCode } from '../../../protocol';
import { PatternTooExpensiveError } from '../../text/regex/backtracking';
import { matchForOneTurn, type Pattern } from '../../text/regex/re2';
import { type CommittedOffset, commitOffsets, committedOffsets, type OffsetToCommit } from '../admin/groups';
import {
  earliestTimestamp,
  endOffsets,
  latestTimestamp,
  logRanges,
  offsetsByKey,
  offsetsForTimestamp,
  partitionKey,
  partitionName,
  partitionsWhere,
  type TopicPartition,
} from '../admin/offsets';
import { locate } from '../admin/points';
import { type Cluster, isOffline, pause } from '../cluster';
import { check, ResponseError } from '../errors';
import { GroupMember } from './group-member';

export class ConsumerStateError extends Error {
  override readonly name = 'ConsumerStateError';

  constructor(
    readonly code: 'CLOSED' | 'ILLEGAL_STATE',
    message: string,
  ) {
    super(message);
  }
}

export interface ManagedConsumerOptions {
  readonly group: string;
  readonly offsetReset: 'earliest' | 'latest' | 'none';
  readonly isAutoCommit: boolean;
  /** How often a subscription looks for new topics and partitions. */
  readonly metadataAgeMsMax: number;
}

/** A pattern is compiled for each use, because a compiled one may grow to megabytes. */
export type Subscription = readonly string[] | (() => Pattern);

export interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

/** The positions at one moment. They are stale after a seek, a rebalance or another read. */
export interface Snapshot {
  readonly positions: readonly PartitionOffset[];
  isStale(): boolean;
}

/** Another member's join waits for the next heartbeat. */
const HEARTBEAT_MS = 1_000;
const LOOK_UP_MS = 250;
const FAILED_LOOK_UP_MS = 2_000;
const AUTO_COMMIT_MS = 5_000;
const CLOSE_TIMEOUT_MS = 5_000;

export class ManagedConsumer {
  /** For the coordinator. A join blocks its connection. */
  readonly #control: Cluster;
  /** For the caller's fetches. */
  readonly fetcher: Cluster;
  readonly #options: ManagedConsumerOptions;
  readonly #member: GroupMember;
  #subscription: Subscription | null = null;
  /** The subscribed topics with their partition counts, as of the last join. */
  #topics: ReadonlyMap<string, number> = new Map();
  /** By `partitionKey`. A null offset is not known yet. */
  #assigned = new Map<string, TopicPartition & { offset: number | null }>();
  #version = 0;
  #needsJoin = false;
  #isJoining = false;
  #isClosed = false;
  #describedMs = 0;
  #committedMs = performance.now();
  #timer: NodeJS.Timeout | null = null;
  #lookUpTimer: NodeJS.Timeout | null = null;
  /** Operations run one at a time. */
  #last: Promise<unknown> = Promise.resolve();

  /** Takes ownership of two clients. */
  constructor(control: Cluster, fetcher: Cluster, options: ManagedConsumerOptions) {
    this.#control = control;
    this.fetcher = fetcher;
    this.#options = options;
    this.#member = new GroupMember(control, options.group, []);
  }

  /** For a pattern, the topics that matched at the last join. */
  get topics(): readonly string[] {
    return Array.isArray(this.#subscription) ? this.#subscription : [...this.#topics.keys()];
  }

  get assignment(): readonly TopicPartition[] {
    return [...this.#assigned.values()].map(({ partition, topic }) => ({ topic, partition }));
  }

  /** Whether `snapshot` will wait for the group. */
  get needsJoin(): boolean {
    return this.#needsJoin;
  }

  /** The consumer joins its group when it first needs positions. */
  subscribe(subscription: Subscription): Promise<void> {
    return this.#run(async () => {
      if (this.#subscription === null && this.#assigned.size > 0) throw exclusive();
      this.#subscription = subscription;
      this.#needsJoin = true;
      this.#version++;
    });
  }

  /** Also drops partitions that were assigned by hand. */
  unsubscribe(): Promise<void> {
    return this.#run(async () => {
      await this.#autoCommit();
      await this.#member.leave();
      this.#subscription = null;
      this.#topics = new Map();
      this.#needsJoin = false;
      this.#setAssigned([], false);
    });
  }

  assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return this.unsubscribe();
    return this.#run(async () => {
      if (this.#subscription !== null) throw exclusive();
      await this.#autoCommit();
      this.#setAssigned(partitions, true);
    });
  }

  /** Moves all positions or none. A timestamp after the last record stands for the end. */
  seek(
    offsets: readonly PartitionOffset[],
    times: readonly (TopicPartition & { timestamp: number })[],
  ): Promise<void> {
    return this.#run(async () => {
      await this.#joinIfNeeded();
      this.#checkAssigned([...offsets, ...times]);
      const targets = [...offsets];
      for (const { timestamp, ...partition } of times)
        targets.push(...(await offsetsAt(this.#control, [partition], timestamp)));
      this.#move(targets);
    });
  }

  /** An empty list stands for all assigned partitions. */
  seekTo(end: 'earliest' | 'latest', partitions: readonly TopicPartition[]): Promise<void> {
    return this.#run(async () => {
      await this.#joinIfNeeded();
      this.#checkAssigned(partitions);
      const targets = partitions.length === 0 ? this.assignment : partitions;
      this.#move(
        await offsetsAt(this.#control, targets, end === 'earliest' ? earliestTimestamp : latestTimestamp),
      );
    });
  }

  /** null: the current positions. */
  commit(offsets: readonly OffsetToCommit[] | null): Promise<void> {
    return this.#run(async () => {
      if (offsets !== null) await this.#joinIfNeeded();
      if (await this.#commit(offsets ?? this.#positions())) return;
      throw new ConsumerStateError('ILLEGAL_STATE', 'The group has rebalanced; read again before you commit');
    });
  }

  committed(): Promise<readonly CommittedOffset[]> {
    return this.#run(() => committedOffsets(this.#control, this.#options.group));
  }

  /** Starts a read. With automatic commits, this acknowledges the records of earlier reads. */
  snapshot(): Promise<Snapshot> {
    return this.#run(async () => {
      if (this.#subscription === null && this.#assigned.size === 0)
        throw new ConsumerStateError('ILLEGAL_STATE', 'The consumer has no subscription and no assignment');
      if (performance.now() - this.#committedMs >= AUTO_COMMIT_MS) await this.#autoCommit();
      await this.#joinIfNeeded();
      await this.#findPositions();
      const version = this.#version;
      return { positions: this.#positions(), isStale: () => version !== this.#version };
    });
  }

  /** Ends a read whose snapshot is not stale. */
  advance(positions: readonly PartitionOffset[]): void {
    this.#move(positions);
  }

  /** Returns whether a read that failed with this error may succeed with a new snapshot. */
  async maybeRecover(error: unknown): Promise<boolean> {
    if (this.#isClosed) throw closed();
    if (!(error instanceof ResponseError)) return false;
    if (error.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && this.#subscription !== null) {
      this.#needsJoin = true;
      return true;
    }
    if (error.errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) return false;
    await this.#run(async () => {
      const positions = this.#positions();
      const ends = await this.#control.retrying(() => endOffsets(this.#control, positions));
      await this.#reset(positions.filter((position) => position.offset > ends.get(partitionKey(position))!));
    });
    return true;
  }

  /** Commits if that is automatic, and leaves the group, as far as the brokers respond in time. Never rejects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#version++;
    clearTimeout(this.#timer ?? undefined);
    clearTimeout(this.#lookUpTimer ?? undefined);
    const destroy = (): void => {
      this.#control.destroy();
      this.fetcher.destroy();
    };
    // Fails the requests below if a broker does not respond.
    const timer = setTimeout(destroy, CLOSE_TIMEOUT_MS);
    const isJoining = this.#isJoining;
    if (isJoining) this.#control.destroy();
    await this.#last;
    await this.#autoCommit().catch(() => {});
    await this.#member.leave(isJoining ? this.fetcher : this.#control).catch(() => {});
    clearTimeout(timer);
    destroy();
  }

  #run<T>(operation: () => Promise<T>): Promise<T> {
    const result = this.#last
      .then(() => (this.#isClosed ? Promise.reject(closed()) : operation()))
      .catch((error) => Promise.reject(this.#isClosed ? closed() : error));
    this.#last = result.catch(() => {});
    return result;
  }

  #positions(): readonly PartitionOffset[] {
    return [...this.#assigned.values()].flatMap(({ offset, partition, topic }) =>
      offset === null ? [] : [{ topic, partition, offset }],
    );
  }

  #move(targets: readonly PartitionOffset[]): void {
    for (const target of targets) this.#assigned.get(partitionKey(target))!.offset = target.offset;
    this.#version++;
  }

  #checkAssigned(partitions: readonly TopicPartition[]): void {
    const other = partitions.find((partition) => !this.#assigned.has(partitionKey(partition)));
    if (other !== undefined)
      throw new ConsumerStateError(
        'ILLEGAL_STATE',
        `${partitionName(other)} is not assigned to the consumer`,
      );
  }

  #setAssigned(partitions: readonly TopicPartition[], keepsPositions: boolean): void {
    const before = this.#assigned;
    this.#assigned = new Map();
    for (const { partition, topic } of partitions) {
      const key = partitionKey({ topic, partition });
      const offset = keepsPositions ? (before.get(key)?.offset ?? null) : null;
      this.#assigned.set(key, { topic, partition, offset });
    }
    this.#version++;
  }

  async #findPositions(): Promise<void> {
    const unknown = () => [...this.#assigned.values()].filter(({ offset }) => offset === null);
    if (unknown().length === 0) return;
    const committed = await committedOffsets(this.#control, this.#options.group);
    const found = committed.filter((one) => this.#assigned.get(partitionKey(one))?.offset === null);
    if (found.length > 0) this.#move(found);
    const offline = new Set(
      await this.#control.retrying(() => partitionsWhere(this.#control, unknown(), isOffline)),
    );
    if (offline.size > 0 && this.#options.offsetReset === 'latest') this.#scheduleLookUp();
    await this.#reset(unknown().filter((one) => !offline.has(one)));
  }

  /** Finds the end of an offline partition when it returns. Waiting for the next read would skip the records until then. */
  #scheduleLookUp(delayMs = LOOK_UP_MS): void {
    if (this.#lookUpTimer !== null || this.#isClosed) return;
    const lookUp = (): void => {
      this.#lookUpTimer = null;
      // A lasting error is reported by the next read.
      this.#run(() => this.#findPositions()).catch(() => this.#scheduleLookUp(FAILED_LOOK_UP_MS));
    };
    this.#lookUpTimer = setTimeout(lookUp, delayMs).unref();
  }

  async #reset(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return;
    const { offsetReset } = this.#options;
    if (offsetReset === 'none') {
      const message = `${partitionName(partitions[0]!)} has no valid offset, and auto.offset.reset is none`;
      throw new ConsumerStateError('ILLEGAL_STATE', message);
    }
    const timestamp = offsetReset === 'earliest' ? earliestTimestamp : latestTimestamp;
    this.#move(await offsetsAt(this.#control, partitions, timestamp));
  }

  async #autoCommit(): Promise<void> {
    this.#committedMs = performance.now();
    if (!this.#options.isAutoCommit) return;
    try {
      await this.#commit(this.#positions());
    } catch (error) {
      // As in Kafka's consumer, this does not fail the read: the topic may be gone, or the group may have members.
      if (!(error instanceof ResponseError)) throw error;
    }
  }

  /** false: the consumer has lost its membership. */
  async #commit(offsets: readonly OffsetToCommit[]): Promise<boolean> {
    if (offsets.length === 0) return true;
    if (this.#subscription === null) await commitOffsets(this.#control, this.#options.group, offsets);
    else if (this.#member.membership.memberId === '' || !(await this.#member.commit(offsets))) {
      this.#needsJoin = true;
      return false;
    }
    return true;
  }

  async #joinIfNeeded(): Promise<void> {
    if (!this.#needsJoin) return;
    this.#version++;
    await this.#autoCommit();
    const topics = await this.#describe();
    const before = this.#member.membership;
    // A coordinator rebalances when a member's metadata has changed, so the counts are part of it.
    this.#member.subscribe([...topics.keys()], Buffer.from([...topics.values()].join()));
    if (this.#isClosed) throw closed();
    this.#isJoining = true;
    const assigned = await this.#member.join().finally(() => {
      this.#isJoining = false;
    });
    const { generationId, memberId } = this.#member.membership;
    this.#setAssigned(
      assigned.flatMap(({ partitions, topic }) => partitions.map((partition) => ({ topic, partition }))),
      // Otherwise another member may have owned the partitions in between.
      memberId === before.memberId && generationId <= before.generationId + 1,
    );
    this.#topics = topics;
    this.#needsJoin = false;
    this.#scheduleHeartbeat();
  }

  #scheduleHeartbeat(): void {
    if (this.#timer !== null || this.#isClosed) return;
    const heartbeat = async (): Promise<void> => {
      this.#timer = null;
      if (this.#subscription === null || this.#member.membership.memberId === '') return;
      try {
        if (!(await this.#member.heartbeat()) || (await this.#haveTopicsChanged())) this.#needsJoin = true;
        await this.#joinIfNeeded();
        this.#scheduleHeartbeat();
      } catch {
        // The next read joins again, and reports the error if it persists.
        this.#needsJoin = true;
        this.#version++;
      }
    };
    const delayMs = Math.min(HEARTBEAT_MS, this.#options.metadataAgeMsMax);
    // Keeps the membership alive between reads.
    this.#timer = setTimeout(() => this.#run(heartbeat).catch(() => {}), delayMs).unref();
  }

  async #haveTopicsChanged(): Promise<boolean> {
    const awaitsTopic = [...this.#topics.values()].includes(0);
    if (!awaitsTopic && performance.now() - this.#describedMs < this.#options.metadataAgeMsMax) return false;
    const topics = await this.#describe();
    return (
      topics.size !== this.#topics.size ||
      [...topics].some(([name, count]) => this.#topics.get(name) !== count)
    );
  }

  /** The subscribed topics and their partition counts; 0 for one that does not exist. */
  async #describe(): Promise<ReadonlyMap<string, number>> {
    const subscription = this.#subscription!;
    const isPattern = typeof subscription === 'function';
    const view = await this.#control.retrying(() => this.#control.describe(isPattern ? null : subscription));
    this.#describedMs = performance.now();
    let { topics } = view;
    if (isPattern) {
      const names = topics.flatMap(({ isInternal, name }) => (isInternal ? [] : [name]));
      const matching = await namesMatching(subscription, names);
      topics = topics.filter(({ name }) => matching.has(name));
    }
    for (const { errorCode, name } of topics)
      if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) check(errorCode, `Topic ${name}`);
    return new Map(topics.map(({ name, partitions }) => [name, partitions.length]));
  }
}

const closed = (): Error => new ConsumerStateError('CLOSED', 'The consumer was closed');
const exclusive = (): Error =>
  new ConsumerStateError(
    'ILLEGAL_STATE',
    'A consumer has either a subscription or an assignment; unsubscribe first',
  );

async function namesMatching(compile: () => Pattern, names: readonly string[]): Promise<ReadonlySet<string>> {
  const matching = new Set<string>();
  try {
    for (let next = 0; next < names.length; await pause(0))
      next = matchForOneTurn(compile(), names, next, (name) => matching.add(name));
  } catch (error) {
    if (!(error instanceof PatternTooExpensiveError)) throw error;
    throw new ConsumerStateError('ILLEGAL_STATE', `The topic pattern is too costly: ${error.message}`);
  }
  return matching;
}

/** The offsets for a timestamp or one of the two ends. A partition without such a record has its end offset. */
export async function offsetsAt(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestampMs: number,
): Promise<readonly PartitionOffset[]> {
  const offsets =
    timestampMs < 0
      ? await offsetsForTimestamp(cluster, partitions, timestampMs)
      : offsetsByKey(
          await locate(cluster, await logRanges(cluster, partitions), { kind: 'time', timestampMs }),
        );
  return partitions.map(({ partition, topic }) => ({
    topic,
    partition,
    offset: offsets.get(partitionKey({ topic, partition }))!,
  }));
}
