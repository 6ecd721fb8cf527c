/**
 * ConsumerGroupHeartbeat: a member joins, renews its session, updates its metadata or leaves, and gets its
 * assignment.
 */

import { ErrorCode } from '../../../../protocol';
import { randomUuid, uuidToBase64 } from '../../../metadata/topic-id';
import type { MachineRecord } from '../../../replicated/machine';
import { logEvent } from '../../../telemetry/events';
import { ClassicGroup } from '../classic/group';
import type { Change } from '../context';
import type { GroupTable } from '../group';
import { LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import { isFull, knownMember } from '../modern/members';
import { partitionsOf, sameOwned } from '../modern/owned';
import { heartbeatIntervalOf } from '../modern/settings';
import { advance } from './advance';
import { checkHeartbeat } from './check';
import { ConsumerGroup } from './group';
import { leave } from './leave';
import { type ConsumerMember, type MemberProfile, newMember, sameProfile } from './member';
import { upgraded } from './migrate';
import { matchPatterns } from './patterns';
import { currentRecord, memberTombstones, profileRecord, targetRecord } from './records';
import { timeouts } from './timeouts';
import type { ConsumerHeartbeat, ConsumerHeartbeatResponse } from './types';

export function heartbeat(
  table: GroupTable,
  request: ConsumerHeartbeat,
  nowMs: number,
): Change<ConsumerHeartbeatResponse> | GroupError {
  return (
    checkHeartbeat(table.context, request) ??
    (request.memberEpoch < 0 ? goodbye(table, request) : stay(table, request, nowMs))
  );
}

function goodbye(
  table: GroupTable,
  request: ConsumerHeartbeat,
): Change<ConsumerHeartbeatResponse> | GroupError {
  const { groupId, memberEpoch, memberId } = request;
  const group = table.groups.get(groupId);
  if (!(group instanceof ConsumerGroup)) return unknownGroup(groupId);
  const left = leave(table, group, request);
  if (left instanceof GroupError) return left;
  const { logger } = table.context;
  const forHowLong = memberEpoch === LEAVE_GROUP_STATIC_EPOCH ? ' temporarily' : '';
  logEvent(
    logger,
    'info',
    { kind: 'member-left', group: groupId },
    `Group ${groupId}: member ${memberId} has left${forHowLong}.`,
  );
  const response = {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    heartbeatIntervalMs: 0,
    assignment: null,
  };
  return { ...left, response: { ...response, memberId, memberEpoch } };
}

function stay(
  table: GroupTable,
  request: ConsumerHeartbeat,
  nowMs: number,
): Change<ConsumerHeartbeatResponse> | GroupError {
  const { context } = table;
  const { groupId, memberEpoch } = request;
  const found = groupFor(table, request);
  if (found instanceof GroupError) return found;
  const { group } = found;
  const memberId = request.memberId || uuidToBase64(randomUuid(context.random));
  const membersMax = context.config.int('group.consumer.max.size');
  if (isFull(group, membersMax, memberId, request.instanceId)) {
    return new GroupError(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `Group ${groupId} has reached its limit of ${membersMax} members.`,
    );
  }
  const entered = memberEpoch === 0 ? join(group, request, memberId) : present(group, request);
  if (entered instanceof GroupError) return entered;
  const before = entered.member;
  const records: MachineRecord[] = [...found.records, ...entered.records];
  const advanced = advance(table, group, before, changed(before, request), request.topicPartitions, nowMs);
  if (advanced instanceof GroupError) return advanced;
  const { member } = advanced;
  records.push(...advanced.records);
  const isWhole =
    request.rebalanceTimeoutMs !== -1 &&
    (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
    request.topicPartitions !== null;
  const isTold =
    memberEpoch === 0 || isWhole || request.needsAssignment || !sameOwned(before.assigned, member.assigned);
  return {
    records,
    response: {
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      memberId,
      memberEpoch: member.memberEpoch,
      heartbeatIntervalMs: heartbeatIntervalOf(context, group, {
        hasChanged: records.length > 0,
        isWaiting: advanced.isWaiting,
      }),
      assignment: isTold ? partitionsOf(member.assigned) : null,
    },
    replayed: () => {
      const present = table.groups.get(groupId);
      if (!(present instanceof ConsumerGroup)) return;
      if (memberEpoch === 0)
        logEvent(
          context.logger,
          'info',
          { kind: 'member-joined', group: groupId },
          `Group ${groupId}: member ${memberId} has joined.`,
        );
      if (found.isUpgrade) timeouts.scheduleTimeouts(table, present);
      timeouts.renewSession(table, present, member);
      if (advanced.hasMoved) timeouts.scheduleRevocation(table, present, member);
      present.checkedImage = advanced.checkedImage;
      if (advanced.mayMatch) matchPatterns(table, present, nowMs, request);
    },
  };
}

const unknownGroup = (groupId: string): GroupError =>
  new GroupError(ErrorCode.GROUP_ID_NOT_FOUND, `There is no consumer group ${groupId}.`);

interface Found {
  /** Not yet in the table if records will create it. */
  readonly group: ConsumerGroup;
  readonly records: readonly MachineRecord[];
  readonly isUpgrade: boolean;
}

/** A new member creates the group, or upgrades a classic group to a consumer group. */
function groupFor(table: GroupTable, { groupId, memberEpoch }: ConsumerHeartbeat): Found | GroupError {
  const group = table.groups.get(groupId);
  if (group instanceof ConsumerGroup) return { group, records: [], isUpgrade: false };
  if (memberEpoch !== 0) return unknownGroup(groupId);
  if (group === undefined) return { group: new ConsumerGroup(groupId), records: [], isUpgrade: false };
  if (!(group instanceof ClassicGroup)) return unknownGroup(groupId);
  if (group.state === 'Empty') {
    return { group: new ConsumerGroup(groupId), records: group.tombstones(), isUpgrade: false };
  }
  const upgrade = upgraded(table.context, group);
  if (upgrade instanceof GroupError) return upgrade;
  logEvent(
    table.context.logger,
    'info',
    { kind: 'group', group: groupId },
    `Group ${groupId} becomes a consumer group.`,
  );
  // Its members learn of the rebalance when they retry.
  group.respondToWaiting(ErrorCode.REBALANCE_IN_PROGRESS);
  return { ...upgrade, isUpgrade: true };
}

interface Entered {
  readonly member: ConsumerMember;
  readonly records: readonly MachineRecord[];
}

function join(
  group: ConsumerGroup,
  { instanceId }: ConsumerHeartbeat,
  memberId: string,
): Entered | GroupError {
  const known = group.memberOf(instanceId);
  if (known === undefined) return { member: group.members.get(memberId) ?? newMember(memberId), records: [] };
  if (known.classic === null && known.memberEpoch !== LEAVE_GROUP_STATIC_EPOCH) {
    return new GroupError(
      ErrorCode.UNRELEASED_INSTANCE_ID,
      `Member ${known.memberId} of group ${group.groupId} still has the instance id ${instanceId}.`,
    );
  }
  return replaceStatic(group, known, memberId);
}

/** A static member rejoins with a new member id and keeps its assignment. */
export function replaceStatic(group: ConsumerGroup, known: ConsumerMember, memberId: string): Entered {
  const { groupId } = group;
  const member = { ...known, memberId, memberEpoch: 0, previousEpoch: 0 };
  return {
    member,
    records: [
      ...memberTombstones(groupId, known.memberId),
      profileRecord(groupId, member),
      targetRecord(groupId, memberId, group.targetOf(known)),
      currentRecord(groupId, member),
    ],
  };
}

function present(group: ConsumerGroup, request: ConsumerHeartbeat): Entered | GroupError {
  const { instanceId, memberEpoch, memberId, topicPartitions } = request;
  const member = knownMember(group, memberId, instanceId);
  if (member instanceof GroupError) return member;
  const fence = (reason: string): GroupError =>
    new GroupError(
      ErrorCode.FENCED_MEMBER_EPOCH,
      `Member ${memberId} of group ${group.groupId} must abandon its partitions and rejoin: ${reason}.`,
    );
  if (member.state === 'unknown' && topicPartitions?.length !== 0)
    return fence('its state is unknown to this broker');
  if (memberEpoch === member.memberEpoch) return { member, records: [] };
  // The response with the new epoch may have been lost.
  const isRepeated =
    memberEpoch < member.memberEpoch &&
    memberEpoch === member.previousEpoch &&
    topicPartitions?.every(({ partitions, topicId }) => {
      const assigned = member.assigned.get(topicId);
      return assigned !== undefined && partitions.every((partition) => assigned.has(partition));
    });
  if (isRepeated) return { member, records: [] };
  return fence(`it has the epoch ${memberEpoch} instead of ${member.memberEpoch}`);
}

/** A null field keeps the member's previous value. */
function changed(member: ConsumerMember, request: ConsumerHeartbeat): ConsumerMember {
  const { rebalanceTimeoutMs, subscribedTopicNames } = request;
  const profile: MemberProfile = {
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? member.serverAssignor,
    subscribedTopicNames:
      subscribedTopicNames === null ? member.subscribedTopicNames : [...new Set(subscribedTopicNames)].sort(),
    subscribedTopicRegex: request.subscribedTopicRegex ?? member.subscribedTopicRegex,
    clientId: request.clientId,
    clientHost: request.clientHost,
    classic: null,
  };
  return sameProfile(member, profile) ? member : { ...member, ...profile };
}
