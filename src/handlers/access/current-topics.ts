/** Lets a broker that lags behind the controller authorize a change of a topic that was created a moment ago. */

import { ErrorCode } from '../../../protocol';
import { CLUSTER_NAME, Resource } from '../../security/authorizer/actions';
import { everyRight } from '../../security/authorizer/permissions';
import { delayed } from '../delayed';
import type { Handled } from '../handler';
import { arrivingNow, type TopicReference } from '../topics';
import { handledLater } from '../with-promise';
import type { Guard } from './guard';

/** For a request without a timeout of its own, or with one that asks for no wait. */
const CATCH_UP_TIMEOUT_MS = 30_000;

/**
 * The controller changes only the topic that was authorized (`checkedIdOf`). It would report a newer one as missing, whether this
 * broker has none of that name or an earlier one. So the request arrives again once the broker has the controller's metadata,
 * and its guards then use the ACLs of that time. A client that would be denied does not wait.
 */
export const withCurrentTopics =
  <Request>(operation: number, topicsOf: (request: Request) => readonly TopicReference[]): Guard<Request> =>
  (handler) => ({
    ...handler,
    handle(request, context) {
      const { broker, permissions } = context;
      const mayBeNew = (topic: TopicReference): boolean =>
        typeof topic.name === 'string' &&
        (permissions.sees(operation, Resource.topic, topic.name) ||
          permissions.sees(operation, Resource.cluster, CLUSTER_NAME));
      // An outdated broker would wait in vain; its handlers send the client to another one.
      if (permissions === everyRight || broker.fitness.isOutdated || !topicsOf(request).some(mayBeNew))
        return handler.handle(request, context);
      const { timeoutMs = 0 } = request as { readonly timeoutMs?: number };
      const arriveAgain = (isCurrent: boolean): Handled<unknown> =>
        isCurrent || broker.fitness.isOutdated
          ? handler.handle(request, arrivingNow(context))
          : { response: handler.errorResponse(request, ErrorCode.REQUEST_TIMED_OUT, context) };
      return handledLater(
        delayed((respond) =>
          broker.metadata.catchUp(
            timeoutMs > 0 ? timeoutMs : CATCH_UP_TIMEOUT_MS,
            respond(arriveAgain),
            true,
          ),
        ),
      );
    },
  });
