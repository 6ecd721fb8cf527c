import { ErrorCode, errorName } from '../../../protocol';
import { buildBatch, emptyBatch } from '../../../protocol/batch/record-build';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { DeleteRecordsOutcome, OffsetOutcome } from '../../../src/partition/types';
import { textBatch, topicConfig } from '../../support/fixtures';
import { PartitionWorld, Reply, TOPIC_ID } from '../../support/partition-world';

const START_MS = 1_767_225_600_000;

function show({ errorCode, offset, timestamp, leaderEpoch }: OffsetOutcome): string {
  if (errorCode !== ErrorCode.NONE) return errorName(errorCode);
  return `${offset} at ${timestamp < 0 ? timestamp : `+${timestamp - START_MS}`} epoch ${leaderEpoch}`;
}

/** Two batches of epoch 1, timestamps +10 +50 +20 and +30 (compressed), then one of epoch 2, +40. */
function filled(world: PartitionWorld): PartitionReplica {
  const at = (...plus: number[]) => ({ timestamps: plus.map((ms) => START_MS + ms) });
  const first = world.create();
  world.append(first, textBatch('a=1 b=2 c=3', at(10, 50, 20)));
  world.append(first, textBatch('d=4 e=5', { ...at(30, 35), compression: 'gzip' }));
  world.restart();
  const partition = world.create();
  world.append(partition, textBatch('f=6', at(40)));
  return partition;
}

test('a negative timestamp selects a special offset, such as the end of the log', () => {
  const world = new PartitionWorld();
  const partition = filled(world);
  const responses = [-1, -2, -3, -4, -5, -6].map((timestamp) => {
    return `${timestamp}: ${show(world.listOffset(partition, timestamp))}`;
  });
  expect(responses).toEqual([
    '-1: 6 at -1 epoch 2',
    '-2: 0 at -1 epoch 1',
    '-3: 1 at +50 epoch 1',
    '-4: 0 at -1 epoch 1',
    '-5: -1 at -1 epoch -1',
    '-6: -1 at -1 epoch -1',
  ]);
});

test('an empty log starts and ends at offset 0, and has no offset for a timestamp', () => {
  const world = new PartitionWorld();
  const partition = world.create();
  const responses = [-1, -2, -3, 0].map((timestamp) => show(world.listOffset(partition, timestamp)));
  expect(responses).toEqual(['0 at -1 epoch 1', '0 at -1 epoch 1', '-1 at -1 epoch -1', '-1 at -1 epoch -1']);
});

test('a time finds the first record at or after it, also inside a compressed batch', () => {
  const world = new PartitionWorld();
  const partition = filled(world);
  const responses = [0, 10, 11, 21, 35, 51].map((plusMs) => {
    return `+${plusMs}: ${show(world.listOffset(partition, START_MS + plusMs))}`;
  });
  expect(responses).toEqual([
    '+0: 0 at +10 epoch 1',
    '+10: 0 at +10 epoch 1',
    '+11: 1 at +50 epoch 1',
    '+21: 1 at +50 epoch 1',
    '+35: 1 at +50 epoch 1',
    '+51: -1 at -1 epoch -1',
  ]);
});

test('a batch whose first records are too old is searched by record', () => {
  const world = new PartitionWorld();
  const partition = world.create();
  const timestamps = [10, 20, 30].map((plusMs) => START_MS + plusMs);
  for (const compression of ['none', 'gzip', 'zstd'] as const) {
    world.append(partition, textBatch('a=1 b=2 c=3', { timestamps, compression }));
  }
  expect(show(world.listOffset(partition, START_MS + 25))).toBe('2 at +30 epoch 1');
});

test('a time does not find deleted records, also if the log begins in the middle of a batch', () => {
  const world = new PartitionWorld();
  const partition = filled(world);
  const responses = [1, 2, 4].map((offset) => {
    const deleted = new Reply<DeleteRecordsOutcome>();
    partition.deleteRecords({ offset, timeoutMs: 5_000 }, deleted.take);
    world.until(() => deleted.value !== null);
    const found = [0, 45].map((plusMs) => show(world.listOffset(partition, START_MS + plusMs)));
    return `from ${deleted.value!.lowWatermark}: ${found.join(', ')}`;
  });
  expect(responses).toEqual([
    'from 1: 1 at +50 epoch 1, 1 at +50 epoch 1',
    'from 2: 2 at +20 epoch 1, -1 at -1 epoch -1',
    'from 4: 4 at +35 epoch 1, -1 at -1 epoch -1',
  ]);
});

// Until then, an earlier leader may have committed more than this one knows.
test('the end is OFFSET_NOT_AVAILABLE until the leader has committed an entry of its own term', () => {
  const world = new PartitionWorld();
  filled(world);
  world.restart();
  world.partitions.create(
    { topicId: TOPIC_ID, topicName: 't', index: 0, replicas: [1], config: topicConfig() },
    () => {},
  );
  const partition = world.partitions.get(TOPIC_ID, 0)!;
  world.until(() => partition.isLeader);
  expect(partition.isReady).toBe(false);
  const requested = [-1, -3, START_MS, -2].map((timestamp) => {
    const response = new Reply<OffsetOutcome>();
    partition.listOffset({ timestamp, isolation: 'read_uncommitted', currentLeaderEpoch: -1 }, response.take);
    return show(response.value!);
  });
  const notAvailable = 'OFFSET_NOT_AVAILABLE';
  expect(requested).toEqual([notAvailable, notAvailable, notAvailable, '0 at -1 epoch 1']);
  // The high watermark of the saved state can be read: it never moves back.
  expect([partition.highWatermark, partition.endOffset]).toEqual([6, 6]);
  world.until(() => partition.isReady);
  expect(show(world.listOffset(partition, -1))).toBe('6 at -1 epoch 3');
});

test('a replica that does not lead answers NOT_LEADER_OR_FOLLOWER', () => {
  const world = new PartitionWorld();
  world.create();
  world.restart();
  const spec = { topicId: TOPIC_ID, topicName: 't', index: 0, replicas: [1], config: topicConfig() };
  world.partitions.create(spec, () => {});
  const partition = world.partitions.get(TOPIC_ID, 0)!;
  expect(show(world.listOffset(partition, -2))).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(errorName(world.fetch(partition, 0).errorCode)).toBe('NOT_LEADER_OR_FOLLOWER');
});

test('a search by timestamp continues after a copied batch that compaction has emptied', () => {
  const world = new PartitionWorld();
  const partition = world.create();
  const batchAt = (baseOffset: number): Buffer =>
    buildBatch({
      records: [{ timestamp: START_MS + 10, key: null, value: null }],
      baseOffset,
      leaderEpoch: 1,
    });
  const batches = [emptyBatch(batchAt(0)), batchAt(1)];
  const written = new Reply<ErrorCode>();
  partition.writeVerbatim(
    { baseOffset: 0, batches, startOffset: -1, expiresProducers: false },
    -1,
    written.take,
  );
  world.until(() => written.isThere);
  expect(show(world.listOffset(partition, START_MS))).toBe('1 at +10 epoch 1');
});
