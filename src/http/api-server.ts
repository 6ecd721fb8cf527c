/** Serves an HTTP port within its limits on connections, requests and memory. */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { type DescriptorShare, fixedShare } from '../base/descriptor-ledger';
import { KernelBuffers } from '../host/node/kernel-buffers';
import type { Logger } from '../telemetry/logger';
import type { Api, ApiResponse, CachedResponse } from './api';
import { Exchange, hasBody } from './api-exchange';
import { Connections } from './connections';
import { Deliveries } from './delivery';
import { RejectedRequestError } from './errors';
import { listenAtAll, portOf } from './listen';
import type { HttpMemory } from './memory';
import { Shares } from './shares';

export type ApiListener<Client> = (
  request: IncomingMessage,
  response: ServerResponse,
  client: Client,
) => void;

export interface ApiLimits {
  /** In progress; see `Shares`. A request whose client has disconnected counts until its handler ends. */
  readonly requestsMax: number;
  /** For receiving a body that is read whole. */
  readonly bodyTimeoutMs: number;
  /** A connection without traffic is closed after this time, also during a request. */
  readonly idleTimeoutMs: number;
}

export interface ApiServerOptions<Client> {
  /** Names the port in errors and logs. */
  readonly name: string;
  /** An empty host stands for all addresses. */
  readonly at: { readonly host: string; readonly port: number };
  readonly api: Api<Client>;
  readonly logger: Pick<Logger, 'error'>;
  /** Returns a server that calls the listener for each request that it has authenticated. */
  createServer(listener: ApiListener<Client>): Server;
  memory(): HttpMemory;
  /** Whose share the request uses. null: it is a probe, which is always served. */
  principalOf(client: Client, request: IncomingMessage): string | null;
  /** What the kernel may buffer for all connections of the port. By default the system decides. */
  readonly socketBuffersBytes?: number;
  readonly limits?: Partial<ApiLimits>;
  /** The descriptors that the port may take. Few of them also lower the limit on requests. */
  readonly descriptors?: DescriptorShare;
}

