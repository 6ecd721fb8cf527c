import {
  ErrorCode,
  type InputOf,
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
} from '../../protocol';
import { delayed } from './common/delayed';
import { groupClient } from './common/groups';
import type { Handler } from './common/handler';
import { areSharesServed, isMemberId, NOT_SERVED } from './common/share-groups';

type Response = InputOf<typeof ShareGroupHeartbeatResponse>;

/**
 * ShareGroupHeartbeat: v1.
 *
 * Behaviour: a member joins with epoch 0 and leaves with epoch -1. The broker assigns the partitions with
 * `simple`. If there are more members than partitions, several members read the same one. The response
 * includes the assignment if it has changed.
 */
export const shareGroupHeartbeat: Handler<ShareGroupHeartbeatRequest, Response> = {
  apiKey: 76,
  handle(request, context) {
    if (!areSharesServed(context)) return { response: refused(ErrorCode.UNSUPPORTED_VERSION, NOT_SERVED) };
    if (!isMemberId(request.memberId))
      return { response: refused(ErrorCode.INVALID_REQUEST, 'Invalid member id in the request.') };
    return {
      response: delayed((respond) => {
        context.broker.groups.share.heartbeat(
          { ...request, ...groupClient(context), needsAssignment: context.needsAssignment },
          respond((response) => {
            const topicPartitions = [...(response.assignment ?? [])].map(([topicId, partitions]) => ({
              topicId,
              partitions: [...partitions],
            }));
            return { ...response, assignment: response.assignment === null ? null : { topicPartitions } };
          }),
        );
      }),
    };
  },
  errorResponse: (_request, errorCode) => refused(errorCode),
};

const refused = (errorCode: number, errorMessage: string | null = null): Response => ({
  errorCode,
  errorMessage,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
});
