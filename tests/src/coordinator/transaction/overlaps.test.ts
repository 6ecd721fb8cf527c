// A response waits for every uncommitted write of its shard, and the transactional id moves on meanwhile.
import { ErrorCode } from '../../../../protocol';
import { TransactionWorld } from './transaction-world';

/** The id `a` has an open transaction in `t-0`. Its producer is 5, with epoch 0 unless another is given. */
function openTransaction(transactionVersion: number, settings: Record<string, string> = {}, epoch = 0) {
  const world = new TransactionWorld(settings);
  const init = (transactionalId: string): void =>
    world.coordinator.initProducer({ transactionalId, timeoutMs: 600_000, present: null }, () => {});
  const request = { transactionalId: 'a', transactionVersion, producerId: 5 };
  const add = (producerEpoch: number, partition: number): void =>
    world.coordinator.addPartitions(
      { ...request, producerEpoch, partitions: [{ topic: 't', partition }] },
      () => {},
    );
  const commit = (producerEpoch: number, done: (errorCode: ErrorCode) => void = () => {}): void =>
    world.coordinator.end({ ...request, producerEpoch, isCommit: true }, ({ errorCode }) => done(errorCode));
  world.settle();
  if (epoch > 0) world.knowEpoch('a', epoch - 1);
  world.settle();
  init('a');
  add(epoch, 0);
  world.settle();
  return { world, init, add, commit };
}

const markersOf = (world: TransactionWorld): string[] =>
  world.takeLines().flatMap((line) => /^> broker 0: (.+)/.exec(line)?.[1]?.replace(/ v\d.* in/, ' in') ?? []);

const stateOf = (world: TransactionWorld): string | undefined =>
  world.newRecords().findLast((record) => /\ba v1/.test(record));

test('a request that met the previous transaction does not end the next one in its place', () => {
  const { add, commit, init, world } = openTransaction(2);
  world.leaders.set('t-0', -1);
  commit(0);
  world.settle();
  world.partitions.machine.disk.getStuck(500);
  init('neighbour');
  world.settle();
  add(1, 1);
  world.leaders.delete('t-0');
  world.partitions.pass(100);
  add(1, 2);
  init('a');
  world.partitions.pass(1_000);
  expect(markersOf(world)).toEqual(['commit 5/1 in t-0', 'abort 5/2 in t-2']);
  expect(stateOf(world)).toMatch('5/2 CompleteAbort');
});

test('a decision that is committed after its request has timed out is carried out', () => {
  const { commit, world } = openTransaction(2, { 'request.timeout.ms': '100' });
  const errorCodes: ErrorCode[] = [];
  world.partitions.machine.disk.getStuck(350);
  commit(0, (errorCode) => errorCodes.push(errorCode));
  world.partitions.pass(300);
  expect([errorCodes, markersOf(world)]).toEqual([[ErrorCode.COORDINATOR_NOT_AVAILABLE], []]);
  world.partitions.pass(300);
  expect(markersOf(world)).toEqual(['commit 5/1 in t-0']);
  expect(stateOf(world)).toMatch('CompleteCommit');
});

test('with transaction version 1, a repeated commit that has waited does not commit the next transaction', () => {
  const { add, commit, init, world } = openTransaction(0);
  world.leaders.set('t-0', -1);
  commit(0);
  world.settle();
  world.partitions.machine.disk.getStuck(60);
  init('neighbour');
  commit(0);
  world.leaders.delete('t-0');
  world.partitions.pass(30);
  add(0, 1);
  world.partitions.pass(1_000);
  expect(markersOf(world)).toEqual(['commit 5/0 in t-0']);
  expect(stateOf(world)).toMatch('5/0 Ongoing t-1');
});

test('with transaction version 1, a commit that a backup has paused does not commit the next transaction', () => {
  const { add, commit, world } = openTransaction(0);
  const errorCodes: ErrorCode[] = [];
  world.coordinator.pauseCommits(true, () => {});
  commit(0, (errorCode) => errorCodes.push(errorCode));
  const request = { transactionalId: 'a', transactionVersion: 0, producerId: 5, producerEpoch: 0 };
  world.coordinator.end({ ...request, isCommit: false }, () => {});
  world.settle();
  add(0, 1);
  world.partitions.pass(3_000);
  expect([errorCodes, markersOf(world)]).toEqual([[ErrorCode.CONCURRENT_TRANSACTIONS], ['abort 5/0 in t-0']]);
  expect(stateOf(world)).toMatch('5/0 Ongoing t-1');
});

test('with transaction version 1, an abort that waits for a producer id does not abort the next transaction', () => {
  const lastEpoch = 32_766;
  const { add, commit, world } = openTransaction(0, {}, lastEpoch);
  world.allocationMs = 100;
  world.coordinator.abort(world.coordinator.unfinished()[0]!, { type: 'abort', reason: 'reset' });
  commit(lastEpoch);
  world.settle();
  add(lastEpoch, 1);
  world.partitions.pass(1_000);
  expect(markersOf(world)).toEqual(['commit 5/32766 in t-0']);
  expect(stateOf(world)).toMatch('5/32766 Ongoing t-1');
});
