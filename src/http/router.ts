/** The route table of the HTTP server, and the matching of requests against it. */
import type { Cluster } from '../client/cluster';
import type { Caller } from '../security/principal';
import * as admin from './admin';
import type { Permission } from './auth';
import type { ClientOptions } from './client';
import { type HttpResponse, jsonError, type RequestError, textError } from './response';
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

export interface Route {
  /** A GET route also serves HEAD. */
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /**
   * `:name` matches one non-empty segment, which is percent-decoded. A final `*name` matches the rest of the
   * path, which is not decoded. Other segments must be equal as sent.
   */
  readonly path: string;
  /** All are required; they are checked in this order. */
  readonly permissions: readonly Permission[];
  /** null: the route takes no body, and discards one that is sent. */
  readonly bodySizeBytesMax: number | null;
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
  get('/syncz', [], admin.syncState),
  get('/metrics', ['admin-token'], (context) =>
    admin.prepareMetrics(context).then(() => admin.metrics(context)),
  ),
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
export type RouteMatch =
  | { readonly route: Route; readonly error: null; readonly params: RouteRequest['params'] }
  | { readonly route: Route; readonly error: RequestError };

/**
 * Finds the first path of the table that matches, and among its routes the one for the method.
 *
 * @param target  The request target, with or without a query.
 * @returns null if no path matches.
 */
export function matchRoute(table: readonly Route[], method: string, target: string): RouteMatch | null {
  const path = target.split('?', 1)[0]!;
  const segments = path.split('/');
  const first = table.find((route) => matchesPath(route.path.split('/'), segments));
  if (first === undefined) return null;
  const candidates = table.filter((route) => route.path === first.path);
  const route = candidates.find((candidate) => methodsOf(candidate).includes(method));
  if (route === undefined) {
    const allow = candidates.flatMap(methodsOf);
    return { route: first, error: { status: 405, message: `${path} takes ${allow.join(', ')}`, allow } };
  }
  const params = paramsOf(route.path.split('/'), segments);
  if (params === null)
    return { route, error: { status: 400, message: `${path} is not valid percent-encoded UTF-8` } };
  return { route, error: null, params };
}

const methodsOf = ({ method }: Route): readonly string[] => (method === 'GET' ? ['GET', 'HEAD'] : [method]);

function matchesPath(pattern: readonly string[], segments: readonly string[]): boolean {
  for (const [index, part] of pattern.entries()) {
    const segment = segments[index];
    if (segment === undefined) return false;
    if (part.startsWith('*')) return true;
    if (part.startsWith(':') ? segment === '' : segment !== part) return false;
  }
  return segments.length === pattern.length;
}

/** Decodes after splitting, so that `%2F` stays within its segment. null: a segment cannot be decoded. */
function paramsOf(pattern: readonly string[], segments: readonly string[]): RouteRequest['params'] | null {
  const params: Record<string, string> = {};
  for (const [index, part] of pattern.entries()) {
    if (part.startsWith('*')) params[part.slice(1)] = segments.slice(index).join('/');
    if (!part.startsWith(':')) continue;
    try {
      params[part.slice(1)] = decodeURIComponent(segments[index]!);
    } catch {
      return null;
    }
  }
  return params;
}
