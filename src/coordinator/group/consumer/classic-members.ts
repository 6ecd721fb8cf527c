/**
 * Consumer group members that still use the classic protocol (KIP-848). The broker computes their assignments
 * too.
 */

import { type ConsumerProtocolSubscription, ErrorCode } from '../../../../protocol';
import { randomUuid, uuidToBase64 } from '../../../metadata/topic-id';
import type { MetadataImage } from '../../../metadata/types';
import { coordinatorErrorOf } from '../../errors';
import { joinError, syncError } from '../classic/group';
import { commonProtocols, keptProtocols } from '../classic/member';
import type { MigratingClassicMembers } from '../classic/migrating-members';
import type {
  GroupHeartbeat,
  JoinedGroup,
  JoinGroup,
  LeaveGroup,
  SyncedGroup,
  SyncGroup,
} from '../classic/types';
import { nothingToWrite, type Step } from '../context';
import type { GroupTable } from '../group';
import { GroupError } from '../modern/group-error';
import { isFull, knownMember } from '../modern/members';
import { partitionsOf } from '../modern/owned';
import { subscriptionOf } from '../subscription';
import { advance } from './advance';
import { ConsumerGroup } from './group';
import { replaceStatic } from './heartbeat';
import { removeMembers } from './leave';
import { type ConsumerMember, newMember } from './member';
import {
  allowsMixedGroups,
  canDowngrade,
  downgradeRecords,
  lacksTopicOf,
  startClassic,
  writtenAssignment,
} from './migrate';
import { timeouts } from './timeouts';

const PROTOCOL_TYPE = 'consumer';

export const classicMembers: MigratingClassicMembers = {
  /** An empty group becomes a classic one instead. */
  serves: (group) => group instanceof ConsumerGroup && group.memberCount > 0,
  join,
  sync,
  heartbeat,
  leave,
};

const groupOf = ({ groups }: GroupTable, groupId: string): ConsumerGroup =>
  groups.get(groupId) as ConsumerGroup;

function join(table: GroupTable, request: JoinGroup, respond: (joined: JoinedGroup) => void): Step {
  const { context } = table;
  const { groupId, groupInstanceId, protocols } = request;
  const group = groupOf(table, groupId);
  const refuse = (errorCode: ErrorCode, memberId = ''): Step => {
    respond(joinError(memberId, errorCode));
    return nothingToWrite;
  };
  if (!allowsMixedGroups(context)) return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  const isNew = request.memberId === '';
  const memberId = isNew ? uuidToBase64(randomUuid(context.random)) : request.memberId;
  const membersMax = context.config.int('group.consumer.max.size');
  if (isFull(group, membersMax, memberId, groupInstanceId)) return refuse(ErrorCode.GROUP_MAX_SIZE_REACHED);
  if (!supports(group, request)) return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  if (isNew && groupInstanceId === null && request.requiresKnownMemberId) {
    return refuse(ErrorCode.MEMBER_ID_REQUIRED, memberId);
  }
  const entered = enter(group, request, memberId, isNew);
  if (entered instanceof GroupError) return refuse(entered.errorCode, request.memberId);
  // The partitions that a member reports would count as revoked, and a downgrade would drop those of the others.
  if (lacksTopicOf(context, group.members.values()))
    return refuse(ErrorCode.COORDINATOR_NOT_AVAILABLE, request.memberId);
  const subscription = subscriptionOf(protocols[0]!.metadata);
  if (subscription === null) return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  const changed = changedBy(entered.member, request, subscription);
  const owned = ownedOf(subscription, context.image());
  const replaced = group.memberOf(groupInstanceId);
  const leaving = new Set(replaced === undefined ? [] : [replaced.memberId]);
  const isDowngrade = replaced?.classic === null && canDowngrade(table, group, leaving, changed);
  const advanced = advance(table, group, entered.member, changed, owned, context.nowMs());
  if (advanced instanceof GroupError) return refuse(advanced.errorCode);
  const { member } = advanced;
  const joined: JoinedGroup = {
    errorCode: ErrorCode.NONE,
    generationId: member.memberEpoch,
    protocolType: PROTOCOL_TYPE,
    protocolName: protocols[0]!.name,
    // There is no leader: the broker assigns.
    leader: '',
    skipAssignment: false,
    memberId,
    members: [],
  };
  return {
    records: isDowngrade
      ? downgradeRecords(table, group, leaving, member)
      : [...entered.records, ...advanced.records],
    settled: (errorCode) =>
      respond(errorCode === ErrorCode.NONE ? joined : joinError('', coordinatorErrorOf(errorCode))),
    replayed: () => {
      if (isDowngrade) {
        startClassic(table, groupId);
        return;
      }
      group.checkedImage = advanced.checkedImage;
      group.deadlines.cancel(context, memberId, 'join');
      timeouts.renewSession(table, group, member);
      const { rebalanceTimeoutMs } = member;
      timeouts.expireAfter(table, group, memberId, 'sync', rebalanceTimeoutMs);
    },
  };
}

