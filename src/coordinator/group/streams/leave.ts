/** Removes members from a streams group, when they leave or are fenced. */

import type { MachineRecord } from '../../../replicated/machine';
import type { LastTimeout } from '../../../telemetry/causes';
import type { Change } from '../context';
import type { GroupTable } from '../group';
import { LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import { knownMember } from '../modern/members';
import { withZeroEpochs } from '../modern/owned';
import { logRebalance } from '../modern/rebalance';
import type { StreamsGroup } from './group';
import type { StreamsMember } from './member';
import { currentRecord, epochRecord, memberTombstones, targetEpochRecord } from './records';
import { OWNS_NO_TASKS } from './tasks';
import type { StreamsHeartbeat } from './types';

/** The remaining members get new targets with their next heartbeat. */
export function removeMember(
  { context }: GroupTable,
  group: StreamsGroup,
  { memberId }: StreamsMember,
  cause = `${memberId} left`,
  lastTimeout: LastTimeout | null = null,
): Omit<Change<unknown>, 'response'> {
  const { groupId } = group;
  const epoch = group.stored.epoch + 1;
  const records: MachineRecord[] = [
    ...memberTombstones(groupId, memberId),
    epochRecord(groupId, { ...group.stored, epoch }, lastTimeout),
  ];
  logRebalance(context, group, cause);
  // No member is left whose heartbeat could trigger a new target assignment.
  if (group.memberCount === 1) records.push(targetEpochRecord(groupId, epoch, 0));
  return { records, replayed: () => group.deadlines.remove(context, memberId) };
}

/** A static member keeps its tasks, and may rejoin with a new member id until its session expires. */
export function leave(
  table: GroupTable,
  group: StreamsGroup,
  { instanceId, memberEpoch, memberId }: StreamsHeartbeat,
): Omit<Change<unknown>, 'response'> | GroupError {
  const member = knownMember(group, memberId, instanceId);
  if (member instanceof GroupError) return member;
  if (memberEpoch !== LEAVE_GROUP_STATIC_EPOCH || instanceId === null)
    return removeMember(table, group, member);
  const assigned = { ...member.assigned, active: withZeroEpochs(member.assigned.active) };
  const away = { ...member, memberEpoch: LEAVE_GROUP_STATIC_EPOCH, assigned, revoking: OWNS_NO_TASKS };
  return { records: [currentRecord(group.groupId, away)], replayed: () => {} };
}
