/** StreamsGroupHeartbeat: a member joins, renews its session, updates its metadata or leaves, and gets its tasks. */

import { ErrorCode } from '../../../../protocol';
import type { MachineRecord } from '../../../replicated/machine';
import { logEvent } from '../../../telemetry/events';
import type { Change } from '../context';
import type { GroupTable } from '../group';
import { LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import { isFull, knownMember } from '../modern/members';
import { groupSetting } from '../modern/settings';
import { type Advanced, advance } from './advance';
import { checkHeartbeat } from './check';
import { StreamsGroup } from './group';
import { leave } from './leave';
import { newMember, type StreamsMember } from './member';
import { currentRecord, memberTombstones, profileRecord, targetRecord } from './records';
import { responseTo } from './response';
import { hasTask, type OwnedTasks, type Role } from './tasks';
import { delayInitialRebalance, isInitialRebalanceDelayed, timeouts } from './timeouts';
import type { StreamsHeartbeat, StreamsHeartbeatResponse, TaskIds } from './types';

const emptyResponse: StreamsHeartbeatResponse = {
  errorCode: ErrorCode.NONE,
  errorMessage: null,
  memberId: '',
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  taskOffsetIntervalMs: 0,
  acceptableRecoveryLag: -1,
  status: [],
  tasks: null,
  endpointInformationEpoch: 0,
  endpoints: null,
  missingTopics: [],
};

export const heartbeatError = (
  errorCode: ErrorCode,
  errorMessage: string | null,
): StreamsHeartbeatResponse => ({
  ...emptyResponse,
  errorCode,
  errorMessage,
});

export function heartbeat(
  table: GroupTable,
  request: StreamsHeartbeat,
  nowMs: number,
): Change<StreamsHeartbeatResponse> | GroupError {
  return (
    checkHeartbeat(request) ??
    (request.memberEpoch < 0 ? goodbye(table, request) : stay(table, request, nowMs))
  );
}

function goodbye(
  table: GroupTable,
  request: StreamsHeartbeat,
): Change<StreamsHeartbeatResponse> | GroupError {
  const { groupId, memberEpoch, memberId, shutdownApplication } = request;
  const group = table.groups.get(groupId);
  if (!(group instanceof StreamsGroup)) return unknownGroup(groupId);
  const left = leave(table, group, request);
  if (left instanceof GroupError) return left;
  const forHowLong = memberEpoch === LEAVE_GROUP_STATIC_EPOCH ? ' temporarily' : '';
  logEvent(
    table.context.logger,
    'info',
    { kind: 'member-left', group: groupId },
    `Group ${groupId}: member ${memberId} has left${forHowLong}.`,
  );
  return {
    records: left.records,
    response: { ...emptyResponse, memberId, memberEpoch },
    replayed: () => {
      left.replayed();
      if (shutdownApplication && group.memberCount > 0) group.softState.stopAll(memberId);
    },
  };
}

function stay(
  table: GroupTable,
  request: StreamsHeartbeat,
  nowMs: number,
): Change<StreamsHeartbeatResponse> | GroupError {
  const { context } = table;
  const { groupId, memberId } = request;
  const isJoining = request.memberEpoch === 0;
  const found = groupFor(table, groupId, isJoining);
  if (found instanceof GroupError) return found;
  const { group } = found;
  const membersMax = context.config.int('group.streams.max.size');
  if (isJoining && isFull(group, membersMax, memberId, request.instanceId)) {
    return new GroupError(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `Group ${groupId} has reached its limit of ${membersMax} members.`,
    );
  }
  const entered = isJoining ? join(group, request) : present(group, request);
  if (entered instanceof GroupError) return entered;
  const delayMs =
    group.memberCount === 0 ? groupSetting(context, groupId, 'streams.initial.rebalance.delay.ms') : 0;
  const advanced = advance(context, group, entered.member, request, delayMs > 0, nowMs);
  if (advanced instanceof GroupError) return advanced;
  const isStored = table.groups.get(groupId) === group;
  const { endpointsEpoch, response } = responseTo(
    context,
    group,
    request,
    { ...entered, isStored },
    advanced,
  );
  return {
    records: [...found.records, ...entered.records, ...advanced.records],
    response,
    replayed: () => {
      const present = table.groups.get(groupId);
      if (!(present instanceof StreamsGroup)) return;
      if (isJoining)
        logEvent(
          context.logger,
          'info',
          { kind: 'member-joined', group: groupId },
          `Group ${groupId}: member ${memberId} has joined.`,
        );
      learn(present, request, advanced);
      present.softState.moveEndpoints(endpointsEpoch);
      timeouts.renewSession(table, present, advanced.member);
      if (advanced.hasMoved) timeouts.scheduleRevocation(table, present, advanced.member);
      if (delayMs > 0 && !isInitialRebalanceDelayed(present)) delayInitialRebalance(table, present, delayMs);
    },
  };
}

function learn(
  { softState }: StreamsGroup,
  request: StreamsHeartbeat,
  { configured, offsets }: Advanced,
): void {
  const { memberId } = request;
  softState.configure(configured);
  if (offsets !== null) softState.report(memberId, offsets);
  if (request.shutdownApplication) softState.stopAll(memberId);
}

const unknownGroup = (groupId: string): GroupError =>
  new GroupError(ErrorCode.GROUP_ID_NOT_FOUND, `There is no streams group ${groupId}.`);

interface Found {
  /** Not yet in the table if records will create it. */
  readonly group: StreamsGroup;
  readonly records: readonly MachineRecord[];
}

/** A new member creates the group, replacing a classic group that has only committed offsets. */
function groupFor(table: GroupTable, groupId: string, isJoining: boolean): Found | GroupError {
  const group = table.groups.get(groupId);
  if (group instanceof StreamsGroup) return { group, records: [] };
  if (!isJoining) return unknownGroup(groupId);
  if (group === undefined) return { group: new StreamsGroup(groupId), records: [] };
  const isEmpty = group.type === 'classic' && group.memberCount === 0 && group.state === 'Empty';
  return isEmpty ? { group: new StreamsGroup(groupId), records: group.tombstones() } : unknownGroup(groupId);
}

export interface Entered {
  readonly member: StreamsMember;
  readonly records: readonly MachineRecord[];
  /** The previous member id of this instance; null if there is none or it is unchanged. */
  readonly replacedId: string | null;
}

function join(group: StreamsGroup, { instanceId, memberId }: StreamsHeartbeat): Entered | GroupError {
  const { groupId } = group;
  const known = group.memberOf(instanceId);
  if (known === undefined) {
    return { member: group.members.get(memberId) ?? newMember(memberId), records: [], replacedId: null };
  }
  if (known.memberEpoch !== LEAVE_GROUP_STATIC_EPOCH) {
    return new GroupError(
      ErrorCode.UNRELEASED_INSTANCE_ID,
      `Member ${known.memberId} of group ${groupId} still has the instance id ${instanceId}.`,
    );
  }
  // The static member rejoins, possibly with a new member id, and keeps its tasks.
  const member = { ...known, memberId, memberEpoch: 0, previousEpoch: 0 };
  return {
    member,
    records: [
      ...memberTombstones(groupId, known.memberId),
      profileRecord(groupId, member),
      targetRecord(groupId, memberId, group.targetOf(known)),
      currentRecord(groupId, member),
    ],
    replacedId: known.memberId === memberId ? null : known.memberId,
  };
}

function present(group: StreamsGroup, request: StreamsHeartbeat): Entered | GroupError {
  const { activeTasks, instanceId, memberEpoch, memberId, standbyTasks, warmupTasks } = request;
  const member = knownMember(group, memberId, instanceId);
  if (member instanceof GroupError) return member;
  const fence = (reason: string): GroupError =>
    new GroupError(
      ErrorCode.FENCED_MEMBER_EPOCH,
      `Member ${memberId} of group ${group.groupId} must abandon its tasks and rejoin: ${reason}.`,
    );
  const reported = [activeTasks, standbyTasks, warmupTasks];
  if (member.state === 'unknown' && !reported.every((tasks) => tasks?.length === 0))
    return fence('its state is unknown to this broker');
  const entered = { member, records: [], replacedId: null };
  if (memberEpoch === member.memberEpoch) return entered;
  // The response with the new epoch may have been lost.
  const isRepeated =
    memberEpoch < member.memberEpoch &&
    memberEpoch === member.previousEpoch &&
    hasAll(member.assigned, 'active', activeTasks) &&
    hasAll(member.assigned, 'standby', standbyTasks) &&
    hasAll(member.assigned, 'warmup', warmupTasks);
  return isRepeated ? entered : fence(`it has the epoch ${memberEpoch} instead of ${member.memberEpoch}`);
}

const hasAll = (assigned: OwnedTasks, role: Role, tasks: readonly TaskIds[] | null): boolean =>
  tasks?.every(({ partitions, subtopologyId }) =>
    partitions.every((partition) => hasTask(assigned[role], subtopologyId, partition)),
  ) === true;
