import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { listenAtAll } from '../../../src/http/listen';

let servers: readonly Server[] = [];
afterEach(() => {
  for (const server of servers) server.close();
  servers = [];
});

const reach = (host: string, port: number): Promise<string> =>
  new Promise((resolve) => {
    const socket = connect({ host, port }, () => {
      socket.destroy();
      resolve('reached');
    });
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code!));
  });

// Health checks resolve `localhost` to either family.
test('localhost is served in both families, with one port', async () => {
  servers = await listenAtAll({ host: 'localhost', port: 0 }, () => createServer());
  const { port } = servers[0]!.address() as AddressInfo;
  expect(await reach('127.0.0.1', port)).toBe('reached');
  // A machine may lack IPv6.
  expect(await reach('::1', port)).toMatch(/^(?:reached|EADDRNOTAVAIL|EAFNOSUPPORT|ENETUNREACH)$/);
});
