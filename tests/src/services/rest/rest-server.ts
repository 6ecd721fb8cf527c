/** The HTTP API of a running broker over a registry in memory, and a client for it. */
import { type ClientRequest, createServer, type IncomingMessage, request } from 'node:http';
import type { RunningBroker } from '../../../../src/broker/broker';
import { startApiServer } from '../../../../src/http/api-server';
import { HttpMemory } from '../../../../src/http/memory';
import { everyRight } from '../../../../src/security/authorizer/permissions';
import { clientFor } from '../../../../src/services/admin/client';
import { restPeersOf } from '../../../../src/services/in-broker/rest-peers';
import { restSchemasOf } from '../../../../src/services/in-broker/rest-schemas';
import type { Registry } from '../../../../src/services/registry/registry';
import { createRestApi } from '../../../../src/services/rest/api';
import { defaultRestSettings, type RestSettings } from '../../../../src/services/rest/context';
import { V2_JSON } from '../../../../src/services/rest/formats';

export interface Reply {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

type Headers = Readonly<Record<string, string>>;

export type RestServer = Awaited<ReturnType<typeof startRestServer>>;

/** The header `user` names the caller, by default `admin`. Only `admin` may use subjects that begin with `secret`. */
export async function startRestServer(
  broker: RunningBroker,
  registry: Registry,
  {
    hasPeers = true,
    requestBytesMax = 2 ** 29,
    ...settings
  }: Partial<RestSettings> & { readonly hasPeers?: boolean; readonly requestBytesMax?: number } = {},
) {
  const errors: unknown[] = [];
  const memory = new HttpMemory(() => requestBytesMax);
  const api = createRestApi({
    settings: { ...defaultRestSettings, ...settings },
    scheme: 'http',
    memory,
    permissionsOf: () => everyRight,
    clientFor: (caller, options) => clientFor(broker, caller, { ...options, takesTurns: true }),
    schemasFor({ principal }) {
      const may = (_action: string, subject: string | null) =>
        principal.name === 'admin' || !subject?.startsWith('secret');
      return restSchemasOf(registry, { may, sees: may });
    },
    peers: hasPeers && broker.peers !== null ? restPeersOf(broker.peers) : null,
    runTask: registry.runTask,
    codecs: broker.services.host.codecs,
    nowMs: Date.now,
    onError: (error) => errors.push(error),
  });
  const server = await startApiServer({
    name: 'rest',
    at: { host: '127.0.0.1', port: 0 },
    api,
    logger: { error: (fields: unknown) => void errors.push(fields) },
    memory: () => memory,
    principalOf: ({ caller }) => caller.principal.name,
    createServer: (listener) =>
      createServer((incoming, response) => {
        const principal = { type: 'User', name: String(incoming.headers.user ?? 'admin') };
        listener(incoming, response, { caller: { principal, clientAddress: '127.0.0.1' } });
      }),
  });

  /** @param line  Method and target. */
  function open(line: string, headers: Headers = {}): ClientRequest {
    const [method, path] = line.split(' ');
    const contentType = path!.startsWith('/v3') ? 'application/json' : V2_JSON;
    const all = { 'content-type': contentType, ...headers };
    return request({ host: '127.0.0.1', port: server.port, method, path, headers: all, agent: false });
  }

  /** @param body  A string or Buffer is sent as it is. */
  function send(line: string, body?: unknown, headers: Headers = {}): Promise<Reply> {
    const bytes = Buffer.isBuffer(body)
      ? body
      : Buffer.from(typeof body === 'string' ? body : (JSON.stringify(body) ?? ''));
    return new Promise((resolve, reject) => {
      const outgoing = open(line, { ...headers, 'content-length': String(bytes.length) }).on('error', reject);
      outgoing.end(bytes).on('response', (response) => {
        const chunks: Buffer[] = [];
        response.on('error', reject).on('data', (chunk) => chunks.push(chunk));
        response.on('end', () =>
          resolve({
            status: response.statusCode!,
            headers: response.headers,
            text: Buffer.concat(chunks).toString(),
          }),
        );
      });
    });
  }

  return {
    url: `http://127.0.0.1:${server.port}`,
    /** Exceptions that the server did not expect. */
    errors,
    open,
    send,
    /** The response's JSON; its status if it has no body; `STATUS CODE` for an error. */
    async call(line: string, body?: unknown, headers?: Headers) {
      const { status, text } = await send(line, body, headers);
      if (text === '') return status;
      const json = JSON.parse(text);
      return status < 400 || json.error_code === undefined ? json : `${status} ${json.error_code}`;
    },
    async close(): Promise<void> {
      await server.close();
      await api.close();
    },
  };
}
