/** What one connection has been told about its membership of groups, and what follows from that. */
import { ErrorCode, type JoinGroupRequest } from '../../../protocol';
import { subscriptionOf } from '../../coordinator/group/subscription';
import type { RequestContext } from '../../handlers/common/handler';
import { offsetsLogOf } from '../../handlers/common/rewound-offsets';
import { clockEpoch, RECOVERY_TERM_GAP } from '../../partition/raft/recovered';

/** Members are expected back for this long: a restored cluster may run for days before clients are sent to it. */
const RETURN_TIMEOUT_MS = 7 * 86_400_000;
/** A client that has not joined again within this time may have changed to assigning its partitions itself. */
const REJOIN_TIMEOUT_MS = 60_000;
/** How long Kafka Streams gets to leave its group after a rejected commit. */
const LEAVE_TIMEOUT_MS = 10_000;
const OFFSET_COMMIT_KEY = 8;
const JOIN_GROUP_KEY = 11;

export class Member {
  /** The group that has last accepted the client as a member. */
  #joinedGroupId: string | null = null;
  #rejection: { readonly groupId: string; readonly atMs: number; readonly apiKey: number } | null = null;
  /** Set when the client joins after a rejection. */
  #return: {
    readonly groupId: string;
    readonly atMs: number;
    hasOffsets: boolean;
    mayPostpone: boolean;
  } | null = null;

  /** Whether the client may be a member from before the data went back in time, or from before a jump of the clock. */
  mayBeForgotten({ broker, connection }: RequestContext, groupId: string): boolean {
    if (connection.wasEvictedByTest) return true;
    if (this.#joinedGroupId === groupId) return false;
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

  /** Call with the result of a request to join a group. */
  noteJoin({ broker, header }: RequestContext, groupId: string, errorCode: number): void {
    if (errorCode !== ErrorCode.NONE) return;
    this.#joinedGroupId = groupId;
    // After a rejected heartbeat and a rejected commit, a client may join once for each before it repeats the commit.
    if (header.apiKey === JOIN_GROUP_KEY && this.#return?.groupId === groupId)
      this.#return.hasOffsets = false;
    if (this.#rejection?.groupId !== groupId) return;
    this.#rejection = null;
    this.#return = { groupId, atMs: broker.host.monotonic.nowMs(), hasOffsets: false, mayPostpone: true };
  }

  noteOffsetFetch(groupId: string): void {
    if (this.#return?.groupId === groupId) this.#return.hasOffsets = true;
  }

  /** Whether the client has just joined again, and still has only the positions from before. Some never read the group's offsets. */
  hasOldPositions({ broker }: RequestContext, groupId: string): boolean {
    return (
      this.#return?.groupId === groupId &&
      !this.#return.hasOffsets &&
      broker.host.monotonic.nowMs() < this.#return.atMs + REJOIN_TIMEOUT_MS
    );
  }

  /** Whether the client may be told to repeat a commit later. True once for each return. */
  takePostponement(): boolean {
    if (this.#return?.mayPostpone !== true) return false;
    this.#return.mayPostpone = false;
    return true;
  }

  /** The error code for a request of a member. Kafka's GROUP_ID_NOT_FOUND is fatal for clients. */
  errorCodeFor(context: RequestContext, groupId: string, errorCode: number): number {
    const isGroupMissing = errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
    const isRejected =
      isGroupMissing ||
      errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
      errorCode === ErrorCode.ILLEGAL_GENERATION;
    if (!isRejected || !this.mayBeForgotten(context, groupId)) return errorCode;
    const { apiKey } = context.header;
    this.#rejection = { groupId, atMs: context.broker.host.monotonic.nowMs(), apiKey };
    return isGroupMissing ? ErrorCode.UNKNOWN_MEMBER_ID : errorCode;
  }

  /** Applies `noteJoin` or `errorCodeFor` to the heartbeat of a consumer, share or streams group. */
  heartbeatResult<Result extends { readonly errorCode: number }>(
    context: RequestContext,
    { groupId, memberEpoch }: { readonly groupId: string; readonly memberEpoch: number },
    result: Result,
  ): Result {
    this.noteJoin(context, groupId, result.errorCode);
    if (result.errorCode === ErrorCode.NONE || memberEpoch === 0) return result;
    return { ...result, errorCode: this.errorCodeFor(context, groupId, result.errorCode) };
  }

  /**
   * Whether the client has learned that it is not a member, and has yet to join again. Some clients, such as aiokafka, then
   * commit their old positions without a generation, which an empty group would accept.
   */
  mustRejoin({ broker }: RequestContext, groupId: string): boolean {
    const rejection = this.#rejection;
    return (
      rejection?.groupId === groupId && broker.host.monotonic.nowMs() < rejection.atMs + REJOIN_TIMEOUT_MS
    );
  }

  /**
   * Whether a client whose JoinGroup has just been rejected joins as a new member, but still claims its partitions. franz-go
   * would keep its positions in them; one more error makes it give them up. True at most once for each rejection.
   */
  takeStaleClaim({ groupId, memberId, protocols, protocolType }: JoinGroupRequest): boolean {
    if (this.#rejection?.apiKey !== JOIN_GROUP_KEY || this.#rejection.groupId !== groupId) return false;
    if (memberId !== '' || protocolType !== 'consumer') return false;
    const hasClaim = protocols.some(({ metadata }) => subscriptionOf(metadata)?.ownedPartitions.length);
    if (hasClaim) this.#rejection = null;
    return hasClaim;
  }

  /**
   * Whether a commit has just been rejected, upon which Kafka Streams leaves its group and joins again. If a heartbeat is
   * rejected while it leaves, it loses its subscription and fails for good. An outage makes the two arrive together.
   */
  isLeavingAfterCommit({ broker }: RequestContext): boolean {
    const rejection = this.#rejection;
    return (
      rejection?.apiKey === OFFSET_COMMIT_KEY &&
      broker.host.monotonic.nowMs() < rejection.atMs + LEAVE_TIMEOUT_MS
    );
  }
}
