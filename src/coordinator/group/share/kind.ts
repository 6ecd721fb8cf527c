/** Share groups in `__consumer_offsets`. */
import type { GroupRecord } from '../../../../protocol';
import { assert } from '../../../base/assert';
import type { Assignment } from '../assignors/assignment';
import type { GroupKind, GroupTable } from '../group';
import { DATA_REWOUND } from '../modern/rebalance';
import { checkEpochs } from '../modern/transitions';
import { ShareGroup } from './group';
import { removeMember } from './leave';
import { newMember } from './member';
import { memberTombstones, topicsRecord } from './records';
import { timeouts } from './timeouts';
import { forgetting, NO_TOPICS, topicsOf } from './topics';

export const shareKind: GroupKind = {
  type: 'share',
  records: [
    'ShareGroupMetadata',
    'ShareGroupMemberMetadata',
    'ShareGroupTargetAssignmentMetadata',
    'ShareGroupTargetAssignmentMember',
    'ShareGroupCurrentMemberAssignment',
    'ShareGroupStatePartitionMetadata',
  ],
  replay,
  check: (table, groupId, records) => checkEpochs(table, 'share', groupId, records),
  lead(table, group) {
    if (group instanceof ShareGroup) timeouts.scheduleTimeouts(table, group);
  },
  evict(table, group) {
    assert(group instanceof ShareGroup);
    const [member] = group.members.values();
    if (group.memberCount > 1) return memberTombstones(group.groupId, member!.memberId);
    return removeMember(table.context, group, member!, DATA_REWOUND).records;
  },
  topics: {
    record: 'ShareGroupStatePartitionMetadata',
    idsOf(group) {
      if (!(group instanceof ShareGroup)) return [];
      const { deleting, initialized, initializing } = group.topics;
      return [...deleting.keys(), ...initialized.keys(), ...initializing.keys()];
    },
  },
  forget(group, topicIds) {
    const topics = group instanceof ShareGroup ? forgetting(group.topics, topicIds) : null;
    return topics === null ? [] : [topicsRecord(group.groupId, topics)];
  },
};

type ShareRecord = Extract<GroupRecord, { readonly name: `ShareGroup${string}` }>;

const isOfShares = (record: GroupRecord): record is ShareRecord => shareKind.records.includes(record.name);

const assignmentOf = (
  topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[],
): Assignment => new Map(topics.map(({ partitions, topicId }) => [topicId, partitions]));

/** After compaction, a group's records may come in any order, and tombstones without the records they delete. */
function replay(table: GroupTable, record: GroupRecord): void {
  if (!isOfShares(record)) return;
  const { groupId } = record.key;
  const present = table.groups.get(groupId);
  if (record.value === null) {
    if (present instanceof ShareGroup) forget(table, present, record);
    return;
  }
  const group = present instanceof ShareGroup ? present : created(table, groupId);
  switch (record.name) {
    case 'ShareGroupMetadata':
      group.epoch = record.value.epoch;
      group.topicsHash = record.value.metadataHash;
      return;
    case 'ShareGroupMemberMetadata': {
      const { clientHost, clientId, rackId, subscribedTopicNames } = record.value;
      group.edit(record.key.memberId, { clientHost, clientId, rackId, subscribedTopicNames });
      return;
    }
    case 'ShareGroupTargetAssignmentMetadata':
      group.assignmentEpoch = record.value.assignmentEpoch;
      group.assignedAtMs = Number(record.value.assignmentTimestamp);
      return;
    case 'ShareGroupTargetAssignmentMember':
      group.targets.set(record.key.memberId, assignmentOf(record.value.topicPartitions));
      return;
    case 'ShareGroupCurrentMemberAssignment': {
      const { assignedPartitions, memberEpoch, previousMemberEpoch: previousEpoch } = record.value;
      const assigned = assignmentOf(assignedPartitions);
      group.edit(record.key.memberId, { memberEpoch, previousEpoch, assigned });
      return;
    }
    case 'ShareGroupStatePartitionMetadata':
      group.topics = topicsOf(record.value);
      return;
    default:
      record satisfies never;
  }
}

function created(table: GroupTable, groupId: string): ShareGroup {
  const group = new ShareGroup(groupId);
  table.put(group);
  return group;
}

function forget(table: GroupTable, group: ShareGroup, record: ShareRecord): void {
  switch (record.name) {
    case 'ShareGroupMetadata':
      table.remove(group.groupId);
      return;
    case 'ShareGroupMemberMetadata':
      group.remove(record.key.memberId);
      return;
    case 'ShareGroupTargetAssignmentMember':
      group.targets.delete(record.key.memberId);
      return;
    case 'ShareGroupCurrentMemberAssignment': {
      const { assigned, memberEpoch, previousEpoch } = newMember(record.key.memberId);
      if (group.members.has(record.key.memberId))
        group.edit(record.key.memberId, { assigned, memberEpoch, previousEpoch });
      return;
    }
    case 'ShareGroupStatePartitionMetadata':
      group.topics = NO_TOPICS;
      return;
    default:
  }
}
