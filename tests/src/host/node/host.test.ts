import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import type { Listener, Stream, StreamHandler } from '../../../../src/host/host';
import { nodeHost } from '../../../../src/host/node/host';
import type { Disk } from '../../../../storage';
import { isLinux, testIf } from '../../../support/platform';
import { waitUntil } from '../../../support/wait';

const host = nodeHost(undefined as unknown as Disk);

/** Closed after each test, so that a failed test does not keep the process alive. */
const opened: (() => void)[] = [];
afterEach(() => {
  for (const close of opened.splice(0)) close();
});

interface Accepted extends StreamHandler {
  readonly stream: Stream;
  readonly received: Buffer[];
  isClosed: boolean;
}

/** @param ownHandler  May return a handler to use instead of the recording one. */
async function listen(
  bufferSizeBytes = 1024,
  ownHandler: (stream: Stream) => StreamHandler | null = () => null,
): Promise<{ listener: Listener; accepted: Accepted[] }> {
  const accepted: Accepted[] = [];
  const memory = Buffer.alloc(bufferSizeBytes);
  const listener = await new Promise<Listener>((bound, failed) =>
    host.network.listen(
      { host: '127.0.0.1', port: 0 },
      (stream) => {
        const handler: Accepted = {
          stream,
          received: [],
          isClosed: false,
          readBuffer: () => memory,
          onData(sizeBytes) {
            this.received.push(Buffer.from(memory.subarray(0, sizeBytes)));
          },
          onClose() {
            this.isClosed = true;
          },
        };
        accepted.push(handler);
        return ownHandler(stream) ?? handler;
      },
      (error, bind) => (bind === null ? failed(error) : bound(bind)),
    ),
  );
  opened.push(() => {
    listener.close(() => {});
    for (const { stream } of accepted) stream.destroy();
  });
  return { listener, accepted };
}

function dial(port: number): Promise<Socket> {
  return new Promise((connected) => {
    const socket = connect(port, '127.0.0.1', () => connected(socket));
    socket.on('error', () => {});
    opened.push(() => socket.destroy());
  });
}

/** Several tests count turns of the event loop, or what is read in one. */
const eachTurnUntil = (description: string, isDone: () => boolean) =>
  waitUntil(description, isDone, { intervalMs: 0 });

// Clients resolve `localhost` to either family, and would be refused at an address that is left out.
test('a listener on localhost binds both families', async () => {
  const listening = (name: string): Promise<Listener> =>
    new Promise((resolve, reject) => {
      host.network.listen(
        { host: name, port: 0 },
        () => null,
        (error, bound) => (bound === null ? reject(error) : resolve(bound)),
      );
    });
  const listener = await listening('localhost');
  opened.push(() => listener.close(() => {}));
  const reached = ['127.0.0.1', '::1'].map(
    (address) =>
      new Promise<string>((resolve) => {
        const socket = connect(listener.port, address, () => resolve('reached'));
        socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code!));
        opened.push(() => socket.destroy());
      }),
  );
  // A machine may lack IPv6.
  expect((await Promise.all(reached)).join()).toMatch(
    /^reached,(?:reached|EADDRNOTAVAIL|EAFNOSUPPORT|ENETUNREACH)$/,
  );
  expect(await new Promise((found) => host.network.lookup('0:0:0:0:0:0:0:1', found))).toEqual(['::1']);
});

test("data is read into the handler's buffer, even a small one, and writes keep their order", async () => {
  const { listener, accepted } = await listen();
  const client = await dial(listener.port);
  const sent = Buffer.from(Array.from({ length: 100_000 }, (_, at) => at % 251));
  client.write(sent);
  const size = (): number => accepted[0]?.received.reduce((sum, chunk) => sum + chunk.length, 0) ?? 0;
  await eachTurnUntil('all data', () => size() === sent.length);
  const { stream, received } = accepted[0]!;
  expect(Buffer.concat(received).equals(sent)).toBe(true);
  expect(Math.max(...received.map((chunk) => chunk.length))).toBeLessThanOrEqual(1024);
  expect(stream).toMatchObject({
    remoteAddress: '127.0.0.1',
    localAddress: '127.0.0.1',
    localPort: listener.port,
  });
  let responded = '';
  client.on('data', (chunk: Buffer) => {
    responded += chunk.toString();
  });
  let written = 0;
  stream.write([Buffer.from('one '), Buffer.from('two ')], () => written++);
  stream.write([Buffer.from('three')], () => written++);
  await eachTurnUntil('the reply', () => responded === 'one two three' && written === 2);
  const ended = new Promise((end) => client.once('end', end));
  stream.end();
  await ended;
  client.destroy();
  await eachTurnUntil('the close', () => accepted[0]!.isClosed);
});

