/**
 * The epochs that new records of consumer, share and streams groups may have. Each rule compares a record only with the
 * present state, so that a group can continue from any log.
 */
import type { GroupRecord } from '../../../../protocol';
import type { Group, GroupTable } from '../group';
import { FIRST_EPOCH, LEAVE_GROUP_STATIC_EPOCH } from './epochs';
import { ModernGroup } from './group';

/** The epochs of a group after the records so far. */
interface Epochs {
  /** null: the group does not exist, and may begin with any epoch. */
  group: number | null;
  assignment: number;
  readonly stored: ModernGroup | undefined;
  readonly changedMembers: Map<string, number>;
}

function epochsOf(group: Group | undefined, type: Group['type']): Epochs {
  const stored = group instanceof ModernGroup && group.type === type ? group : undefined;
  const assignment = stored?.assignmentEpoch ?? FIRST_EPOCH;
  return { group: stored?.epoch ?? null, assignment, stored, changedMembers: new Map() };
}

/** See `GroupKind.check`. */
export function checkEpochs(
  { groups }: GroupTable,
  type: Group['type'],
  groupId: string,
  records: readonly GroupRecord[],
): string | null {
  let epochs = epochsOf(groups.get(groupId), type);
  for (const record of records) {
    switch (record.name) {
      case 'ConsumerGroupMetadata':
      case 'ShareGroupMetadata':
      case 'StreamsGroupMetadata':
        if (record.value === null) epochs = epochsOf(undefined, type);
        else if (epochs.group === null || record.value.epoch === epochs.group + 1)
          epochs.group = record.value.epoch;
        else return `group epoch ${record.value.epoch} cannot follow ${epochs.group}`;
        break;
      case 'ConsumerGroupTargetAssignmentMetadata':
      case 'ShareGroupTargetAssignmentMetadata':
      case 'StreamsGroupTargetAssignmentMetadata': {
        if (record.value === null) break;
        const groupEpoch = epochs.group ?? FIRST_EPOCH;
        epochs.assignment = record.value.assignmentEpoch;
        if (epochs.assignment !== groupEpoch)
          return `assignment epoch ${epochs.assignment} is not the group epoch ${groupEpoch}`;
        break;
      }
      case 'ConsumerGroupCurrentMemberAssignment':
      case 'ShareGroupCurrentMemberAssignment':
      case 'StreamsGroupCurrentMemberAssignment': {
        const { memberId } = record.key;
        const before =
          epochs.changedMembers.get(memberId) ?? epochs.stored?.members.get(memberId)?.memberEpoch ?? 0;
        const after = record.value?.memberEpoch ?? 0;
        // A member joins with 0. In a streams group, each further revocation takes an epoch.
        const allowed = [0, LEAVE_GROUP_STATIC_EPOCH, before, epochs.assignment];
        if (!allowed.includes(after) && !(type === 'streams' && after === before + 1))
          return `epoch ${after} of member ${JSON.stringify(memberId)} cannot follow ${before} at assignment epoch ${epochs.assignment}`;
        epochs.changedMembers.set(memberId, after);
        break;
      }
      default:
    }
  }
  return null;
}
