/** Rebalances: which members the group waits for, how long, and which it drops. */

import { ErrorCode } from '../../../../protocol';
import { assert } from '../../../base/assert';
import type { Departure } from '../../../telemetry/causes';
import { logEvent } from '../../../telemetry/events';
import { counted } from '../../../text/counted';
import { Deadline } from '../../deadlines';
import { type GroupContext, nothingToWrite, type Step } from '../context';
import { lastTimeoutOf, logDeparture } from '../departure';
import { type ClassicGroup, joinError, joinedGroup, syncError } from './group';
import { type ClassicMember, EMPTY_ASSIGNMENT, isAliveWaiting } from './member';
import { groupRecord } from './records';

/** A new member that does not join its first generation is dropped after this time, whatever its timeouts. */
const NEW_MEMBER_TIMEOUT_MS = 5 * 60_000;

/** Restarts the session timeout, after any request of the member. */
export function renewSession(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  timeoutMs = member.sessionTimeoutMs,
): void {
  member.session ??= new Deadline(() => context.run(() => endSession(context, group, member)), {
    groupId: group.groupId,
    memberId: member.memberId,
  });
  context.deadlines.set(member.session, timeoutMs);
}

export function renewNewSession(context: GroupContext, group: ClassicGroup, member: ClassicMember): void {
  renewSession(context, group, member, NEW_MEMBER_TIMEOUT_MS);
}

/** Removes a member and answers its waiting requests. The caller must continue the rebalance. */
export function removeMember(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  errorCode: ErrorCode = ErrorCode.UNKNOWN_MEMBER_ID,
): void {
  if (member.session !== null) context.deadlines.cancel(member.session);
  group.respondToJoin(member, joinError('', errorCode));
  group.respondToSync(member, syncError(errorCode));
  group.remove(member);
}

export function removePending(context: GroupContext, group: ClassicGroup, memberId: string): void {
  const deadline = group.removePending(memberId);
  if (deadline !== undefined) context.deadlines.cancel(deadline);
}

function expireMember(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  missed: Departure['missed'],
): void {
  const { clientId, memberId } = member;
  const isSession = missed === 'heartbeat';
  const timeoutMs = isSession ? member.sessionTimeoutMs : group.rebalanceTimeoutMs;
  const cause = { type: 'departure', memberId, missed, timeoutMs } as const;
  group.lastTimeout = lastTimeoutOf(context, group, cause);
  removeMember(context, group, member);
  logDeparture(context.logger, isSession ? 'info' : 'debug', { group: group.groupId, clientId }, cause);
}

function endSession(context: GroupContext, group: ClassicGroup, member: ClassicMember): Step {
  if (group.members.get(member.memberId) !== member) return nothingToWrite;
  // The next event of the group restarts the session or ends the wait.
  if (isAliveWaiting(member)) return nothingToWrite;
  expireMember(context, group, member, 'heartbeat');
  return afterLoss(
    context,
    group,
    `the session of ${member.memberId} ended after ${member.sessionTimeoutMs} ms without a heartbeat`,
  );
}

export function expirePending(context: GroupContext, group: ClassicGroup, memberId: string): Step {
  if (!group.isPending(memberId)) return nothingToWrite;
  removePending(context, group, memberId);
  return group.state === 'PreparingRebalance' && group.haveAllJoined
    ? completeJoin(context, group)
    : nothingToWrite;
}

function afterLoss(context: GroupContext, group: ClassicGroup, reason: string): Step {
  switch (group.state) {
    case 'Stable':
    case 'CompletingRebalance':
      return prepareRebalance(context, group, reason);
    case 'PreparingRebalance':
      return group.haveAllJoined ? completeJoin(context, group) : nothingToWrite;
    default:
      return nothingToWrite;
  }
}

/** A member joined or changed: starts a rebalance, or completes a running one if all members have joined. */
export function rebalanceOrComplete(context: GroupContext, group: ClassicGroup, reason: string): Step {
  return group.canRebalance
    ? prepareRebalance(context, group, reason)
    : completeJoinIfAllThere(context, group);
}

/** An initial rebalance always lasts for its whole delay. */
export function completeJoinIfAllThere(context: GroupContext, group: ClassicGroup): Step {
  const isDue =
    group.state === 'PreparingRebalance' && group.previousState !== 'Empty' && group.haveAllJoined;
  return isDue ? completeJoin(context, group) : nothingToWrite;
}

