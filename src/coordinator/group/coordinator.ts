/** The groups whose partitions of `__consumer_offsets` this node leads. */

import { ErrorCode } from '../../../protocol';
import type { DeletionGuard } from '../../base/deletion-guard';
import { inOrder } from '../../base/in-order';
import type { BrokerConfig } from '../../config/broker-config';
import type { MemoryBudget } from '../../config/memory-limits';
import type { Host, MemberName, Timer } from '../../host/host';
import { TurnQueue } from '../../host/turn-queue';
import { type MetadataLag, SINGLE_BROKER_LAG } from '../../metadata/log/lag';
import type { MetadataImage } from '../../metadata/types';
import type {
  MachineRecord,
  OperationResult,
  Outcome,
  Rejection,
  RespondWhen,
  TransactionEnd,
} from '../../replicated/machine';
import type { LogRuntime, MachineLog } from '../../replicated/runtime';
import type { Logger } from '../../telemetry/logger';
import type { DeadlineHeap } from '../deadlines';
import { coordinatorErrorOf } from '../errors';
import { type CoordinatorShard, CoordinatorShards } from '../shards';
import type { Change, GroupContext, Step } from './context';
import { type DeletedTopicName, deleteGroup } from './expiry';
import { GroupMemory } from './memory';
import type { GroupOffsets, TopicOffsets } from './offset-store';
import {
  commitErrorOf,
  commitOffsets,
  deleteOffsets,
  fetchOffsets,
  refusedCommit,
  refusedDeletion,
} from './offsets';
import { pendingBytes } from './pending-offsets';
import { maybeRemoveRewoundMembers, removeRewoundMembers } from './rewound-members';
import { type GroupSettings, groupSettings } from './settings';
import { type GroupKinds, GroupShard } from './shard';
import { NEW_GROUP_BYTES } from './sizes';
import { forgetTopics, hasExpired, sweepExpired } from './sweep';
import type {
  CommitOffsets,
  CommittedOffsets,
  CommonGroups,
  DeletedGroup,
  DeletedOffsets,
  DeleteOffsets,
  FetchedOffsets,
  FetchOffsets,
  GroupView,
  ListedGroups,
} from './types';
import { LazyView } from './view';

const LISTED_GROUPS_PER_TURN = 5_000;

export interface GroupOperationsOptions {
  readonly host: Pick<Host, 'brokerTime' | 'endOfTurn' | 'idFloors' | 'monotonic' | 'random'>;
  readonly config: BrokerConfig;
  readonly memory: MemoryBudget;
  readonly logger: Logger;
  /** Not called before the first partition is attached. */
  readonly image: () => MetadataImage;
  readonly lag: MetadataLag;
  readonly guard: DeletionGuard;
  /** Used only by this coordinator, in broker time. */
  readonly deadlines: DeadlineHeap;
}

const notCoordinator: Rejection = {
  errorCode: ErrorCode.NOT_COORDINATOR,
  message: 'This broker does not coordinate the group.',
};
const loading: Rejection = {
  errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  message: 'The coordinator is still loading the groups of this partition.',
};

/** Operations on groups change them before they return: see `Step`. */
const alreadyApplied = (): void => {};

/** Runs operations on groups, and handles the requests that are common to all group types. */
export class GroupOperations implements CommonGroups {
  readonly settings: GroupSettings;
  readonly memory: GroupMemory;
  readonly #options: GroupOperationsOptions;
  readonly #kinds: GroupKinds;
  readonly #deadlines: DeadlineHeap;
  /** By partition of `__consumer_offsets`. */
  readonly #shards: CoordinatorShards<GroupShard>;
  /** Topics that were deleted while a partition was still loading. */
  readonly #forgetLater = new Map<number, readonly DeletedTopicName[]>();
  #sweepTimer: Timer | null = null;
  #isStopping = false;

