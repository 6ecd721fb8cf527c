/**
 * ShareGroupHeartbeat: a member joins, renews its session, updates its metadata or leaves, and gets its
 * assignment.
 */

import { ErrorCode } from '../../../../protocol';
import type { MetadataImage } from '../../../metadata/types';
import type { MachineRecord } from '../../../replicated/machine';
import { logEvent } from '../../../telemetry/events';
import { NO_START } from '../../share-state/types';
import { type Assignment, NOTHING, sameAssignment } from '../assignors/assignment';
import type { Change, GroupContext } from '../context';
import type { GroupTable } from '../group';
import { LEAVE_GROUP_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import { isFull, knownMember } from '../modern/members';
import { logRebalance, TOPICS_CHANGED } from '../modern/rebalance';
import { heartbeatError } from '../modern/requests';
import { heartbeatIntervalOf } from '../modern/settings';
import { isTargetDue } from '../modern/target';
import { hashOfTopics, isHashCurrent, sameNames, topicIdsOf } from '../modern/topics';
import { ShareGroup } from './group';
import { removeMember } from './leave';
import { newMember, type ShareMember, samePlace, sameProfile } from './member';
import { currentRecord, epochRecord, profileRecord, topicsRecord } from './records';
import { isAnyUnassigned, newTargets } from './target';
import { timeouts } from './timeouts';
import { joined, notBegun } from './topics';
import type { ShareHeartbeat, ShareHeartbeatResponse } from './types';

/** States to initialize in `__share_group_state`. */
export interface StatesToBegin {
  readonly groupId: string;
  readonly stateEpoch: number;
  readonly places: readonly {
    readonly topicId: string;
    readonly partition: number;
    readonly startOffset: number;
  }[];
}

export interface HeartbeatResult {
  readonly answer: ShareHeartbeatResponse;
  /** null: none. */
  readonly toBegin: StatesToBegin | null;
}

export function heartbeat(
  table: GroupTable,
  request: ShareHeartbeat,
  nowMs: number,
): Change<HeartbeatResult> | GroupError {
  const wrong = whatIsWrong(request);
  if (wrong !== null) return new GroupError(ErrorCode.INVALID_REQUEST, wrong);
  return request.memberEpoch === LEAVE_GROUP_EPOCH ? goodbye(table, request) : stay(table, request, nowMs);
}

function whatIsWrong(request: ShareHeartbeat): string | null {
  const { groupId, memberEpoch, memberId, rackId, subscribedTopicNames } = request;
  if (memberId.trim() === '') return 'The member id is empty.';
  if (groupId.trim() === '') return 'The group id is empty.';
  if (rackId !== null && rackId.trim() === '') return 'The rack id must be null or non-empty.';
  if (memberEpoch === 0 && (subscribedTopicNames === null || subscribedTopicNames.length === 0))
    return 'A joining member must subscribe to topics.';
  return memberEpoch < LEAVE_GROUP_EPOCH
    ? `The member epoch ${memberEpoch} is invalid: 0 joins, ${LEAVE_GROUP_EPOCH} leaves.`
    : null;
}

export const unknownGroup = (groupId: string): GroupError =>
  new GroupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`);

function goodbye(table: GroupTable, request: ShareHeartbeat): Change<HeartbeatResult> | GroupError {
  const { groupId, memberEpoch, memberId } = request;
  const group = table.groups.get(groupId);
  if (!(group instanceof ShareGroup)) return unknownGroup(groupId);
  const member = knownMember(group, memberId, null);
  if (member instanceof GroupError) return member;
  logEvent(
    table.context.logger,
    'info',
    { kind: 'member-left', group: groupId },
    `Group ${groupId}: member ${memberId} has left.`,
  );
  const answer = { ...heartbeatError(ErrorCode.NONE, null), memberId, memberEpoch };
  return { ...removeMember(table.context, group, member), response: { answer, toBegin: null } };
}

function stay(
  table: GroupTable,
  request: ShareHeartbeat,
  nowMs: number,
): Change<HeartbeatResult> | GroupError {
  const { context } = table;
  const { groupId, memberEpoch, memberId } = request;
  const group = groupFor(table, request);
  if (group instanceof GroupError) return group;
  const membersMax = context.config.int('group.share.max.size');
  if (isFull(group, membersMax, memberId, null))
    return new GroupError(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `Group ${groupId} has reached its limit of ${membersMax} members.`,
    );
  const before =
    memberEpoch === 0 ? (group.members.get(memberId) ?? newMember(memberId)) : present(group, request);
  if (before instanceof GroupError) return before;
  const profile = changed(before, request);
  const records: MachineRecord[] = [];
  if (!group.members.has(memberId) || !sameProfile(before, profile))
    records.push(profileRecord(groupId, profile));

  const image = context.image();
  const names = subscribedNames(group, profile);
  // Otherwise each heartbeat would visit all partitions of the group.
  const wasComplete = group.isComplete(image);
  let { epoch } = group;
  let isNewEpoch =
    !sameNames(before.subscribedTopicNames, profile.subscribedTopicNames) ||
    (!wasComplete && group.assignmentEpoch >= epoch && isAnyUnassigned(group));
  // An old image would take partitions away from the members. If it has to decide an assignment, its hash is
  // stored, so that a newer image starts another rebalance.
  const ignoresImage = context.lag.isBehind && profile.memberEpoch === epoch;
  if (isNewEpoch || !(ignoresImage || isHashCurrent(group.checkedImage, image))) {
    const hash = hashOfTopics(names, image);
    isNewEpoch ||= hash !== group.topicsHash;
    if (isNewEpoch) {
      epoch++;
      records.push(epochRecord(groupId, epoch, hash));
      logRebalance(context, group, rebalanceCause(group, before, profile, hash !== group.topicsHash));
    }
  }
  const target = reconcileTargetOf(context, group, profile, epoch, nowMs);
  records.push(...target.records);
  const member = moved(profile, target, isNewEpoch, image);
  if (!samePlace(member, profile)) records.push(currentRecord(groupId, member));
  const toBegin = wasComplete && !isNewEpoch ? null : beginStates(context, group, names, epoch, nowMs);
  if (toBegin !== null) records.push(...toBegin.records);

  const isTold =
    memberEpoch === 0 ||
    request.subscribedTopicNames !== null ||
    request.needsAssignment ||
    !sameAssignment(before.assigned, member.assigned);
  const answer = {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    memberId,
    memberEpoch: member.memberEpoch,
    heartbeatIntervalMs: heartbeatIntervalOf(context, group, {
      hasChanged: records.length > 0,
      isWaiting: toBegin !== null || group.topics.initializing.size > 0 || member.memberEpoch < epoch,
    }),
    assignment: isTold ? member.assigned : null,
  };
  return {
    records,
    response: { answer, toBegin: toBegin?.states ?? null },
    replayed: () => {
      const kept = table.groups.get(groupId);
      if (!(kept instanceof ShareGroup)) return;
      if (memberEpoch === 0)
        logEvent(
          context.logger,
          'info',
          { kind: 'member-joined', group: groupId },
          `Group ${groupId}: member ${memberId} has joined.`,
        );
      timeouts.renewSession(table, kept, member);
      if (!ignoresImage) kept.checkedImage = image;
      if (toBegin !== null) kept.waitForStates(nowMs);
      else if (records.length === 0 && kept.assignmentEpoch >= epoch && kept.topics.initializing.size === 0)
        kept.noteComplete(image);
    },
  };
}

function rebalanceCause(
  group: ShareGroup,
  before: ShareMember,
  { memberId, subscribedTopicNames }: ShareMember,
  haveTopicsChanged: boolean,
): string {
  if (!group.members.has(memberId)) return `${memberId} joined`;
  if (!sameNames(before.subscribedTopicNames, subscribedTopicNames))
    return `the subscription of ${memberId} changed`;
  return haveTopicsChanged ? TOPICS_CHANGED : 'the state of new partitions was initialized';
}

/** Not yet in the table if records will create it. */
function groupFor(table: GroupTable, { groupId, memberEpoch }: ShareHeartbeat): ShareGroup | GroupError {
  const group = table.groups.get(groupId);
  if (group instanceof ShareGroup) return group;
  return group === undefined && memberEpoch === 0 ? new ShareGroup(groupId) : unknownGroup(groupId);
}

/** The response with the latest epoch may have been lost, so the previous epoch is accepted too. */
function present(group: ShareGroup, { memberEpoch, memberId }: ShareHeartbeat): ShareMember | GroupError {
  const member = knownMember(group, memberId, null);
  if (member instanceof GroupError) return member;
  if (memberEpoch === member.memberEpoch) return member;
  if (memberEpoch < member.memberEpoch && memberEpoch === member.previousEpoch) return member;
  return new GroupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `Member ${memberId} of group ${group.groupId} must abandon its partitions and rejoin: it has the epoch ${memberEpoch} instead of ${member.memberEpoch}.`,
  );
}

/** A null field keeps the member's previous value. */
function changed(member: ShareMember, request: ShareHeartbeat): ShareMember {
  const { clientHost, clientId, rackId, subscribedTopicNames } = request;
  return {
    ...member,
    clientId,
    clientHost,
    rackId: rackId ?? member.rackId,
    subscribedTopicNames:
      subscribedTopicNames === null ? member.subscribedTopicNames : [...new Set(subscribedTopicNames)].sort(),
  };
}

function subscribedNames(group: ShareGroup, changed: ShareMember): ReadonlySet<string> {
  const names = new Set(changed.subscribedTopicNames);
  for (const { memberId, subscribedTopicNames } of group.members.values()) {
    if (memberId !== changed.memberId) for (const name of subscribedTopicNames) names.add(name);
  }
  return names;
}

interface ReconcileTarget {
  readonly epoch: number;
  readonly target: Assignment;
  readonly records: readonly MachineRecord[];
}

function reconcileTargetOf(
  context: GroupContext,
  group: ShareGroup,
  member: ShareMember,
  epoch: number,
  nowMs: number,
): ReconcileTarget {
  if (epoch <= group.assignmentEpoch || !isTargetDue(context, group, nowMs)) {
    return { epoch: group.assignmentEpoch, target: group.targetOf(member), records: [] };
  }
  const { records, targets } = newTargets(context, group, member, epoch, nowMs);
  return { epoch, target: targets.get(member.memberId) ?? NOTHING, records };
}

/** The member gets its target immediately, except for topics that it has unsubscribed from. */
function moved(
  member: ShareMember,
  { epoch, target }: ReconcileTarget,
  isNewEpoch: boolean,
  image: MetadataImage,
): ShareMember {
  if (member.memberEpoch === epoch && !isNewEpoch) return member;
  const wanted = topicIdsOf(member.subscribedTopicNames, image);
  const assigned = new Map([...target].filter(([topicId]) => wanted.has(topicId)));
  if (member.memberEpoch === epoch) return { ...member, assigned };
  return { ...member, assigned, memberEpoch: epoch, previousEpoch: member.memberEpoch };
}

/**
 * Finds partitions whose share state is not initialized. If the broker stopped between writing the record and
 * initializing the states, or the share coordinator does not respond, a later heartbeat retries.
 */
function beginStates(
  { config, image }: GroupContext,
  group: ShareGroup,
  names: ReadonlySet<string>,
  stateEpoch: number,
  nowMs: number,
): { readonly records: readonly MachineRecord[]; readonly states: StatesToBegin } | null {
  const { groupId, topics } = group;
  const retryMs = config.int('group.share.initialize.retry.interval.ms');
  const known = joined(topics.initialized, topics.initializing);
  const begun = group.isWaitingForStates(nowMs, retryMs) ? known : topics.initialized;
  const missing = notBegun(names, begun, image());
  if (missing.size === 0) return null;
  const initializing = joined(topics.initializing, missing);
  const deleting = new Map([...topics.deleting].filter(([topicId]) => !initializing.has(topicId)));
  const places = [...missing].flatMap(([topicId, { partitions }]) => {
    // Partitions that were added to a topic are read from their beginning.
    const isKnown = topics.initialized.has(topicId);
    return partitions.map((partition) => ({ topicId, partition, startOffset: isKnown ? 0 : NO_START }));
  });
  const isRepeated = notBegun(names, known, image()).size === 0;
  return {
    records: isRepeated ? [] : [topicsRecord(groupId, { ...topics, initializing, deleting })],
    states: { groupId, stateEpoch, places },
  };
}
