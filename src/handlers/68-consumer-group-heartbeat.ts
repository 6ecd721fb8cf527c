import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  ErrorCode,
  type InputOf,
} from '../../protocol';
import type { Assignment } from '../coordinator/group/assignors/assignment';
import type { ConsumerHeartbeatResponse } from '../coordinator/group/consumer/types';
import { GROUP_VERSION } from '../metadata/features';
import { Operation, Resource } from '../security/authorizer/actions';
import { delayed } from './common/delayed';
import { groupClient, isKindServed } from './common/groups';
import type { Handler } from './common/handler';

type Response = InputOf<typeof ConsumerGroupHeartbeatResponse>;

/**
 * ConsumerGroupHeartbeat: v0-1.
 *
 * Behaviour: a member joins with epoch 0 and leaves with epoch -1. A static member leaves temporarily with
 * epoch -2. The broker assigns the partitions with `uniform` or `range`, and hands a partition to its new
 * owner once the previous owner has confirmed its revocation. The response includes the assignment if it has
 * changed.
 * Versions: v1 subscription to a regular expression, in RE2 syntax; members choose their ids.
 */
export const consumerGroupHeartbeat: Handler<ConsumerGroupHeartbeatRequest, Response> = {
  apiKey: 68,
  handle(request, context) {
    const { broker, header, permissions } = context;
    if (!isKindServed(broker, 'consumer', GROUP_VERSION)) {
      return { response: refused(ErrorCode.UNSUPPORTED_VERSION, NOT_SERVED) };
    }
    const { clientHost, clientId } = groupClient(context);
    // Spread syntax is slow where it adds fields, and this runs for each heartbeat.
    const requested = {
      groupId: request.groupId,
      memberId: request.memberId,
      memberEpoch: request.memberEpoch,
      instanceId: request.instanceId,
      rackId: request.rackId,
      rebalanceTimeoutMs: request.rebalanceTimeoutMs,
      subscribedTopicNames: request.subscribedTopicNames,
      subscribedTopicRegex: request.subscribedTopicRegex,
      serverAssignor: request.serverAssignor,
      topicPartitions: request.topicPartitions,
      clientId,
      clientHost,
      canLackMemberId: header.apiVersion === 0,
      needsAssignment: context.needsAssignment,
      seesTopic: (name: string) => permissions.sees(Operation.describe, Resource.topic, name),
    };
    // Most heartbeats write nothing and complete synchronously.
    let response: Response | undefined;
    let take = (result: ConsumerHeartbeatResponse): void => {
      response = responseOf(result);
    };
    broker.groups.consumer.heartbeat(requested, (result) => take(result));
    if (response !== undefined) return { response };
    return {
      response: delayed((respond) => {
        take = respond(responseOf);
      }),
    };
  },
  errorResponse: (_request, errorCode) => refused(errorCode),
};

function responseOf(response: ConsumerHeartbeatResponse): Response {
  const { errorCode, errorMessage, heartbeatIntervalMs, memberEpoch, memberId } = response;
  const assignment = response.assignment === null ? null : { topicPartitions: topicsOf(response.assignment) };
  return { errorCode, errorMessage, memberId, memberEpoch, heartbeatIntervalMs, assignment };
}

const NOT_SERVED = `Groups of the consumer protocol are off: ${GROUP_VERSION} must be 1, and group.coordinator.rebalance.protocols name it.`;

const refused = (errorCode: number, errorMessage: string | null = null): Response => ({
  errorCode,
  errorMessage,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
});

function topicsOf(assignment: Assignment): { topicId: string; partitions: number[] }[] {
  return [...assignment].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));
}