  constructor(options: GroupOperationsOptions, kinds: GroupKinds) {
    this.#options = options;
    this.#kinds = kinds;
    this.settings = groupSettings(options.config);
    this.#deadlines = options.deadlines;
    const { host, logger } = options;
    this.#shards = new CoordinatorShards({
      host,
      logger,
      timeoutMs: this.settings.commitTimeoutMs,
      refusals: { notLeader: notCoordinator, loading },
      newMachine: (partitionIndex) => this.#newShard(partitionIndex),
      onReady: (shard) => this.#lead(shard),
      onFailed: (partitionIndex, error) =>
        logger.error(`The groups of partition ${partitionIndex} are unavailable: ${error.message}`),
    });
    this.memory = new GroupMemory(options.memory, options.host.monotonic, this.#shards);
  }

  /** Loads the groups of a partition of `__consumer_offsets`: see `CoordinatorShards.attach`. */
  attach(
    partitionIndex: number,
    partitionCount: number,
    log: MachineLog,
    batchSizeBytesMax: () => number,
  ): void {
    this.#shards.attach(partitionIndex, partitionCount, log, batchSizeBytesMax);
    this.#sweepTimer ??= this.#planSweep();
  }

  /** See `CoordinatorShards`. */
  detach(partitionIndex?: number): void {
    if (partitionIndex === undefined) this.#forgetLater.clear();
    else this.#forgetLater.delete(partitionIndex);
    this.#shards.detach(partitionIndex);
  }

  /** Deletes the offsets that groups committed for deleted topics. */
  forgetTopics(topics: readonly DeletedTopicName[]): void {
    for (const { partitionIndex, runtime } of this.#shards) {
      if (runtime.isReady) forgetTopics(runtime, topics);
      else if (runtime.isLoading) {
        this.#forgetLater.set(partitionIndex, [...(this.#forgetLater.get(partitionIndex) ?? []), ...topics]);
      }
    }
  }

  /** For shutdown: sends waiting members to the next coordinator and stops all deadlines. */
  stopWaiting(): void {
    this.#isStopping = true;
    this.#sweepTimer?.cancel();
    this.#deadlines.close();
    for (const { runtime } of this.#shards) {
      for (const group of runtime.machine.groups.values()) group.respondToWaiting(ErrorCode.NOT_COORDINATOR);
    }
  }

  close(): void {
    this.stopWaiting();
    this.detach();
  }

  *views(): Generator<GroupView> {
    for (const { runtime } of this.#shards) {
      if (!runtime.isReady) continue;
      const { groups, offsets } = runtime.machine;
      for (const group of groups.values()) {
        yield new LazyView(group, offsets);
      }
    }
  }

  /** The groups of this broker that have committed an offset for the topic. */
  *offsetsOfTopic(topic: string): Generator<readonly [groupId: string, TopicOffsets]> {
    for (const { runtime } of this.#shards) {
      if (!runtime.isReady) continue;
      const { offsets } = runtime.machine;
      for (const groupId of offsets.groupIdsOf(topic)) yield [groupId, offsets.group(groupId)!.get(topic)!];
    }
  }

  expireMembers(isGone: (member: MemberName) => boolean): void {
    this.#deadlines.expire(isGone);
  }

  partitionFor(groupId: string): number | null {
    return this.#shards.partitionFor(groupId);
  }

  commitOffsets(request: CommitOffsets, done: (response: CommittedOffsets) => void): void {
    this.operate(
      request.groupId,
      (shard, nowMs) => {
        if (this.#mayMistake(request.topics) || this.#hasMistaken(request))
          return { records: [], response: refusedCommit(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) };
        const growthBytes = commitGrowthBytes(shard, request);
        return this.memory.check(growthBytes, shard.groups.has(request.groupId), request.client) === null
          ? commitOffsets(shard.context, shard, request, nowMs)
          : { records: [], response: refusedCommit(request, ErrorCode.INVALID_COMMIT_OFFSET_SIZE) };
      },
      done,
      (errorCode) => done(refusedCommit(request, commitErrorOf(errorCode))),
    );
  }

  endTransaction(
    partitionIndex: number,
    end: TransactionEnd,
    respondWhen: RespondWhen,
    done: (errorCode: ErrorCode) => void,
  ): void {
    const runtime = this.#shards.at(partitionIndex)?.runtime;
    if (this.#isStopping || runtime === undefined) {
      done(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    runtime.operate(
      () => ({ records: [], end, response: null }),
      ({ refused }) =>
        done(refused === null ? ErrorCode.NONE : markerErrorOf(refused.errorCode as ErrorCode)),
      respondWhen,
    );
  }

  fetchOffsets(request: FetchOffsets, done: (response: FetchedOffsets) => void): void {
    this.operate(
      request.groupId,
      (shard) => ({
        records: [],
        response: this.#mayMistake(request.topics)
          ? { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, topics: [] }
          : fetchOffsets(shard, request),
      }),
      done,
      (errorCode) => done({ errorCode: commitErrorOf(errorCode), topics: [] }),
    );
  }

  /**
   * Whether a name may mean another topic than in the image. Offsets belong to topic ids: a fetch would find none, and a
   * commit would be deleted with the old topic.
   *
   * @param topics  null: all.
   */
  #mayMistake(topics: readonly { readonly name: string }[] | null): boolean {
    const { lag } = this.#options;
    return lag.isBehind && (topics?.some(({ name }) => lag.hasMissedDeletionOf(name)) ?? true);
  }

  /** The ids were looked up before a wait, such as the verification of a transaction, and perhaps in an old image. */
  #hasMistaken({ topics }: CommitOffsets): boolean {
    const { image, lag } = this.#options;
    // A single broker's look-up was current, so its commit belongs to the deleted topic and must not be retried.
    if (lag === SINGLE_BROKER_LAG) return false;
    const { topicsByName } = image();
    return topics.some(({ name, topicId }) => {
      const current = topicsByName.get(name);
      return current === undefined ? lag.isBehind : current.id !== topicId;
    });
  }

  storedOffsets(groupId: string): GroupOffsets | undefined {
    return this.#shards.shardOf(groupId)?.runtime.machine.offsets.group(groupId);
  }

  deleteOffsets(request: DeleteOffsets, done: (response: DeletedOffsets) => void): void {
    if (request.groupId === '') {
      done(refusedDeletion(ErrorCode.INVALID_GROUP_ID));
      return;
    }
    this.operate(
      request.groupId,
      (shard) => deleteOffsets(shard, request),
      done,
      (errorCode) => done(refusedDeletion(commitErrorOf(errorCode))),
    );
  }

  deleteGroups(groupIds: readonly string[], done: (groups: readonly DeletedGroup[]) => void): void {
    inOrder(
      groupIds,
      (groupId, deleted: (group: DeletedGroup) => void) => {
        const refuse = (errorCode: ErrorCode): void =>
          deleted({ groupId, errorCode: coordinatorErrorOf(errorCode) });
        this.beforeDeletion(groupId, (errorCode) => {
          if (errorCode !== ErrorCode.NONE) refuse(errorCode);
          else this.operate(groupId, (shard) => deleteGroup(shard, groupId), deleted, refuse);
        });
      },
      done,
    );
  }

  /** Deletes the group's state outside this log. On an error, the group is not deleted. */
  protected beforeDeletion(_groupId: string, done: (errorCode: ErrorCode) => void): void {
    done(ErrorCode.NONE);
  }

  list(
    filter: { readonly states: readonly string[]; readonly types: readonly string[] },
    done: (response: ListedGroups) => void,
  ): void {
    if (this.#isStopping) {
      done({ errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] });
      return;
    }
    // Kafka files groups that are `NotReady` under `not_ready`.
    const states = new Set(filter.states.map((state) => state.toLowerCase().replaceAll('_', '')));
    const types = new Set(filter.types.map((type) => type.toLowerCase()));
    const listed = ({ groups }: GroupShard): Outcome<ListedGroups['groups']> => ({
      records: [],
      response: [...groups.values()]
        .filter(({ state }) => states.size === 0 || states.has(state.toLowerCase()))
        .filter(({ type }) => types.size === 0 || types.has(type))
        .map(({ groupId, protocolType, state, type }) => ({
          groupId,
          protocolType: protocolType ?? '',
          groupState: state,
          groupType: type,
        })),
    });
    const turns = new TurnQueue(this.#options.host, LISTED_GROUPS_PER_TURN);
    inOrder(
      [...this.#shards],
      ({ runtime }, ready: (result: OperationResult<ListedGroups['groups']>) => void) =>
        turns.run(runtime.machine.groups.size, () => runtime.operate(listed, ready)),
      (results) => {
        const failed = results.find(
          ({ refused }) => refused !== null && refused.errorCode !== ErrorCode.NOT_COORDINATOR,
        );
        if (failed?.refused) {
          done({ errorCode: coordinatorErrorOf(failed.refused.errorCode as ErrorCode), groups: [] });
        } else {
          done({
            errorCode: ErrorCode.NONE,
            groups: ([] as ListedGroups['groups']).concat(...results.map(({ response }) => response ?? [])),
          });
        }
      },
    );
  }

  #newShard(partitionIndex: number): GroupShard {
    const { config, host, image, lag, logger } = this.#options;
    const context: GroupContext = {
      config,
      settings: this.settings,
      deadlines: this.#deadlines,
      nowMs: () => host.brokerTime.nowMs(),
      random: host.random,
      fencedLeaderEpoch: host.idFloors?.fencedLeaderEpoch,
      logger,
      image,
      lag,
      run: (operation) => {
        const shard = this.#shards.at(partitionIndex);
        if (shard !== undefined) this.step(shard.runtime, operation, () => {});
      },
    };
    return new GroupShard(context, this.#kinds, this.memory.unpackedBytesPerShard);
  }

  #lead({ partitionIndex, runtime }: CoordinatorShard<GroupShard>): void {
    runtime.machine.lead();
    removeRewoundMembers(runtime);
    const topics = this.#forgetLater.get(partitionIndex);
    this.#forgetLater.delete(partitionIndex);
    if (topics !== undefined) forgetTopics(runtime, topics);
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** The shard of a group; undefined if this node has no replica of its partition, or cannot serve the group yet. */
  runtimeOf(groupId: string): LogRuntime<GroupShard> | undefined {
    const runtime = this.#shards.shardOf(groupId)?.runtime;
    const isRewound = runtime?.isReady && runtime.machine.rewoundGroupIds.has(groupId);
    return isRewound && !maybeRemoveRewoundMembers(runtime, groupId) ? undefined : runtime;
  }

  /** The error for a request that cannot reach its group's state machine. */
  unservedError(groupId: string): ErrorCode {
    if (this.#isStopping) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return groupId === '' ? ErrorCode.INVALID_GROUP_ID : ErrorCode.NOT_COORDINATOR;
  }

  /**
   * Runs an operation on the shard of a group. `done` gets the response once its records are committed;
   * `refuse` gets the error if the operation did not run or its records were not committed.
   */
  operate<Reply>(
    groupId: string,
    operation: (shard: GroupShard, nowMs: number) => Outcome<Reply>,
    done: (response: Reply) => void,
    refuse: (errorCode: ErrorCode) => void,
  ): void {
    const runtime = this.runtimeOf(groupId);
    if (this.#isStopping || runtime === undefined) {
      refuse(this.#isStopping ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.NOT_COORDINATOR);
      return;
    }
    runtime.operate(operation, ({ refused, response }) => {
      if (refused === null) done(response);
      else refuse(refused.errorCode as ErrorCode);
    });
  }

  /** Like `operate`, for an operation whose changes are all applied by replaying its records. */
  change<Reply>(
    groupId: string,
    operation: (shard: GroupShard, nowMs: number) => Change<Reply>,
    done: (response: Reply) => void,
    refuse: (errorCode: ErrorCode) => void,
  ): void {
    this.operate(
      groupId,
      (shard, nowMs) => {
        const { records, replayed, response } = operation(shard, nowMs);
        return { records, response, apply: replaying(shard, records, replayed) };
      },
      done,
      refuse,
    );
  }

  /** @param refused  Called if the operation did not run. */
  step(
    runtime: LogRuntime<GroupShard>,
    operation: (shard: GroupShard, context: GroupContext) => Step,
    refused: (errorCode: ErrorCode) => void,
  ): void {
    let step: Step | null = null;
    runtime.operate(
      (shard) => {
        step = operation(shard, shard.context);
        const { records, replayed } = step;
        const apply = replayed === undefined ? alreadyApplied : replaying(shard, records, replayed);
        return { records, response: null, apply };
      },
      (result) => {
        const errorCode = (result.refused?.errorCode ?? ErrorCode.NONE) as ErrorCode;
        if (step === null) refused(errorCode);
        else step.settled(errorCode);
      },
    );
  }

  #planSweep(): Timer {
    const { brokerTime } = this.#options.host;
    const { settings } = this;
    return this.#shards.repeat(settings.retentionCheckIntervalMs, {
      run: ({ runtime }) => {
        removeRewoundMembers(runtime);
        sweepExpired(runtime, this.#options.guard, settings.offsetsRetentionMs, this.#options.host.endOfTurn);
      },
      hasWorkIn: ({ runtime }, aheadMs) =>
        hasExpired(runtime.machine, settings.offsetsRetentionMs, brokerTime.nowMs() + aheadMs),
    });
  }
}

function commitGrowthBytes({ groups, offsets }: GroupShard, request: CommitOffsets): number {
  const { groupId, topics, transaction } = request;
  let bytes = offsets.growthBytes(request) + (groups.has(groupId) ? 0 : NEW_GROUP_BYTES);
  if (transaction === undefined) return bytes;
  for (const { name, partitions } of topics)
    for (const { committedMetadata } of partitions)
      bytes += pendingBytes(groupId, name, committedMetadata ?? '');
  return bytes;
}

/** Applies records as a follower does. The runtime does not call this if there are no records. */
function replaying(
  shard: GroupShard,
  records: readonly MachineRecord[],
  replayed: () => void,
): (baseOffset: number) => void {
  if (records.length === 0) replayed();
  return (baseOffset) => {
    for (const [at, record] of records.entries()) shard.replay(record, baseOffset + at, -1);
    replayed();
  };
}

/** Transaction coordinators retry markers after errors of partitions, not of group coordinators. */
function markerErrorOf(errorCode: ErrorCode): ErrorCode {
  switch (errorCode) {
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    default:
      return errorCode;
  }
}
