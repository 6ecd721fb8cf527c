/** Records of streams groups in `__consumer_offsets`, as Kafka writes them. */
import { encodeGroupRecord, type GroupRecord } from '../../../../protocol';
import type { MachineRecord } from '../../../replicated/machine';
import type { LastTimeout } from '../../../telemetry/causes';
import type { Assignment } from '../assignors/assignment';
import type { Owned } from '../modern/owned';
import type { MemberState } from '../modern/reconciling-group';
import type { MemberProfile, StreamsMember } from './member';
import type { GroupEpoch } from './stored';
import type { TargetTasks } from './tasks';
import type { Topology } from './types';

type ValueOf<Name extends GroupRecord['name']> = NonNullable<
  Extract<GroupRecord, { readonly name: Name }>['value']
>;

const states: readonly MemberState[] = ['stable', 'unrevoked', 'unreleased'];

export function epochRecord(
  groupId: string,
  stored: GroupEpoch,
  lastTimeout: LastTimeout | null = null,
): MachineRecord {
  return encodeGroupRecord(
    'StreamsGroupMetadata',
    { groupId },
    {
      epoch: stored.epoch,
      metadataHash: stored.topicsHash,
      validatedTopologyEpoch: stored.validatedTopologyEpoch,
      lastAssignmentConfigs: [...stored.assignmentConfigs].map(([key, value]) => ({ key, value })),
      storedDescriptionTopologyEpoch: stored.storedDescriptionEpoch,
      failedDescriptionTopologyEpoch: stored.failedDescriptionEpoch,
      lastTimeout,
    },
  );
}

export const epochOf = (value: ValueOf<'StreamsGroupMetadata'>): GroupEpoch => ({
  epoch: value.epoch,
  topicsHash: value.metadataHash,
  validatedTopologyEpoch: value.validatedTopologyEpoch,
  assignmentConfigs: new Map((value.lastAssignmentConfigs ?? []).map(({ key, value }) => [key, value])),
  storedDescriptionEpoch: value.storedDescriptionTopologyEpoch,
  failedDescriptionEpoch: value.failedDescriptionTopologyEpoch,
});

export const topologyRecord = (groupId: string, { epoch, subtopologies }: Topology): MachineRecord =>
  encodeGroupRecord('StreamsGroupTopology', { groupId }, { epoch, subtopologies });

export function profileRecord(groupId: string, member: StreamsMember): MachineRecord {
  const clientTags = [...member.clientTags].map(([key, value]) => ({ key, value }));
  return encodeGroupRecord(
    'StreamsGroupMemberMetadata',
    { groupId, memberId: member.memberId },
    { ...member, clientTags: clientTags.sort((one, other) => (one.key < other.key ? -1 : 1)) },
  );
}

export const profileOf = (value: ValueOf<'StreamsGroupMemberMetadata'>): MemberProfile => ({
  ...value,
  clientTags: new Map(value.clientTags.map(({ key, value }) => [key, value])),
});

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): MachineRecord {
  return encodeGroupRecord(
    'StreamsGroupTargetAssignmentMetadata',
    { groupId },
    { assignmentEpoch, assignmentTimestamp },
  );
}

export function targetRecord(groupId: string, memberId: string, target: TargetTasks): MachineRecord {
  return encodeGroupRecord(
    'StreamsGroupTargetAssignmentMember',
    { groupId, memberId },
    {
      activeTasks: writtenTarget(target.active),
      standbyTasks: writtenTarget(target.standby),
      warmupTasks: writtenTarget(target.warmup),
    },
  );
}

const inOrder = <Of>(tasks: ReadonlyMap<string, Of>): readonly (readonly [string, Of])[] =>
  [...tasks].sort(([one], [other]) => (one < other ? -1 : 1));

const writtenTarget = (tasks: Assignment) =>
  inOrder(tasks).map(([subtopologyId, partitions]) => ({ subtopologyId, partitions: [...partitions] }));

export const targetOf = (value: ValueOf<'StreamsGroupTargetAssignmentMember'>): TargetTasks => ({
  active: readTarget(value.activeTasks),
  standby: readTarget(value.standbyTasks),
  warmup: readTarget(value.warmupTasks),
});

