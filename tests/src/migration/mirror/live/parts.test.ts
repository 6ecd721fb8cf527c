import { rotate } from '../../../../../src/migration/mirror/live/fetcher';
import { FollowedTime } from '../../../../../src/migration/mirror/live/followed-time';
import { offsetToCommit } from '../../../../../src/migration/mirror/live/group-sync';
import { HostSocket } from '../../../../../src/migration/mirror/live/host-socket';
import { problemOf } from '../../../../../src/migration/mirror/live/problems';
import { Timers } from '../../../../../src/migration/mirror/live/timers';
import { Lifetime, Scheduler, simulatedMonotonicClock } from '../../../../sim/scheduler';

test.each([
  [5, 5, undefined, 5],
  [4, 5, undefined, null],
  [4, 5, 5, 4],
  [4, 5, 4, null],
  [11, 11, 12, null],
  [11, 12, 12, 10],
  [12, 11, 13, null],
])(
  'with offset %i in the source, %i here, %s last copied, and the end at 10, the commit is %s',
  (source, here, lastSource, expected) => {
    expect(offsetToCommit({ source, here, lastSource, endOffset: 10 })).toBe(expected);
  },
);

test.each([
  [[], 'a1 a2 b1 b2'],
  [['a1'], 'b1 b2 a2 a1'],
  [['a1', 'b1'], 'b2 b1 a2 a1'],
  [['c1'], 'a1 a2 b1 b2'],
])('after records for %j, the next fetch has the order %s', (served, expected) => {
  const order = new Set(['a1', 'a2', 'b1', 'b2']);
  rotate(order, served, (name) => name[0]!);
  expect([...order].join(' ')).toBe(expected);
});

test('a restart of the followed time forgets the end that the copy was approaching', () => {
  const followed = new FollowedTime(0);
  followed.note(10, 1, 5);
  followed.restart(20);
  followed.note(30, 5, 9);
  expect(followed.ms).toBe(20);
});

test('timers do not run after they are cancelled or closed', () => {
  const scheduler = new Scheduler();
  const timers = new Timers(simulatedMonotonicClock(scheduler, new Lifetime()));
  const ran: string[] = [];
  timers.after(1, () => ran.push('due'));
  timers.after(1, () => ran.push('cancelled')).cancel();
  timers.after(9, () => ran.push('pending'));
  scheduler.advance(5);
  timers.close();
  timers.after(1, () => ran.push('late'));
  scheduler.advance(10);
  expect(ran).toEqual(['due']);
});

test('a problem is clipped and printable, and a broken invariant is thrown again', () => {
  expect(problemOf(new Error('x'.repeat(500)))).toHaveLength(400);
  expect(problemOf(new Error('\x1b[2J'))).not.toContain('\x1b');
  expect(() => problemOf(Object.assign(new Error('broken'), { code: 'ERR_ASSERTION' }))).toThrow('broken');
});

test.each([
  ['00000002 aa bb 00000001cc 00000001 dd', '00000002aabb 00000001cc 00000001dd'],
  ['0000 00000002 aa', '0000 00000002 aa'],
  ['00000001aa00 00000002 bb', '00000001aa00 00000002 bb'],
  ['7f000000 aa', '7f000000 aa'],
  ['01fffffc aa', ''],
  ['01fffffd aa', '01fffffd aa'],
])('a socket passes on the reads %s as %s', (reads, expected) => {
  const socket = new HostSocket();
  const chunks: Buffer[] = [];
  socket.on('data', (chunk) => chunks.push(chunk));
  for (const read of reads.split(' ')) socket.onData(Buffer.from(read, 'hex').copy(socket.readBuffer()));
  expect(chunks.map((chunk) => chunk.toString('hex')).join(' ')).toBe(expected);
});

test.each([
  [null, 'closed'],
  [{ message: 'reset', reason: 'r' }, 'reset'],
  [{ message: 'reset', library: 'SSL' }, 'reset'],
  [{ code: 'EPIPE' }, 'EPIPE'],
  [{ library: 'SSL', reason: 'r' }, 'TLS failed: r'],
])('a socket reports the end %j as "%s"', (error, expected) => {
  const socket = new HostSocket();
  const events: string[] = [];
  socket.on('close', () => events.push('closed'));
  socket.on('error', ({ message }) => events.push(message));
  socket.onClose(error && Object.assign(new Error(), error));
  expect(events).toEqual([expected]);
});

test('timers keep no timer that has run, was cancelled or was closed', () => {
  const runs: (() => void)[] = [];
  const cancelled: number[] = [];
  const timers = new Timers({
    nowMs: () => 0,
    after(delayMs, run) {
      runs.push(run);
      return { cancel: () => void cancelled.push(delayMs) };
    },
  });
  const [, second] = [1, 2, 3].map((delayMs) => timers.after(delayMs, () => {}));
  runs[0]!();
  second!.cancel();
  timers.close();
  timers.close();
  expect(cancelled).toEqual([2, 3]);
});

test.each<[string, (socket: HostSocket) => void, string[]]>([
  ['destroy', (socket) => socket.destroy(), ['a,b', 'destroyed']],
  ['destroySoon', (socket) => socket.destroySoon(), ['a,b', 'destroyed']],
  ['the end of its stream', (socket) => socket.onClose(null), ['a,b']],
])('a socket writes the parts of a request together, and nothing after %s', async (_title, end, expected) => {
  const events: string[] = [];
  const stream = {
    write: (parts: Buffer[]) => events.push(parts.join()),
    destroy: () => events.push('destroyed'),
  };
  const network = { connect: (_options, _handler, done) => done(null, stream as never) } as Parameters<
    typeof HostSocket.open
  >[0];
  const socket = await HostSocket.open(network, { host: 'source', port: 1 }, null, 1);
  socket.write(Buffer.from('a'));
  socket.write(Buffer.from('b'), () => {});
  end(socket);
  socket.write(Buffer.from('c'), () => {});
  expect(events).toEqual(expected);
});

test.each([
  ['5/5 6/9', [1, 1]],
  ['1/5 4/9 5/9 8/12 9/12', [0, 0, 1, 1, 3]],
  ['1/5 5/5 5/5 6/7 7/8', [0, 2, 3, 3, 4]],
  ['5/5 4/4', [1, 2]],
])(
  'with the ends %s of copy and source at times 1, 2 and so on, the followed times are %j',
  (ends, expected) => {
    const followed = new FollowedTime(0);
    const times = ends.split(' ').map((pair, at) => {
      followed.note(at + 1, ...(pair.split('/').map(Number) as [number, number]));
      return followed.ms;
    });
    expect(times).toEqual(expected);
  },
);
