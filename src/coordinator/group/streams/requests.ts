/** Requests of streams applications, on the groups that this node coordinates. */
import { ErrorCode } from '../../../../protocol';
import type { GroupOperations } from '../coordinator';
import { GroupError } from '../modern/group-error';
import { describeError, GroupRequests } from '../modern/requests';
import { describeGroup } from './describe';
import { StreamsGroup } from './group';
import { heartbeat, heartbeatError } from './heartbeat';
import type { DescribedStreamsGroup, StreamsGroups } from './types';

export const localStreamsGroups = (operations: GroupOperations): StreamsGroups =>
  new GroupRequests(operations, {
    heartbeat,
    heartbeatError,
    describe({ groups }, groupId) {
      const group = groups.get(groupId);
      return group instanceof StreamsGroup
        ? describeGroup(group)
        : new GroupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a streams group.`);
    },
    describeError: (groupId, errorCode, errorMessage): DescribedStreamsGroup => ({
      ...describeError(groupId, errorCode, errorMessage),
      assignorName: null,
      topology: null,
    }),
  });
