/** Authorizes a change of the metadata with the controller's ACLs and topics, on a broker that may lag behind them. */

import { ErrorCode } from '../../../protocol';
import { everyRight } from '../../security/authorizer/permissions';
import { delayed } from '../common/delayed';
import type { Handled, RequestContext } from '../common/handler';
import { arrivingNow } from '../common/topics';
import { handledLater } from '../common/with-promise';
import type { Guard } from './guard';

/** For a request without a timeout of its own, or with one that asks for no wait. */
const CATCH_UP_TIMEOUT_MS = 30_000;

/**
 * The request arrives again once this broker has the controller's metadata. Otherwise it could pass on a right that has been
 * revoked, and a topic that was created a moment ago would be reported as missing (`checkedIdOf`).
 *
 * @param mayChange  Whether the present ACLs allow any part of the request. A client that would be denied does not wait.
 * @param isRedirected  An outdated broker that does not reach the controller returns NOT_CONTROLLER, as the API's handler would.
 */
export const withCurrentAcls =
  <Request>(
    mayChange: (request: Request, context: RequestContext) => boolean,
    isRedirected = false,
  ): Guard<Request> =>
  (handler) => ({
    ...handler,
    handle(request, context) {
      const { broker, permissions } = context;
      if (permissions === everyRight || !mayChange(request, context)) return handler.handle(request, context);
      const refuse = (): Handled<unknown> => {
        const errorCode =
          isRedirected && broker.fitness.isOutdated ? ErrorCode.NOT_CONTROLLER : ErrorCode.REQUEST_TIMED_OUT;
        return { response: handler.errorResponse(request, errorCode, context) };
      };
      const { timeoutMs = 0 } = request as { readonly timeoutMs?: number };
      const arriveAgain = (isCurrent: boolean): Handled<unknown> =>
        isCurrent
          ? handler.handle(request, { ...arrivingNow(context), firstArrival: context.arrival })
          : refuse();
      return handledLater(
        delayed((respond) =>
          broker.metadata.catchUp(
            timeoutMs > 0 ? timeoutMs : CATCH_UP_TIMEOUT_MS,
            respond(arriveAgain),
            isRedirected,
          ),
        ),
      );
    },
  });
