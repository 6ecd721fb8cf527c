// `ss` shows what the kernel has.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { isInstalled } from '../../../../compat-tests/process';
import type { Listener, Stream } from '../../../../src/host/host';
import { DEFAULT_MEMORY_PLAN } from '../../../../src/host/memory-plan';
import { nodeHost } from '../../../../src/host/node/host';
import { KernelBuffers } from '../../../../src/host/node/kernel-buffers';
import { type BufferSizes, SYSTEM_SIZES } from '../../../../src/host/socket-buffers';
import type { Disk } from '../../../../storage';
import { testIf } from '../../../support/platform';

const KIB = 1024;
const withSs = testIf(process.platform === 'linux' && isInstalled('ss'));
const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

interface Accepted {
  readonly stream: Stream;
  readonly read: Promise<unknown>;
  readonly closed: Promise<unknown>;
}

async function listen(socketBuffersBytes: number, buffers: BufferSizes) {
  const { network } = nodeHost({} as Disk, { ...DEFAULT_MEMORY_PLAN, socketBuffersBytes });
  let onAccepted = (_accepted: Accepted): void => {};
  const accept = (stream: Stream) => {
    const [read, closed] = [Promise.withResolvers<unknown>(), Promise.withResolvers<unknown>()];
    onAccepted({ stream, read: read.promise, closed: closed.promise });
    return { readBuffer: () => Buffer.alloc(16 * KIB), onData: read.resolve, onClose: closed.resolve };
  };
  const listener = await new Promise<Listener>((resolve) =>
    network.listen({ host: '127.0.0.1', port: 0, buffers }, accept, (_error, bound) => resolve(bound!)),
  );
  cleanups.push(() => listener.close(() => {}));
  return async (): Promise<Accepted & { readonly client: Socket }> => {
    const client = connect(listener.port, '127.0.0.1');
    cleanups.push(() => client.destroy());
    const accepted = new Promise<Accepted>((resolve) => {
      onAccepted = resolve;
    });
    await once(client, 'connect');
    return { client, ...(await accepted) };
  };
}

const socketLine = ({ localPort, remotePort }: Stream | Socket): string =>
  execFileSync('ss', ['-Htmn', `sport = :${localPort} and dport = :${remotePort}`], { encoding: 'utf8' });

/** The receive and the send buffer, in KiB. */
function sizesOf(socket: Stream | Socket): number[] {
  const text = socketLine(socket);
  return [/\brb(\d+)/, /\btb(\d+)/].map((pattern) => Number(pattern.exec(text)![1]) / KIB);
}

const write = ({ stream }: Accepted, kib: number): void => stream.write([Buffer.alloc(kib * KIB)], () => {});

withSs('a buffer grows with its traffic, to a share that a closed socket gives back', async () => {
  const open = await listen(1_600 * KIB, SYSTEM_SIZES);
  const [idle, first, second, third] = [await open(), await open(), await open(), await open()];
  write(idle, 4);
  write(first, 200);
  write(second, 200);
  expect([idle, first, second].map(({ stream }) => sizesOf(stream).map(Math.round))).toEqual([
    [24, 24],
    [24, 400],
    [24, 50],
  ]);
  for (const { stream } of [first, second]) stream.destroy();
  await Promise.all([first.closed, second.closed]);
  write(third, 200);
  expect(sizesOf(third.stream)).toEqual([24, 400]);
  third.client.write(Buffer.alloc(14 * KIB));
  while (sizesOf(third.stream)[0] === 24) await new Promise(setImmediate);
  expect(sizesOf(third.stream)).toEqual([48, 400]);
  idle.stream.expectLargeRequest!(1_000 * KIB);
  expect(sizesOf(idle.stream)).toEqual([256, 24]);
  idle.stream.liftBufferLimits!();
  expect(Math.min(...sizesOf(idle.stream))).toBeGreaterThan(256);
});

withSs(
  'a socket that is dropped leaves no more unsent data in the kernel than the smallest buffer',
  async () => {
    const open = await listen(8_000 * KIB, SYSTEM_SIZES);
    const [small, large] = [await open(), await open()];
    write(small, 1);
    write(large, 4_000);
    for (const { client, stream } of [small, large]) {
      client.on('error', () => {});
      stream.destroy();
    }
    await Promise.all([small.closed, large.closed]);
    expect(socketLine(large.stream)).toBe('');
    expect(Buffer.concat(await small.client.toArray())).toHaveLength(KIB);
  },
);

withSs('a buffer that the kernel caps leaves the rest of its share to others', async () => {
  const capKib = (2 * Number(readFileSync('/proc/sys/net/core/wmem_max', 'latin1'))) / KIB;
  const buffers = KernelBuffers.open(100 * capKib * KIB, { ...SYSTEM_SIZES, sendBytes: 8 * capKib * KIB })!;
  const server = createServer().listen(0, '127.0.0.1');
  cleanups.push(() => server.close());
  await once(server, 'listening');
  const sizes: number[] = [];
  for (let count = 0; count < 16; count++) {
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [socket] = await once(server, 'connection');
    cleanups.push(() => client.destroy());
    buffers.limit(socket).onWrite(Number.POSITIVE_INFINITY);
    sizes.push(sizesOf(socket)[1]!);
  }
  expect(new Set(sizes)).toEqual(new Set([capKib]));
});

withSs('sizes that are set apply without a limit on memory', async () => {
  const open = await listen(Number.POSITIVE_INFINITY, { receiveBytes: 200 * KIB, sendBytes: 100 * KIB });
  expect(sizesOf((await open()).stream)).toEqual([200, 100]);
});