/** Does the member have a protocol that all other classic members support? */
function supports({ members }: ConsumerGroup, { protocols, protocolType }: JoinGroup): boolean {
  if (protocolType !== PROTOCOL_TYPE) return false;
  const others = [...members.values()].flatMap(({ classic }) =>
    classic === null ? [] : [classic.supportedProtocols],
  );
  return commonProtocols(protocols, others).size > 0;
}

function enter(
  group: ConsumerGroup,
  { groupInstanceId }: JoinGroup,
  memberId: string,
  isNew: boolean,
): ReturnType<typeof replaceStatic> | GroupError {
  if (groupInstanceId !== null && !isNew) {
    const member = knownMember(group, memberId, groupInstanceId);
    return member instanceof GroupError ? member : { member, records: [] };
  }
  const known = group.memberOf(groupInstanceId);
  if (known !== undefined) return replaceStatic(group, known, memberId);
  return { member: group.members.get(memberId) ?? newMember(memberId), records: [] };
}

function changedBy(
  member: ConsumerMember,
  request: JoinGroup,
  { rackId, topics }: ConsumerProtocolSubscription,
): ConsumerMember {
  const { clientHost, clientId, groupInstanceId, protocols, rebalanceTimeoutMs, sessionTimeoutMs } = request;
  return {
    ...member,
    instanceId: groupInstanceId ?? member.instanceId,
    rackId: rackId || member.rackId,
    clientId,
    clientHost,
    subscribedTopicNames: [...new Set(topics)].sort(),
    subscribedTopicRegex: '',
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? sessionTimeoutMs : rebalanceTimeoutMs,
    classic: { sessionTimeoutMs, supportedProtocols: keptProtocols(protocols) },
  };
}

function ownedOf({ ownedPartitions }: ConsumerProtocolSubscription, { topicsByName }: MetadataImage) {
  return ownedPartitions.flatMap(({ partitions, topic }) => {
    const topicId = topicsByName.get(topic)?.id;
    return topicId === undefined ? [] : [{ topicId, partitions }];
  });
}

/** The sender of a request, if it uses the classic protocol and has the current generation. */
function classicMember(
  group: ConsumerGroup,
  request: {
    readonly generationId: number;
    readonly groupInstanceId: string | null;
    readonly memberId: string;
  },
): ConsumerMember | ErrorCode {
  const member = knownMember(group, request.memberId, request.groupInstanceId);
  if (member instanceof GroupError) return member.errorCode;
  if (member.classic === null) return ErrorCode.UNKNOWN_MEMBER_ID;
  return member.memberEpoch === request.generationId ? member : ErrorCode.ILLEGAL_GENERATION;
}

