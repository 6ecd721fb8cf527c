import { Resource } from '../../security/authorizer/actions';
import type { RequestContext } from '../handler';
import { findTopic, type TopicReference } from '../topics';
import type { RequiredPermission } from './guard';

/** An unknown topic id needs no permission: it reveals nothing, and the handler reports it as unknown. */
export const topicPermission =
  (operation: number) =>
  (_request: unknown, context: RequestContext) =>
  (reference: TopicReference): RequiredPermission => {
    const name = reference.name || reference.topic || findTopic(context, reference)?.name;
    return name === undefined ? null : [operation, Resource.topic, name];
  };
