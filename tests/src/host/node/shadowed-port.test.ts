import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { networkInterfaces } from 'node:os';
import { checkNotShadowed } from '../../../../src/host/node/shadowed-port';
import { isLinux, testIf } from '../../../support/platform';

const check = (address: string | undefined, port: number, platform: NodeJS.Platform) =>
  new Promise((resolve) =>
    checkNotShadowed(
      { address, port },
      (error) => resolve((error as NodeJS.ErrnoException | null)?.code),
      platform,
    ),
  );

const listen = (host: string, port: number) =>
  new Promise<Server | string | undefined>((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code));
    server.listen({ host, port }, () => resolve(server));
  });

const addresses = Object.values(networkInterfaces()).flatMap((ofInterface) => ofInterface ?? []);
const ADDRESSES = [
  '127.0.0.1',
  '0.0.0.0',
  ...(addresses.some(({ address }) => address === '::1') ? ['::1', '::'] : []),
];

testIf(isLinux).each(ADDRESSES.flatMap((other) => ADDRESSES.map((own) => [own, other])))(
  'a listener on %s beside another program on %s gets the result that Linux gives it',
  async (own, other) => {
    const server = (await listen(other!, 0)) as Server;
    const { port } = server.address() as AddressInfo;
    const checked = [await check(own, port, 'darwin'), await check(own, port, 'win32')];
    const bound = await listen(own!, port);
    if (typeof bound === 'object') await once(bound.close(), 'close');
    await once(server.close(), 'close');
    expect(checked).toEqual(Array(2).fill(typeof bound === 'object' ? undefined : bound));
    // Twice, because the first check must release the port.
    for (const _ of [1, 2]) expect(await check(own, port, 'darwin')).toBeUndefined();
  },
);

test('a listener on the address of a network is refused beside a program on all interfaces, but Linux needs no check', async () => {
  const server = (await listen('0.0.0.0', 0)) as Server;
  const { port } = server.address() as AddressInfo;
  // Only the addresses of all interfaces are probed, so this one need not exist.
  const checked = [await check('192.0.2.1', port, 'darwin'), await check('192.0.2.1', port, 'linux')];
  await once(server.close(), 'close');
  expect(checked).toEqual(['EADDRINUSE', undefined]);
  expect(await check('192.0.2.1', port, 'darwin')).toBeUndefined();
});

// Linux drops the packets for a listener whose queue is full, as macOS does for an address that it lacks.
testIf(isLinux)('the probe of an address that does not respond ends', async () => {
  const program = `const server = net.createServer().listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
    fs.writeSync(1, String(server.address().port));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
  });`;
  const child = spawn(process.execPath, ['-e', program]);
  const port = Number(await once(child.stdout, 'data'));
  const queued = [1, 2].map(() => connect(port, '127.0.0.1').on('error', () => {}));
  try {
    await Promise.all(queued.map((socket) => once(socket, 'connect')));
    expect(await check('127.0.0.1', port, 'darwin')).toBeUndefined();
  } finally {
    for (const socket of queued) socket.destroy();
    child.kill('SIGKILL');
  }
});
