/**
 * Reconciles a member's tasks with its target: it first revokes tasks, then receives new ones. A process has
 * one state directory per task, so only one of its members can have the task, in one role.
 */
import type { Owned } from '../modern/owned';
import type { StreamsMember } from './member';
import {
  byRole,
  eachTask,
  hasTask,
  OWNS_NO_TASKS,
  type OwnedTasks,
  type Role,
  roles,
  type TargetTasks,
  TaskDraft,
} from './tasks';

export interface ReconcileTarget {
  readonly epoch: number;
  readonly target: TargetTasks;
  /** The tasks that the member reported as owned; null if it sent none. */
  readonly owned: TargetTasks | null;
  /** The process that runs an active task or has not revoked it yet. */
  runnerOf(subtopologyId: string, partition: number): string | undefined;
  /** Does a member of this process have the task in this role, even pending revocation? */
  isOnProcess(
    role: 'standby' | 'warmup',
    processId: string,
    subtopologyId: string,
    partition: number,
  ): boolean;
}

/** Returns the same member if it cannot make progress yet. */
export function reconcile(member: StreamsMember, target: ReconcileTarget): StreamsMember {
  switch (member.state) {
    case 'stable':
      return member.memberEpoch === target.epoch ? member : next(member, target, member.memberEpoch);
    case 'unrevoked':
      return hasAny(target, member.revoking) ? member : next(member, target, member.memberEpoch + 1);
    case 'unreleased':
      return next(member, target, member.memberEpoch);
    case 'unknown':
      return next(member, target, target.epoch);
  }
}

/** Without a report, the member may still own all of them. */
function hasAny({ owned }: ReconcileTarget, revoking: OwnedTasks): boolean {
  if (owned === null) return true;
  return roles.some((role) =>
    [...owned[role]].some(([subtopologyId, partitions]) =>
      partitions.some((partition) => hasTask(revoking[role], subtopologyId, partition)),
    ),
  );
}

interface Moves {
  readonly kept: TaskDraft;
  readonly leaving: TaskDraft;
  readonly coming: TaskDraft;
}

/** @param epoch  The epoch that the member keeps while it has tasks to revoke. */
function next(member: StreamsMember, reconcileTarget: ReconcileTarget, epoch: number): StreamsMember {
  const { assigned } = member;
  const isTaken = takenIn(member, reconcileTarget);
  let isAnyTaken = false;
  const moves = byRole((role): Moves => {
    const parts = { kept: new TaskDraft(), leaving: new TaskDraft(), coming: new TaskDraft() };
    const target = reconcileTarget.target[role];
    const wanted = setsOf(target);
    eachTask(assigned[role], (subtopologyId, partition, since) => {
      const isWanted = wanted.get(subtopologyId)?.has(partition) === true;
      (isWanted ? parts.kept : parts.leaving).add(subtopologyId, partition, since);
    });
    for (const [subtopologyId, partitions] of target) {
      for (const partition of partitions) {
        if (parts.kept.has(subtopologyId, partition)) continue;
        if (isTaken[role](subtopologyId, partition)) isAnyTaken = true;
        else parts.coming.add(subtopologyId, partition, role === 'active' ? reconcileTarget.epoch : 0);
      }
    }
    return parts;
  });
  changeRoles(assigned, moves);
  const isRevoking = keepUntilActive(assigned, reconcileTarget, moves);
  if (isRevoking) {
    return {
      ...member,
      memberEpoch: epoch,
      previousEpoch: member.memberEpoch,
      state: 'unrevoked',
      assigned: byRole((role) => moves[role].kept.done()),
      revoking: byRole((role) => moves[role].leaving.done()),
    };
  }
  for (const role of roles) {
    const { coming, kept } = moves[role];
    eachTask(coming.done(), (subtopologyId, partition, since) => kept.add(subtopologyId, partition, since));
  }
  return {
    ...member,
    memberEpoch: reconcileTarget.epoch,
    previousEpoch: member.memberEpoch,
    state: isAnyTaken ? 'unreleased' : 'stable',
    assigned: byRole((role) => moves[role].kept.done()),
    revoking: OWNS_NO_TASKS,
  };
}

