import { ErrorCode } from '../../../../protocol';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { PartitionWorld, TOPIC_ID } from '../../../support/partition-world';
import { fitnessWith } from '../fitness-fixture';

// The server counts a request until it is done, and reads no more while too many bytes count.
test('an append with acks=0 is done after its commit, or without an error at its timeout', () => {
  const cluster = new PartitionCluster();
  cluster.create();
  const leader = cluster.elected();
  const followers = cluster.nodes.filter(({ id }) => id !== leader.leaderId);
  for (const { machine } of followers) machine.disk.faults.isStalled = true;
  const outcome = cluster.request(leader, textBatch('a=1'), { acks: 0, timeoutMs: 10_000 });
  const impatient = cluster.request(leader, textBatch('b=2'), { acks: 0, timeoutMs: 100 });
  cluster.pass(300);
  expect(impatient.value?.errorCode).toBe(ErrorCode.NONE);
  expect([outcome.isThere, leader.log.durableIndex]).toEqual([false, leader.log.lastIndex]);
  followers[0]!.machine.disk.faults.isStalled = false;
  cluster.until(() => outcome.isThere);
  expect(outcome.value).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: 0 });
  cluster.until(() => leader.highWatermark === 2);
});

const entryLimits = { waitSizeBytes: 4_000, sizeBytesMax: 8_000 };
const batch = (): Buffer => textBatch(`a=${'x'.repeat(1_000)}`);

test('a partition gets half of the room, all partitions no more than the whole, and every batch is stored', () => {
  const world = new PartitionWorld({ entryLimits });
  const partitions = Array.from({ length: 10 }, (_, index) => world.create(index));
  const outcomes = partitions.flatMap((one) => [1, 2, 3].map(() => world.request(one, batch(), { acks: 0 })));
  expect(partitions.map(({ endOffset }) => endOffset)).toEqual([2, 1, 1, 0, 0, 0, 0, 0, 0, 0]);
  world.until(() => {
    expect(world.driver.uncommittedSizeBytes).toBeLessThan(entryLimits.waitSizeBytes + batch().length);
    return outcomes.every(({ isThere }) => isThere);
  });
  expect(outcomes.map(({ value }) => value!.baseOffset)).toEqual(partitions.flatMap(() => [0, 1, 2]));
});