const readTarget = (
  tasks: readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[],
): Assignment => new Map(tasks.map(({ partitions, subtopologyId }) => [subtopologyId, partitions]));

export function currentRecord(groupId: string, member: StreamsMember): MachineRecord {
  const { assigned, memberEpoch, memberId, previousEpoch, revoking, state } = member;
  return encodeGroupRecord(
    'StreamsGroupCurrentMemberAssignment',
    { groupId, memberId },
    {
      memberEpoch,
      previousMemberEpoch: previousEpoch,
      state: states.indexOf(state),
      activeTasks: writtenActive(assigned.active),
      standbyTasks: writtenCopies(assigned.standby),
      warmupTasks: writtenCopies(assigned.warmup),
      activeTasksPendingRevocation: writtenActive(revoking.active),
      standbyTasksPendingRevocation: writtenCopies(revoking.standby),
      warmupTasksPendingRevocation: writtenCopies(revoking.warmup),
    },
  );
}

const writtenCopies = (owned: Owned) =>
  inOrder(owned).map(([subtopologyId, epochs]) => ({
    subtopologyId,
    partitions: [...epochs.keys()].sort((a, b) => a - b),
  }));

const writtenActive = (owned: Owned) =>
  writtenCopies(owned).map((tasks) => ({
    ...tasks,
    assignmentEpochs: tasks.partitions.map((partition) => owned.get(tasks.subtopologyId)!.get(partition)!),
  }));

export function currentOf(value: ValueOf<'StreamsGroupCurrentMemberAssignment'>) {
  const { memberEpoch } = value;
  return {
    memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: states[value.state] ?? ('unknown' as const),
    assigned: {
      active: readOwned(value.activeTasks, memberEpoch),
      standby: readOwned(value.standbyTasks, 0),
      warmup: readOwned(value.warmupTasks, 0),
    },
    revoking: {
      active: readOwned(value.activeTasksPendingRevocation, memberEpoch),
      standby: readOwned(value.standbyTasksPendingRevocation, 0),
      warmup: readOwned(value.warmupTasksPendingRevocation, 0),
    },
  };
}

/** @param epoch  Default for tasks without an epoch: older Kafka releases wrote none. */
function readOwned(
  tasks: ValueOf<'StreamsGroupCurrentMemberAssignment'>['activeTasks'],
  epoch: number,
): Owned {
  return new Map(
    tasks.map(({ assignmentEpochs, partitions, subtopologyId }) => [
      subtopologyId,
      new Map(partitions.map((partition, at) => [partition, assignmentEpochs?.[at] ?? epoch])),
    ]),
  );
}

type MemberRecord =
  'StreamsGroupCurrentMemberAssignment' | 'StreamsGroupTargetAssignmentMember' | 'StreamsGroupMemberMetadata';

/** Deletes a member; the order is Kafka's. */
export function memberTombstones(groupId: string, memberId: string): readonly MachineRecord[] {
  const key = { groupId, memberId };
  return [
    encodeGroupRecord('StreamsGroupCurrentMemberAssignment', key, null),
    encodeGroupRecord('StreamsGroupTargetAssignmentMember', key, null),
    encodeGroupRecord('StreamsGroupMemberMetadata', key, null),
  ];
}

/** Deletes a group and all its records, except its offsets. */
export function groupTombstones(groupId: string, memberIds: readonly string[]): readonly MachineRecord[] {
  const each = (name: MemberRecord) =>
    memberIds.map((memberId) => encodeGroupRecord(name, { groupId, memberId }, null));
  return [
    ...each('StreamsGroupCurrentMemberAssignment'),
    ...each('StreamsGroupTargetAssignmentMember'),
    encodeGroupRecord('StreamsGroupTargetAssignmentMetadata', { groupId }, null),
    ...each('StreamsGroupMemberMetadata'),
    encodeGroupRecord('StreamsGroupMetadata', { groupId }, null),
    encodeGroupRecord('StreamsGroupTopology', { groupId }, null),
  ];
}
