/** Commits, reads and deletes the offsets of groups. */

import { ErrorCode, zeroUuid } from '../../../protocol';
import type { MachineRecord, Outcome } from '../../replicated/machine';
import { coordinatorErrorOf } from '../errors';
import type { GroupContext } from './context';
import type { Group } from './group';
import { type CommittedOffset, offsetRecord, offsetTombstone } from './offset-records';
import { copyOf, type OffsetStore } from './offset-store';
import type { PendingOffsets } from './pending-offsets';
import type {
  CommitOffsets,
  CommittedOffsets,
  DeletedOffsets,
  DeleteOffsets,
  FetchedOffsets,
  FetchOffsets,
} from './types';

/** State of the operations below. `group` creates a group for offsets that are committed without members. */
export interface OffsetState {
  readonly context: Pick<GroupContext, 'image'>;
  readonly groups: ReadonlyMap<string, Group>;
  readonly offsets: OffsetStore;
  readonly pendingOffsets: PendingOffsets;
  simpleGroup(groupId: string): void;
}

export function commitOffsets(
  context: GroupContext,
  state: OffsetState,
  request: CommitOffsets,
  nowMs: number,
): Outcome<CommittedOffsets> {
  const { groupId, retentionTimeMs, transaction } = request;
  const wrong = checkCommit(context, state.groups.get(groupId), request);
  if (wrong !== ErrorCode.NONE) return { records: [], response: refusedCommit(request, wrong) };
  const expireTimestampMs =
    retentionTimeMs === -1 ? -1 : Math.min(nowMs + retentionTimeMs, Number.MAX_SAFE_INTEGER);
  const records: MachineRecord[] = [];
  const kept: { topic: string; partition: number; committed: Omit<CommittedOffset, 'recordOffset'> }[] = [];
  const topics = request.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((requested) => {
      const { partitionIndex } = requested;
      const metadata = requested.committedMetadata ?? '';
      if (metadata.length > context.settings.offsetMetadataLengthMax) {
        return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE };
      }
      const isOutdated = requested.isOutdated === true;
      if (isOutdated && request.generationId >= 0)
        return { partitionIndex, errorCode: outdatedErrorOf(request) };
      const committed = {
        topicId,
        offset: requested.committedOffset,
        // With the old epoch, a consumer would take the offset for truncated and discard it.
        leaderEpoch: expireTimestampMs === -1 && !isOutdated ? requested.committedLeaderEpoch : -1,
        metadata,
        commitTimestampMs: nowMs,
        expireTimestampMs,
      };
      records.push(offsetRecord(groupId, name, partitionIndex, committed));
      kept.push({ topic: name, partition: partitionIndex, committed });
      return { partitionIndex, errorCode: ErrorCode.NONE };
    }),
  }));
  return {
    records,
    response: { topics },
    transaction,
    apply: (baseOffset) => {
      state.simpleGroup(groupId);
      for (const [at, { topic, partition, committed }] of kept.entries()) {
        const written = copyOf(committed, committed.topicId, baseOffset + at);
        if (transaction === undefined) state.offsets.put(groupId, topic, partition, written);
        else
          state.pendingOffsets.put(transaction.producerId, {
            groupId,
            topic,
            partition,
            committed: written,
          });
      }
    },
  };
}

/** Clients do not retry these errors. Within a transaction, most others would be fatal for the producer. */
const outdatedErrorOf = ({ transaction }: CommitOffsets): ErrorCode =>
  transaction === undefined ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.ILLEGAL_GENERATION;

/** A missing group is created if the client commits without being a member. */
function checkCommit(context: GroupContext, group: Group | undefined, request: CommitOffsets): ErrorCode {
  if (request.isForced === true && group?.type !== 'share') return ErrorCode.NONE;
  if (group !== undefined) return group.admitCommit(context, request);
  if (request.generationId < 0) return ErrorCode.NONE;
  return request.canMissGroup ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION;
}

export function refusedCommit({ topics }: CommitOffsets, errorCode: ErrorCode): CommittedOffsets {
  return {
    topics: topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  };
}

