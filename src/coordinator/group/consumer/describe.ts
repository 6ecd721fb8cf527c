import { ErrorCode } from '../../../../protocol';
import { NOTHING } from '../assignors/assignment';
import type { GroupContext } from '../context';
import { partitionsOf } from '../modern/owned';
import type { ConsumerGroup } from './group';
import { assignorOf } from './target';
import type { DescribedConsumerGroup } from './types';

export function describeGroup(context: GroupContext, group: ConsumerGroup): DescribedConsumerGroup {
  const { assignmentEpoch, epoch: groupEpoch, groupId, members, state: groupState, targets } = group;
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    groupId,
    groupState,
    groupEpoch,
    assignmentEpoch,
    assignorName: assignorOf(context, members),
    members: [...members.values()].map((member) => ({
      ...member,
      assignment: partitionsOf(member.assigned, member.revoking),
      targetAssignment: targets.get(member.memberId) ?? NOTHING,
      isClassic: member.classic !== null,
    })),
  };
}
