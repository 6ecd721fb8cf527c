/** Streams groups in `__consumer_offsets`. */

import type { GroupRecord, GroupRecordName } from '../../../../protocol';
import { assert } from '../../../base/assert';
import { storedTimeoutOf } from '../departure';
import type { GroupKind, GroupTable } from '../group';
import { DATA_REWOUND } from '../modern/rebalance';
import { checkEpochs } from '../modern/transitions';
import { StreamsGroup } from './group';
import { removeMember } from './leave';
import { currentOf, epochOf, memberTombstones, profileOf, targetOf } from './records';
import { OWNS_NO_TASKS } from './tasks';
import { timeouts } from './timeouts';

const names = [
  'StreamsGroupMetadata',
  'StreamsGroupMemberMetadata',
  'StreamsGroupTargetAssignmentMetadata',
  'StreamsGroupTargetAssignmentMember',
  'StreamsGroupCurrentMemberAssignment',
  'StreamsGroupTopology',
] as const satisfies readonly GroupRecordName[];

type StreamsRecord = Extract<GroupRecord, { readonly name: (typeof names)[number] }>;

export const streamsKind: GroupKind = {
  type: 'streams',
  records: names,
  replay(table, record) {
    if (isOfStreams(record)) replay(table, record);
  },
  check: (table, groupId, records) => checkEpochs(table, 'streams', groupId, records),
  lead(table, group) {
    if (group instanceof StreamsGroup) timeouts.scheduleTimeouts(table, group);
  },
  evict(table, group) {
    assert(group instanceof StreamsGroup);
    const [member] = group.members.values();
    if (group.memberCount > 1) return memberTombstones(group.groupId, member!.memberId);
    return removeMember(table, group, member!, DATA_REWOUND).records;
  },
};

const isOfStreams = (record: GroupRecord): record is StreamsRecord =>
  streamsKind.records.includes(record.name);

/** After compaction, a group's records may come in any order, and tombstones without the records they delete. */
function replay(table: GroupTable, record: StreamsRecord): void {
  const { groupId } = record.key;
  const present = table.groups.get(groupId);
  if (record.value === null) {
    if (present instanceof StreamsGroup) forget(table, present, record);
    return;
  }
  const group = present instanceof StreamsGroup ? present : created(table, groupId);
  switch (record.name) {
    case 'StreamsGroupMetadata':
      group.stored = epochOf(record.value);
      group.lastTimeout = storedTimeoutOf(record.value);
      return;
    case 'StreamsGroupTopology':
      group.topology = record.value;
      return;
    case 'StreamsGroupMemberMetadata':
      group.edit(record.key.memberId, profileOf(record.value));
      return;
    case 'StreamsGroupTargetAssignmentMetadata':
      group.assignmentEpoch = record.value.assignmentEpoch;
      group.assignedAtMs = Number(record.value.assignmentTimestamp);
      return;
    case 'StreamsGroupTargetAssignmentMember':
      group.targets.set(record.key.memberId, targetOf(record.value));
      return;
    case 'StreamsGroupCurrentMemberAssignment':
      group.edit(record.key.memberId, currentOf(record.value));
      return;
    default:
      record satisfies never;
  }
}

/** Replaces a classic group that has only committed offsets or whose tombstone was compacted away. */
function created(table: GroupTable, groupId: string): StreamsGroup {
  const group = new StreamsGroup(groupId);
  table.put(group);
  return group;
}

function forget(table: GroupTable, group: StreamsGroup, record: StreamsRecord): void {
  switch (record.name) {
    case 'StreamsGroupMetadata':
      table.remove(group.groupId);
      return;
    case 'StreamsGroupTopology':
      group.topology = null;
      return;
    case 'StreamsGroupMemberMetadata':
      group.remove(record.key.memberId);
      return;
    case 'StreamsGroupTargetAssignmentMember':
      group.targets.delete(record.key.memberId);
      return;
    case 'StreamsGroupCurrentMemberAssignment':
      if (!group.members.has(record.key.memberId)) return;
      group.edit(record.key.memberId, { assigned: OWNS_NO_TASKS, revoking: OWNS_NO_TASKS });
      return;
    default:
  }
}
