/**
 * Ports for servers whose address must be known before they listen. Prefer port 0 where that is possible.
 *
 * Listening on port 0 and closing the socket is not enough, because the port can be taken again before the
 * server binds it, or while the server restarts. So:
 * - Ports lie outside the ephemeral range, which the kernel uses for port 0 and for outgoing connections.
 * - A TCP port is claimed by binding the UDP port of the same number. Only one process can do that, it does
 *   not obstruct the TCP listener, and the kernel releases it however the process ends.
 * - A trial bind skips ports on which another program listens.
 */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { existsSync, readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** Lower ports are left to well-known services, and to the defaults 9092 and 9644. */
const LOWEST_PORT = 12_000;
const HIGHEST_PORT = 65_535;
const LINUX_RANGE_FILE = '/proc/sys/net/ipv4/ip_local_port_range';

/** Without Linux's file, a range that includes the defaults of macOS and Windows. */
export function ephemeralRange(): PortRange {
  if (!existsSync(LINUX_RANGE_FILE)) return { first: 32_768, last: HIGHEST_PORT };
  const [first, last] = readFileSync(LINUX_RANGE_FILE, 'utf8').trim().split(/\s+/).map(Number);
  return { first: first!, last: last! };
}

const sizeOf = ({ first, last }: PortRange): number => last - first + 1;

/** The larger side of the ephemeral range. If that leaves too few ports, only the claims protect them. */
function defaultRange(): PortRange {
  const ephemeral = ephemeralRange();
  const below = { first: LOWEST_PORT, last: ephemeral.first - 1 };
  const above = { first: ephemeral.last + 1, last: HIGHEST_PORT };
  const larger = sizeOf(below) > sizeOf(above) ? below : above;
  return sizeOf(larger) >= 2_000 ? larger : { first: LOWEST_PORT, last: HIGHEST_PORT };
}

/** Returns `count` consecutive ports, which are reserved for this process until it exits. */
export async function freePorts(count: number, range: PortRange = defaultRange()): Promise<number[]> {
  const candidates = sizeOf(range) - count + 1;
  // A random start makes it unlikely that a port is reused while clients of its last server still retry.
  const offset = candidates > 0 ? randomInt(candidates) : 0;
  for (let attempt = 0; attempt < candidates; attempt++) {
    const first = range.first + ((offset + attempt) % candidates);
    const ports = Array.from({ length: count }, (_, index) => first + index);
    if (await claimAll(ports)) return ports;
  }
  throw new Error(`no ${count} consecutive ports are free between ${range.first} and ${range.last}`);
}

export async function freePort(): Promise<number> {
  return (await freePorts(1))[0]!;
}

async function claimAll(ports: readonly number[]): Promise<boolean> {
  const claims: Socket[] = [];
  for (const port of ports) {
    const socket = createSocket('udp4').unref();
    claims.push(socket);
    // BSD allows a wildcard listener beside one on a specific address, so both are tried.
    if ((await bind(socket, port)) && (await canListen(port, '127.0.0.1')) && (await canListen(port)))
      continue;
    await Promise.all(claims.map((claim) => new Promise<void>((resolve) => claim.close(resolve))));
    return false;
  }
  return true;
}

const isTaken = ({ code }: NodeJS.ErrnoException): boolean => code === 'EADDRINUSE' || code === 'EACCES';

function bind(socket: Socket, port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    socket.once('error', (error) => (isTaken(error) ? resolve(false) : reject(error)));
    socket.bind({ port, address: '127.0.0.1', exclusive: true }, () => resolve(true));
  });
}

function canListen(port: number, host?: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error) => (isTaken(error) ? resolve(false) : reject(error)));
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/** Whether a server accepts connections on this loopback port. */
export function canConnect(port: number, host = '127.0.0.1'): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host });
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
