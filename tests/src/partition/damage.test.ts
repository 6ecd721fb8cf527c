import { ErrorCode, errorName } from '../../../protocol';
import type { Log } from '../../../storage/log/log';
import { textBatch, topicConfig } from '../../support/fixtures';
import {
  OTHER_TOPIC_ID,
  PartitionWorld,
  Reply,
  recordsIn,
  shown,
  TOPIC_ID,
} from '../../support/partition-world';
import { committedOffsets, endMarker } from '../../support/random-log';

/**
 * Five batches of 300 KB, which are large enough to be written to the segment file directly. The fourth is
 * damaged.
 */
function damaged(): PartitionWorld {
  const world = new PartitionWorld();
  const partition = world.create();
  world.create(0, undefined, OTHER_TOPIC_ID);
  for (let i = 0; i < 5; i++) world.append(partition, textBatch(`k${i}=${'x'.repeat(300_000)}`));
  world.pass(60_000);
  world.restart();
  const path = world.machine.disk.files().find(([name, image]) => {
    return name.endsWith('.data') && image.sizeBytes >= 1_500_000;
  })![0];
  expect(world.machine.disk.damage.flipBit(path, 3 * 300_100 + 10_000, 3)).toBe(true);
  return world;
}

test('a read that finds damage is KAFKA_STORAGE_ERROR, and the records before the damage are served', () => {
  const world = damaged();
  const partition = world.create();
  const keysAt = (offset: number) => {
    const outcome = world.fetch(partition, offset, { sizeBytesMax: 1 });
    return outcome.errorCode === ErrorCode.NONE
      ? recordsIn(outcome).slice(0, 4)
      : errorName(outcome.errorCode);
  };
  expect([0, 1, 2, 3].map(keysAt)).toEqual(['0:k0', '1:k1', '2:k2', 'KAFKA_STORAGE_ERROR']);
  expect(partition.isQuarantined).toBe(true);
  expect([0, 2, 3, 4, 5].map(keysAt)).toEqual([
    '0:k0',
    '2:k2',
    'KAFKA_STORAGE_ERROR',
    'KAFKA_STORAGE_ERROR',
    'KAFKA_STORAGE_ERROR',
  ]);
  expect(shown(world.append(partition, textBatch('a=1')))).toBe('KAFKA_STORAGE_ERROR');
  expect(errorName(world.listOffset(partition, -1).errorCode)).toBe('KAFKA_STORAGE_ERROR');
  expect(world.listOffset(partition, -2).offset).toBe(0);
  expect([partition.leaderId, errorName(partition.checkLeader(-1))]).toEqual([1, 'NONE']);

  const other = world.create(0, undefined, OTHER_TOPIC_ID);
  expect(shown(world.append(other, textBatch('b=2')))).toBe('NONE 0');
});

/** A partition whose entries must be read from files when it is opened. */
function unreplayed(): PartitionWorld {
  const world = new PartitionWorld();
  const partition = world.create();
  for (let i = 0; i < 5; i++) world.append(partition, textBatch(`k${i}=${'x'.repeat(300_000)}`));
  world.pass(60_000);
  world.crash('process');
  return world;
}

test('a log that cannot be read when it is opened is KAFKA_STORAGE_ERROR, also after a full disk has space again', () => {
  const world = unreplayed();
  world.faults.readErrorRate = 1;
  const opened = new Reply<{ error: Error | null }>();
  const spec = { topicId: TOPIC_ID, topicName: 't', index: 0, replicas: [1], config: topicConfig() };
  world.partitions.create(spec, (error) => opened.take({ error }));
  world.until(() => opened.isThere);
  world.faults.readErrorRate = 0;
  expect(opened.value!.error).toMatchObject({ code: 'EIO' });
  const partition = world.partitions.get(TOPIC_ID, 0)!;
  const responses = () => [
    errorName(partition.checkLeader(-1)),
    errorName(world.fetch(partition, 0).errorCode),
    shown(world.append(partition, textBatch('a=1'))),
  ];
  const refused = ['KAFKA_STORAGE_ERROR', 'KAFKA_STORAGE_ERROR', 'KAFKA_STORAGE_ERROR'];
  expect(responses()).toEqual(refused);

  const other = world.create(0, undefined, OTHER_TOPIC_ID);
  world.faults.failNext.push({ operation: 'write', path: /journal/, code: 'ENOSPC' });
  expect(shown(world.append(other, textBatch('b=2')))).toBe('KAFKA_STORAGE_ERROR');
  world.pass(10_000);
  expect(shown(world.append(other, textBatch('c=3')))).toBe('NONE 1');
  expect(responses()).toEqual(refused);
});

test('a topic that is deleted while its log is opened answers the clients that wait for its leader', () => {
  const world = unreplayed();
  const opened = new Reply<{ error: Error | null }>();
  const spec = { topicId: TOPIC_ID, topicName: 't', index: 0, replicas: [1], config: topicConfig() };
  world.partitions.create(spec, (error) => opened.take({ error }));
  expect(opened.isThere).toBe(false);
  world.partitions.delete(TOPIC_ID);
  world.pass(1000);
  expect(opened.value!.error!.message).toBe('t-0 was deleted');
});

test('a partition that is damaged when it is opened serves the records before the damage', () => {
  const world = damaged();
  const first = world.create();
  expect(errorName(world.fetch(first, 3).errorCode)).toBe('KAFKA_STORAGE_ERROR');
  world.restart();
  const partition = world.create();
  expect([partition.isQuarantined, partition.isLeader, partition.leaderId]).toEqual([true, true, 1]);
  expect([partition.startOffset, partition.highWatermark, partition.endOffset]).toEqual([0, 3, 3]);
  expect(recordsIn(world.fetch(partition, 2)).slice(0, 4)).toBe('2:k2');
  expect(errorName(world.fetch(partition, 3).errorCode)).toBe('KAFKA_STORAGE_ERROR');
  expect(shown(world.append(partition, textBatch('a=1')))).toBe('KAFKA_STORAGE_ERROR');
  expect(errorName(world.listOffset(partition, -1).errorCode)).toBe('KAFKA_STORAGE_ERROR');
});

test.each(['before', 'after'])(
  'a damaged partition still hides records that were aborted %s its saved state',
  (when) => {
    const world = new PartitionWorld();
    const partition = world.create();
    world.append(partition, textBatch('aborted', { producer: '7/0/0', isTransactional: true }));
    world.append(partition, endMarker(7, false), { origin: 'coordinator' });
    for (const text of ['committed', 'damaged']) world.append(partition, textBatch(text));
    if (when === 'before') world.restart();
    else world.crash('process');
    const log = world.store.log({ topicId: TOPIC_ID, partition: 0 }) as Log;
    log.setQuarantine({ reason: 'a wrong checksum', offset: 3 });
    expect(committedOffsets(world, world.create())).toEqual([2]);
  },
);
