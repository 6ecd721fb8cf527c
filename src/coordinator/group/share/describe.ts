import { ErrorCode } from '../../../../protocol';
import type { ShareGroup } from './group';
import { ASSIGNOR } from './target';
import type { DescribedShareGroup } from './types';

export function describeGroup(group: ShareGroup): DescribedShareGroup {
  const { assignmentEpoch, epoch: groupEpoch, groupId, members, state: groupState } = group;
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    groupId,
    groupState,
    groupEpoch,
    assignmentEpoch,
    assignorName: ASSIGNOR,
    members: [...members.values()].map((member) => ({ ...member, assignment: member.assigned })),
  };
}
