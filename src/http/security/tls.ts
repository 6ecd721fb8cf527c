/** HTTPS with the TLS of the Kafka listeners: the same checks of client certificates, and the same reloading. */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { createSecureServer, type Handshake } from '../../host/node/secure-server';
import type { CurrentTls } from '../../security/tls/trial';

const HANDSHAKE_TIMEOUT_MS = 10_000;

export interface TlsEvents {
  /** @param certificate  The client's verified certificate (DER), if it has presented one. */
  secured(socket: Socket, certificate: Buffer | null): void;
  failed(clientAddress: string, reason: string): void;
  nowMs(): number;
}

/** Makes `server` complete a TLS handshake on each connection before it reads requests from it. */
export function requireTls(server: Server, tls: CurrentTls, events: TlsEvents): void {
  const readRequests = server.listeners('connection') as ((socket: Socket) => void)[];
  const shakingHands = new Set<Socket>();
  const accept = (raw: Socket): Handshake => {
    const clientAddress = raw.remoteAddress ?? '';
    shakingHands.add(raw);
    return {
      done(socket) {
        shakingHands.delete(raw);
        const certificate = 'getPeerX509Certificate' in socket ? socket.getPeerX509Certificate() : undefined;
        events.secured(socket, certificate?.raw ?? null);
        for (const listener of readRequests) listener.call(server, socket);
      },
      failed(error) {
        shakingHands.delete(raw);
        if (error !== null) events.failed(clientAddress, error.message);
      },
    };
  };
  let { settings } = tls;
  const sockets = { handshakeTimeout: HANDSHAKE_TIMEOUT_MS };
  const secure = createSecureServer(settings, sockets, accept, events.nowMs);
  server.removeAllListeners('connection').on('connection', (raw: Socket) => {
    if (tls.settings !== settings) {
      settings = tls.settings;
      secure.replace(settings);
    }
    secure.server.emit('connection', raw);
  });
  // Node's HTTP server does not know a connection before its handshake, but `close` waits for it.
  const closeAllConnections = server.closeAllConnections.bind(server);
  server.closeAllConnections = () => {
    for (const raw of shakingHands) raw.destroy();
    closeAllConnections();
  };
}
