/** Removes members from a consumer group, when they leave or are fenced. */

import type { MachineRecord } from '../../../replicated/machine';
import type { LastTimeout } from '../../../telemetry/causes';
import type { Change } from '../context';
import type { GroupTable } from '../group';
import { LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import { knownMember } from '../modern/members';
import { OWNS_NOTHING, withZeroEpochs } from '../modern/owned';
import { logRebalance } from '../modern/rebalance';
import { hashOfTopics } from '../modern/topics';
import type { ConsumerGroup } from './group';
import type { ConsumerMember } from './member';
import { canDowngrade, downgradeRecords, startClassic } from './migrate';
import { currentRecord, epochRecord, memberTombstones, patternRecord, targetEpochRecord } from './records';
import type { ConsumerHeartbeat } from './types';

/** The remaining members get new targets with their next heartbeat, or continue as a classic group. */
export function removeMembers(
  table: GroupTable,
  group: ConsumerGroup,
  members: readonly ConsumerMember[],
  cause = `${members.map(({ memberId }) => memberId).join(', ')} left`,
  lastTimeout: LastTimeout | null = null,
): Omit<Change<unknown>, 'response'> {
  const { context } = table;
  const { groupId } = group;
  const leaving = new Set(members.map(({ memberId }) => memberId));
  if (leaving.size === 0) return { records: [], replayed: () => {} };
  if (canDowngrade(table, group, leaving)) {
    return {
      records: downgradeRecords(table, group, leaving),
      replayed: () => startClassic(table, groupId),
    };
  }
  const left = [...group.members.values()].filter(({ memberId }) => !leaving.has(memberId));
  const records: MachineRecord[] = members.flatMap(({ memberId }) => memberTombstones(groupId, memberId));
  for (const pattern of group.matches.keys()) {
    if (!left.some(({ subscribedTopicRegex }) => subscribedTopicRegex === pattern)) {
      records.push(patternRecord(groupId, pattern, null));
    }
  }
  const topics = left.flatMap((member) => group.topicNamesOf(member));
  const epoch = group.epoch + 1;
  records.push(epochRecord(groupId, epoch, hashOfTopics(topics, context.image()), lastTimeout));
  logRebalance(context, group, cause);
  // No member is left whose heartbeat could trigger a new target assignment.
  if (left.length === 0) records.push(targetEpochRecord(groupId, epoch, 0));
  return {
    records,
    replayed: () => {
      for (const memberId of leaving) group.deadlines.remove(context, memberId);
    },
  };
}

/** A static member keeps its partitions, and may rejoin with a new member id until its session expires. */
export function leave(
  table: GroupTable,
  group: ConsumerGroup,
  { instanceId, memberEpoch, memberId }: ConsumerHeartbeat,
): Omit<Change<unknown>, 'response'> | GroupError {
  const member = knownMember(group, memberId, instanceId);
  if (member instanceof GroupError) return member;
  if (memberEpoch !== LEAVE_GROUP_STATIC_EPOCH) return removeMembers(table, group, [member]);
  const assigned = withZeroEpochs(member.assigned);
  const away = { ...member, memberEpoch: LEAVE_GROUP_STATIC_EPOCH, assigned, revoking: OWNS_NOTHING };
  return { records: [currentRecord(group.groupId, away)], replayed: () => {} };
}
