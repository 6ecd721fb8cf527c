import {
  type DeleteTopicsRequest,
  type DeleteTopicsResponse,
  ErrorCode,
  type InputOf,
  zeroUuid,
} from '../../protocol';
import type { DoomedTopic } from '../metadata/controller/deletions';
import type { DeletedTopic } from '../metadata/types';
import { delayed } from './common/delayed';
import type { Handler, RequestContext } from './common/handler';
import { longestWaitMs, mutationOrigin } from './common/quota-client';
import { doomedIdOf, findVisibleTopic } from './common/topics';

type Response = InputOf<typeof DeleteTopicsResponse>;
interface Requested {
  readonly name: string | null;
  readonly topicId: string;
}

/**
 * DeleteTopics: v0-6.
 *
 * Behaviour: deletes topics by name or, from v6 on, by id. A topic must not have both. A topic that appears
 * twice gets INVALID_REQUEST.
 * Versions: v3 TOPIC_DELETION_DISABLED (INVALID_REQUEST before); v5 error messages and
 * THROTTLING_QUOTA_EXCEEDED; v6 ids.
 */
export const deleteTopics: Handler<DeleteTopicsRequest, Response> = {
  apiKey: 20,
  handle(request, context) {
    const requested = requestedTopics(request);
    const { apiVersion } = context.header;
    if (!context.broker.config.deleteTopicEnabled) {
      const errorCode = apiVersion < 3 ? ErrorCode.INVALID_REQUEST : ErrorCode.TOPIC_DELETION_DISABLED;
      return { response: deleteTopics.errorResponse(request, errorCode, context) };
    }
    const refused: Response['responses'][number][] = [];
    const topics: DoomedTopic[] = [];
    for (const topic of requested) {
      const problem = problemOf(topic);
      if (problem === null) topics.push({ ...topic, checkedId: doomedIdOf(context, topic.name) });
      else refused.push({ ...topic, errorCode: ErrorCode.INVALID_REQUEST, errorMessage: problem });
    }
    if (topics.length === 0) return { response: { throttleTimeMs: 0, responses: refused } };
    return {
      response: delayed((respond) => {
        const { timeoutMs } = request;
        const origin = mutationOrigin(context, 5);
        context.broker.metadata.deleteTopics(
          { topics, timeoutMs, origin },
          respond((results) => ({
            throttleTimeMs: longestWaitMs(results),
            responses: [...refused, ...results.map((result) => forClient(result, context))],
          })),
        );
      }),
    };
  },
  errorResponse: (request, errorCode) => ({
    throttleTimeMs: 0,
    responses: requestedTopics(request).map(({ name, topicId }) => ({ name, topicId, errorCode })),
  }),
};

/**
 * Up to v5 clients send names, from v6 on names or ids. The field that a version lacks decodes to an empty
 * list.
 */
function requestedTopics({ topics, topicNames }: DeleteTopicsRequest): Requested[] {
  return [
    ...topics.map(({ name, topicId }) => ({ name, topicId })),
    ...topicNames.map((name) => ({ name, topicId: zeroUuid })),
  ];
}

function forClient(result: DeletedTopic, context: RequestContext): DeletedTopic {
  const { errorCode, name } = result;
  // The name belongs to a newer topic than this broker knew. A client that is still waiting retries after this error.
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && findVisibleTopic(context, name!) !== undefined) {
    const errorMessage = `Topic '${name}' was created while the request waited. Try again to delete it.`;
    return { ...result, errorCode: ErrorCode.NOT_CONTROLLER, errorMessage };
  }
  // As in Kafka, a timeout has no message.
  return errorCode === ErrorCode.REQUEST_TIMED_OUT ? { ...result, errorMessage: null } : result;
}

/**
 * Checks one topic of the request. The controller finds repeated topics, because it knows the name of each
 * id.
 */
function problemOf({ name, topicId }: Requested): string | null {
  if (name === null && topicId === zeroUuid) return 'Neither topic name nor id were specified.';
  if (name !== null && topicId !== zeroUuid) return 'You may not specify both topic name and topic id.';
  return null;
}
