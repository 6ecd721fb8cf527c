/** Reconciles a member's assignment with its target: it first revokes partitions, then receives new ones. */
import type { Assignment } from '../assignors/assignment';
import { OWNS_NOTHING, type Owned } from '../modern/owned';
import type { ConsumerMember } from './member';

export interface ReconcileTarget {
  readonly epoch: number;
  readonly target: Assignment;
  /** Ids of the currently subscribed topics. Other topics are revoked even before the next target is computed. */
  readonly topicIds: ReadonlySet<string>;
  readonly hasSubscriptionChanged: boolean;
  /** Is this partition unowned? */
  isFree(topicId: string, partition: number): boolean;
  /** The partitions that the member reported as owned; null if it sent none. */
  readonly owned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] | null;
}

/** Returns the same member if it cannot make progress yet. */
export function reconcile(member: ConsumerMember, target: ReconcileTarget): ConsumerMember {
  switch (member.state) {
    case 'stable':
      if (member.memberEpoch !== target.epoch) return next(member, target, member.memberEpoch);
      return target.hasSubscriptionChanged ? withoutOtherTopics(member, target) : member;
    case 'unrevoked':
      if (!ownsAny(target, member.revoking)) return next(member, target, member.memberEpoch);
      return target.hasSubscriptionChanged ? withoutOtherTopics(member, target) : member;
    case 'unreleased':
      return next(member, target, member.memberEpoch);
    case 'unknown':
      return next(member, target, target.epoch);
  }
}

/** Without a report, the member may still own all of them. */
function ownsAny({ owned }: ReconcileTarget, revoking: Owned): boolean {
  if (owned === null) return true;
  return owned.some(({ partitions, topicId }) => {
    const pending = revoking.get(topicId);
    return pending !== undefined && partitions.some((partition) => pending.has(partition));
  });
}

/** Revokes topics to which the member no longer subscribes. */
function withoutOtherTopics(member: ConsumerMember, target: ReconcileTarget): ConsumerMember {
  const others = [...member.assigned].filter(([topicId]) => !target.topicIds.has(topicId));
  if (others.length === 0) return member;
  const assigned = new Map([...member.assigned].filter(([topicId]) => target.topicIds.has(topicId)));
  const revoking = new Map(member.revoking);
  for (const [topicId, partitions] of others) {
    revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...partitions]));
  }
  const sameEpoch = withEpoch(member, member.memberEpoch);
  return ownsAny(target, revoking)
    ? { ...member, ...sameEpoch, state: 'unrevoked', assigned, revoking }
    : { ...member, ...sameEpoch, assigned };
}

/** @param epoch  The epoch that the member keeps while it has partitions to revoke. */
function next(member: ConsumerMember, reconcileTarget: ReconcileTarget, epoch: number): ConsumerMember {
  const kept = new Map<string, Map<number, number>>();
  const revoking = new Map<string, Map<number, number>>();
  for (const [topicId, partitions] of member.assigned) {
    const target = new Set(reconcileTarget.topicIds.has(topicId) ? reconcileTarget.target.get(topicId) : []);
    for (const [partition, since] of partitions) {
      add(target.has(partition) ? kept : revoking, topicId, partition, since);
    }
  }
  if (revoking.size > 0 && ownsAny(reconcileTarget, revoking)) {
    return { ...member, ...withEpoch(member, epoch), state: 'unrevoked', assigned: kept, revoking };
  }
  let isAnyTaken = false;
  for (const [topicId, partitions] of reconcileTarget.target) {
    if (!reconcileTarget.topicIds.has(topicId)) continue;
    for (const partition of partitions) {
      if (member.assigned.get(topicId)?.has(partition) === true) continue;
      // A partition that the member has just revoked may be assigned to it again.
      const isFree =
        reconcileTarget.isFree(topicId, partition) || member.revoking.get(topicId)?.has(partition) === true;
      if (isFree) add(kept, topicId, partition, reconcileTarget.epoch);
      else isAnyTaken = true;
    }
  }
  return {
    ...member,
    ...withEpoch(member, reconcileTarget.epoch),
    state: isAnyTaken ? 'unreleased' : 'stable',
    assigned: kept,
    revoking: OWNS_NOTHING,
  };
}

const withEpoch = (member: ConsumerMember, memberEpoch: number) => ({
  memberEpoch,
  previousEpoch: member.memberEpoch,
});

function add(
  owned: Map<string, Map<number, number>>,
  topicId: string,
  partition: number,
  since: number,
): void {
  const partitions = owned.get(topicId);
  if (partitions === undefined) owned.set(topicId, new Map([[partition, since]]));
  else partitions.set(partition, since);
}