/** Removes a member that does not rejoin for the group's next epoch in time. */
function limitJoin(
  table: GroupTable,
  group: ConsumerGroup,
  { memberId, rebalanceTimeoutMs }: ConsumerMember,
): void {
  if (group.deadlines.has(memberId, 'join')) return;
  timeouts.expireAfter(table, group, memberId, 'join', rebalanceTimeoutMs);
}

function sync(table: GroupTable, request: SyncGroup, respond: (synced: SyncedGroup) => void): Step {
  const { context } = table;
  const group = groupOf(table, request.groupId);
  const member = classicMember(group, request);
  const refuse = (errorCode: ErrorCode): Step => {
    respond(syncError(errorCode));
    return nothingToWrite;
  };
  if (typeof member === 'number') return refuse(member);
  const [protocol] = member.classic!.supportedProtocols;
  const { protocolName, protocolType } = request;
  if (protocolType !== null && protocolType !== PROTOCOL_TYPE)
    return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  if (protocolName !== null && protocolName !== protocol!.name) {
    return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  }
  // A member with partitions pending revocation rejoins by itself.
  if (group.assignmentEpoch > member.memberEpoch && member.state !== 'unrevoked') {
    limitJoin(table, group, member);
    return refuse(ErrorCode.REBALANCE_IN_PROGRESS);
  }
  // The assignment would lack these topics until the next rebalance. SyncGroup has no COORDINATOR_LOAD_IN_PROGRESS.
  if (lacksTopicOf(context, [member])) return refuse(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const assignment = writtenAssignment(partitionsOf(member.assigned), context.image(), protocol!.metadata);
  return {
    records: [],
    settled: (errorCode) =>
      respond(
        errorCode === ErrorCode.NONE
          ? { errorCode, protocolType, protocolName, assignment }
          : syncError(coordinatorErrorOf(errorCode)),
      ),
    replayed: () => {
      group.deadlines.cancel(context, member.memberId, 'sync');
      timeouts.renewSession(table, group, member);
    },
  };
}

/**
 * Tells the member to rejoin: for a new epoch, to revoke partitions, or because other members have revoked
 * theirs.
 */
function heartbeat(table: GroupTable, request: GroupHeartbeat): ErrorCode {
  const group = groupOf(table, request.groupId);
  const member = classicMember(group, request);
  if (typeof member === 'number') return member;
  timeouts.renewSession(table, group, member);
  const isBehind =
    member.memberEpoch < group.assignmentEpoch ||
    member.state === 'unrevoked' ||
    (member.state === 'unreleased' && !isWaiting(group, member));
  if (!isBehind) return ErrorCode.NONE;
  limitJoin(table, group, member);
  return ErrorCode.REBALANCE_IN_PROGRESS;
}

function isWaiting(group: ConsumerGroup, member: ConsumerMember): boolean {
  return [...group.targetOf(member)].some(([topicId, partitions]) =>
    partitions.some(
      (partition) =>
        member.assigned.get(topicId)?.has(partition) !== true && !group.isFree(topicId, partition),
    ),
  );
}

/** Administrators remove members of both protocols in this way. */
function leave(table: GroupTable, request: LeaveGroup) {
  const group = groupOf(table, request.groupId);
  const leaving = new Map<string, ConsumerMember>();
  const members = request.members.map(({ groupInstanceId, memberId }) => {
    // Administrators remove static members by their instance id only.
    const actualId =
      memberId === '' && groupInstanceId !== null
        ? (group.memberOf(groupInstanceId)?.memberId ?? '')
        : memberId;
    const member = knownMember(group, actualId, groupInstanceId);
    if (member instanceof GroupError) return { memberId, groupInstanceId, errorCode: member.errorCode };
    leaving.set(member.memberId, member);
    return { memberId, groupInstanceId, errorCode: ErrorCode.NONE };
  });
  return {
    ...removeMembers(table, group, [...leaving.values()]),
    settled: () => {},
    response: { errorCode: ErrorCode.NONE, members },
  };
}
