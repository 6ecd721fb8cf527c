/** Opens an HTTP port. */
import { promises } from 'node:dns';
import type { Server } from 'node:http';
import { addressText } from '../../protocol';
import { isBug } from '../base/is-bug';
import { LOCALHOST_ADDRESSES } from '../base/loopback';
import { checkNotShadowed } from '../host/node/shadowed-port';

interface Address {
  /** Empty for all addresses of the machine. */
  readonly host: string;
  readonly port: number;
}

/** The message has the address; `code` is that of the operating system. */
export class AdminListenError extends Error {
  override readonly name = 'AdminListenError';

  constructor(
    readonly code: string,
    { host, port }: Address,
    reason: string,
    portName = 'admin',
  ) {
    const address = host === '' ? `*:${port}` : addressText({ host, port });
    super(
      code === 'EADDRINUSE'
        ? `Port in use: cannot listen on ${address} (${portName})`
        : `Cannot listen on ${address} (${portName}): ${reason}`,
    );
  }
}

export const portOf = (server: Server): number => (server.address() as { readonly port: number }).port;

const PORT_ATTEMPTS = 5;

/**
 * Opens a server on each address of the host, all with the same port: `localhost` may have one for IPv4 and
 * one for IPv6. An address that this machine lacks is skipped if another one can be bound.
 *
 * @throws AdminListenError
 */
export async function listenAtAll(
  at: Address,
  create: () => Server,
  portName = 'admin',
  attempt = 1,
): Promise<readonly Server[]> {
  const failed = (error: NodeJS.ErrnoException): NodeJS.ErrnoException =>
    isBug(error) ? error : new AdminListenError(error.code!, at, error.message, portName);
  const addresses =
    at.host === '' ? [undefined] : await addressesOf(at.host).catch((error) => Promise.reject(failed(error)));
  const servers: Server[] = [];
  let missing: NodeJS.ErrnoException | null = null;
  for (const host of addresses) {
    const port = servers.length === 0 ? at.port : portOf(servers[0]!);
    try {
      servers.push(await listen(create(), host === undefined ? { port } : { host, port }));
    } catch (error) {
      missing = failed(error as NodeJS.ErrnoException);
      if (missing.code === 'EADDRNOTAVAIL' || missing.code === 'EAFNOSUPPORT') continue;
      for (const server of servers) server.close();
      // The free port of one address may be in use at the next.
      if (at.port === 0 && missing.code === 'EADDRINUSE' && attempt < PORT_ATTEMPTS)
        return listenAtAll(at, create, portName, attempt + 1);
      throw missing;
    }
  }
  if (servers.length === 0) throw missing!;
  return servers;
}

async function addressesOf(host: string): Promise<readonly string[]> {
  if (host === 'localhost') return LOCALHOST_ADDRESSES;
  // Saves loading the resolver.
  if (/^\d+(?:\.\d+){3}$/.test(host)) return [host];
  const found = await promises.lookup(host, { all: true });
  return [...new Set(found.map(({ address }) => address))];
}

function listen(server: Server, at: { readonly host?: string; readonly port: number }): Promise<Server> {
  return new Promise((resolve, reject) => {
    checkNotShadowed({ address: at.host, port: at.port }, (error) => {
      if (error !== null) return reject(error);
      server.once('error', reject);
      server.listen(at, () => {
        server.off('error', reject);
        resolve(server);
      });
    });
  });
}