test.each(['accepted', 'dialled'])(
  'a handler that destroys its %s stream in onData is not asked for another buffer',
  async (side) => {
    const calls: string[] = [];
    let own: Stream;
    const destroying: StreamHandler = {
      readBuffer() {
        calls.push('readBuffer');
        return Buffer.alloc(16);
      },
      onData() {
        calls.push('destroy');
        own.destroy();
      },
      onClose: () => calls.push('onClose'),
    };
    const { listener, accepted } = await listen(16, (stream) => {
      own = stream;
      return side === 'accepted' ? destroying : null;
    });
    if (side === 'accepted') (await dial(listener.port)).write('x');
    else {
      const address = { host: '127.0.0.1', port: listener.port, timeoutMs: 60_000 };
      const dialled = await new Promise<Stream>((resolve, reject) =>
        host.network.connect(address, destroying, (error, stream) =>
          stream ? resolve(stream) : reject(error),
        ),
      );
      const { stream } = await waitUntil('the connection to be accepted', () => accepted[0]);
      own = dialled;
      stream.write([Buffer.from('x')], () => {});
    }
    await waitUntil('the stream to close', () => calls.includes('onClose'));
    expect(calls.slice(calls.indexOf('destroy'))).toEqual(['destroy', 'onClose']);
  },
);

test('tryWrite keeps the order of bytes when the socket fills up, and refuses large writes and closed streams', async () => {
  const { listener, accepted } = await listen();
  const client = await dial(listener.port);
  await eachTurnUntil('the connection', () => accepted.length === 1);
  const { stream } = accepted[0]!;
  expect(stream.tryWrite!([Buffer.alloc(100_000)])).toBe(false);

  // The client cannot read during this loop. An odd size makes the last write a partial one.
  const sent: Buffer[] = [];
  const reused = Buffer.alloc(16_001);
  while (stream.tryWrite!([reused.fill(sent.length % 251).subarray(0, 7), reused.subarray(7)]))
    sent.push(Buffer.from(reused));
  expect(sent.length > 0).toBe(process.platform !== 'win32');
  const last = Buffer.from('last');
  stream.write([last], () => {});
  expect(stream.tryWrite!([Buffer.from('too early')])).toBe(false);
  stream.end();
  const received: Buffer[] = [];
  for await (const chunk of client) received.push(chunk);
  expect(Buffer.concat(received).equals(Buffer.concat([...sent, last]))).toBe(true);
  await eachTurnUntil('the close', () => accepted[0]!.isClosed);
  expect(stream.tryWrite!([last])).toBe(false);
});

test('a paused stream is not read until it resumes', async () => {
  const { listener, accepted } = await listen();
  const client = await dial(listener.port);
  client.write('first');
  await eachTurnUntil('the first read', () => accepted[0]?.received.length === 1);
  const { stream, received } = accepted[0]!;
  stream.pauseReading();
  client.write('second');
  await new Promise<void>((turn) => client.write('', () => turn()));
  for (let turn = 0; turn < 50; turn++) await new Promise((next) => setImmediate(next));
  expect(Buffer.concat(received).toString()).toBe('first');
  stream.resumeReading();
  await eachTurnUntil('the second read', () => Buffer.concat(received).toString() === 'firstsecond');
  stream.destroy();
  await eachTurnUntil('the close', () => accepted[0]!.isClosed);
});

test('a client that sends without a pause leaves time for other events after each MiB', async () => {
  const { listener, accepted } = await listen(1 << 17);
  const client = await dial(listener.port);
  await eachTurnUntil('the connection', () => accepted.length === 1);
  client.write(Buffer.alloc(32 << 20));
  const turns: number[] = [];
  await eachTurnUntil('all data', () => {
    turns.push(Buffer.concat(accepted[0]!.received.splice(0)).length);
    return turns.reduce((sum, sizeBytes) => sum + sizeBytes) === 32 << 20;
  });
  expect(Math.max(...turns)).toBeLessThan((1 << 20) + (1 << 17));
});

