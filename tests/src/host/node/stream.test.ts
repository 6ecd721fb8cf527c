import type { Socket } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { NodeStream } from '../../../../src/host/node/stream';

const KIB = 1024;

/** A stream on a socket that completes each write in the next turn. Sizes are in KiB. */
function open(protocol: string) {
  const pieces: number[] = [];
  const transfers: number[] = [];
  const socket = new Duplex({
    read() {},
    writev(chunks, done) {
      pieces.push(chunks.reduce((sum, { chunk }) => sum + chunk.length, 0) / KIB);
      setImmediate(done);
    },
  }) as Socket;
  if (protocol === 'TLS') Object.assign(socket, { getPeerX509Certificate: () => undefined });
  const services = { smallReads: 0, onTransfer: (sizeBytes: number) => transfers.push(sizeBytes / KIB) };
  const stream = new NodeStream(1, socket, services);
  stream.startSecured(socket, { readBuffer: () => Buffer.alloc(KIB), onData() {}, onClose() {} });
  const write = (size: number, copySize = Number.POSITIVE_INFINITY) =>
    new Promise<void>((resolve) => stream.write([Buffer.alloc(size * KIB)], resolve, copySize * KIB));
  return { pieces, services, socket, transfers, write };
}

test.each<[string, number[], number[]]>([
  ['plaintext', [40], [40]],
  ['TLS', [40], [16, 16, 8]],
  ['TLS', [2_048], Array(64).fill(32)],
  ['TLS', [8, 4, 4], [8, 8]],
  ['TLS', [10, 10, 10], [10, 10, 10]],
  ['TLS', [20, 0.5], [16, 4, 0.5]],
])(
  'only encrypted writes are limited to copies of 16 KiB, or to 64 pieces: %s, %j KiB',
  async (protocol, sizes, expected) => {
    const { pieces, write } = open(protocol);
    await Promise.all(sizes.map((size) => write(size, 16)));
    expect(pieces).toEqual(expected);
  },
);

test.each([
  ['plaintext', 600, [256, 256, 88, 1]],
  ['TLS', 130, [64, 64, 2, 1]],
])(
  'beside small requests, a %s write of %i KiB takes several turns, and the next one waits',
  async (protocol, size, expected) => {
    const { pieces, services, write } = open(protocol);
    services.smallReads++;
    await Promise.all([write(size), write(1)]);
    expect(pieces).toEqual(expected);
  },
);

test('the sizes of writes and reads are reported', async () => {
  const { socket, transfers, write } = open('TLS');
  await write(40, 16);
  socket.push(Buffer.alloc(2 * KIB));
  await new Promise(setImmediate);
  expect(transfers).toEqual([40, 2]);
});

test('a TLS socket does not read ahead', () => {
  expect(open('TLS').socket.readableHighWaterMark).toBe(1);
});

test.each([true, false])('a handshake saves memory if its handler does: %s', (savesMemory) => {
  const handler = { savesMemory, readBuffer: () => Buffer.alloc(1), onData() {}, onClose() {} };
  const stream = new NodeStream(1, new PassThrough() as Duplex as Socket, { smallReads: 0, onTransfer() {} });
  expect(stream.shakeHands(handler).savesMemory).toBe(savesMemory);
});

test('an accepted socket that cannot be moved is read by copying', async () => {
  const stream = new NodeStream(1, new PassThrough() as Duplex as Socket, { smallReads: 0, onTransfer() {} });
  const memory = Buffer.alloc(5);
  stream.write([Buffer.from('hello')], () => {});
  await new Promise<number>((onData) =>
    stream.startAccepted({ readBuffer: () => memory, onData, onClose() {} }),
  );
  expect([String(memory), stream.tryWrite([memory])]).toEqual(['hello', false]);
});

test('plaintext writes do not wait for each other while they fit into a turn', async () => {
  const { socket, write } = open('plaintext');
  const writes = [write(40, 16), write(40, 16)];
  expect(socket.writableLength).toBe(80 * KIB);
  await Promise.all(writes);
});
