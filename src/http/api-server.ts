/** The port of a public API: the schema registry or the HTTP API. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Logger } from '../telemetry/logger';
import { type Api, type CachedResponse, RejectedRequestError } from './api';
import { type ApiLimits, ApiMemory, Exchange, hasBody } from './api-exchange';
import { listenAtAll, portOf } from './listen';

export type ApiListener<Client> = (
  request: IncomingMessage,
  response: ServerResponse,
  client: Client,
) => void;

export interface ApiServerOptions<Client> {
  /** Names the port in errors and logs. */
  readonly name: string;
  /** An empty host stands for all addresses. */
  readonly at: { readonly host: string; readonly port: number };
  readonly api: Api<Client>;
  readonly logger: Pick<Logger, 'error'>;
  /** Returns a server that calls the listener for each request that it has authenticated. */
  createServer(listener: ApiListener<Client>): Server;
  readonly limits?: Partial<ApiLimits>;
}

export interface ApiServer {
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

export const defaultApiLimits: ApiLimits = {
  connectionsMax: 2048,
  requestsMax: 3072,
  bufferedBytesMax: 64 * 1024 * 1024,
  bodyTimeoutMs: 60_000,
  idleTimeoutMs: 360_000,
};

/** Above the 60 s of common load balancers, so that they close an idle connection first. */
const KEEP_ALIVE_MS = 75_000;
/** Node parses pipelined requests as fast as they arrive. */
const PIPELINED_REQUESTS_MAX = 128;

/** @throws AdminListenError */
export async function startApiServer<Client>(options: ApiServerOptions<Client>): Promise<ApiServer> {
  const limits = { ...defaultApiLimits, ...options.limits };
  const memory = new ApiMemory(limits);
  const waiting = new WeakMap<object, number>();
  const sendWithOthers = cachedSender();
  const listener: ApiListener<Client> = (request, response, client) => {
    const start = (mayWait = false): void => {
      const { headers, method, url } = request;
      const cached =
        method === 'GET' && !hasBody(headers)
          ? options.api.findCached?.(url!, headers.accept, client)
          : undefined;
      if (cached === undefined)
        void serve(options, new Exchange(request, response, memory), response, client);
      else if (mayWait) sendWithOthers(response, cached);
      else sendCached(response, cached);
    };
    // Node drops unsent responses when the client closes its side, which TLS can report with the request itself.
    if (response.socket !== null) return start(!('encrypted' in response.socket));
    // A pipelined request waits for the responses before it, so that a connection has one response in memory.
    const { socket } = request;
    const count = (waiting.get(socket) ?? 0) + 1;
    if (count > PIPELINED_REQUESTS_MAX) return void socket.destroy();
    waiting.set(socket, count);
    response.once('socket', () => {
      waiting.set(socket, waiting.get(socket)! - 1);
      // Node has not finished attaching the socket when it emits the event.
      queueMicrotask(start);
    });
  };
  const create = (): Server => {
    const server = options.createServer(listener);
    server.maxConnections = limits.connectionsMax;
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
  client: Client,
): Promise<void> {
  try {
    exchange.checkRequestCount();
    await exchange.send(await api.handle(exchange, client));
  } catch (error) {
    const isRejection = error instanceof RejectedRequestError;
    if (!isRejection) {
      const stack = (error as Error | undefined)?.stack ?? String(error);
      const request = `${exchange.method} ${exchange.target.slice(0, 200)}`;
      logger.error({ error: stack, request }, `A request to the ${name} port failed`);
    }
    const reported = isRejection ? error : { status: 500, message: 'Internal error; see the server log' };
    if (response.headersSent) exchange.disconnect();
    else await exchange.send(api.errorResponse(reported)).catch(() => exchange.disconnect());
  } finally {
    exchange.release();
  }
}