describe('a leader of two replicas', () => {
  function setUp() {
    const cluster = new PartitionCluster({ nodeCount: 2, registry: { entryLimits } });
    cluster.create();
    const leader = cluster.elected();
    cluster.pass(100);
    const follower = cluster.nodes.find(({ id }) => id !== leader.leaderId)!;
    follower.machine.disk.faults.isStalled = true;
    const send = () => cluster.request(leader, batch(), { acks: 0, timeoutMs: 30_000 });
    return { cluster, follower, leader, send };
  }

  test.each([1, 3])('that continues alone stores %d earlier batches with acks=0, and later ones', (count) => {
    const { cluster, leader, send } = setUp();
    const outcomes = Array.from({ length: count }, send);
    cluster.pass(100);
    const { leaderEpoch } = leader;
    leader.membership.member!.usePermit(leaderEpoch);
    outcomes.push(send());
    cluster.until(() => leader.membership.holdsAppends || outcomes[0]!.isThere);
    outcomes.push(send());
    cluster.until(() => outcomes.every(({ isThere }) => isThere));
    expect(outcomes.map(({ value }) => value!.baseOffset)).toEqual([...outcomes.keys()]);
    expect(leader.leaderEpoch).toBeGreaterThan(leaderEpoch);
    expect(leader.highWatermark).toBe(count + 2);
  });

  test('that gets no permit refuses the batches with acks=0 that have waited for it', () => {
    const { cluster, follower, leader, send } = setUp();
    cluster.crash(follower.id);
    cluster.until(() => leader.membership.holdsAppends);
    const outcome = send();
    expect(outcome.isThere).toBe(false);
    cluster.pass(2_010);
    expect(outcome.value?.errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  });
});

test('followers request an append that they have dropped as soon as they have room', () => {
  let lacksRoom = false;
  const fitness = { ...fitnessWith([]), lacksRoom: () => lacksRoom };
  const cluster = new PartitionCluster({ registry: { fitness } });
  for (const index of [0, 1]) cluster.create(index);
  const [leader, other] = [cluster.elected(0), cluster.elected(1)];
  cluster.pass(5_000);
  // In the second round, the leader's window is narrow.
  for (const endOffset of [1, 2]) {
    cluster.request(leader, textBatch(`a=${'x'.repeat(5_000)}`));
    lacksRoom = true;
    cluster.pass(50);
    expect(leader.highWatermark).toBe(endOffset - 1);
    // The write of another partition makes the room.
    lacksRoom = false;
    cluster.request(other, textBatch('b=1'));
    cluster.pass(100);
    expect(leader.highWatermark).toBe(endOffset);
  }
});

test('followers without room still store the appends of a state machine', () => {
  let lacksRoom = false;
  const fitness = { ...fitnessWith([]), lacksRoom: () => lacksRoom };
  const cluster = new PartitionCluster({ registry: { fitness } });
  cluster.create();
  const leader = cluster.elected();
  const ignore = (): void => {};
  const listener = { onLeading: ignore, onFollowing: ignore, onReplaced: ignore, onRecovered: ignore };
  for (const { id } of cluster.nodes) cluster.replica(id).listen({ ...listener, onCommitted: ignore });
  cluster.pass(100);
  cluster.request(leader, textBatch(`a=${'x'.repeat(5_000)}`));
  lacksRoom = true;
  cluster.pass(100);
  expect(leader.highWatermark).toBe(1);
});

test('batches with acks=0 wait for minutes behind slow followers, and are all stored', () => {
  const cluster = new PartitionCluster({ registry: { entryLimits } });
  cluster.create();
  const leader = cluster.elected();
  cluster.pass(100);
  const stall = (isStalled: boolean): void => {
    for (const { id, machine } of cluster.nodes)
      machine.disk.faults.isStalled = isStalled && id !== leader.leaderId;
  };
  const outcomes = Array.from({ length: 12 }, () =>
    cluster.request(leader, batch(), { acks: 0, timeoutMs: 50 }),
  );
  for (let round = 0; round < 4; round++) {
    stall(true);
    cluster.pass(20_000);
    stall(false);
    const { highWatermark } = leader;
    cluster.until(() => leader.highWatermark > highWatermark);
  }
  expect(outcomes.at(-1)!.isThere).toBe(false);
  cluster.until(() => leader.highWatermark === outcomes.length);
});

test('a batch with acks=0 waits for the disk of its leader, however long that takes', () => {
  let lacksRoom = true;
  const fitness = { ...fitnessWith([]), lacksRoom: () => lacksRoom };
  const cluster = new PartitionCluster({ nodeCount: 1, registry: { fitness } });
  cluster.create();
  const leader = cluster.elected();
  const outcome = cluster.request(leader, batch(), { acks: 0, timeoutMs: 50 });
  cluster.pass(70_000);
  expect(outcome.isThere).toBe(false);
  lacksRoom = false;
  // The end of any write wakes the batches that wait.
  cluster.request(leader, batch());
  cluster.until(() => leader.highWatermark === 2);
});

test('batches with acks=0 stop waiting for a disk that has stalled, so that their connections end', () => {
  let isStalled = false;
  const fitness = { ...fitnessWith([]), lacksRoom: () => true, isOverrun: () => isStalled };
  const cluster = new PartitionCluster({ nodeCount: 1, registry: { fitness } });
  cluster.create();
  const leader = cluster.elected();
  const earlier = cluster.request(leader, batch(), { acks: 0, timeoutMs: 50 });
  cluster.pass(5_000);
  expect(earlier.isThere).toBe(false);
  isStalled = true;
  const later = cluster.request(leader, batch(), { acks: 0, timeoutMs: 50 });
  expect(later.value?.errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
  cluster.pass(26_000);
  expect(earlier.value?.errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
});

describe('a batch that waits for room in a partition that cannot commit', () => {
  function setUp(acks: 0 | 1) {
    const cluster = new PartitionCluster({ registry: { entryLimits } });
    cluster.create();
    const leader = cluster.elected();
    cluster.pass(100);
    for (const { id, machine } of cluster.nodes) machine.disk.faults.isStalled = id !== leader.leaderId;
    const outcomes = [1, 2, 3].map(() => cluster.request(leader, batch(), { acks, timeoutMs: 50 }));
    cluster.pass(100);
    expect(leader.endOffset).toBe(2);
    return { cluster, leader, outcome: outcomes[2]! };
  }

  test('gets a retriable error at its timeout, and is not stored later', () => {
    const { cluster, leader, outcome } = setUp(1);
    expect(outcome.value?.errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
    for (const { machine } of cluster.nodes) machine.disk.faults.isStalled = false;
    cluster.until(() => leader.highWatermark > 0);
    cluster.pass(100);
    expect([leader.highWatermark, leader.endOffset]).toEqual([2, 2]);
  });

  test('is refused with acks=0 after 30 s, so that its request does not block other producers', () => {
    const { cluster, outcome } = setUp(0);
    cluster.pass(29_000);
    expect(outcome.isThere).toBe(false);
    cluster.pass(2_000);
    expect(outcome.value?.errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
  });

  test('waits with acks=0 until the leader steps down', () => {
    const { cluster, leader, outcome } = setUp(0);
    expect(outcome.isThere).toBe(false);
    leader.membership.member!.stepDown();
    cluster.pass(10);
    expect(outcome.value?.errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  });

  test('waits with acks=0 until its topic is deleted', () => {
    const { cluster, leader, outcome } = setUp(0);
    cluster.node(leader.leaderId).partitions!.remove(TOPIC_ID, 0);
    cluster.pass(10);
    expect(outcome.value?.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  });
});
