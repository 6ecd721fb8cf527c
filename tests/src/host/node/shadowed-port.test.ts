import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { checkNotShadowed } from '../../../../src/host/node/shadowed-port';

const check = (address: string | undefined, port: number, platform: NodeJS.Platform) =>
  new Promise((resolve) =>
    checkNotShadowed(
      { address, port },
      (error) => resolve((error as NodeJS.ErrnoException | null)?.code),
      platform,
    ),
  );

test('a listener on 127.0.0.1 is in the way of one on all interfaces, where the system would allow both', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  try {
    expect(await check(undefined, port, 'darwin')).toBe('EADDRINUSE');
    expect(await check('0.0.0.0', port, 'win32')).toBe('EADDRINUSE');
    expect(await check('::1', port, 'darwin')).toBeUndefined();
    expect(await check(undefined, port, 'linux')).toBeUndefined();
  } finally {
    await once(other.close(), 'close');
  }
  // Twice, because the first check must release the port.
  for (const _ of [1, 2]) expect(await check('0.0.0.0', port, 'darwin')).toBeUndefined();
});