/** The error for a client whose offsets the log did not accept. */
export function commitErrorOf(errorCode: ErrorCode): ErrorCode {
  const isTooLarge =
    errorCode === ErrorCode.MESSAGE_TOO_LARGE || errorCode === ErrorCode.RECORD_LIST_TOO_LARGE;
  return isTooLarge ? ErrorCode.INVALID_COMMIT_OFFSET_SIZE : coordinatorErrorOf(errorCode);
}

/** An unknown group or partition has no offset, which is not an error. */
export function fetchOffsets(state: OffsetState, request: FetchOffsets): FetchedOffsets {
  const { groupId, requireStable, topics } = request;
  const group = state.groups.get(groupId);
  const wrong = group?.checkFetch(request) ?? ErrorCode.NONE;
  if (wrong !== ErrorCode.NONE) return { errorCode: wrong, topics: [] };
  const known = group === undefined ? undefined : state.offsets.group(groupId);
  const isUnstable = (topic: string, partition: number): boolean =>
    requireStable && state.pendingOffsets.has({ groupId, topic, partition });
  if (topics !== null) {
    return {
      errorCode: ErrorCode.NONE,
      topics: topics.map(({ name, topicId, partitionIndexes }) => {
        const partitions = known?.get(name);
        return {
          name,
          partitions: partitionIndexes.map((index) => {
            if (isUnstable(name, index)) return unstable(index);
            const committed = partitions?.get(index);
            return fetched(index, isOf(committed, topicId ?? zeroUuid) ? committed : undefined);
          }),
        };
      }),
    };
  }
  const { topicsByName } = state.context.image();
  const all = [...(known ?? [])].flatMap(([name, offsets]) => {
    const topicId = topicsByName.get(name)?.id ?? zeroUuid;
    const partitions = [...offsets].flatMap(([index, committed]) => {
      if (isUnstable(name, index)) return [unstable(index)];
      return isOf(committed, topicId) ? [fetched(index, committed)] : [];
    });
    return partitions.length === 0 ? [] : [{ name, partitions }];
  });
  return { errorCode: ErrorCode.NONE, topics: all };
}

/** Does a committed offset belong to the topic with this id, as far as both ids are known? */
export function isOf(committed: CommittedOffset | undefined, topicId: string): boolean {
  if (committed === undefined || committed.topicId === zeroUuid || topicId === zeroUuid) return true;
  return committed.topicId === topicId;
}

function fetched(
  partitionIndex: number,
  committed: CommittedOffset | undefined,
): FetchedOffsets['topics'][number]['partitions'][number] {
  return {
    partitionIndex,
    committedOffset: committed?.offset ?? -1,
    committedLeaderEpoch: committed?.leaderEpoch ?? -1,
    metadata: committed?.metadata ?? '',
    errorCode: ErrorCode.NONE,
  };
}

/** An open transaction may change the offset: the client retries (KIP-447). */
const unstable = (partitionIndex: number): ReturnType<typeof fetched> => ({
  ...fetched(partitionIndex, undefined),
  errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT,
});

/** Offsets of subscribed topics are rejected individually. */
export function deleteOffsets(
  { groups, offsets, pendingOffsets }: OffsetState,
  { groupId, topics }: DeleteOffsets,
): Outcome<DeletedOffsets> {
  const group = groups.get(groupId);
  const wrong = group?.checkOffsetDeletion() ?? ErrorCode.GROUP_ID_NOT_FOUND;
  if (group === undefined || wrong !== ErrorCode.NONE)
    return { records: [], response: refusedDeletion(wrong) };
  const records: MachineRecord[] = [];
  const known = offsets.group(groupId);
  const deleted = topics.map(({ name, partitions }) => {
    const errorCode = group.isSubscribed(name) ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE;
    for (const { partitionIndex } of partitions) {
      const isKnown =
        known?.get(name)?.has(partitionIndex) === true ||
        pendingOffsets.has({ groupId, topic: name, partition: partitionIndex });
      if (errorCode !== ErrorCode.NONE || !isKnown) continue;
      records.push(offsetTombstone(groupId, name, partitionIndex));
    }
    return { name, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) };
  });
  return { records, response: { errorCode: ErrorCode.NONE, topics: deleted } };
}

export function refusedDeletion(errorCode: ErrorCode): DeletedOffsets {
  return { errorCode, topics: [] };
}
