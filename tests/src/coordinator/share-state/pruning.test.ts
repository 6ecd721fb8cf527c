import {
  firstNeededOffset,
  forgetTopics,
  snapshotResting,
} from '../../../../src/coordinator/share-state/pruning';
import { ShareStateShard, snapshotRecord } from '../../../../src/coordinator/share-state/shard';
import { PartitionWorld } from '../../../support/partition-world';
import { topicIdOf } from '../../metadata/support';
import { runtimeOn } from '../../replicated/machine-replicas';

/** Ten states of each of two topics, in a log whose batches hold only a few records. */
function filledShard() {
  const world = new PartitionWorld();
  const log = world.create();
  const runtime = runtimeOn(new ShareStateShard(), log, world.machine.host, () => 400);
  world.until(() => runtime.isReady);
  const write = (number: number): void => {
    const place = { groupId: 'g', topicId: topicIdOf(1 + (number % 2)), partition: number };
    const record = snapshotRecord({
      place,
      snapshotEpoch: (runtime.machine.get(place)?.snapshotEpoch ?? -1) + 1,
      stateEpoch: 0,
      leaderEpoch: 0,
      startOffset: 0,
      deliveryCompleteCount: 0,
      batches: [],
      createdMs: 0,
      writtenMs: 0,
    });
    runtime.operate(
      () => ({ records: [record], response: null }),
      ({ refused }) => expect(refused).toBeNull(),
    );
    world.pass(20);
  };
  for (let number = 0; number < 20; number++) write(number);
  return { log, runtime, world, write };
}

test('the states of a deleted topic are deleted even if their tombstones exceed one batch', () => {
  const { runtime, world } = filledShard();
  forgetTopics(runtime, new Set([topicIdOf(1)]), 3);
  world.pass(200);
  expect([...runtime.machine.all()].map(({ place }) => place.topicId)).toEqual(Array(10).fill(topicIdOf(2)));
});

test('the log is needed from the oldest of the latest snapshots, and idle states are written again only once', () => {
  const { log, runtime, world, write } = filledShard();
  write(1);
  expect(firstNeededOffset(runtime.machine, log)).toBe(0);
  write(0);
  expect(firstNeededOffset(runtime.machine, log)).toBe(2);
  for (let round = 0; round < 2; round++) {
    snapshotResting(runtime, 500, 3);
    world.pass(1_000);
    expect([firstNeededOffset(runtime.machine, log), log.endOffset]).toEqual([22, 42]);
  }
});

test('a load starts again if the states are pruned while it waits for its read', () => {
  const { log, runtime, world, write } = filledShard();
  for (let number = 0; number < 20; number++) write(number);
  const offset = firstNeededOffset(runtime.machine, log);
  world.restart();
  const cold = world.create();
  world.machine.disk.faults.readMs = 500;
  // Other loads take the few reads that may run at a time.
  for (let count = 0; count < 8; count++)
    cold.replayCommitted(
      0,
      () => {},
      () => {},
    );
  const loading = runtimeOn(new ShareStateShard(), cold, world.machine.host);
  cold.deleteRecords({ offset, timeoutMs: 1_000 }, () => {});
  world.until(() => cold.startOffset === 20);
  expect(loading.isReady).toBe(false);
  world.until(() => loading.isReady);
  expect([...loading.machine.all()]).toHaveLength(20);
});
