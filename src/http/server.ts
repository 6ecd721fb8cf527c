/** The admin port: an HTTP server for the routes of `router.ts`. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import type { RunningBroker } from '../broker/broker';
import { type AccessPolicy, checkPermissions } from './auth';
import { clientFor } from './client';
import { listenAtAll, portOf } from './listen';
import { ProcessWatch } from './metrics/process-metrics';
import type { HttpResponse } from './response';
import { matchRoute, type RouteContext, routes } from './router';
import type { TestEndpoint } from './test-controls';

export interface AdminServer {
  readonly host: string;
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

/** Each connection may hold one response in memory. */
const CONNECTIONS_MAX = 64;

/**
 * @param brokers  The brokers of this process; empty until they serve. Health and most metrics are the first one's.
 * @param tests    null without --test-controls.
 * @param token    The value of admin.token; null if it is not set.
 * @throws AdminListenError
 */
export async function startAdmin(
  at: { readonly host: string; readonly port: number },
  brokers: () => readonly RunningBroker[],
  tests: TestEndpoint | null = null,
  token: string | null = null,
): Promise<AdminServer> {
  // Loaded only if the admin port is enabled.
  const { createServer } = require('node:http') as typeof import('node:http');
  const context: RouteContext & AccessPolicy = {
    brokers,
    process: new ProcessWatch(),
    tests,
    token,
    clientFor(caller, options) {
      const [broker] = brokers();
      return broker === undefined ? null : clientFor(broker, caller, options);
    },
  };
  const servers = await listenAtAll(at, () => {
    const server = createServer((request, response) => {
      // A client that disconnects, or a handler that throws, ends only this connection.
      dispatch(context, request)
        .then((result) => send(result, request, response))
        .catch(() => response.destroy());
    });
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

function close(server: Server): Promise<void> {
  return new Promise((closed) => {
    server.close(() => closed());
    server.closeAllConnections();
  });
}

/** The one place that checks permissions and reads bodies. No body is read before the permissions are granted. */
async function dispatch(
  context: RouteContext & AccessPolicy,
  request: IncomingMessage,
): Promise<HttpResponse> {
  // The last route matches every path.
  const match = matchRoute(routes, request.method ?? '', request.url ?? '/')!;
  const { route } = match;
  const requester = { headers: request.headers, remoteAddress: request.socket.remoteAddress ?? '' };
  const denial = checkPermissions(route.permissions, requester, context);
  if (denial !== null) return denial;
  if (match.error !== null) return route.errorResponse(match.error);
  const limit = route.bodySizeBytesMax;
  const body = limit === null ? Buffer.alloc(0) : await readBody(request, limit);
  if (body === null) return route.errorResponse({ status: 413, message: `more than ${limit} bytes` });
  return route.handle(context, { params: match.params, body });
}

/** null if the body exceeds the limit. The rest is then discarded, so that the client gets to read the response. */
async function readBody(request: IncomingMessage, sizeBytesMax: number): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes <= sizeBytesMax) chunks.push(chunk);
    else chunks.length = 0;
  }
  return sizeBytes > sizeBytesMax ? null : Buffer.concat(chunks);
}

async function send(
  { status, headers, body }: HttpResponse,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // Discards a body that was not read.
  request.resume();
  response.writeHead(status, headers);
  if (request.method !== 'HEAD') await sendPieces(body, response);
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

function nextTurn(): Promise<void> {
  return new Promise((turn) => setImmediate(turn));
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
