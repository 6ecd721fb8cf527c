/** The admin port: an HTTP server for the routes of `router.ts`. */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import type { RunningBroker } from '../../broker/broker';
import type { BrokerConfig } from '../../config/broker-config';
import { hostPolicyOf } from '../../http/host-check';
import { listenAtAll, portOf } from '../../http/listen';
import { nextTurn } from '../../http/next-turn';
import type { HttpResponse } from '../../http/response';
import type { Logger } from '../../telemetry/logger';
import { type AccessPolicy, adminTokenOf, checkPermissions } from './auth';
import { clientFor } from './client';
import { type ConsoleServer, consolePolicyOf } from './console-policy';
import { ProcessWatch } from './metrics/process-metrics';
import { matchRoute, type RouteContext, type RouteMatch, routes } from './router';
import type { TestEndpoint } from './test-controls';

export interface AdminServer {
  readonly host: string;
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

/** Each connection may hold one response in memory. */
const CONNECTIONS_MAX = 64;

const TOO_LARGE = 413;

export interface AdminOptions {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** null without --test-controls. */
  readonly tests: TestEndpoint | null;
  /** Called at the first request for the console. Without it the port has none. */
  readonly loadConsole?: LoadConsole;
}

export interface ConsoleContext
  extends Pick<RouteContext, 'brokers' | 'tests'>,
    Pick<AccessPolicy, 'hosts' | 'token'> {
  readonly logger: Logger;
}

export type LoadConsole = (context: ConsoleContext) => Promise<ConsoleServer>;

/** On demand, because a broker may have no HTTP port. */
export const loadHttp = (): typeof import('node:http') => require('node:http');

/**
 * @param brokers  The brokers of this process; empty until they serve. Health and most metrics are the first one's.
 * @throws AdminListenError
 */
export async function startAdmin(
  at: { readonly host: string; readonly port: number },
  brokers: () => readonly RunningBroker[],
  { config, loadConsole, logger, tests }: AdminOptions,
): Promise<AdminServer> {
  const { createServer } = loadHttp();
  const context: RouteContext & AccessPolicy = {
    brokers,
    process: new ProcessWatch(),
    tests,
    token: adminTokenOf(config),
    hosts: hostPolicyOf(config),
    clientFor(caller, options) {
      const [broker] = brokers();
      return broker === undefined ? null : clientFor(broker, caller, options);
    },
  };
  let loading: Promise<ConsoleServer> | null = null;
  const listener = (request: IncomingMessage, response: ServerResponse): void => {
    if (loadConsole === undefined || !isForConsole(request, brokers()))
      return void serve(context, logger, request, response);
    loading ??= loadConsole({ ...context, logger });
    loading
      .then((loaded) => loaded.serve(request, response))
      .catch((error: Error) => {
        logger.error({ error: error.stack }, 'The console failed');
        response.destroy();
      });
  };
  const servers = await listenAtAll(at, () => {
    const server = createServer(listener);
    server.maxConnections = CONNECTIONS_MAX;
    server.requestTimeout = 10_000;
    return server;
  });
  return {
    host: at.host === '' ? 'localhost' : at.host,
    port: portOf(servers[0]!),
    close: async () => {
      context.process.stop();
      await Promise.all(servers.map(close));
    },
  };
}

/** `/` is the page for a browser, and stays the list of paths for other clients. */
function isForConsole(
  { headers, method, url = '' }: IncomingMessage,
  [broker]: readonly RunningBroker[],
): boolean {
  if (url.startsWith('/console/')) return true;
  const isPage =
    method === 'GET' && /^\/(?:\?|$)/.test(url) && headers.accept?.includes('text/html') === true;
  return isPage && (broker === undefined || consolePolicyOf(broker.services).isOn);
}

function close(server: Server): Promise<void> {
  return new Promise((closed) => {
    server.close(() => closed());
    server.closeAllConnections();
  });
}

/** Never rejects: an exception ends only this request. */
async function serve(
  context: RouteContext & AccessPolicy,
  logger: Logger,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // The last route matches every path.
  const match = matchRoute(routes, request.method ?? '', request.url ?? '/')!;
  try {
    await send(await dispatch(context, match, request), request, response);
  } catch (error) {
    // The client disconnected while it was sending.
    if (error === request.errored) return void response.destroy();
    const { method, path } = match.route;
    const stack = (error as Error | undefined)?.stack ?? String(error);
    logger.error({ error: stack }, `The handler of ${method} ${path} on the admin port failed`);
    if (response.headersSent) return void response.destroy();
    const message = `internal error: ${(error as Error | undefined)?.message}`;
    await send(match.route.errorResponse({ status: 500, message }), request, response);
  }
}

/** The one place that checks permissions and reads bodies. No body is read before the permissions are granted. */
async function dispatch(
  context: RouteContext & AccessPolicy,
  match: RouteMatch,
  request: IncomingMessage,
): Promise<HttpResponse> {
  const { route } = match;
  const requester = { headers: request.headers, remoteAddress: request.socket.remoteAddress ?? '' };
  const denial = checkPermissions(route.permissions, requester, context);
  if (denial !== null) return denial;
  if (match.error !== null) return route.errorResponse(match.error);
  const limit = route.bodySizeBytesMax;
  const body = limit === null ? Buffer.alloc(0) : await readBody(request, limit);
  if (body === null) return route.errorResponse({ status: TOO_LARGE, message: `more than ${limit} bytes` });
  return route.handle(context, { params: match.params, body });
}

/** null as soon as the body is known to exceed the limit. */
async function readBody(request: IncomingMessage, sizeBytesMax: number): Promise<Buffer | null> {
  if (Number(request.headers['content-length']) > sizeBytesMax) return null;
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > sizeBytesMax) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

async function send(
  { status, headers, body }: HttpResponse,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // Discards a body that was not read.
  request.resume();
  if (status === TOO_LARGE) {
    // The whole response goes out now. Ending it could reset the connection of a client that is still sending.
    const text = [...body].join('');
    response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(text) }).write(text);
    if (request.readableEnded) response.end();
    else request.once('end', () => response.end());
    return;
  }
  // The head is not written before the first piece, so that a body that throws at once can still become a 500.
  response.statusCode = status;
  for (const name of response.getHeaderNames()) response.removeHeader(name);
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  if (request.method !== 'HEAD') await sendPieces(body, response);
  if (!response.headersSent) response.writeHead(status);
  response.end();
}

/**
 * Sends `body` one piece per turn of the event loop, so that Kafka requests are served in between. The
 * next piece is produced when the stream has accepted the previous one. Stops early if the reader disconnects.
 */
export async function sendPieces(body: Iterable<string>, response: Writable): Promise<void> {
  for (const piece of body) {
    if (response.destroyed) return;
    if (!response.write(piece)) await drainedOrClosed(response);
    // The stream may drain within the same turn.
    await nextTurn();
  }
}

function drainedOrClosed(response: Writable): Promise<void> {
  return new Promise((done) => {
    const settle = (): void => {
      response.off('drain', settle);
      response.off('close', settle);
      done();
    };
    response.once('drain', settle);
    response.once('close', settle);
  });
}
