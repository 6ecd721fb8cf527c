/** Records of consumer groups in `__consumer_offsets`, as Kafka writes them. */
import { encodeGroupRecord, type GroupRecord } from '../../../../protocol';
import type { MachineRecord } from '../../../replicated/machine';
import type { LastTimeout } from '../../../telemetry/causes';
import type { Assignment } from '../assignors/assignment';
import { keptBytes } from '../classic/member';
import type { Owned } from '../modern/owned';
import type { MemberState } from '../modern/reconciling-group';
import type { ConsumerMember, MemberProfile } from './member';

type ValueOf<Name extends GroupRecord['name']> = NonNullable<
  Extract<GroupRecord, { readonly name: Name }>['value']
>;

const states: readonly MemberState[] = ['stable', 'unrevoked', 'unreleased'];

export function epochRecord(
  groupId: string,
  epoch: number,
  metadataHash: number,
  lastTimeout: LastTimeout | null = null,
): MachineRecord {
  return encodeGroupRecord('ConsumerGroupMetadata', { groupId }, { epoch, metadataHash, lastTimeout });
}

export function profileRecord(groupId: string, member: ConsumerMember): MachineRecord {
  const { classic, memberId } = member;
  return encodeGroupRecord(
    'ConsumerGroupMemberMetadata',
    { groupId, memberId },
    {
      ...member,
      subscribedTopicNames: [...member.subscribedTopicNames],
      classicMemberMetadata: classicOf(classic),
    },
  );
}

function classicOf(classic: MemberProfile['classic']) {
  if (classic === null) return null;
  const { sessionTimeoutMs, supportedProtocols } = classic;
  return { sessionTimeoutMs, supportedProtocols: [...supportedProtocols] };
}

export function profileOf(value: ValueOf<'ConsumerGroupMemberMetadata'>): MemberProfile {
  const { classicMemberMetadata: classic, subscribedTopicRegex } = value;
  return {
    instanceId: value.instanceId,
    rackId: value.rackId,
    clientId: value.clientId,
    clientHost: value.clientHost,
    subscribedTopicNames: value.subscribedTopicNames,
    subscribedTopicRegex: subscribedTopicRegex ?? '',
    rebalanceTimeoutMs: value.rebalanceTimeoutMs,
    serverAssignor: value.serverAssignor,
    classic:
      classic === null
        ? null
        : {
            sessionTimeoutMs: classic.sessionTimeoutMs,
            supportedProtocols: classic.supportedProtocols.map(({ metadata, name }) => ({
              name,
              metadata: keptBytes(metadata),
            })),
          },
  };
}

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): MachineRecord {
  return encodeGroupRecord(
    'ConsumerGroupTargetAssignmentMetadata',
    { groupId },
    { assignmentEpoch, assignmentTimestamp },
  );
}

export function targetRecord(groupId: string, memberId: string, target: Assignment): MachineRecord {
  return encodeGroupRecord(
    'ConsumerGroupTargetAssignmentMember',
    { groupId, memberId },
    {
      topicPartitions: [...target].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions] })),
    },
  );
}

export function currentRecord(groupId: string, member: ConsumerMember): MachineRecord {
  const { assigned, memberEpoch, memberId, previousEpoch, revoking, state } = member;
  return encodeGroupRecord(
    'ConsumerGroupCurrentMemberAssignment',
    { groupId, memberId },
    {
      memberEpoch,
      previousMemberEpoch: previousEpoch,
      state: states.indexOf(state),
      assignedPartitions: writtenOwned(assigned),
      partitionsPendingRevocation: writtenOwned(revoking),
    },
  );
}

function writtenOwned(owned: Owned) {
  return [...owned].map(([topicId, epochs]) => {
    const partitions = [...epochs.keys()].sort((a, b) => a - b);
    return { topicId, partitions, assignmentEpochs: partitions.map((partition) => epochs.get(partition)!) };
  });
}

export function currentOf(value: ValueOf<'ConsumerGroupCurrentMemberAssignment'>) {
  const { memberEpoch } = value;
  return {
    memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: states[value.state] ?? 'unknown',
    assigned: readOwned(value.assignedPartitions, memberEpoch),
    revoking: readOwned(value.partitionsPendingRevocation, memberEpoch),
  };
}

/** Kafka before 4.3 wrote no assignment epochs; the member epoch is used instead. */
function readOwned(
  topics: ValueOf<'ConsumerGroupCurrentMemberAssignment'>['assignedPartitions'],
  memberEpoch: number,
): Owned {
  return new Map(
    topics.map(({ assignmentEpochs, partitions, topicId }) => [
      topicId,
      new Map(
        partitions.map((partition, at) => [partition, assignmentEpochs?.[at] ?? Math.max(memberEpoch, 0)]),
      ),
    ]),
  );
}

export function patternRecord(
  groupId: string,
  regularExpression: string,
  value: { readonly topics: readonly string[]; readonly version: number; readonly timestamp: number } | null,
): MachineRecord {
  return encodeGroupRecord(
    'ConsumerGroupRegularExpression',
    { groupId, regularExpression },
    value === null ? null : { ...value, topics: [...value.topics] },
  );
}

/** Deletes a member; the order is Kafka's. */
export function memberTombstones(groupId: string, memberId: string): readonly MachineRecord[] {
  const key = { groupId, memberId };
  return [
    encodeGroupRecord('ConsumerGroupCurrentMemberAssignment', key, null),
    encodeGroupRecord('ConsumerGroupTargetAssignmentMember', key, null),
    encodeGroupRecord('ConsumerGroupMemberMetadata', key, null),
  ];
}

/** Deletes a group and all its records, except its offsets. */
export function groupTombstones(
  groupId: string,
  memberIds: readonly string[],
  patterns: readonly string[],
): readonly MachineRecord[] {
  const each = (
    name:
      | 'ConsumerGroupCurrentMemberAssignment'
      | 'ConsumerGroupTargetAssignmentMember'
      | 'ConsumerGroupMemberMetadata',
  ) => memberIds.map((memberId) => encodeGroupRecord(name, { groupId, memberId }, null));
  return [
    ...each('ConsumerGroupCurrentMemberAssignment'),
    ...each('ConsumerGroupTargetAssignmentMember'),
    encodeGroupRecord('ConsumerGroupTargetAssignmentMetadata', { groupId }, null),
    ...each('ConsumerGroupMemberMetadata'),
    ...patterns.map((pattern) => patternRecord(groupId, pattern, null)),
    // Kafka before 4.1 kept the subscribed topics in a record of their own.
    encodeGroupRecord('ConsumerGroupPartitionMetadata', { groupId }, null),
    encodeGroupRecord('ConsumerGroupMetadata', { groupId }, null),
  ];
}
