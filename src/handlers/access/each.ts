/** Requests with a list, in which each item needs a right of its own. */
import { ErrorCode } from '../../../protocol';
import type { RequestContext } from '../handler';
import { changed, type Guard, judged, type RequiredPermission } from './guard';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The handler sees only the items that the client has a right to. The others get the error that the handler gives to a
 * failed request.
 *
 * @param list     Field of the request with the items.
 * @param responses  Field of the response with their answers.
 * @param requiredPermissionOf   Gets the request once, and then each item.
 */
export function each<Item, Request = unknown>(
  list: string,
  responses: string,
  requiredPermissionOf: (request: Request, context: RequestContext) => (item: Item) => RequiredPermission,
): Guard {
  const guard: Guard<Request & Fields, Fields> = (handler) => ({
    ...handler,
    handle(request, context) {
      const items = request[list] as readonly Item[];
      const required = requiredPermissionOf(request, context);
      const codes = items.map((item) => judged(context, required(item)));
      if (codes.every((code) => code === ErrorCode.NONE)) return handler.handle(request, context);
      const only = (code: ErrorCode) => ({ ...request, [list]: items.filter((_, at) => codes[at] === code) });
      const refused = [...new Set(codes)]
        .filter((code) => code !== ErrorCode.NONE)
        .map((code) => handler.errorResponse(only(code), code, context));
      if (!codes.includes(ErrorCode.NONE)) return { response: joined(refused, responses) };
      return changed(handler.handle(only(ErrorCode.NONE), context), (response) =>
        // An error of the whole request has no answers to items.
        (response.errorCode ?? ErrorCode.NONE) === ErrorCode.NONE
          ? joined([response, ...refused], responses)
          : response,
      );
    },
  });
  return guard;
}

const joined = (responses: readonly Fields[], results: string): Fields => ({
  ...responses[0]!,
  [results]: responses.flatMap((response) => response[results] as readonly unknown[]),
});
