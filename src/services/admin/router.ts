/** The routes of the admin port, and the matching of requests against them. */
import type { Cluster } from '../../client/cluster';
import type { Listing } from '../../http/memory';
import { type HttpResponse, jsonError, type RequestError, textError } from '../../http/response';
import type { Match, RoutePattern, RouteTable } from '../../http/route-table';
import type { Caller } from '../../security/principal';
import * as admin from './admin';
import type { Permission } from './auth';
import type { ClientOptions } from './client';
import { runTestCommand, type TestEndpoint } from './test-controls';

/** The services that handlers use. */
export interface RouteContext extends admin.AdminSource {
  /** null without --test-controls. */
  readonly tests: TestEndpoint | null;
  /** See `clientFor`. null until the broker serves clients. */
  clientFor(caller: Caller, options: ClientOptions): Cluster | null;
}

export interface RouteRequest {
  readonly params: Readonly<Record<string, string>>;
  /** Empty if the route takes no body. */
  readonly body: Buffer;
}

export interface Route extends RoutePattern {
  /** All are required; they are checked in this order. */
  readonly permissions: readonly Permission[];
  /** null: the route takes no body, and discards one that is sent. */
  readonly bodySizeBytesMax: number | null;
  /** What the response lists. Its memory is reserved before the handler runs. */
  readonly listing?: Listing;
  /** Renders errors in the format of the route's API. */
  errorResponse(error: RequestError): HttpResponse;
  handle(context: RouteContext, request: RouteRequest): HttpResponse | Promise<HttpResponse>;
}

const get = (path: string, permissions: readonly Permission[], handle: Route['handle']): Route => ({
  method: 'GET',
  path,
  permissions,
  bodySizeBytesMax: null,
  errorResponse: textError,
  handle,
});

const testRoute = (method: Route['method'], path: string, command?: string): Route => ({
  method,
  path,
  permissions: ['test-controls', 'admin-token'],
  // Recordings are large.
  bodySizeBytesMax: method === 'GET' ? null : 128 * 1024 * 1024,
  errorResponse: jsonError,
  handle: ({ tests }, { params, body }) => runTestCommand(tests!, command ?? params.command!, body),
});

/** The first path that matches wins, so specific paths come before general ones. */
export const routes: readonly Route[] = [
  // Container probes send no token.
  get('/livez', [], admin.liveness),
  get('/readyz', [], admin.readiness),
  get('/healthz', [], admin.containerHealth),
  get('/syncz', [], admin.syncState),
  {
    ...get('/metrics', ['admin-token'], (context) =>
      admin.prepareMetrics(context).then(() => admin.metrics(context)),
    ),
    listing: 'metrics',
  },
  get('/version', ['admin-token'], admin.versionInfo),
  get('/', ['admin-token'], admin.index),
  // Commands that change nothing also take GET.
  ...['time', 'faults', 'snapshots'].flatMap((command) =>
    (['GET', 'POST'] as const).map((method) => testRoute(method, `/test/${command}`, command)),
  ),
  testRoute('POST', '/test/*command'),
  get('*path', ['admin-token'], (_context, { params }) => admin.notFound(params.path!)),
];

/** With an `error`, the route's permissions still come first: an unauthorized client learns nothing else. */
export type RouteMatch = Match<Route>;

/**
 * Finds the first path of the table that matches, and among its routes the one for the method.
 *
 * @param target  The request target, with or without a query.
 * @returns null if no path matches.
 */
export function matchRoute(
  table: Readonly<RouteTable<Route>>,
  method: string,
  target: string,
): RouteMatch | null {
  return table.match(method, target.split('?', 1)[0]!);
}
