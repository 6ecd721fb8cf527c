/** Connections that serve one purpose each. They accept any certificate of the broker: the test compares it. */
import { once } from 'node:events';
import { connect as connectPlainly } from 'node:net';
import { type ConnectionOptions, connect } from 'node:tls';
import {
  decode,
  decodeResponseHeader,
  encodeRequest,
  type Fields,
  type InputOf,
  type Message,
  responseHeaderVersion,
  type ValueOf,
} from '../../../protocol';

const host = '127.0.0.1';
const TIMEOUT_MS = 60_000;

/** Subject and fingerprint. */
export async function servedCertificate(port: number): Promise<string> {
  const socket = connect({ host, port, rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { fingerprint, subject } = socket.getPeerCertificate();
    return `${subject.CN} ${fingerprint}`;
  } finally {
    socket.destroy();
  }
}

/** null: the broker has closed the connection. */
export function sendOnce<Request extends Fields, Response extends Fields>(
  { port, tls }: { readonly port: number; readonly tls?: ConnectionOptions },
  request: Message<Request>,
  response: Message<Response>,
  version: number,
  body: InputOf<Message<Request>>,
): Promise<ValueOf<Message<Response>> | null> {
  const socket =
    tls === undefined
      ? connectPlainly(port, host)
      : connect({ host, port, rejectUnauthorized: false, ...tls });
  socket.write(Buffer.concat(encodeRequest(request, version, { correlationId: 1, clientId: 'tls' }, body)));
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < 4 || received.length < 4 + received.readInt32BE(0)) return;
      const frame = received.subarray(4);
      const { bodyOffset } = decodeResponseHeader(frame, responseHeaderVersion(response, version));
      resolve(decode(response, version, frame, bodyOffset));
      socket.destroy();
    });
    socket.setTimeout(TIMEOUT_MS, () => reject(new Error(`No response to ${request.name}`)));
    socket.on('error', () => {}).on('close', () => resolve(null));
  });
}
