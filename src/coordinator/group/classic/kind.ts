/** Classic groups in `__consumer_offsets`. */
import type { GroupRecord } from '../../../../protocol';
import { assert } from '../../../base/assert';
import { nothingToWrite } from '../context';
import { storedTimeoutOf } from '../departure';
import type { Group, GroupKind, GroupTable } from '../group';
import { ClassicGroup } from './group';
import { ClassicMember, keptBytes } from './member';
import { prepareRebalance, renewSession } from './rebalance';
import { groupRecord } from './records';

type GroupMetadata = NonNullable<Extract<GroupRecord, { readonly name: 'GroupMetadata' }>['value']>;

export const classicKind: GroupKind = {
  type: 'classic',
  records: ['GroupMetadata'],
  replay(table, record) {
    if (record.name !== 'GroupMetadata') return;
    const { group: groupId } = record.key;
    if (record.value === null) {
      // A consumer group may have replaced it.
      if (table.groups.get(groupId)?.type === 'classic') table.remove(groupId);
    } else table.put(groupOf(groupId, record.value));
  },
  // An operation changes its classic group before it writes, so an earlier generation is that of a replaced group.
  check({ groups }, groupId, records) {
    const group = groups.get(groupId);
    if (!(group instanceof ClassicGroup)) return null;
    for (const { name, value } of records)
      if (name === 'GroupMetadata' && value !== null && value.generation < group.generationId)
        return `generation ${value.generation} cannot follow ${group.generationId}`;
    return null;
  },
  lead,
  evict({ context }, group) {
    assert(group instanceof ClassicGroup);
    const empty = new ClassicGroup(group.groupId, context.nowMs());
    empty.protocolType = group.protocolType;
    empty.generationId = group.generationId + 1;
    return [groupRecord(empty)];
  },
};

/** A group that has only committed offsets is a classic one, as in Kafka. */
export const simpleGroup = (groupId: string): Group => new ClassicGroup(groupId, -1);

function lead({ context }: GroupTable, group: Group): void {
  if (!(group instanceof ClassicGroup)) return;
  const { membersMax } = context.settings;
  for (const member of group.members.values()) renewSession(context, group, member);
  let reason = '';
  if (group.members.size > membersMax) reason = `the group is limited to ${membersMax} members`;
  else if (isUnfinished(group)) reason = 'its assignments are incomplete';
  if (reason === '') return;
  context.run(() => (group.canRebalance ? prepareRebalance(context, group, reason) : nothingToWrite));
}

/** A group that was a consumer group has no leader until its members have joined again. */
export const isUnfinished = ({ leaderId, members }: ClassicGroup): boolean =>
  leaderId === null && members.size > 0;

/** A stored generation: of each member's protocols, only the selected one is known. */
function groupOf(groupId: string, value: GroupMetadata): ClassicGroup {
  const group = new ClassicGroup(groupId, value.currentStateTimestamp);
  group.protocolType = value.protocolType === '' ? null : value.protocolType;
  group.protocolName = value.protocol;
  group.generationId = value.generation;
  for (const kept of value.members) {
    const { sessionTimeout: sessionTimeoutMs } = kept;
    const rebalanceTimeoutMs = kept.rebalanceTimeout === -1 ? sessionTimeoutMs : kept.rebalanceTimeout;
    const member = new ClassicMember(kept, { rebalanceTimeoutMs, sessionTimeoutMs }, [
      { name: value.protocol ?? '', metadata: keptBytes(kept.subscription) },
    ]);
    member.assignment = keptBytes(kept.assignment);
    group.add(member, value.protocolType);
  }
  group.leaderId = value.leader;
  group.lastTimeout = storedTimeoutOf(value);
  if (value.members.length > 0) group.state = 'Stable';
  group.learnSubscriptions();
  return group;
}
