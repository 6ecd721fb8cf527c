/** Heartbeat validation that does not depend on the group's state. */
import { ErrorCode } from '../../../../protocol';
import type { GroupContext } from '../context';
import { LEAVE_GROUP_EPOCH, LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { Refusal } from '../modern/refusal';
import { servedAssignors } from './target';
import type { ConsumerHeartbeat } from './types';

export function checkHeartbeat({ config }: GroupContext, request: ConsumerHeartbeat): Refusal | null {
  const wrong = whatIsWrong(request);
  if (wrong !== null) return new Refusal(ErrorCode.INVALID_REQUEST, wrong);
  const { serverAssignor } = request;
  if (serverAssignor === null) return null;
  const served = servedAssignors(config);
  if (served.includes(serverAssignor)) return null;
  return new Refusal(
    ErrorCode.UNSUPPORTED_ASSIGNOR,
    `This broker has no assignor ${serverAssignor}, but ${served.join(', ')}.`,
  );
}

function whatIsWrong(request: ConsumerHeartbeat): string | null {
  const { groupId, instanceId, memberEpoch, memberId, rackId } = request;
  if (groupId.trim() === '') return 'The group id is empty.';
  if (instanceId !== null && instanceId.trim() === '') return 'The instance id is empty; it may be null.';
  if (rackId !== null && rackId.trim() === '') return 'The rack is empty; it may be null.';
  const isMissingAllowed = request.canLackMemberId && memberEpoch === 0;
  if (memberId.trim() === '' && !isMissingAllowed) return 'The member id is empty.';
  if (memberEpoch === 0) return whatIsMissing(request);
  if (memberEpoch === LEAVE_GROUP_STATIC_EPOCH && instanceId === null) {
    return `Only a static member leaves with the epoch ${LEAVE_GROUP_STATIC_EPOCH}: the instance id is null.`;
  }
  return memberEpoch < LEAVE_GROUP_STATIC_EPOCH
    ? `The member epoch ${memberEpoch} means nothing: 0 joins, ${LEAVE_GROUP_EPOCH} and ${LEAVE_GROUP_STATIC_EPOCH} leave.`
    : null;
}

/** A joining member must send all required fields. */
function whatIsMissing(request: ConsumerHeartbeat): string | null {
  const { rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, topicPartitions } = request;
  if (rebalanceTimeoutMs === -1) return 'A member that joins must say its rebalance timeout.';
  if (topicPartitions === null || topicPartitions.length > 0) {
    return 'A member that joins must have no partitions, and say so with an empty list.';
  }
  return subscribedTopicNames === null && subscribedTopicRegex === null
    ? 'A member that joins must subscribe to topic names or to an expression.'
    : null;
}
