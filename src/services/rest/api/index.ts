/** The HTTP API: REST Proxy's v2 and v3, over any cluster. */

import { ResponseError } from '../../../client/errors';
import type { Api, ApiRequest, ApiResponse } from '../../../http/api';
import { mediaTypeOf, negotiate } from '../../../http/media-types';
import { RouteTable, splitTarget } from '../../../http/route-table';
import { Shares } from '../../../http/shares';
import { SchemaLoader } from '../../../schema/formats/loader';
import type { Caller } from '../../../security/principal';
import { ClientPool } from '../client-pool';
import { Consumers } from '../consumer/consumers';
import type { RestContext } from '../context';
import { notFound, RestError, RestErrorCode, restErrorFor } from '../errors';
import { nameOf, queryFields } from '../fields';
import { JSON_TYPE, V2_JSON } from '../formats';
import { Turns } from '../pacer';
import { type RestRoute, type RestServices, responseOf } from '../routing/route';
import { consumerRoutes } from '../v2/consumer-routes';
import { metadataRoutes, rootRoutes } from '../v2/metadata';
import { produceRoutes } from '../v2/produce';
import { readRoutes } from '../v2/read';
import { aclRoutes } from '../v3/acls';
import { clusterRoutes } from '../v3/cluster';
import { configRoutes } from '../v3/configs';
import { groupRoutes } from '../v3/groups';
import { partitionRoutes } from '../v3/partitions';
import { recordRoutes } from '../v3/records';
import { topicRoutes } from '../v3/topics';

export interface RestClient {
  readonly caller: Caller;
  readonly isRevoked?: (() => Promise<boolean>) | undefined;
  /** Replaces the context's scheme and advertised URL, for an API that has several listeners. */
  readonly listener?: { readonly scheme: string; readonly advertisedUrl: string | null };
}

export interface RestApi extends Api<RestClient> {
  /** Commits the offsets of the consumer instances and leaves their groups, so the brokers should still be up. */
  close(): Promise<void>;
}

const v2Routes: readonly RestRoute[] = [
  ...metadataRoutes,
  ...produceRoutes,
  ...readRoutes,
  ...consumerRoutes,
];
const v3Routes: readonly RestRoute[] = [
  ...recordRoutes,
  ...clusterRoutes,
  ...topicRoutes,
  ...partitionRoutes,
  ...configRoutes,
  ...groupRoutes,
  ...aclRoutes,
];
export const restRoutes: readonly RestRoute[] = [...rootRoutes, ...v2Routes, ...v3Routes];

export function createRestApi(context: RestContext): RestApi {
  const { isV2Enabled, isV3Enabled } = context.settings;
  const table = new RouteTable([
    ...rootRoutes,
    ...(isV2Enabled ? v2Routes : []),
    ...(isV3Enabled ? v3Routes : []),
  ]);
  const turns = new Turns();
  const pages = { context, turns };
  const services: RestServices = {
    pages,
    turns,
    loader: new SchemaLoader(() => turns.next()),
    context,
    clients: new ClientPool(context),
    consumers: new Consumers(context, pages),
    readers: new Set(),
    readerShares: new Shares(() => context.settings.consumersMax),
  };
  return {
    handle: (request, client) =>
      dispatch(table, services, request, client).catch((error): ApiResponse => {
        const response = errorResponse(restErrorFor(client.caller, error), request);
        const exists = error instanceof ResponseError && error.code === 'TOPIC_ALREADY_EXISTS';
        return exists ? { ...response, cause: 'topic-exists' } : response;
      }),
    errorResponse: ({ message, status }) => errorResponse(new RestError(status, message), null),
    async close() {
      for (const reader of services.readers) reader.destroy();
      services.clients.close();
      await services.consumers.close();
    },
  };
}

async function dispatch(
  table: RouteTable<RestRoute>,
  services: RestServices,
  request: ApiRequest,
  { caller, isRevoked, listener }: RestClient,
): Promise<ApiResponse> {
  const { path, query } = splitTarget(request.target);
  const match = table.match(request.method, path);
  if (match === null) throw notFound(`The path ${path}`);
  if (match.error !== null) {
    const { allow, message, status } = match.error;
    const response = errorResponse(new RestError(status, message), request);
    return allow === undefined
      ? response
      : { ...response, headers: { ...response.headers, allow: allow.join(', ') } };
  }
  const { params, route } = match;
  for (const [name, value] of Object.entries(params)) nameOf(value, name);
  const { headers } = request;
  const { consumes, produces } = route;
  const hasBody = 'transfer-encoding' in headers || Number(headers['content-length']) > 0;
  const contentType = (hasBody ? mediaTypeOf(headers['content-type']) : null) ?? consumes[0] ?? null;
  if (consumes.length > 0 && !consumes.includes(contentType!))
    throw new RestError(
      RestErrorCode.UNSUPPORTED_MEDIA_TYPE,
      `Content-Type must be one of ${consumes.join(', ')}`,
    );
  if (hasBody && (headers['content-encoding'] ?? 'identity') !== 'identity')
    throw new RestError(RestErrorCode.UNSUPPORTED_MEDIA_TYPE, 'Compressed request bodies are not supported');
  const accepted = negotiate(headers.accept, produces);
  if (accepted === null)
    throw new RestError(RestErrorCode.NOT_ACCEPTABLE, `Accept must allow one of ${produces.join(', ')}`);
  const { context } = services;
  const { advertisedUrl, scheme } = listener ?? {
    advertisedUrl: context.settings.advertisedUrl,
    scheme: context.scheme,
  };
  return route.handle({
    ...services,
    request,
    caller,
    permissions: context.permissionsOf(caller),
    async checkCredentials() {
      if (await isRevoked?.())
        throw new RestError(RestErrorCode.UNAUTHENTICATED, 'The credentials are no longer valid');
    },
    params,
    queryText: query,
    query: queryFields(query),
    contentType,
    accepted,
    baseUrl: advertisedUrl?.replace(/\/+$/, '') ?? `${scheme}://${headers.host ?? 'localhost'}`,
  });
}

function errorResponse(error: RestError, request: ApiRequest | null): ApiResponse {
  const isV3 = request === null || request.target.startsWith('/v3/');
  const contentType = isV3 ? JSON_TYPE : (negotiate(request.headers.accept, [V2_JSON, JSON_TYPE]) ?? V2_JSON);
  return responseOf(error.status, contentType, [JSON.stringify(error)]);
}
