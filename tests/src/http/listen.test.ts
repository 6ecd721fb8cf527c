import { lookup } from 'node:dns/promises';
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
test('every address of a name is served, with one port', async () => {
  servers = await listenAtAll({ host: 'localhost', port: 0 }, () => createServer());
  const { port } = servers[0]!.address() as AddressInfo;
  const addresses = await lookup('localhost', { all: true });
  expect(addresses.length).toBeGreaterThan(0);
  // A machine may name an address that it does not have.
  for (const { address } of addresses)
    expect(await reach(address, port)).toMatch(/^(reached|EADDRNOTAVAIL)$/);
});

test('an address that this machine lacks is an error', async () => {
  const at = { host: '192.0.2.1', port: 0 };
  await expect(listenAtAll(at, () => createServer())).rejects.toMatchObject({
    code: 'EADDRNOTAVAIL',
    message: expect.stringMatching(/^Cannot listen on 192\.0\.2\.1:0 \(admin\): /),
  });
});

test('a bug keeps its stack instead of being reported as a problem of the port', async () => {
  const bug = new TypeError('undefined is not a function');
  const create = (): Server => {
    throw bug;
  };
  await expect(listenAtAll({ host: '127.0.0.1', port: 0 }, create)).rejects.toBe(bug);
});
