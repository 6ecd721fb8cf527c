/**
 * Leads a group member back into its group after the data has gone back in time, which ends every membership (see
 * `coordinator/group/rewound-members.ts`). No connection outlives that either. So a client that has joined on its
 * current connection gets exactly Kafka's responses, as do all clients of a cluster that has not gone back recently.
 */
import { ErrorCode, type JoinGroupRequest } from '../../protocol';
import { subscriptionOf } from '../coordinator/group/subscription';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../metadata/internal-topics';
import { clockEpoch, RECOVERY_TERM_GAP } from '../partition/raft/recovered';
import type { Partition } from '../partition/types';
import type { BrokerServices, RequestContext } from './handler';
import { coordinatorTopic } from './topics';

/** Members are expected back for this long: a restored cluster may run for days before clients are sent to it. */
const RETURN_TIMEOUT_MS = 7 * 86_400_000;
/** A client that has not joined again within this time may have changed to assigning its partitions itself. */
const REJOIN_TIMEOUT_MS = 60_000;
/** How long Kafka Streams gets to leave its group after a rejected commit. */
const LEAVE_TIMEOUT_MS = 10_000;
const OFFSET_COMMIT_KEY = 8;
const JOIN_GROUP_KEY = 11;

/** Whether the client may be a member from before the data went back in time, or from before a jump of the clock. */
export function mayBeForgotten({ broker, connection }: RequestContext, groupId: string): boolean {
  if (connection.wasEvictedByTest) return true;
  if (connection.joinedGroupId === groupId) return false;
  // A test's reset for live clients deletes the group of a member that is disconnected at that moment.
  if (broker.host.clearedOffset !== undefined) return true;
  const { brokerTime, idFloors, issuedIds } = broker.host;
  // A test's reset does not take its epochs from the clock.
  if (idFloors !== undefined && (issuedIds !== undefined || idFloors.leaderEpoch < RECOVERY_TERM_GAP))
    return true;
  // The epoch tells when the data went back in time, even to a node that has joined with an empty directory.
  const epoch = offsetsLogOf(broker, groupId)?.leaderEpoch ?? 0;
  return epoch >= Math.max(RECOVERY_TERM_GAP, clockEpoch(brokerTime.nowMs() - RETURN_TIMEOUT_MS));
}

/** The partition of `__consumer_offsets` that stores a group. */
export function offsetsLogOf(broker: BrokerServices, groupId: string): Partition | undefined {
  const topic = coordinatorTopic(CONSUMER_OFFSETS_TOPIC_NAME, broker);
  return topic && broker.partitions.get(topic.id, broker.groups.partitionFor(groupId) ?? 0);
}

/** Call with the result of a request to join a group. */
export function noteJoin({ connection }: RequestContext, groupId: string, errorCode: ErrorCode): void {
  if (errorCode !== ErrorCode.NONE) return;
  connection.joinedGroupId = groupId;
  if (connection.forgotten?.groupId === groupId) connection.forgotten = undefined;
}

/** The error code for a request of a member. Kafka's GROUP_ID_NOT_FOUND is fatal for clients. */
export function memberErrorCode(context: RequestContext, groupId: string, errorCode: ErrorCode): ErrorCode {
  const isGroupMissing = errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
  const isRejected =
    isGroupMissing || errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.ILLEGAL_GENERATION;
  if (!isRejected || !mayBeForgotten(context, groupId)) return errorCode;
  const { apiKey } = context.header;
  context.connection.forgotten = { groupId, atMs: context.broker.host.monotonic.nowMs(), apiKey };
  return isGroupMissing ? ErrorCode.UNKNOWN_MEMBER_ID : errorCode;
}

/** Applies `noteJoin` or `memberErrorCode` to the heartbeat of a consumer, share or streams group. */
export function heartbeatResult<Result extends { readonly errorCode: ErrorCode }>(
  context: RequestContext,
  { groupId, memberEpoch }: { readonly groupId: string; readonly memberEpoch: number },
  result: Result,
): Result {
  noteJoin(context, groupId, result.errorCode);
  if (result.errorCode === ErrorCode.NONE || memberEpoch === 0) return result;
  return { ...result, errorCode: memberErrorCode(context, groupId, result.errorCode) };
}

/**
 * Whether the client has learned that it is not a member, and has yet to join again. Some clients, such as aiokafka, then
 * commit their old positions without a generation, which an empty group would accept.
 */
export function mustRejoin({ broker, connection: { forgotten } }: RequestContext, groupId: string): boolean {
  return forgotten?.groupId === groupId && broker.host.monotonic.nowMs() < forgotten.atMs + REJOIN_TIMEOUT_MS;
}

/**
 * Whether a client whose JoinGroup has just been rejected joins as a new member, but still claims its partitions. franz-go
 * would keep its positions in them; one more error makes it give them up. True at most once for each rejection.
 */
export function takeStaleClaim({ connection }: RequestContext, request: JoinGroupRequest): boolean {
  const { forgotten } = connection;
  const { groupId, memberId, protocols, protocolType } = request;
  if (forgotten?.apiKey !== JOIN_GROUP_KEY || forgotten.groupId !== groupId) return false;
  if (memberId !== '' || protocolType !== 'consumer') return false;
  const hasClaim = protocols.some(({ metadata }) => subscriptionOf(metadata)?.ownedPartitions.length);
  if (hasClaim) connection.forgotten = undefined;
  return hasClaim;
}

/**
 * Whether a commit has just been rejected, upon which Kafka Streams leaves its group and joins again. If a heartbeat is
 * rejected while it leaves, it loses its subscription and fails for good. An outage makes the two arrive together.
 */
export function isLeavingAfterCommit({ broker, connection: { forgotten } }: RequestContext): boolean {
  return (
    forgotten?.apiKey === OFFSET_COMMIT_KEY &&
    broker.host.monotonic.nowMs() < forgotten.atMs + LEAVE_TIMEOUT_MS
  );
}