test('a stream that its handler pauses in such a read stays paused', async () => {
  const { listener, accepted } = await listen(1 << 17);
  const client = await dial(listener.port);
  await eachTurnUntil('the connection', () => accepted.length === 1);
  const [handler] = accepted;
  let total = 0;
  handler!.onData = (sizeBytes) => {
    if (total < 1 << 20 && total + sizeBytes >= 1 << 20) handler!.stream.pauseReading();
    total += sizeBytes;
  };
  client.write(Buffer.alloc(2 << 20));
  await eachTurnUntil('the first MiB', () => total >= 1 << 20);
  let turns = 0;
  await eachTurnUntil('20 turns', () => ++turns === 20);
  expect(total).toBeLessThan((1 << 20) + (1 << 17));
  handler!.stream.resumeReading();
  await eachTurnUntil('all data', () => total === 2 << 20);
});

test('a large write is split over several turns while other streams are active', async () => {
  const { listener, accepted } = await listen();
  const client = await dial(listener.port);
  client.write('ask');
  await eachTurnUntil('the first client', () => accepted[0]?.received.length === 1);
  (await dial(listener.port)).write('small');
  await eachTurnUntil('the second client', () => accepted[1]?.received.length === 1);
  const received: Buffer[] = [];
  client.on('data', (chunk: Buffer) => received.push(chunk));
  const { stream } = accepted[0]!;
  const large = Buffer.from(Array.from({ length: 4_000_001 }, (_, at) => at % 251));
  const sent = [Buffer.from('head'), large, Buffer.from('tail'), large.subarray(1)];
  const written: string[] = [];
  let turns = 0;
  const count = (): void => {
    turns++;
    if (written.length === 0) setImmediate(count);
  };
  stream.write(sent, () => written.push('large'));
  stream.write([Buffer.from('behind')], () => written.push('small'));
  setImmediate(count);
  // `end` sends the written data first.
  stream.end();
  const due = Buffer.concat([...sent, Buffer.from('behind')]);
  const size = (): number => received.reduce((sum, chunk) => sum + chunk.length, 0);
  await eachTurnUntil('all data and the close', () => accepted[0]!.isClosed && size() >= due.length);
  expect(written).toEqual(['large', 'small']);
  expect(turns).toBeGreaterThan(8_000_000 / 262_144 - 2);
  expect(Buffer.concat(received).equals(due)).toBe(true);
});

test('a client that disconnects during a large write releases its buffers', async () => {
  const { listener, accepted } = await listen();
  const client = await dial(listener.port);
  client.write('ask');
  await eachTurnUntil('the first client', () => accepted[0]?.received.length === 1);
  // The client does not read: the kernel buffers some data, and the rest waits.
  client.pause();
  (await dial(listener.port)).write('small');
  await eachTurnUntil('the second client', () => accepted[1]?.received.length === 1);
  const { stream } = accepted[0]!;
  let written = 0;
  for (let turn = 0; turn < 3; turn++) stream.write([Buffer.alloc(20_000_000)], () => written++);
  for (let turn = 0; turn < 50; turn++) await new Promise((next) => setImmediate(next));
  expect(written).toBeLessThan(3);
  client.destroy();
  await eachTurnUntil('the close and all callbacks', () => accepted[0]!.isClosed && written === 3);
});

// Linux shows the timers of its sockets; the second kind is that of keep-alive probes.
testIf(isLinux)('an idle client is probed', async () => {
  const { listener, accepted } = await listen();
  const client = await dial(listener.port);
  await eachTurnUntil('the connection', () => accepted.length === 1);
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');
  const ends = new RegExp(`\\w+:${hex(listener.port)} \\w+:${hex(client.localPort!)} 01 \\S+ (\\d\\d):`);
  expect(ends.exec(readFileSync('/proc/net/tcp', 'utf8'))?.[1]).toBe('02');
});

test('a port in use is an EADDRINUSE error', async () => {
  const { listener } = await listen();
  const error = await new Promise<NodeJS.ErrnoException>((failed) =>
    host.network.listen(
      { host: '127.0.0.1', port: listener.port },
      () => null,
      (reason) => failed(reason as NodeJS.ErrnoException),
    ),
  );
  expect(error.code).toBe('EADDRINUSE');
});

test('a cancelled timer never fires, and a delay above the maximum of setTimeout does not fire at once', async () => {
  const fired: string[] = [];
  const year = host.brokerTime.after(365 * 24 * 3_600_000, () => fired.push('year'));
  host.monotonic.after(5, () => fired.push('cancelled')).cancel();
  await new Promise<void>((run) => host.monotonic.after(20, run));
  year.cancel();
  expect(fired).toEqual([]);
});
