/** What a route of the HTTP API declares and receives. */
import type { Cluster } from '../../../client/cluster';
import type { ApiRequest, ApiResponse } from '../../../http/api';
import { jsonPieces, reserveValues } from '../../../http/json';
import type { PathParams, RoutePattern } from '../../../http/route-table';
import type { Shares } from '../../../http/shares';
import type { SchemaLoader } from '../../../schema/formats/loader';
import type { Permissions } from '../../../security/authorizer/permissions';
import type { Caller } from '../../../security/principal';
import type { ClientPool } from '../client-pool';
import type { Consumers } from '../consumer/consumers';
import type { PageResources } from '../consumer/page';
import type { RestContext } from '../context';
import type { Fields } from '../fields';
import type { Turns } from '../pacer';

export interface RestServices {
  readonly context: RestContext;
  readonly clients: ClientPool;
  readonly consumers: Consumers;
  readonly pages: PageResources;
  readonly turns: Turns;
  readonly loader: SchemaLoader;
  /** The reads and event streams without a group that are in progress. */
  readonly readers: Set<Cluster>;
  readonly readerShares: Shares;
}

export interface Call extends RestServices {
  readonly request: ApiRequest;
  readonly caller: Caller;
  readonly permissions: Permissions;
  /** For streams, which may outlast their user's password or token. @throws RestError */
  checkCredentials(): Promise<void>;
  readonly params: PathParams;
  /** As sent. */
  readonly queryText: string;
  readonly query: Fields;
  /** The request's media type, which is one of the route's. */
  readonly contentType: string | null;
  /** The response's media type, as negotiated. */
  readonly accepted: string;
  /** The URL of the API's root, without a final slash. */
  readonly baseUrl: string;
}

export interface RestRoute extends RoutePattern {
  /** The media types of the request body; the first is the default. Empty if the route takes no body. */
  readonly consumes: readonly string[];
  /** The first is the default. */
  readonly produces: readonly string[];
  handle(call: Call): Promise<ApiResponse>;
}

/** For bodies without records. */
const CONTROL_BODY_SIZE_BYTES_MAX = 256 * 1024;

export async function controlBody({ request }: Call, denial: Error | null = null): Promise<Buffer> {
  const body = await request.body(CONTROL_BODY_SIZE_BYTES_MAX, denial);
  await reserveValues(request.memory, body);
  return body;
}

export const responseOf = (status: number, contentType: string, body: ApiResponse['body']): ApiResponse => ({
  status,
  headers: { 'content-type': contentType, 'cache-control': 'no-store' },
  body,
});

export const respond = ({ accepted }: Call, value: unknown, status = 200): ApiResponse =>
  responseOf(status, accepted, jsonPieces(value));

export const NO_CONTENT: ApiResponse = Object.freeze({ status: 204, headers: {}, body: [] });

const PIECE_LENGTH = 64 * 1024;

/** Prints a list that may be long in pieces, between a prefix and a suffix. */
export function* listPieces<T>(
  prefix: string,
  items: readonly T[],
  print: (item: T) => string,
  suffix: string,
): Generator<string> {
  let piece = `${prefix}[`;
  for (const [index, item] of items.entries()) {
    piece += `${index === 0 ? '' : ','}${print(item)}`;
    if (piece.length < PIECE_LENGTH) continue;
    yield piece;
    piece = '';
  }
  yield `${piece}]${suffix}`;
}
