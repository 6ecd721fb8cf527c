/** Consumer groups in `__consumer_offsets`. */

import type { GroupRecord } from '../../../../protocol';
import { assert } from '../../../base/assert';
import { storedTimeoutOf } from '../departure';
import type { GroupKind, GroupTable } from '../group';
import { OWNS_NOTHING } from '../modern/owned';
import { DATA_REWOUND } from '../modern/rebalance';
import { checkEpochs } from '../modern/transitions';
import { ConsumerGroup } from './group';
import { removeMembers } from './leave';
import { currentOf, memberTombstones, profileOf } from './records';
import { timeouts } from './timeouts';

export const consumerKind: GroupKind = {
  type: 'consumer',
  records: [
    'ConsumerGroupMetadata',
    'ConsumerGroupMemberMetadata',
    'ConsumerGroupTargetAssignmentMetadata',
    'ConsumerGroupTargetAssignmentMember',
    'ConsumerGroupCurrentMemberAssignment',
    'ConsumerGroupRegularExpression',
  ],
  replay,
  check: (table, groupId, records) => checkEpochs(table, 'consumer', groupId, records),
  lead(table, group) {
    if (group instanceof ConsumerGroup) timeouts.scheduleTimeouts(table, group);
  },
  evict(table, group) {
    assert(group instanceof ConsumerGroup);
    const [member] = group.members.values();
    if (group.memberCount > 1) return memberTombstones(group.groupId, member!.memberId);
    return removeMembers(table, group, [member!], DATA_REWOUND).records;
  },
};

/** After compaction, a group's records may come in any order, and tombstones without the records they delete. */
function replay(table: GroupTable, record: GroupRecord): void {
  if (!isOfConsumers(record)) return;
  const { groupId } = record.key;
  const present = table.groups.get(groupId);
  if (record.value === null) {
    if (present instanceof ConsumerGroup) forget(table, present, record);
    return;
  }
  const group = present instanceof ConsumerGroup ? present : created(table, groupId);
  switch (record.name) {
    case 'ConsumerGroupMetadata':
      group.epoch = record.value.epoch;
      group.topicsHash = record.value.metadataHash;
      group.lastTimeout = storedTimeoutOf(record.value);
      return;
    case 'ConsumerGroupMemberMetadata':
      group.edit(record.key.memberId, profileOf(record.value));
      return;
    case 'ConsumerGroupTargetAssignmentMetadata':
      group.assignmentEpoch = record.value.assignmentEpoch;
      group.assignedAtMs = Number(record.value.assignmentTimestamp);
      return;
    case 'ConsumerGroupTargetAssignmentMember': {
      const topics = record.value.topicPartitions.map(
        ({ partitions, topicId }) => [topicId, partitions] as const,
      );
      group.targets.set(record.key.memberId, new Map(topics));
      return;
    }
    case 'ConsumerGroupCurrentMemberAssignment':
      group.edit(record.key.memberId, currentOf(record.value));
      return;
    case 'ConsumerGroupRegularExpression': {
      const { timestamp, topics, version } = record.value;
      const matched = { topics, version: Number(version), timestampMs: Number(timestamp) };
      group.setMatch(record.key.regularExpression, matched);
      return;
    }
    default:
      record satisfies never;
  }
}

type ConsumerRecord = Extract<
  GroupRecord,
  {
    readonly name:
      | 'ConsumerGroupMetadata'
      | 'ConsumerGroupMemberMetadata'
      | 'ConsumerGroupTargetAssignmentMetadata'
      | 'ConsumerGroupTargetAssignmentMember'
      | 'ConsumerGroupCurrentMemberAssignment'
      | 'ConsumerGroupRegularExpression';
  }
>;

const isOfConsumers = (record: GroupRecord): record is ConsumerRecord =>
  consumerKind.records.includes(record.name);

/** Replaces a classic group that has only committed offsets or whose tombstone was compacted away. */
function created(table: GroupTable, groupId: string): ConsumerGroup {
  const group = new ConsumerGroup(groupId);
  table.put(group);
  return group;
}

function forget(table: GroupTable, group: ConsumerGroup, record: ConsumerRecord): void {
  switch (record.name) {
    case 'ConsumerGroupMetadata':
      table.remove(group.groupId);
      return;
    case 'ConsumerGroupMemberMetadata':
      group.remove(record.key.memberId);
      return;
    case 'ConsumerGroupTargetAssignmentMember':
      group.targets.delete(record.key.memberId);
      return;
    case 'ConsumerGroupCurrentMemberAssignment':
      if (!group.members.has(record.key.memberId)) return;
      group.edit(record.key.memberId, { assigned: OWNS_NOTHING, revoking: OWNS_NOTHING });
      return;
    case 'ConsumerGroupRegularExpression':
      group.setMatch(record.key.regularExpression, null);
      return;
    default:
  }
}
