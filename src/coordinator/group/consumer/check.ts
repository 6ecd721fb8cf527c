/** Heartbeat validation that does not depend on the group's state. */
import { ErrorCode } from '../../../../protocol';
import type { GroupContext } from '../context';
import { LEAVE_GROUP_EPOCH, LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import { servedAssignors } from './target';
import type { ConsumerHeartbeat } from './types';

export function checkHeartbeat({ config }: GroupContext, request: ConsumerHeartbeat): GroupError | null {
  const wrong = whatIsWrong(request);
  if (wrong !== null) return new GroupError(ErrorCode.INVALID_REQUEST, wrong);
  const { serverAssignor } = request;
  if (serverAssignor === null) return null;
  const served = servedAssignors(config);
  if (served.includes(serverAssignor)) return null;
  return new GroupError(
    ErrorCode.UNSUPPORTED_ASSIGNOR,
    `Assignor ${serverAssignor} is not supported. Supported assignors: ${served.join(', ')}.`,
  );
}

function whatIsWrong(request: ConsumerHeartbeat): string | null {
  const { groupId, instanceId, memberEpoch, memberId, rackId } = request;
  if (groupId.trim() === '') return 'The group id is empty.';
  if (instanceId !== null && instanceId.trim() === '') return 'The instance id must be null or non-empty.';
  if (rackId !== null && rackId.trim() === '') return 'The rack id must be null or non-empty.';
  const isMissingAllowed = request.canLackMemberId && memberEpoch === 0;
  if (memberId.trim() === '' && !isMissingAllowed) return 'The member id is empty.';
  if (memberEpoch === 0) return whatIsMissing(request);
  if (memberEpoch === LEAVE_GROUP_STATIC_EPOCH && instanceId === null) {
    return `Member epoch ${LEAVE_GROUP_STATIC_EPOCH} is only for static members, but the instance id is null.`;
  }
  return memberEpoch < LEAVE_GROUP_STATIC_EPOCH
    ? `The member epoch ${memberEpoch} is invalid: 0 joins, ${LEAVE_GROUP_EPOCH} and ${LEAVE_GROUP_STATIC_EPOCH} leave.`
    : null;
}

/** A joining member must send all required fields. */
function whatIsMissing(request: ConsumerHeartbeat): string | null {
  const { rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, topicPartitions } = request;
  if (rebalanceTimeoutMs === -1) return 'A joining member must set its rebalance timeout.';
  if (topicPartitions === null || topicPartitions.length > 0) {
    return 'A joining member must send an empty list of owned partitions.';
  }
  return subscribedTopicNames === null && subscribedTopicRegex === null
    ? 'A joining member must subscribe to topic names or a regular expression.'
    : null;
}
