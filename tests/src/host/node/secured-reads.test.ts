import { createCipheriv } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect as connectPlainly, type Socket } from 'node:net';
import { connect } from 'node:tls';
import type { TlsSettings } from '../../../../src/host/host';
import { createMixedServer } from '../../../../src/host/node/mixed-server';
import { NodeStream } from '../../../../src/host/node/stream';
import { certificateText } from '../../../support/certificates';
import { waitUntil } from '../../../support/wait';

const settings: TlsSettings = {
  own: { key: certificateText('broker'), certificates: certificateText('broker') },
  trusted: null,
  versions: ['TLSv1.2', 'TLSv1.3'],
  ciphers: null,
  clientCertificates: 'none',
  checksHostName: true,
};
/** No two pieces are alike, so that a change of order shows. */
const sent = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(2 << 20));

const opened: (() => void)[] = [];
afterEach(() => {
  for (const close of opened.splice(0)) close();
});

describe.each([
  ['TLS', 'reused memory'],
  ['TLS', 'data events'],
  ['plaintext beside TLS', 'reused memory'],
  ['plaintext beside TLS', 'data events'],
])('%s through %s', (protocol, path) => {
  /** A client that has sent one byte, and the server's side of it. `afterRead` runs in the handler. */
  async function open(afterRead: (stream: NodeStream, count: number) => void = () => {}) {
    const seen = { parts: [] as Buffer[], sizeBytes: 0, emittedBytes: 0, end: '' };
    const memory = Buffer.alloc(20_000);
    const server = {} as { socket: Socket; stream: NodeStream };
    const accept = (below: Socket) => {
      const stream = new NodeStream(1, below, { smallReads: 0, onTransfer() {} });
      const handshake = stream.shakeHands({
        readBuffer: () => memory,
        onData(sizeBytes) {
          seen.sizeBytes += sizeBytes;
          afterRead(stream, seen.parts.push(Buffer.from(memory.subarray(0, sizeBytes))));
        },
        onClose(error) {
          seen.end = error === null ? 'closed' : 'failed';
        },
      });
      const done = (socket: Socket): void => {
        Object.assign(server, { socket, stream });
        if (path === 'data events')
          Object.defineProperty(Reflect.get(socket, '_handle'), 'useUserBuffer', { value: undefined });
        handshake.done(socket);
        socket.on('data', (chunk) => {
          seen.emittedBytes += chunk.length;
        });
      };
      return { ...handshake, done };
    };
    const listener = createMixedServer(settings, {}, accept, Date.now).server.listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const wire = connectPlainly((listener.address() as AddressInfo).port, '127.0.0.1').on('error', () => {});
    const client =
      protocol === 'TLS' ? connect({ socket: wire, host: '127.0.0.1', ca: certificateText('ca') }) : wire;
    opened.push(
      () => client.destroy(),
      () => server.socket.destroy(),
      () => listener.close(),
    );
    client.on('error', () => {}).write('x');
    await waitUntil('the first byte', () => seen.sizeBytes === 1);
    Object.assign(seen, { parts: [], sizeBytes: 0, emittedBytes: 0 });
    return { client, seen, server };
  }

  test('only the fallback allocates a buffer for each read', async () => {
    const { client, seen } = await open();
    client.end(sent);
    await waitUntil('the end', () => seen.end === 'closed');
    expect(Buffer.concat(seen.parts).equals(sent)).toBe(true);
    expect(seen.emittedBytes).toBe(path === 'data events' ? sent.length : 0);
  });

  test.each([1, 3, 7])(
    'bytes keep their order if the handler pauses in every read out of %i',
    async (period) => {
      const { client, seen } = await open((stream, count) => {
        if (count % period !== 0) return;
        stream.pauseReading();
        (count % 2 === 0 ? setImmediate : queueMicrotask)(() => stream.resumeReading());
      });
      client.end(sent);
      await waitUntil('the end', () => seen.end === 'closed');
      expect(Buffer.concat(seen.parts).equals(sent)).toBe(true);
    },
  );

  test('a stream that has ended its writing still reads, and drops later writes', async () => {
    const { client, seen, server } = await open();
    client.allowHalfOpen = true;
    const ended = once(client.resume(), 'end');
    server.stream.endWriting();
    await new Promise<void>((resolve) => server.stream.write([Buffer.from('late')], resolve));
    await ended;
    client.end(sent);
    await waitUntil('the end', () => seen.end !== '');
    expect([seen.end, seen.sizeBytes]).toEqual(['closed', sent.length]);
  });

  test('a paused stream holds one read at most, even if Node starts to read again', async () => {
    const { client, seen, server } = await open();
    server.stream.pauseReading();
    // Node does this in the tick after a resumption, even if the stream is paused again by then.
    server.socket.read(0);
    client.write(sent);
    await waitUntil('a read', () => server.socket.readableLength > 0);
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    expect(seen.sizeBytes).toBe(0);
    expect(server.socket.readableLength).toBeLessThanOrEqual(80 * 1024);
    server.stream.resumeReading();
    await waitUntil('all data', () => seen.sizeBytes === sent.length);
    expect(Buffer.concat(seen.parts).equals(sent)).toBe(true);
  });

  test('a stream that is paused again after each resumption does not collect data', async () => {
    const { client, seen, server } = await open();
    server.stream.pauseReading();
    server.socket.read(0);
    client.write(sent);
    await waitUntil('a read', () => server.socket.readableLength > 0);
    for (let turn = 0; turn < 20; turn++) {
      server.stream.resumeReading();
      server.stream.pauseReading();
      await new Promise(setImmediate);
    }
    expect(seen.sizeBytes).toBe(0);
    expect(server.socket.readableLength).toBeLessThanOrEqual(80 * 1024);
    server.stream.resumeReading();
    await waitUntil('all data', () => seen.sizeBytes === sent.length);
    expect(Buffer.concat(seen.parts).equals(sent)).toBe(true);
  });

  test('nothing is read after the handler has destroyed the stream', async () => {
    const { client, seen } = await open((stream, count) => void (count === 2 && stream.destroy()));
    client.write(sent);
    await waitUntil('the end', () => seen.end === 'closed');
    expect(seen.parts).toHaveLength(2);
  });
});
