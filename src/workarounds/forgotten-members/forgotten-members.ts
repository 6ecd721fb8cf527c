/**
 * Leads a group member back into its group after the data has gone back in time, which ends every membership (see
 * `coordinator/group/rewound-members.ts`). No connection outlives that either. So a client that has joined on its
 * current connection, and has read its offsets, gets exactly Kafka's responses, as do all clients of a cluster that has not gone back recently.
 */
import {
  ErrorCode,
  type HeartbeatRequest,
  type JoinGroupRequest,
  type OffsetCommitRequest,
  type OffsetFetchRequest,
  type TxnOffsetCommitRequest,
} from '../../../protocol';
import { sortOut } from '../../handlers/common/groups';
import type { ConnectionInfo, Handler, RequestContext } from '../../handlers/common/handler';
import { topicAtArrival } from '../../handlers/common/topics';
import { mapResponse, type Workaround, type Wrapper, wrapped } from '../workaround';
import { Member } from './member';
import { type Committed, isWorthPostponing, mayRepeatCommits, withoutOldPositions } from './old-positions';

type Result = { readonly errorCode: number };
type GroupHeartbeat = { readonly groupId: string; readonly memberEpoch: number };

export class ForgottenMembers implements Workaround {
  readonly #members = new WeakMap<ConnectionInfo, Member>();

  wrap(handlers: readonly Handler[]): readonly Handler[] {
    return wrapped(handlers, {
      8: this.#offsetCommit,
      9: this.#offsetFetch,
      11: this.#joinGroup,
      12: this.#heartbeat,
      28: this.#commit,
      68: this.#groupHeartbeat,
      76: this.#groupHeartbeat,
      88: this.#streamsGroupHeartbeat,
    });
  }

  #memberOf({ connection }: RequestContext): Member {
    return this.#members.getOrInsertComputed(connection, newMember);
  }

  readonly #offsetCommit: Wrapper<OffsetCommitRequest, Committed> = (inner, request, context) => {
    const member = this.#members.get(context.connection);
    if (request.generationIdOrMemberEpoch < 0)
      return member?.mustRejoin(context, request.groupId) && hasKnownPartition(request, context)
        ? { response: inner.errorResponse(request, ErrorCode.UNKNOWN_MEMBER_ID, context) }
        : inner.handle(request, context);
    if (!member?.hasOldPositions(context, request.groupId) || !mayRepeatCommits(context))
      return this.#commit(inner, request, context);
    if (isWorthPostponing(request, context) && member.takePostponement())
      return { response: inner.errorResponse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, context) };
    return withoutOldPositions(request, context, (rest) => this.#commit(inner, rest, context));
  };

  readonly #commit: Wrapper<OffsetCommitRequest | TxnOffsetCommitRequest, Committed> = (
    inner,
    request,
    context,
  ) => {
    const handled = inner.handle(request, context);
    if (request.generationIdOrMemberEpoch < 0) return handled;
    return mapResponse(handled, (response) => {
      if (!response.topics.some(hasError)) return response;
      const topics = response.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((partition) =>
          this.#withErrorCode(partition, request.groupId, context),
        ),
      }));
      return { ...response, topics };
    });
  };

  /** An error would reach the application. A forgotten member learns from its next heartbeat that it must join again. */
  readonly #offsetFetch: Wrapper<OffsetFetchRequest> = (inner, request, context) => {
    const member = this.#memberOf(context);
    for (const { groupId } of request.groups) member.noteOffsetFetch(groupId);
    const groups = request.groups.map((group) =>
      member.mayBeForgotten(context, group.groupId) ? { ...group, memberId: null, memberEpoch: -1 } : group,
    );
    return inner.handle({ ...request, groups }, context);
  };

  readonly #joinGroup: Wrapper<JoinGroupRequest, Result> = (inner, request, context) => {
    const member = this.#memberOf(context);
    if (member.takeStaleClaim(request))
      return { response: inner.errorResponse(request, ErrorCode.REBALANCE_IN_PROGRESS, context) };
    return mapResponse(inner.handle(request, context), (response) => {
      member.noteJoin(context, request.groupId, response.errorCode);
      return this.#withErrorCode(response, request.groupId, context);
    });
  };

  readonly #heartbeat: Wrapper<HeartbeatRequest, Result> = (inner, request, context) =>
    mapResponse(inner.handle(request, context), (response) =>
      this.#withErrorCode(response, request.groupId, context),
    );

  readonly #groupHeartbeat: Wrapper<GroupHeartbeat, Result> = (inner, request, context) =>
    mapResponse(inner.handle(request, context), (response) =>
      this.#memberOf(context).heartbeatResult(context, request, response),
    );

  readonly #streamsGroupHeartbeat: Wrapper<GroupHeartbeat, Result> = (inner, request, context) =>
    request.memberEpoch > 0 && this.#memberOf(context).isLeavingAfterCommit(context)
      ? { response: inner.errorResponse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, context) }
      : this.#groupHeartbeat(inner, request, context);

  #withErrorCode(result: Result, groupId: string, context: RequestContext): Result {
    if (result.errorCode === ErrorCode.NONE) return result;
    return { ...result, errorCode: this.#memberOf(context).errorCodeFor(context, groupId, result.errorCode) };
  }
}

const newMember = (): Member => new Member();

const hasError = ({ partitions }: Committed['topics'][number]): boolean =>
  partitions.some(({ errorCode }) => errorCode !== ErrorCode.NONE);

/** A commit without one stores nothing, and keeps the errors of its topics. */
const hasKnownPartition = ({ topics }: OffsetCommitRequest, context: RequestContext): boolean =>
  sortOut(topics, (topic) => topicAtArrival(context, topic)).some(({ isThere }) => isThere.includes(true));
