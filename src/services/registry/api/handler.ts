/** Routes a request, runs it on a state that is recent enough, and renders the result. */
import { mediaTypeOf, negotiate } from '../../../http/media-types';
import { RouteTable, splitTarget } from '../../../http/route-table';
import { createApicurioHandler } from '../apicurio/handler';
import type { Registry } from '../registry';
import { Call, type Route, type ServerInfo } from '../routing/call';
import { dispatch, headerOf, respond } from '../routing/dispatch';
import { RegistryError, RegistryErrorCode } from '../state/errors';
import { type ApiHandler, type ApiRequest, type ApiResponse, CONTENT_TYPE, errorResponse } from './http';
import { routes } from './routes';
import { parseContext } from './settings';

const MEDIA_TYPES: readonly string[] = [
  CONTENT_TYPE,
  'application/vnd.schemaregistry+json',
  'application/json',
];
const BODY_TYPES: readonly (string | null)[] = [...MEDIA_TYPES, 'application/octet-stream', null];

/** Apicurio serves its own API, and Confluent's below `ccompat`. */
const APICURIO_PREFIX = /^\/apis\/(?:registry\/(v[23])|ccompat\/v[678])(?=\/|$)/;

/** Separates a `/contexts/{context}` prefix from the route's path. */
function splitContext(path: string): { readonly context: string | null; readonly path: string } {
  const end = path.startsWith('/contexts/') ? path.indexOf('/', '/contexts/'.length) : -1;
  if (end === -1) return { context: null, path };
  try {
    return {
      context: parseContext(decodeURIComponent(path.slice('/contexts/'.length, end))),
      path: path.slice(end),
    };
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    throw new RegistryError(RegistryErrorCode.BAD_REQUEST, 'The context is not valid percent-encoded UTF-8');
  }
}

export function createApiHandler(registry: Registry, server: ServerInfo): ApiHandler {
  const table = new RouteTable<Route>(routes);
  const apicurio = createApicurioHandler(registry, server);

  async function handle(request: ApiRequest, fullPath: string, query: string): Promise<ApiResponse> {
    const { context, path } = splitContext(fullPath);
    const match = table.match(request.method, path);
    if (match === null) return errorResponse(RegistryErrorCode.NOT_FOUND, 'HTTP 404 Not Found');
    if (match.error !== null) {
      const { status, message, allow } = match.error;
      const response = errorResponse(status, allow ? 'HTTP 405 Method Not Allowed' : message);
      return allow ? { ...response, headers: { ...response.headers, allow: allow.join(', ') } } : response;
    }
    const { route, params } = match;
    const takesBody = route.method === 'POST' || route.method === 'PUT';
    if (takesBody && !BODY_TYPES.includes(mediaTypeOf(headerOf(request, 'content-type'))))
      return errorResponse(
        RegistryErrorCode.UNSUPPORTED_MEDIA_TYPE,
        `HTTP 415 Unsupported Media Type; Content-Type must be one of ${MEDIA_TYPES.join(', ')}`,
      );
    const contentType = negotiate(headerOf(request, 'accept'), MEDIA_TYPES);
    if (contentType === null)
      return errorResponse(RegistryErrorCode.NOT_ACCEPTABLE, 'HTTP 406 Not Acceptable');
    const call = new Call(registry, server, request, {
      route,
      params,
      context,
      query: new URLSearchParams(query),
    });
    return respond(await dispatch(route, call), contentType);
  }

  return async (request) => {
    const { path, query } = splitTarget(request.target);
    const [prefix = '', apicurioVersion] = APICURIO_PREFIX.exec(path) ?? [];
    const rest = path.slice(prefix.length) || '/';
    if (apicurioVersion === 'v2' || apicurioVersion === 'v3')
      return apicurio(request, apicurioVersion, rest, query);
    try {
      return await handle(request, rest, query);
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      const response = errorResponse(error.errorCode, error.message);
      const contentType = negotiate(headerOf(request, 'accept'), MEDIA_TYPES) ?? CONTENT_TYPE;
      return { ...response, headers: { 'content-type': contentType } };
    }
  };
}
