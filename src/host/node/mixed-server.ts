/** A server that accepts both TLS and plaintext clients on one port, and tells them apart by the first byte. */
import { createServer, type Server, type Socket } from 'node:net';
import type { TlsOptions } from 'node:tls';
import type { TlsSettings } from '../host';
import { createSecureServer, type Handshake, type SecureServer } from './secure-server';

/** Record type of a TLS hello. The size prefix of a Kafka request starts with 0 up to 256 MiB. */
const TLS_HANDSHAKE = 0x16;

/** @param accept  As for `createSecureServer`. A plaintext connection completes its handshake with the raw socket. */
export function createMixedServer(
  settings: TlsSettings,
  sockets: Pick<TlsOptions, 'handshakeTimeout'>,
  accept: (socket: Socket) => Handshake | null,
  nowMs: () => number,
): { readonly server: Server } & Pick<SecureServer, 'replace'> {
  const accepted = new WeakMap<Socket, Handshake>();
  const secure = createSecureServer(settings, sockets, (socket) => accepted.get(socket) ?? null, nowMs);
  const server = createServer((socket) => {
    const handshake = accept(socket);
    if (handshake === null) {
      socket.destroy();
      return;
    }
    const failed = (): void => handshake.failed(null);
    socket.once('close', failed);
    socket.on('error', () => {});
    socket.once('data', (first: Buffer) => {
      socket.off('close', failed);
      socket.pause();
      socket.unshift(first);
      if (first[0] !== TLS_HANDSHAKE) {
        handshake.done(socket);
        return;
      }
      accepted.set(socket, handshake);
      secure.server.emit('connection', socket);
    });
  });
  return { server, replace: secure.replace };
}