export function prepareRebalance(context: GroupContext, group: ClassicGroup, reason: string): Step {
  const { deadlines, logger, settings } = context;
  if (group.state === 'CompletingRebalance') {
    for (const member of group.members.values()) {
      member.assignment = EMPTY_ASSIGNMENT;
      if (group.respondToSync(member, syncError(ErrorCode.REBALANCE_IN_PROGRESS))) {
        renewSession(context, group, member);
      }
    }
  }
  if (group.phase !== null) deadlines.cancel(group.phase);
  const isInitial = group.state === 'Empty';
  group.changeState('PreparingRebalance', context.nowMs());
  logEvent(
    logger,
    'info',
    { kind: 'rebalance', group: group.groupId, epoch: group.generationId },
    `Group ${group.groupId} rebalances after generation ${group.generationId}: ${reason}.`,
  );
  if (isInitial) {
    group.hasNewMember = false;
    const delayMs = settings.initialRebalanceDelayMs;
    delayInitialRebalance(context, group, delayMs, Math.max(group.rebalanceTimeoutMs - delayMs, 0));
    return nothingToWrite;
  }
  if (group.haveAllJoined) return completeJoin(context, group);
  setPhase(context, group, group.rebalanceTimeoutMs, () => completeJoin(context, group));
  return nothingToWrite;
}

/** Each new member extends the delay, up to the rebalance timeout: services start many at once. */
function delayInitialRebalance(
  context: GroupContext,
  group: ClassicGroup,
  delayMs: number,
  remainingMs: number,
): void {
  const phase = phaseOf(context, group, () => {
    if (!group.hasNewMember || remainingMs === 0) return completeJoin(context, group);
    group.hasNewMember = false;
    const nextDelayMs = Math.min(context.settings.initialRebalanceDelayMs, remainingMs);
    delayInitialRebalance(context, group, nextDelayMs, Math.max(remainingMs - delayMs, 0));
    return nothingToWrite;
  });
  context.deadlines.setDelay(phase, delayMs);
}

function setPhase(context: GroupContext, group: ClassicGroup, delayMs: number, onEnd: () => Step): void {
  context.deadlines.set(phaseOf(context, group, onEnd), delayMs);
}

function phaseOf(context: GroupContext, group: ClassicGroup, onEnd: () => Step): Deadline {
  const run = (): void => context.run(onEnd);
  if (group.phase === null) group.phase = new Deadline(run, { groupId: group.groupId, memberId: null });
  else group.phase.run = run;
  return group.phase;
}

/** Ends the join phase: drops dynamic members that did not join; static ones keep their session. */
export function completeJoin(context: GroupContext, group: ClassicGroup): Step {
  const { deadlines, logger } = context;
  assert(group.state === 'PreparingRebalance');
  if (group.phase !== null) deadlines.cancel(group.phase);
  for (const member of [...group.members.values()]) {
    if (member.parkedJoin !== null || member.groupInstanceId !== null) continue;
    expireMember(context, group, member, 'join');
  }
  if (!electLeader(group) && group.members.size > 0) {
    // Only static members are left, and none of them joined: they have until their sessions expire.
    setPhase(context, group, group.rebalanceTimeoutMs, () => completeJoin(context, group));
    return nothingToWrite;
  }
  group.startGeneration(context.nowMs());
  const { groupId, generationId } = group;
  const cause = { type: 'generation', memberCount: group.members.size } as const;
  if (group.members.size === 0) {
    logEvent(
      logger,
      'info',
      { kind: 'group-stable', group: groupId, epoch: generationId, cause },
      `Group ${groupId} is empty as of generation ${generationId}.`,
    );
    // If the write fails, a restart restores the removed members, whose sessions then expire.
    return { records: [groupRecord(group)], settled: () => {} };
  }
  logEvent(
    logger,
    'info',
    { kind: 'group-stable', group: groupId, epoch: generationId, cause },
    `Group ${groupId} has generation ${generationId} with ${counted(group.members.size, 'member')}.`,
  );
  for (const member of group.members.values()) {
    member.isNew = false;
    renewSession(context, group, member);
  }
  setPhase(context, group, group.rebalanceTimeoutMs, () => endSyncPhase(context, group));
  for (const member of group.members.values()) {
    if (member.parkedJoin !== null) group.respondToJoin(member, joinedGroup(group, member.memberId));
  }
  return nothingToWrite;
}

/** True if the leader joined, or a member that joined replaced it. */
function electLeader(group: ClassicGroup): boolean {
  const leader = group.leaderId === null ? undefined : group.members.get(group.leaderId);
  if (leader !== undefined && leader.parkedJoin !== null) return true;
  for (const member of group.members.values()) {
    if (member.parkedJoin === null) continue;
    group.leaderId = member.memberId;
    return true;
  }
  return false;
}

/** Drops members that did not send SyncGroup, even if they sent heartbeats. */
function endSyncPhase(context: GroupContext, group: ClassicGroup): Step {
  assert(group.state === 'CompletingRebalance' || group.state === 'Stable');
  const missing = [...group.members.values()].filter(({ owesSync }) => owesSync);
  if (missing.length === 0) return nothingToWrite;
  for (const member of missing) expireMember(context, group, member, 'sync');
  const ids = missing.map(({ memberId }) => memberId).join(', ');
  return prepareRebalance(context, group, `${ids} did not send SyncGroup in time`);
}