export interface ApiServer {
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

const REQUESTS_MAX = 2048;
/** What a request holds without a reservation: its headers, a chunk of its body, and its objects. */
const REQUEST_BYTES = 52 * 1024;
/** More than the requests with their reserve, so that some connections are always idle. */
const CONNECTIONS_PER_REQUEST = 1.5;

const limitsOf = (memory: HttpMemory): ApiLimits => ({
  requestsMax: Math.min(Math.floor(memory.requestBytesMax() / REQUEST_BYTES), REQUESTS_MAX),
  bodyTimeoutMs: 60_000,
  idleTimeoutMs: 360_000,
});

/** Above the 60 s of common load balancers, so that they close an idle connection first. */
const KEEP_ALIVE_MS = 75_000;

/** @throws AdminListenError */
export async function startApiServer<Client>(options: ApiServerOptions<Client>): Promise<ApiServer> {
  const limits = { ...limitsOf(options.memory()), ...options.limits };
  const { descriptors = fixedShare(Number.POSITIVE_INFINITY) } = options;
  const requests = new Shares(() =>
    Math.min(limits.requestsMax, Math.floor(descriptors.limit() / CONNECTIONS_PER_REQUEST)),
  );
  const connections = new Connections(() => Math.ceil(CONNECTIONS_PER_REQUEST * requests.limit()));
  const deliveries = new Deliveries();
  descriptors.track(() => connections.count);
  const admit = async (request: IncomingMessage, response: ServerResponse, client: Client): Promise<void> => {
    // Its response may have closed already, and would never release the share.
    if (request.socket.destroyed) return;
    deliveries.noteRequest(request.socket);
    const principal = options.principalOf(client, request);
    const hasShare = principal !== null && requests.maybeTake(principal);
    if (hasShare) connections.protect(request, response);
    const memory = options.memory().open(principal ?? '', () => response.destroy());
    const exchange = new Exchange(request, response, memory, limits.bodyTimeoutMs, deliveries);
    await serve(options, exchange, response, () => {
      if (hasShare || principal === null) return options.api.handle(exchange, client);
      throw new RejectedRequestError(
        503,
        `The limit of ${requests.limit()} requests in progress is reached; retry later`,
      );
    });
    exchange.whenClosed(() => {
      memory.close();
      if (hasShare) requests.release(principal);
    });
  };
  const sendWithOthers = cachedSender();
  const listener: ApiListener<Client> = (request, response, client) => {
    const start = (mayWait = false): void => {
      const { headers, method, url } = request;
      const cached =
        method === 'GET' && !hasBody(headers)
          ? options.api.findCached?.(url!, headers.accept, client)
          : undefined;
      if (cached === undefined) void admit(request, response, client);
      else if (mayWait) sendWithOthers(response, cached);
      else sendCached(response, cached);
    };
    // Node drops unsent responses when the client closes its side, which TLS can report with the request itself.
    if (response.socket !== null) return start(!('encrypted' in response.socket));
    // A pipelined request waits for the responses before it, so that a connection has one response in memory.
    // Node has not finished attaching the socket when it emits the event.
    response.once('socket', () => queueMicrotask(start));
  };
  const buffers = KernelBuffers.open(options.socketBuffersBytes ?? Number.POSITIVE_INFINITY);
  const create = (): Server => {
    const server = options.createServer(listener);
    connections.watch(server);
    if (buffers !== null) limitBuffers(server, buffers);
    server.keepAliveTimeout = KEEP_ALIVE_MS;
    server.timeout = limits.idleTimeoutMs;
    // A streamed body may last for ever. Other bodies have `bodyTimeoutMs`, and headers Node's `headersTimeout`.
    server.requestTimeout = 0;
    return server;
  };
  const servers = await listenAtAll(options.at, create, options.name);
  return {
    port: portOf(servers[0]!),
    close: async () => void (await Promise.all(servers.map(close))),
  };
}

/** Node reads and writes for an HTTP server unseen, so every connection counts as one with bulk data. */
function limitBuffers(server: Server, buffers: KernelBuffers): void {
  server.once('listening', () => buffers.prepare(server));
  server.prependListener('connection', (socket) => {
    const limit = buffers.limit(socket);
    limit.onRead(Number.POSITIVE_INFINITY);
    limit.onWrite(Number.POSITIVE_INFINITY);
    socket.once('close', () => limit.onClosed());
  });
}

/**
 * Sends the cached responses of one turn of the event loop together. Much of a small write's cost is waking its reader,
 * which a client with several connections then needs only once.
 */
function cachedSender(): (response: ServerResponse, cached: CachedResponse) => void {
  const queue: (readonly [ServerResponse, CachedResponse])[] = [];
  const flush = (): void => {
    for (const [response, cached] of queue.splice(0)) sendCached(response, cached);
  };
  return (response, cached) => {
    if (queue.push([response, cached]) === 1) setImmediate(flush);
  };
}

function sendCached(response: ServerResponse, { bytes, headers }: CachedResponse): void {
  response.writeHead(200, headers).end(bytes, 'latin1');
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}

/** Never rejects: an exception ends only this request. */
async function serve<Client>(
  { api, logger, name }: ApiServerOptions<Client>,
  exchange: Exchange,
  response: ServerResponse,
  handle: () => ApiResponse | Promise<ApiResponse>,
): Promise<void> {
  try {
    await exchange.send(await handle());
  } catch (error) {
    const isRejection = error instanceof RejectedRequestError;
    if (!isRejection) {
      const stack = (error as Error | undefined)?.stack ?? String(error);
      const request = `${exchange.method} ${exchange.target.slice(0, 200)}`;
      logger.error({ error: stack, request }, `A request to the ${name} port failed`);
    }
    const reported = isRejection ? error : { status: 500, message: 'Internal error; see the server log' };
    if (response.headersSent) exchange.disconnect();
    else await exchange.send(api.errorResponse(reported, exchange.target)).catch(() => exchange.disconnect());
  }
}
