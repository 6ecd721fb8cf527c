/** The target assignment of a share group for its current epoch. */

import type { MachineRecord } from '../../../replicated/machine';
import { logEvent } from '../../../telemetry/events';
import { counted } from '../../../text/counted';
import { type Assignment, sameAssignment } from '../assignors/assignment';
import { inCopiedOrder, stringHash } from '../assignors/hash-order';
import { assignSimply } from '../assignors/simple';
import type { GroupContext } from '../context';
import { membersWith } from '../modern/members';
import { changedTargets, inAssignorOrder } from '../modern/target';
import { sameNames, topicIdsOf } from '../modern/topics';
import type { ShareGroup } from './group';
import type { ShareMember } from './member';
import { targetEpochRecord, targetRecord } from './records';

/** The name in `group.share.assignors`. Other assignors cannot run here. */
export const ASSIGNOR = 'simple';

/** Is any initialized partition not assigned to a member? */
export function isAnyUnassigned(group: ShareGroup): boolean {
  if (group.members.size === 0) return false;
  const given = new Set<string>();
  for (const target of group.targets.values()) {
    for (const [topicId, partitions] of target)
      for (const partition of partitions) given.add(`${topicId}/${partition}`);
  }
  for (const [topicId, { name, partitions }] of group.topics.initialized) {
    if (!group.isSubscribed(name)) continue;
    if (!partitions.every((partition) => given.has(`${topicId}/${partition}`))) return true;
  }
  return false;
}

/** Computes the targets of all members. Only those that differ are written. */
export function newTargets(
  context: GroupContext,
  group: ShareGroup,
  changed: ShareMember,
  epoch: number,
  nowMs: number,
): { readonly targets: ReadonlyMap<string, Assignment>; readonly records: readonly MachineRecord[] } {
  const image = context.image();
  const members = membersWith(group, changed);
  const ordered = inAssignorOrder(members);
  const [first, ...others] = ordered;
  const assigned = assignSimply({
    members: ordered.map((member) => ({
      memberId: member.memberId,
      instanceId: null,
      topicIds: [...topicIdsOf(inCopiedOrder(member.subscribedTopicNames, stringHash), image)],
      assigned: group.targetOf(member),
    })),
    isAlike: others.every(({ subscribedTopicNames }) =>
      sameNames(subscribedTopicNames, first!.subscribedTopicNames),
    ),
    partitionsOf: (topicId) => group.topics.initialized.get(topicId)?.partitions ?? [],
  });
  const records = changedTargets(group, ordered, assigned, sameAssignment).map(([memberId, target]) =>
    targetRecord(group.groupId, memberId, target),
  );
  records.push(targetEpochRecord(group.groupId, epoch, nowMs));
  logEvent(
    context.logger,
    'info',
    { kind: 'group-stable', group: group.groupId, epoch },
    `Group ${group.groupId}: epoch ${epoch}, assigned to ${counted(members.size, 'member')}.`,
  );
  return { targets: assigned, records };
}
