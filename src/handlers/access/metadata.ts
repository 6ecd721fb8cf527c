/** Authorization of Metadata: describing topics and auto-creating missing ones. */
import {
  ErrorCode,
  type InputOf,
  type MetadataRequest,
  type MetadataResponse,
  zeroUuid,
} from '../../../protocol';
import { CLUSTER_NAME, Operation, Resource } from '../../security/authorizer/actions';
import type { RequestContext } from '../handler';
import { changed, type Guard } from './guard';

type Response = InputOf<typeof MetadataResponse>;
type Requested = NonNullable<MetadataRequest['topics']>[number];

const { create, describe } = Operation;

/** Topics that the client may not describe are omitted when it lists all, and rejected when it names them. */
export const metadataGuard: Guard<MetadataRequest, Response> = (handler) => ({
  ...handler,
  handle(request, context) {
    const { header, permissions } = context;
    const { topics } = request;
    if (topics === null || (header.apiVersion === 0 && topics.length === 0)) {
      return changed(handler.handle(request, context), (response) => ({
        ...response,
        topics: response.topics.filter(({ name }) => permissions.sees(describe, Resource.topic, name ?? '')),
      }));
    }
    const denied = new Set(topics.filter((topic) => !isAllowed(topic, request, context)));
    if (denied.size === 0) return handler.handle(request, context);
    const allowed = topics.filter((topic) => !denied.has(topic));
    const refused = [...denied].map(({ name, topicId }) => ({
      name,
      topicId,
      isInternal: false,
      partitions: [],
      errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    }));
    return changed(handler.handle({ ...request, topics: allowed }, context), (response) => ({
      ...response,
      // In version 0 an empty list asks for all topics.
      topics: [...(allowed.length === 0 ? [] : response.topics), ...refused],
    }));
  },
});

function isAllowed({ name, topicId }: Requested, request: MetadataRequest, context: RequestContext): boolean {
  const { broker, permissions } = context;
  const { topicsById, topicsByName } = broker.metadata.image;
  const known = topicId === zeroUuid ? name : topicsById.get(topicId)?.name;
  // An unknown topic id reveals nothing.
  if (known === undefined || known === null) return true;
  if (!permissions.may(describe, Resource.topic, known)) return false;
  const isMissing = !topicsByName.has(known);
  return (
    !isMissing ||
    !request.allowAutoTopicCreation ||
    !broker.config.autoCreateTopics ||
    permissions.sees(create, Resource.cluster, CLUSTER_NAME) ||
    permissions.may(create, Resource.topic, known)
  );
}
