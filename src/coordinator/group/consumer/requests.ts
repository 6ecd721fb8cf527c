/** Requests of the consumer protocol, on the groups that this node coordinates. */
import { ErrorCode } from '../../../../protocol';
import type { GroupOperations } from '../coordinator';
import { GroupError } from '../modern/group-error';
import { describeError, GroupRequests, heartbeatError } from '../modern/requests';
import { describeGroup } from './describe';
import { ConsumerGroup } from './group';
import { heartbeat } from './heartbeat';
import type { ConsumerGroups } from './types';

export const localConsumerGroups = (operations: GroupOperations): ConsumerGroups =>
  new GroupRequests(operations, {
    heartbeat,
    heartbeatError,
    describe({ context, groups }, groupId) {
      const group = groups.get(groupId);
      return group instanceof ConsumerGroup
        ? describeGroup(context, group)
        : new GroupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`);
    },
    describeError,
  });
