/** A server whose clients begin with TLS or without, on one port: the first byte tells. */
import { createServer, type Server, type ServerOpts, type Socket } from 'node:net';
import type { TlsSettings } from '../host';
import { createSecureServer, type Handshake, type SecureServer } from './secure-server';

/** Type of the record that holds a TLS hello. Sizes of Kafka's requests begin with 0 up to 256 MiB. */
const TLS_HANDSHAKE = 0x16;

/** @param accept  As that of `createSecureServer`. The handshake is done with the socket itself if it has no TLS. */
export function createMixedServer(
  settings: TlsSettings,
  sockets: ServerOpts,
  accept: (socket: Socket) => Handshake | null,
  nowMs: () => number,
): { readonly server: Server } & Pick<SecureServer, 'replace'> {
  const accepted = new WeakMap<Socket, Handshake>();
  const secure = createSecureServer(settings, sockets, (socket) => accepted.get(socket) ?? null, nowMs);
  const server = createServer(sockets, (socket) => {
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
