/** How the rights of a client are asked for before a handler runs. */
import { ErrorCode } from '../../../protocol';
import { CLUSTER_NAME, Resource } from '../../security/authorizer/actions';
import type { Handled, Handler, RequestContext } from '../handler';

/** Returns a handler that asks first. */
export type Guard<Request = unknown, Response = unknown> = {
  // A method, so that guards of different requests stand in one table, as handlers do.
  guard(handler: Handler<Request, Response>): Handler<Request, Response>;
}['guard'];

/** A right that a request needs; null: none. */
export type RequiredPermission = readonly [operation: number, resourceType: number, name: string] | null;

/** Kafka's error for a right that is missing. */
const refusals: Readonly<Record<number, ErrorCode>> = {
  [Resource.topic]: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  [Resource.group]: ErrorCode.GROUP_AUTHORIZATION_FAILED,
  [Resource.cluster]: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  [Resource.transactionalId]: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
};

export const judged = ({ permissions }: RequestContext, required: RequiredPermission): ErrorCode =>
  required === null || permissions.may(...required) ? ErrorCode.NONE : refusals[required[1]]!;

/** @param judge  The reason to refuse the request as a whole, or NONE. */
export const asking =
  <Request>(judge: (request: Request, context: RequestContext) => ErrorCode): Guard<Request> =>
  (handler) => ({
    ...handler,
    handle(request, context) {
      const errorCode = judge(request, context);
      if (errorCode === ErrorCode.NONE) return handler.handle(request, context);
      return { response: handler.errorResponse(request, errorCode, context) };
    },
  });

/** The request as a whole needs a right. */
export const whole = <Request>(
  requiredPermissionOf: (request: Request) => RequiredPermission,
): Guard<Request> => asking((request, context) => judged(context, requiredPermissionOf(request)));

export const onCluster = (operation: number): Guard =>
  whole(() => [operation, Resource.cluster, CLUSTER_NAME]);

export const onGroup = (operation: number): Guard =>
  whole(({ groupId }: { readonly groupId: string }) => [operation, Resource.group, groupId]);

export const onTransaction = (operation: number): Guard =>
  whole(({ transactionalId }: { readonly transactionalId: string }) => [
    operation,
    Resource.transactionalId,
    transactionalId,
  ]);

/** All have to agree; the first is asked first. */
export const all =
  (...guards: readonly Guard[]): Guard =>
  (handler) =>
    guards.reduceRight((guarded, guard) => guard(guarded), handler);

/** Changes the response of `handled`, if there is one. */
export function changed<Response>(
  handled: Handled<Response>,
  change: (response: Response) => Response | 'close',
): Handled<Response> {
  const { response } = handled;
  const apply = (result: Response | null | 'close') =>
    result === null || result === 'close' ? result : change(result);
  return { ...handled, response: response instanceof Promise ? response.then(apply) : apply(response) };
}

/** Changes each response of a handler. */
export const answering =
  <Response>(change: (response: Response, context: RequestContext) => Response): Guard<unknown, Response> =>
  (handler) => ({
    ...handler,
    handle: (request, context) =>
      changed(handler.handle(request, context), (response) => change(response, context)),
  });
