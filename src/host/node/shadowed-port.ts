/**
 * macOS and Windows let a listener on all interfaces share its port with another program's listener on a single address.
 * That program then gets the connections to `localhost`, which the broker announces. Linux refuses the second listener.
 */
import { createServer } from 'node:net';

const NARROWER: Readonly<Record<string, readonly string[]>> = {
  '0.0.0.0': ['127.0.0.1'],
  '::': ['127.0.0.1', '::1', '0.0.0.0'],
};

/**
 * Binds each address that would take precedence for a moment, and reports EADDRINUSE if one is taken.
 *
 * @param address  undefined for all interfaces.
 */
export function checkNotShadowed(
  { address = '::', port }: { readonly address: string | undefined; readonly port: number },
  done: (error: Error | null) => void,
  platform: NodeJS.Platform = process.platform,
): void {
  const hosts = platform === 'linux' || port === 0 ? [] : (NARROWER[address] ?? []);
  const probe = (at: number): void => {
    if (at === hosts.length) return done(null);
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? done(error) : probe(at + 1),
    );
    server.listen({ host: hosts[at], port, exclusive: true }, () => server.close(() => probe(at + 1)));
  };
  probe(0);
}