type IsTaken = (subtopologyId: string, partition: number) => boolean;

/** Must the member wait for a task, because another one has it? */
function takenIn(
  { assigned, processId }: StreamsMember,
  { isOnProcess, runnerOf }: ReconcileTarget,
): Readonly<Record<Role, IsTaken>> {
  const hasOther =
    (role: 'standby' | 'warmup'): IsTaken =>
    (subtopologyId, partition) =>
      isOnProcess(role, processId, subtopologyId, partition) &&
      !hasTask(assigned[role], subtopologyId, partition);
  const otherStandby = hasOther('standby');
  const otherWarmup = hasOther('warmup');
  return {
    active: (subtopologyId, partition) =>
      runnerOf(subtopologyId, partition) !== undefined ||
      otherStandby(subtopologyId, partition) ||
      otherWarmup(subtopologyId, partition),
    standby: (subtopologyId, partition) =>
      (runnerOf(subtopologyId, partition) === processId &&
        !hasTask(assigned.active, subtopologyId, partition)) ||
      isOnProcess('standby', processId, subtopologyId, partition) ||
      otherWarmup(subtopologyId, partition),
    warmup: (subtopologyId, partition) =>
      runnerOf(subtopologyId, partition) === processId ||
      otherStandby(subtopologyId, partition) ||
      isOnProcess('warmup', processId, subtopologyId, partition),
  };
}

/** A task copy that stays with the member in another role changes role immediately. */
function changeRoles(assigned: OwnedTasks, { standby, warmup }: Readonly<Record<Role, Moves>>): void {
  const change = (has: Owned, to: Moves, from: Moves | null): void =>
    eachTask(has, (subtopologyId, partition) => {
      if (!to.coming.has(subtopologyId, partition)) return;
      to.coming.remove(subtopologyId, partition);
      to.kept.add(subtopologyId, partition);
      from?.leaving.remove(subtopologyId, partition);
    });
  // An active task must still be revoked, because its member has to close it first.
  change(assigned.active, standby, null);
  change(assigned.standby, warmup, standby);
  change(assigned.warmup, standby, warmup);
}

/**
 * A member that will run the active task keeps its copy until the task is released. Returns whether the
 * member must revoke tasks before it can receive others.
 */
function keepUntilActive(
  assigned: OwnedTasks,
  target: ReconcileTarget,
  moves: Readonly<Record<Role, Moves>>,
): boolean {
  const active = setsOf(target.target.active);
  const copies = (visit: (role: 'standby' | 'warmup', subtopologyId: string, partition: number) => void) => {
    for (const role of ['standby', 'warmup'] as const) {
      eachTask(assigned[role], (subtopologyId, partition) => {
        const isToRun = active.get(subtopologyId)?.has(partition) === true;
        if (isToRun) visit(role, subtopologyId, partition);
      });
    }
  };
  copies((role, subtopologyId, partition) => moves[role].leaving.remove(subtopologyId, partition));
  const leaving = byRole((role) => moves[role].leaving.done());
  const isRevoking = roles.some((role) => leaving[role].size > 0) && hasAny(target, leaving);
  copies((role, subtopologyId, partition) => {
    const runsNow = !isRevoking && moves.active.coming.has(subtopologyId, partition);
    if (!runsNow) moves[role].kept.add(subtopologyId, partition);
  });
  return isRevoking;
}

const setsOf = (tasks: ReadonlyMap<string, readonly number[]>): ReadonlyMap<string, ReadonlySet<number>> =>
  new Map([...tasks].map(([subtopologyId, partitions]) => [subtopologyId, new Set(partitions)]));
