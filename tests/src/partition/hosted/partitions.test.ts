import { errorName } from '../../../../protocol';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { OTHER_TOPIC_ID, PartitionWorld, shown, TOPIC_ID } from '../../../support/partition-world';
import { ReusedFrames } from '../../../support/reused-frames';

test('a created partition leads, is ready and accepts appends when `done` is called', () => {
  const world = new PartitionWorld();
  const partition = world.create();
  expect([partition.leaderId, partition.leaderEpoch]).toEqual([1, 1]);
  expect([partition.isLeader, partition.isReady]).toEqual([true, true]);
  expect([partition.replicas, partition.inSyncReplicas]).toEqual([[1], [1]]);
  expect([...world.partitions.all()]).toEqual([partition]);
  expect(world.partitions.get(TOPIC_ID, 0)).toBe(partition);
  expect(world.partitions.get(TOPIC_ID, 1)).toBeUndefined();
  expect(world.partitions.get(OTHER_TOPIC_ID, 0)).toBeUndefined();
  expect(world.create()).toBe(partition);
});

test('entries that no client wrote take no offset', () => {
  const world = new PartitionWorld();
  let partition = world.create();
  world.append(partition, textBatch('a=1'));
  for (let start = 0; start < 3; start++) {
    world.restart();
    partition = world.create();
    expect(partition.endOffset).toBe(start + 1);
    world.append(partition, textBatch('a=1'));
  }
  expect(world.records(partition)).toBe('0:a=1 1:a=1 2:a=1 3:a=1');
});

test('deletion answers all waiting clients, and a new topic with the same name is empty', () => {
  const world = new PartitionWorld();
  const partition = world.create();
  world.append(partition, textBatch('a=1'));
  const other = world.create(0, topicConfig(), OTHER_TOPIC_ID);
  world.append(other, textBatch('b=2'));
  const waiting = world.request(partition, textBatch('c=3'));
  world.partitions.delete(TOPIC_ID);
  expect(shown(waiting.value!)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(errorName(partition.checkLeader(-1))).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(shown(world.append(partition, textBatch('d=4')))).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(world.partitions.get(TOPIC_ID, 0)).toBeUndefined();
  expect(world.driver.uncommittedSizeBytes).toBe(0);

  world.pass(100);
  world.crash('power');
  expect([...world.store.logs()].map((log) => log.key.topicId)).toEqual([OTHER_TOPIC_ID]);
  expect(world.create().endOffset).toBe(0);
  expect(world.records(world.create(0, topicConfig(), OTHER_TOPIC_ID))).toBe('0:b=2');
});

// Thousands of deletions in one turn of the event loop would delay all messages to other brokers.
test('a deleted topic is not found at once, and its logs are deleted three in each turn', () => {
  const world = new PartitionWorld();
  const logs = () => [...world.store.logs()].length;
  for (let index = 0; index < 8; index++) world.create(index);
  world.partitions.delete(TOPIC_ID);
  expect(world.partitions.get(TOPIC_ID, 7)).toBeUndefined();
  expect(logs()).toBe(5);
  world.until(() => logs() === 0);
  world.pass(100);
  world.crash('power');
  expect(logs()).toBe(0);
});

// A large batch is written from the frame of its request. Recovery accepts a journal write only if all of it
// is correct: if the memory were reused too early, acknowledged batches of other partitions in the same write
// would be lost.
test.each([1, 2, 3, 4, 5])(
  'deletion during the write of a large batch loses no batch of other partitions (%i)',
  (before) => {
    const world = new PartitionWorld();
    const doomed = world.create();
    const other = world.create(0, topicConfig(), OTHER_TOPIC_ID);
    const words = Array.from({ length: before }, (_, offset) => `${offset}:b=${offset}`);
    for (let offset = 0; offset < before; offset++) world.append(other, textBatch(`b=${offset}`));
    world.pass(1000);
    const records = textBatch(`a=${'x'.repeat(300_000)}`);
    new ReusedFrames().lend(records, (frame) => world.request(doomed, frame.records, frame));
    const kept = world.request(other, textBatch('c=1'));
    world.pass(0.001);
    world.partitions.delete(TOPIC_ID);
    world.until(() => kept.isThere);
    expect(shown(kept.value!)).toBe(`NONE ${before}`);
    // The journal write with the deletion is in progress.
    world.crash('power');
    expect(world.records(world.create(0, topicConfig(), OTHER_TOPIC_ID))).toBe(
      `${words.join(' ')} ${before}:c=1`,
    );
  },
);

test('a released replica is closed and keeps its log', () => {
  const world = new PartitionWorld();
  const partition = world.create();
  world.append(partition, textBatch('a=1'));
  world.partitions.release(partition);
  expect([...world.partitions.all()]).toEqual([]);
  world.restart();
  expect(world.records(world.create())).toBe('0:a=1');
});

test('an opened partition keeps its records, their epochs, and the next offset', () => {
  const world = new PartitionWorld();
  world.append(world.create(), textBatch('a=1 b=2'));
  world.crash('power');
  const partition = world.create();
  world.append(partition, textBatch('c=3'));
  world.crash('process');
  const again = world.create();
  expect(world.records(again)).toBe('0:a=1 1:b=2 2:c=3');
  expect([again.leaderEpoch, again.endOffset, again.highWatermark, again.startOffset]).toEqual([3, 3, 3, 0]);
});
