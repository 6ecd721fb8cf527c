/**
 * macOS and Windows let a listener on all interfaces share its port with another program's listener on a single address, and
 * the latter gets the connections. The clients of one address would then be split between two brokers. Linux refuses the
 * second listener, whichever comes first.
 */
import { connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback } from '../../base/loopback';

type Probe = (host: string, port: number, done: (isUsed: boolean) => void) => void;

/** A loopback address that exists accepts or refuses at once. macOS has only 127.0.0.1, and drops packets for the others. */
const CONNECT_MS_MAX = 1_000;

/** Unlike a listener on all interfaces, this makes no firewall ask the user. */
const probeByConnecting: Probe = (host, port, done) => {
  const socket = connect({ host, port, timeout: CONNECT_MS_MAX }, () => {
    // A socket whose own port happens to be this one connects to itself.
    const isUsed = socket.localPort !== port;
    socket.destroy();
    done(isUsed);
  });
  socket.once('timeout', () => socket.destroy(new Error('no response')));
  socket.once('error', () => done(false));
};

/** Finds only a listener on this very address. A connection could hang, as to the address of a VPN. */
const probeByBinding: Probe = (host, port, done) => {
  const server = createServer((socket) => socket.destroy());
  server.once('error', (error: NodeJS.ErrnoException) => done(error.code === 'EADDRINUSE'));
  server.listen({ host, port, exclusive: true }, () => server.close(() => done(false)));
};

/** The addresses at which another program would share clients with a listener on this one. */
function overlapping(address: string): readonly string[] {
  if (isLoopback(address)) return [address];
  if (address !== '::' && address !== '0.0.0.0') return address.includes(':') ? ['::'] : ['::', '0.0.0.0'];
  return Object.values(networkInterfaces())
    .flatMap((ofInterface) => ofInterface ?? [])
    .filter(({ family }) => address === '::' || family === 'IPv4')
    .map((one) => one.address)
    .sort((left, right) => Number(isLoopback(right)) - Number(isLoopback(left)));
}

/**
 * Reports EADDRINUSE if Linux would.
 *
 * @param address  undefined for all interfaces.
 */
export function checkNotShadowed(
  { address = '::', port }: { readonly address: string | undefined; readonly port: number },
  done: (error: Error | null) => void,
  platform: NodeJS.Platform = process.platform,
): void {
  const hosts = platform === 'linux' || port === 0 ? [] : overlapping(address);
  const probeFrom = (at: number): void => {
    const host = hosts[at];
    if (host === undefined) return done(null);
    (isLoopback(host) ? probeByConnecting : probeByBinding)(host, port, (isUsed) => {
      if (!isUsed) return probeFrom(at + 1);
      const error = new Error(`listen EADDRINUSE: another program serves ${host} on port ${port}`);
      done(Object.assign(error, { code: 'EADDRINUSE' }));
    });
  };
  probeFrom(0);
}
