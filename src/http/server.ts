/** The admin port: an HTTP server for health checks and metrics. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import type { RunningBroker } from '../broker/broker';
import { type AdminSource, answerOf, prepareMetrics } from './admin';
import { mayRead } from './auth';
import { listenAtAll, portOf } from './listen';
import { ProcessWatch } from './metrics/process-metrics';
import { answerTest, isTestPath, type TestDoor } from './test-controls';

export interface AdminServer {
  readonly host: string;
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

/** Each connection may hold one answer in memory. */
const CONNECTIONS_MAX = 64;

/**
 * @param brokers  All of this process, [] until they serve. Health and most metrics are those of the first.
 * @param tests    null: the broker is not under test.
 * @param token    Wanted by all but probes; null: none is.
 * @throws AdminListenError
 */
export async function startAdmin(
  at: { readonly host: string; readonly port: number },
  brokers: () => readonly RunningBroker[],
  tests: TestDoor | null = null,
  token: string | null = null,
): Promise<AdminServer> {
  // Loaded only if the admin port is enabled.
  const { createServer } = require('node:http') as typeof import('node:http');
  const source: AdminSource = { brokers, process: new ProcessWatch() };
  const servers = await listenAtAll(at, () => {
    const server = createServer((request, response) => {
      // Fails if the client disconnects during the answer.
      answer(source, tests, token, request, response).catch(() => response.destroy());
    });
    server.maxConnections = CONNECTIONS_MAX;
    server.requestTimeout = 10_000;
    return server;
  });
  return {
    host: at.host === '' ? 'localhost' : at.host,
    port: portOf(servers[0]!),
    close: async () => {
      source.process.stop();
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

async function answer(
  source: AdminSource,
  tests: TestDoor | null,
  token: string | null,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = (request.url ?? '/').replace(/\?.*$/s, '');
  // Orders of tests have rules of their own.
  if (isTestPath(path)) return answerTest(tests, path, request, response);
  if (!mayRead(path, request.headers.authorization, token)) {
    response.writeHead(401, { 'www-authenticate': 'Bearer' }).end('admin.token is missing or wrong\n');
    return;
  }
  request.resume();
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.writeHead(405, { allow: 'GET, HEAD' }).end();
    return;
  }
  if (path === '/metrics') await prepareMetrics(source);
  const { status, contentType, body } = answerOf(path, source);
  response.writeHead(status, { 'content-type': contentType, 'cache-control': 'no-store' });
  if (request.method === 'HEAD') {
    response.end();
    return;
  }
  await sendPieces(body, response);
  response.end();
}

/**
 * Sends `body` one piece per turn of the event loop, so that requests of clients are served in between. The
 * next piece is made when the reader has taken the last one. Ends early if the reader disconnects.
 */
export async function sendPieces(body: Iterable<string>, response: Writable): Promise<void> {
  for (const piece of body) {
    if (response.destroyed) return;
    if (!response.write(piece)) await roomOrEnd(response);
    // The stream may have room within the same turn.
    await nextTurn();
  }
}

function nextTurn(): Promise<void> {
  return new Promise((turn) => setImmediate(turn));
}

function roomOrEnd(response: Writable): Promise<void> {
  return new Promise((done) => {
    const over = (): void => {
      response.off('drain', over);
      response.off('close', over);
      done();
    };
    response.once('drain', over);
    response.once('close', over);
  });
}
