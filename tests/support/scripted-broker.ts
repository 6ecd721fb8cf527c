/** A broker on a real socket with scripted answers, for cases that a healthy broker never produces. */
import { createServer, type Server, type Socket } from 'node:net';
import {
  apiByKey,
  decode,
  decodeRequestHeader,
  encodeResponse,
  type InputOf,
  type Message,
  peekApi,
  requestHeaderVersion,
} from '../../protocol';

/** Returns the answer. null: no answer; 'close': closes the connection. */
export type Script = (request: never, version: number) => unknown;

export interface ScriptedBroker {
  readonly port: number;
  /** `key version` of each request, in order. */
  readonly requests: string[];
  close(): Promise<void>;
}

const API_VERSIONS_KEY = 18;

/**
 * @param scripts  By API key. The default answer to ApiVersions lists all of them, with the versions of their
 *                 schemas.
 */
export async function scriptedBroker(scripts: Readonly<Record<number, Script>>): Promise<ScriptedBroker> {
  const requests: string[] = [];
  const sockets = new Set<Socket>();
  const served = {
    errorCode: 0,
    apiKeys: Object.keys(scripts).map((key) => {
      const [minVersion, maxVersion] = apiByKey(Number(key))!.request.versions;
      return { apiKey: Number(key), minVersion, maxVersion };
    }),
    throttleTimeMs: 0,
  };
  const serve = (socket: Socket, frame: Buffer): void => {
    const { apiKey, apiVersion } = peekApi(frame);
    const api = apiByKey(apiKey)!;
    const header = decodeRequestHeader(frame, requestHeaderVersion(api.request, apiVersion));
    const body = decode(api.request, apiVersion, frame, header.bodyOffset);
    requests.push(`${apiKey} ${apiVersion}`);
    const script = scripts[apiKey] ?? (apiKey === API_VERSIONS_KEY ? () => served : () => 'close');
    const response = script(body as never, apiVersion);
    if (response === null) return;
    if (response === 'close') {
      socket.destroy();
      return;
    }
    // An unsupported version of ApiVersions is answered in version 0.
    const isOld =
      apiKey === API_VERSIONS_KEY && (response as { readonly errorCode?: number }).errorCode === 35;
    const version = isOld ? 0 : apiVersion;
    const parts = encodeResponse(api.response, version, header.correlationId, response as InputOf<Message>);
    // Byte by byte at first: a reader must not depend on the sizes of reads.
    const bytes = Buffer.concat(parts);
    for (let at = 0; at < Math.min(6, bytes.length); at++) socket.write(bytes.subarray(at, at + 1));
    socket.write(bytes.subarray(6));
  };
  const server: Server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    socket.on('error', () => {});
    let rest = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
        const end = 4 + rest.readInt32BE(0);
        const frame = rest.subarray(4, end);
        rest = rest.subarray(end);
        serve(socket, frame);
      }
    });
  });
  await new Promise<void>((bound) => server.listen(0, '127.0.0.1', () => bound()));
  return {
    port: (server.address() as { readonly port: number }).port,
    requests,
    close: () =>
      new Promise((closed) => {
        for (const socket of sockets) socket.destroy();
        server.close(() => closed());
      }),
  };
}
