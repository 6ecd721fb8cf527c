/** The steps of computing a target assignment that do not depend on the assignor. */

import { inHashOrder, stringHash } from '../assignors/hash-order';
import type { GroupContext } from '../context';
import type { ModernGroup, ModernMember } from './group';
import { groupSetting } from './settings';

/**
 * Has the assignment interval passed? It lets several members join before the next assignment is computed. A wall
 * clock that was set back or frozen does not extend it.
 */
export function isTargetDue(context: GroupContext, group: ModernGroup, nowMs: number): boolean {
  if (context.deadlines.isFrozen) return true;
  const sinceMs = nowMs - group.assignedAtMs;
  return (
    sinceMs < 0 || sinceMs >= groupSetting(context, group.groupId, `${group.type}.assignment.interval.ms`)
  );
}

/** The members in the iteration order of a Java HashMap, so that the assignors produce the same result as Kafka's. */
export const inAssignorOrder = <Member>(members: ReadonlyMap<string, Member>): readonly Member[] =>
  inHashOrder(members.keys(), stringHash).map((memberId) => members.get(memberId)!);

/** Member id and new target of each member whose stored target is missing or different. Only these are written. */
export function changedTargets<Member extends ModernMember, Target>(
  group: ModernGroup<Member, Target>,
  members: readonly Member[],
  targets: ReadonlyMap<string, Target>,
  isSame: (one: Target, other: Target) => boolean,
): readonly (readonly [string, Target])[] {
  return members
    .map(({ memberId }) => [memberId, targets.get(memberId) ?? group.emptyTarget] as const)
    .filter(([memberId, target]) => {
      const stored = group.targets.get(memberId);
      return stored === undefined || !isSame(stored, target);
    });
}
