import { buildEndMarker } from '../../../protocol/batch';
import { textBatch } from '../../support/fixtures';
import { heldText, ShareWorld } from './share-world';

const [GAP, ACCEPT, RELEASE] = [0, 1, 2];

test('a group begins at the end of the log, or as share.auto.offset.reset says', () => {
  for (const [reset, expected] of [
    ['latest', ''],
    ['earliest', '0:a'],
    ['by_duration:PT1H', '0:a'],
  ] as const) {
    const world = new ShareWorld({ 'share.auto.offset.reset': reset });
    world.partitions.append(
      world.log,
      textBatch('a', { timestamp: world.partitions.machine.host.brokerTime.nowMs() }),
    );
    expect(world.take('m')).toBe(expected);
  }
});

test('members that wait get records as soon as there are some, or another member has released them', () => {
  const world = new ShareWorld();
  world.take('m');
  const [other, one] = [world.request('n', { waitMs: 10_000 }), world.request('m', { waitMs: 10_000 })];
  world.partitions.pass(50);
  world.partitions.append(world.log, textBatch('a b'));
  world.partitions.pass(50);
  expect([one.isThere, other.isThere]).toEqual([true, false]);
  expect(heldText(one.value!)).toBe('0:a 1:b');
  world.settle('m', 0, 1, ACCEPT!, RELEASE!);
  world.partitions.pass(50);
  expect(heldText(other.value!)).toBe('1:b*');
});

test('records are free when the lock of their member ends, or it leaves', () => {
  const world = new ShareWorld({ 'share.record.lock.duration.ms': '15000' });
  world.take('m');
  world.partitions.append(world.log, textBatch('a b'));
  expect(world.take('m')).toBe('0:a 1:b');
  const other = world.request('n', { waitMs: 60_000 });
  world.partitions.pass(14_000);
  expect(other.isThere).toBe(false);
  world.partitions.pass(1_100);
  expect(heldText(other.value!)).toBe('0:a* 1:b*');
  world.leave('n');
  world.partitions.pass(50);
  expect(world.take('m')).toBe('0:a** 1:b**');
});

test.each(['power', 'process'] as const)(
  'what was accepted stays so when the broker loses its %s',
  (kind) => {
    const world = new ShareWorld();
    world.take('m');
    world.partitions.append(world.log, textBatch('a b c d'));
    world.take('m');
    world.settle('m', 0, 0, ACCEPT!);
    world.settle('m', 2, 2, ACCEPT!);
    world.settle('m', 3, 3, RELEASE!);
    world.restart(kind);
    expect(world.take('m')).toBe('1:b 3:d*');
  },
);

test('read_committed: records of aborted transactions are passed over', () => {
  const transaction = { producer: '5/0/0', isTransactional: true };
  const world = new ShareWorld({ 'share.isolation.level': 'read_committed' });
  world.take('m');
  world.partitions.append(world.log, textBatch('a b', transaction));
  world.partitions.append(world.log, textBatch('c'));
  expect(world.take('m')).toBe('');
  const marker = buildEndMarker({
    producerId: 5,
    producerEpoch: 0,
    isCommit: false,
    timestampMs: 1_767_225_600_000,
    coordinatorEpoch: 1,
  });
  world.partitions.append(world.log, marker, { origin: 'coordinator' });
  // Clients skip the marker, and settle it as a gap.
  expect(world.take('m')).toMatch(/^2:c 3:\0/);
  world.settle('m', 2, 3, ACCEPT!, GAP!);
  expect(world.take('m')).toBe('');
});

test('the log of states is pruned unless a backup is reading it, and keeps every state', () => {
  const world = new ShareWorld(
    {},
    {
      'share.coordinator.snapshot.update.records.per.snapshot': '3',
      'share.coordinator.state.topic.prune.interval.ms': '60000',
    },
  );
  world.take('m');
  for (let offset = 0; offset < 20; offset++) {
    world.partitions.append(world.log, textBatch('a'));
    world.take('m');
    world.settle('m', offset, offset, ACCEPT!);
  }
  world.compactionHolds.isHeld = true;
  world.partitions.pass(61_000);
  expect(world.stateLog.startOffset).toBe(0);
  world.compactionHolds.isHeld = false;
  world.partitions.pass(61_000);
  expect(world.stateLog.startOffset).toBeGreaterThan(10);
  world.restart('power');
  world.partitions.append(world.log, textBatch('b'));
  expect(world.take('m')).toBe('20:b');
});

test('a member that leaves gives back records of partitions that its session has forgotten', () => {
  const world = new ShareWorld({ 'share.auto.offset.reset': 'earliest' });
  world.partitions.append(world.log, textBatch('a'));
  expect(world.take('m')).toBe('0:a');
  const member = { groupId: 'g', memberId: 'm' };
  world.shares.sessions.open(member, [], 1);
  world.shares.sessions.close(member);
  world.partitions.pass(50);
  expect(world.take('n')).toBe('0:a*');
});

test('a fetch reads about as much of the log as its records take, and finds larger ones behind', () => {
  const world = new ShareWorld({ 'share.auto.offset.reset': 'earliest' });
  for (const sizeBytes of [10_000, 10_000, 300_000, 300_000])
    world.partitions.append(world.log, textBatch('x'.repeat(sizeBytes)));
  const takeOne = (sizeBytesMax: number): string =>
    world.take('m', { recordCountMax: 1, sizeBytesMax }).slice(0, 3);
  expect(takeOne(25_000)).toBe('0:x');
  const reads = jest.spyOn(world.log, 'fetch');
  expect([1, 2, 3].map(() => takeOne(50 << 20))).toEqual(['1:x', '2:x', '3:x']);
  expect(reads.mock.calls[0]![0].sizeBytesMax).toBeLessThan(100_000);
});
