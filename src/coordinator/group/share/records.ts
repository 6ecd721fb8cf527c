/** Records of share groups in `__consumer_offsets`, as Kafka writes them. */
import { encodeGroupRecord } from '../../../../protocol';
import type { MachineRecord } from '../../../replicated/machine';
import type { Assignment } from '../assignors/assignment';
import type { ShareMember } from './member';
import { type GroupTopics, writtenTopics } from './topics';

/** Kafka's code for the only state of a share member, which moves to its target immediately. */
const STABLE = 0;

const written = (assignment: Assignment) =>
  [...assignment].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));

export const epochRecord = (groupId: string, epoch: number, metadataHash: number): MachineRecord =>
  encodeGroupRecord('ShareGroupMetadata', { groupId }, { epoch, metadataHash });

export const profileRecord = (groupId: string, member: ShareMember): MachineRecord =>
  encodeGroupRecord(
    'ShareGroupMemberMetadata',
    { groupId, memberId: member.memberId },
    { ...member, subscribedTopicNames: [...member.subscribedTopicNames] },
  );

export const targetEpochRecord = (
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): MachineRecord =>
  encodeGroupRecord(
    'ShareGroupTargetAssignmentMetadata',
    { groupId },
    { assignmentEpoch, assignmentTimestamp },
  );

export const targetRecord = (groupId: string, memberId: string, target: Assignment): MachineRecord =>
  encodeGroupRecord(
    'ShareGroupTargetAssignmentMember',
    { groupId, memberId },
    { topicPartitions: written(target) },
  );

export const currentRecord = (groupId: string, member: ShareMember): MachineRecord =>
  encodeGroupRecord(
    'ShareGroupCurrentMemberAssignment',
    { groupId, memberId: member.memberId },
    {
      memberEpoch: member.memberEpoch,
      previousMemberEpoch: member.previousEpoch,
      state: STABLE,
      assignedPartitions: written(member.assigned),
    },
  );

export const topicsRecord = (groupId: string, topics: GroupTopics): MachineRecord =>
  encodeGroupRecord('ShareGroupStatePartitionMetadata', { groupId }, writtenTopics(topics));

/** Deletes a member; the order is Kafka's. */
export function memberTombstones(groupId: string, memberId: string): readonly MachineRecord[] {
  const key = { groupId, memberId };
  return [
    encodeGroupRecord('ShareGroupCurrentMemberAssignment', key, null),
    encodeGroupRecord('ShareGroupTargetAssignmentMember', key, null),
    encodeGroupRecord('ShareGroupMemberMetadata', key, null),
  ];
}

/** Deletes a group without members. */
export const groupTombstones = (groupId: string): readonly MachineRecord[] => [
  encodeGroupRecord('ShareGroupTargetAssignmentMetadata', { groupId }, null),
  encodeGroupRecord('ShareGroupStatePartitionMetadata', { groupId }, null),
  encodeGroupRecord('ShareGroupMetadata', { groupId }, null),
];
