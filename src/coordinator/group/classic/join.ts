/** JoinGroup: members enter a group and its next generation. */

import { ErrorCode } from '../../../../protocol';
import { assert } from '../../../base/assert';
import { randomUuid } from '../../../metadata/topic-id';
import { Deadline } from '../../deadlines';
import { coordinatorErrorOf } from '../../errors';
import { type GroupContext, nothingToWrite, type Step } from '../context';
import type { GroupTable } from '../group';
import { ClassicGroup, joinError, joinedGroup, syncError } from './group';
import { ClassicMember, keptProtocols, type MemberTimeouts, sameProtocols } from './member';
import {
  completeJoinIfAllThere,
  expirePending,
  prepareRebalance,
  rebalanceOrComplete,
  removeMember,
  removePending,
  renewNewSession,
  renewSession,
} from './rebalance';
import { groupRecord, newGroupRecord } from './records';
import type { JoinedGroup, JoinGroup } from './types';

type Respond = (joined: JoinedGroup) => void;

/** Responds at once or after the join phase. Creates the group even if it only assigns a member id. */
export function joinGroup(
  context: GroupContext,
  table: GroupTable,
  request: JoinGroup,
  respond: Respond,
): Step {
  const { groupId, memberId } = request;
  const known = table.groups.get(groupId);
  const makesRoom = known?.isDisposable === true && (known.type === 'consumer' || known.type === 'streams');
  if (known !== undefined && known.type !== 'classic' && !makesRoom) {
    respond(joinError('', ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
    return nothingToWrite;
  }
  if (known instanceof ClassicGroup) {
    if (!hasRoom(context, known, memberId)) {
      return refuseForSize(context, known, memberId, respond);
    }
    return memberId === ''
      ? joinAsNew(context, known, request, respond)
      : joinAgain(context, known, request, respond);
  }
  if (memberId !== '') {
    respond(joinError(memberId, ErrorCode.UNKNOWN_MEMBER_ID));
    return nothingToWrite;
  }
  const tombstones = known?.tombstones() ?? [];
  const group = new ClassicGroup(groupId, context.nowMs());
  table.put(group);
  const record = newGroupRecord(group);
  // A response with a member id or an error is held back until the new group is in the log.
  let early: JoinedGroup | null = null;
  let isEarly = true;
  const step = joinAsNew(context, group, request, (joined) => {
    if (isEarly) early = joined;
    else respond(joined);
  });
  assert(step === nothingToWrite);
  isEarly = false;
  return {
    records: [...tombstones, record],
    settled: (errorCode) => {
      if (errorCode === ErrorCode.NONE) {
        if (early !== null) respond(early);
      } else if (early !== null) {
        const { memberId: unsentId } = early;
        respond(joinError('', coordinatorErrorOf(errorCode)));
        // The client never learns this id, so the next rebalances must not wait for it.
        context.run(() => expirePending(context, group, unsentId));
      } else {
        withdraw(context, group, coordinatorErrorOf(errorCode));
      }
    },
  };
}

/**
 * The write of a new group failed: its waiting members get the error and retry. Once the first generation has begun,
 * they depend on the write of its assignment instead.
 */
function withdraw(context: GroupContext, group: ClassicGroup, errorCode: ErrorCode): void {
  if (group.state === 'Dead' || group.generationId > 0) return;
  for (const member of [...group.members.values()]) removeMember(context, group, member, errorCode);
}

function joinAsNew(context: GroupContext, group: ClassicGroup, request: JoinGroup, respond: Respond): Step {
  const { protocolType, protocols, groupInstanceId, clientId, requiresKnownMemberId } = request;
  if (!group.supports(protocolType, protocols)) {
    respond(joinError('', ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
    return nothingToWrite;
  }
  const memberId = `${groupInstanceId ?? clientId}-${randomUuid(context.random)}`;
  if (groupInstanceId !== null) {
    const known = group.staticMember(groupInstanceId);
    return known === undefined
      ? addMember(context, group, request, memberId, respond)
      : replaceStaticMember(context, group, known, request, memberId, respond);
  }
  if (!requiresKnownMemberId) return addMember(context, group, request, memberId, respond);
  const deadline = new Deadline(() => context.run(() => expirePending(context, group, memberId)), {
    groupId: group.groupId,
    memberId,
  });
  group.addPending(memberId, deadline);
  context.deadlines.set(deadline, request.sessionTimeoutMs);
  respond(joinError(memberId, ErrorCode.MEMBER_ID_REQUIRED));
  return nothingToWrite;
}

function joinAgain(context: GroupContext, group: ClassicGroup, request: JoinGroup, respond: Respond): Step {
  const { memberId, groupInstanceId, protocolType, protocols } = request;
  const refuse = (errorCode: ErrorCode): Step => {
    respond(joinError(memberId, errorCode));
    return nothingToWrite;
  };
  if (!group.supports(protocolType, protocols)) return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  if (group.isPending(memberId)) {
    // The id was assigned to a dynamic member, so a static member cannot have it.
    if (groupInstanceId !== null) return refuse(ErrorCode.UNKNOWN_SERVER_ERROR);
    return addMember(context, group, request, memberId, respond);
  }
  const wrong = group.checkMember(memberId, groupInstanceId);
  if (wrong !== ErrorCode.NONE) return refuse(wrong);
  const member = group.members.get(memberId)!;
  switch (group.state) {
    case 'PreparingRebalance':
      return updateMember(context, group, member, request, respond);
    case 'CompletingRebalance':
      if (!sameProtocols(protocols, member.protocols)) break;
      // The member missed the response or sends its request again: the generation is unchanged.
      respond(joinedGroup(group, memberId));
      return nothingToWrite;
    case 'Stable':
      // A leader that joins again requests a new assignment: topics may have changed.
      if (group.isLeader(memberId) || !sameProtocols(protocols, member.protocols)) break;
      respond(joinedGroup(group, memberId));
      return nothingToWrite;
    default:
      return refuse(ErrorCode.UNKNOWN_MEMBER_ID);
  }
  return updateMember(context, group, member, request, respond);
}

function hasRoom({ settings }: GroupContext, group: ClassicGroup, memberId: string): boolean {
  switch (group.state) {
    case 'PreparingRebalance': {
      // The first members to join stay; membership in the last generation reserves no place.
      const member = group.members.get(memberId);
      return (
        (member !== undefined && member.parkedJoin !== null) || group.parkedJoinCount < settings.membersMax
      );
    }
    case 'CompletingRebalance':
    case 'Stable':
      return group.members.has(memberId) || group.members.size < settings.membersMax;
    default:
      return true;
  }
}

function refuseForSize(context: GroupContext, group: ClassicGroup, memberId: string, respond: Respond): Step {
  const member = group.members.get(memberId);
  if (member !== undefined) removeMember(context, group, member);
  removePending(context, group, memberId);
  respond(joinError('', ErrorCode.GROUP_MAX_SIZE_REACHED));
  return completeJoinIfAllThere(context, group);
}

function timeoutsOf({ rebalanceTimeoutMs, sessionTimeoutMs }: JoinGroup): MemberTimeouts {
  return {
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? sessionTimeoutMs : rebalanceTimeoutMs,
    sessionTimeoutMs,
  };
}

function addMember(
  context: GroupContext,
  group: ClassicGroup,
  request: JoinGroup,
  memberId: string,
  respond: Respond,
): Step {
  removePending(context, group, memberId);
  const { groupInstanceId, clientId, clientHost, protocolType, reason } = request;
  const member = new ClassicMember(
    { memberId, groupInstanceId, clientId, clientHost },
    timeoutsOf(request),
    keptProtocols(request.protocols),
  );
  member.isNew = true;
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.hasNewMember = true;
  group.add(member, protocolType);
  group.parkJoin(member, respond);
  renewNewSession(context, group, member);
  return rebalanceOrComplete(context, group, `${memberId} joined${because(reason)}`);
}

function updateMember(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  request: JoinGroup,
  respond: Respond,
): Step {
  update(group, member, request, respond);
  return rebalanceOrComplete(context, group, `${member.memberId} joined again${because(request.reason)}`);
}

function update(group: ClassicGroup, member: ClassicMember, request: JoinGroup, respond: Respond): void {
  member.protocols = keptProtocols(request.protocols, member.protocols);
  Object.assign(member, timeoutsOf(request));
  group.parkJoin(member, respond);
}

/**
 * A static member joined without its id, usually after a restart: it gets a new id and keeps its place, and
 * the old id is fenced (KIP-345). No rebalance follows if the group would choose the same protocol.
 */
function replaceStaticMember(
  context: GroupContext,
  group: ClassicGroup,
  old: ClassicMember,
  request: JoinGroup,
  memberId: string,
  respond: Respond,
): Step {
  const leaderBefore = group.leaderId;
  if (old.session !== null) context.deadlines.cancel(old.session);
  group.respondToJoin(old, joinError(old.memberId, ErrorCode.FENCED_INSTANCE_ID));
  group.respondToSync(old, syncError(ErrorCode.FENCED_INSTANCE_ID));
  const member = new ClassicMember({ ...identityOf(old), memberId }, old, old.protocols);
  member.assignment = old.assignment;
  group.replace(old, member);
  update(group, member, request, respond);
  renewSession(context, group, member, old.sessionTimeoutMs);
  switch (group.state) {
    case 'Stable':
      if (group.selectProtocol() !== group.protocolName) break;
      return keepReplaced(context, group, old, member, leaderBefore, request.canSkipAssignment);
    case 'CompletingRebalance':
      break;
    default:
      return rebalanceOrComplete(context, group, '');
  }
  return prepareRebalance(context, group, `static member ${memberId} joined${because(request.reason)}`);
}

/** The response waits until the new id is stored. It never makes a leader assign again (KIP-814). */
function keepReplaced(
  context: GroupContext,
  group: ClassicGroup,
  old: ClassicMember,
  member: ClassicMember,
  leaderBefore: string | null,
  canSkipAssignment: boolean,
): Step {
  const { generationId } = group;
  return {
    records: [groupRecord(group)],
    settled: (errorCode) => {
      if (errorCode === ErrorCode.NONE) {
        // A rebalance that began meanwhile answers the member, or has done so.
        if (group.state !== 'Stable' || group.generationId !== generationId) return;
        const isLeader = group.isLeader(member.memberId);
        renewSession(context, group, member);
        group.respondToJoin(
          member,
          canSkipAssignment
            ? joinedGroup(group, member.memberId, { skipAssignment: isLeader })
            : joinedGroup(group, member.memberId, { leader: leaderBefore ?? '', withMembers: false }),
        );
        return;
      }
      if (group.state === 'Dead' || group.members.get(member.memberId) !== member) return;
      group.respondToJoin(member, joinError('', coordinatorErrorOf(errorCode)));
      if (group.state !== 'Stable' || group.generationId !== generationId) return;
      if (member.session !== null) context.deadlines.cancel(member.session);
      group.replace(member, old);
      renewSession(context, group, old);
    },
  };
}

function identityOf({ groupInstanceId, clientId, clientHost }: ClassicMember) {
  return { groupInstanceId, clientId, clientHost };
}

/** The client's reason for joining, for log messages. */
function because(reason: string | null): string {
  return reason === null || reason === '' ? '' : ` (${reason})`;
}
