/** TLS of Node for `host-node.ts`: settings in Node's form, and a server that reports every handshake. */
import type { ServerOpts, Socket } from 'node:net';
import type { ConnectionOptions, SecureContextOptions, Server, TLSSocket } from 'node:tls';
import type { TlsSettings } from '../host';
import { isOfTls13, opensslCiphers } from './ciphers';

/** Loaded on first use, because most brokers have no TLS. */
const tls = (): typeof import('node:tls') => require('node:tls') as typeof import('node:tls');

/** The other side has no TLS, no valid certificate, or no version or cipher in common. */
export class TlsHandshakeError extends Error {
  override readonly name = 'TlsHandshakeError';
  readonly code = 'TLS_HANDSHAKE';
}

/** Gets the outcome of one handshake: one call. */
export interface Handshake {
  done(socket: TLSSocket | Socket): void;
  /** null: the other side has gone, as health checks do that only connect. */
  failed(error: TlsHandshakeError | null): void;
}

export interface SecureServer {
  readonly server: Server;
  /** @throws */
  replace(settings: TlsSettings): void;
}

/**
 * @param accept  Called before the handshake; null refuses the connection. @throws if key and certificate do not fit.
 */
export function createSecureServer(
  settings: TlsSettings,
  sockets: ServerOpts,
  accept: (socket: Socket) => Handshake | null,
): SecureServer {
  const waiting = new Map<Socket | undefined, Handshake>();
  const take = (socket: Socket | undefined): Handshake | undefined => {
    const handshake = waiting.get(socket);
    waiting.delete(socket);
    return handshake;
  };
  const asks = settings.clientCertificates;
  const server = tls().createServer({
    ...sockets,
    ...contextOptions(settings),
    requestCert: asks !== 'none',
    rejectUnauthorized: asks === 'required',
  });
  server.on('connection', (socket: Socket) => {
    const handshake = accept(socket);
    if (handshake === null) {
      socket.destroy();
      return;
    }
    waiting.set(socket, handshake);
    // The reason may follow.
    socket.on('close', () => setImmediate(() => take(socket)?.failed(null)));
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: TLSSocket) => {
    const isGone = error.code === 'ECONNRESET' && !socket.authorizationError;
    take(below(socket))?.failed(isGone ? null : new TlsHandshakeError(reasonOf(error, socket)));
    socket.destroy();
  });
  server.on('secureConnection', (socket) => {
    const handshake = take(below(socket));
    // Without a valid certificate Node lets pass who was only requested to show one.
    const isInvalid = !socket.authorized && socket.getPeerX509Certificate() !== undefined;
    const isRefused = asks !== 'none' && (isInvalid || (asks === 'required' && !socket.authorized));
    if (isRefused) handshake?.failed(new TlsHandshakeError(reasonOf(null, socket)));
    if (isRefused || handshake === undefined) socket.destroy();
    else handshake.done(socket);
  });
  return { server, replace: (next) => server.setSecureContext(contextOptions(next)) };
}

/** Connects and shakes hands; `done` is called when both have succeeded. */
export function connectSecurely(
  settings: TlsSettings,
  at: ConnectionOptions & { readonly host: string },
  done: () => void,
): TLSSocket {
  const { host } = at;
  const options: ConnectionOptions = {
    ...at,
    ...contextOptions(settings),
    rejectUnauthorized: true,
    // TLS has no names that are addresses.
    ...(/^[\d.]+$|:/.test(host) ? {} : { servername: host }),
    ...(settings.checksHostName ? {} : { checkServerIdentity: () => undefined }),
  };
  return tls().connect(options, done);
}

/** For clients that connect by themselves, such as Node's HTTPS client. */
export const clientOptions = (settings: TlsSettings): ConnectionOptions => ({
  ...contextOptions(settings),
  ...(settings.checksHostName ? {} : { checkServerIdentity: () => undefined }),
});

function contextOptions({ own, trusted, versions, ciphers }: TlsSettings): SecureContextOptions {
  const [minVersion, highest] = versions;
  // Node leaves the suites of TLS 1.3 on if the list has none of them.
  const isOld = ciphers !== null && highest === 'TLSv1.3' && !ciphers.some(isOfTls13);
  const maxVersion = isOld ? 'TLSv1.2' : highest;
  if (isOld && minVersion === highest) throw new Error(`${highest} has none of ${ciphers.join(', ')}`);
  return {
    ...(own === null ? {} : { key: own.key, cert: own.certificates }),
    ...(trusted === null ? {} : { ca: trusted }),
    ...(ciphers === null ? {} : { ciphers: opensslCiphers(ciphers, tls().getCiphers()) }),
    minVersion,
    maxVersion,
    // As in Java, an authority in the middle of a chain may be the one that is trusted.
    allowPartialTrustChain: true,
  } as SecureContextOptions;
}

/** The accepted socket, for which Node has no public name. Without it every client would be refused. */
const below = (socket: TLSSocket): Socket | undefined => (socket as { readonly _parent?: Socket })._parent;

function reasonOf(error: Error | null, { authorizationError }: TLSSocket): string {
  // Node's types say Error; it is a code such as SELF_SIGNED_CERT_IN_CHAIN.
  if (authorizationError) return `its certificate is not accepted: ${String(authorizationError)}`;
  const { code, message, reason } = (error ?? {}) as { code?: string; message?: string; reason?: string };
  if (code === 'ERR_SSL_HTTP_REQUEST') return 'an HTTP request on a TLS listener';
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER') return 'it does not speak TLS, which this listener needs';
  return `the TLS handshake failed: ${reason ?? message ?? 'it has no valid certificate'}`;
}
