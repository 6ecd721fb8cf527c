import { errorName } from '../../../../protocol';
import { CompressionCode, stampCrc, validateBatch } from '../../../../protocol/batch';
import { setAttributes } from '../../../../protocol/batch/batch';
import { SINGLE_BROKER_GUARD } from '../../../../src/base/deletion-guard';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { validationOf } from '../../../../src/partition/settings';
import { Cleaner, type CleanerOptions } from '../../../../src/partition/upkeep/cleaner';
import { cleanerSettingsOf } from '../../../../src/partition/upkeep/cleaning';
import { lineLogger, textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionWorld } from '../../../support/partition-world';

const config = topicConfig({
  'cleanup.policy': 'compact',
  'segment.bytes': '200',
  'min.cleanable.dirty.ratio': '0.1',
});

/** Starts a cleaner that checks three replicas in each turn. */
function cleaning(
  world: PartitionWorld,
  replicas: readonly PartitionReplica[],
  lines: string[],
  options: Partial<CleanerOptions> = {},
): Cleaner {
  const cleaner = new Cleaner({
    guard: SINGLE_BROKER_GUARD,
    host: world.machine.host,
    replicas: () => replicas,
    replicasPerTurn: 3,
    settings: () => cleanerSettingsOf(defaultBrokerConfig({ 'log.cleaner.backoff.ms': '1000' })),
    logger: lineLogger(lines),
    ...options,
  });
  cleaner.start();
  return cleaner;
}

/** Partitions that compaction has reached, in this order. */
const namesIn = (lines: string[]): string[] =>
  lines.splice(0).flatMap((line) => /t-\d+ is compacted/.exec(line)?.[0].split(' ')[0] ?? []);

function append(world: PartitionWorld, replica: PartitionReplica, count: number): void {
  for (let at = 0; at < count; at++) world.append(replica, textBatch(`k${at % 3}=${at}`));
}

// Disks fill up by the dirtiest logs. It may be among the first replicas that are checked, or in a later turn.
test('the dirtiest log is compacted first, whatever the turn that finds it', () => {
  const world = new PartitionWorld();
  const replicas = Array.from({ length: 8 }, (_, index) => world.create(index, config));
  const write = (replica: PartitionReplica, count: number): void => append(world, replica, count);
  for (const replica of replicas) write(replica, 20);
  const lines: string[] = [];
  cleaning(world, replicas, lines);
  world.pass(5_000);
  expect(namesIn(lines).sort()).toEqual(replicas.map(({ index }) => `t-${index}`));
  const counts = [12, 40, 8, 28, 16, 34, 4, 22];
  for (const [at, count] of counts.entries()) write(replicas[at]!, count);
  lines.length = 0;
  world.pass(5_000);
  const order = counts
    .map((count, at) => ({ count, name: `t-${at}` }))
    .sort((one, other) => other.count - one.count);
  expect(namesIn(lines)).toEqual(order.map(({ name }) => name));
});

// A disk may recover. A damaged log stays as it is, and must not keep the others waiting.
test('a log is compacted after an error of the disk, but not once its files are damaged', () => {
  const world = new PartitionWorld();
  for (const index of [0, 1, 2]) append(world, world.create(index, config), 20);
  world.pass(60_000);
  world.restart();
  const replicas = [0, 1, 2].map((index) => world.create(index, config));
  const lines: string[] = [];
  const cleaner = cleaning(world, replicas, lines);
  const news = (): string[] => lines.splice(0).map((line) => /.* (is|cannot be) compacted/.exec(line)![0]);
  world.faults.readErrorRate = 1;
  world.pass(1_500);
  const failed = [0, 1, 2].map((index) => `warn t-${index} cannot be compacted`);
  expect(news()).toEqual(failed);
  world.faults.readErrorRate = 0;
  const [path] = world.machine.disk.files().find(([name]) => /-1\/.*data$/.test(name))!;
  world.machine.disk.damage.flipBit(path, 100, 3);
  world.pass(5_000);
  expect(news()).toEqual(['debug t-0 is compacted', 'debug t-2 is compacted']);
  expect(replicas.map(({ isQuarantined }) => isQuarantined)).toEqual([false, true, false]);
  append(world, replicas[0]!, 20);
  cleaner.close();
  world.pass(5_000);
  expect(news()).toEqual([]);
});

test('a batch that this broker cannot decode is reported and served, and compaction keeps it', () => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  const batch = textBatch('k0=first');
  const validated = validateBatch(
    batch,
    validationOf('t', 0, config),
    world.machine.host.brokerTime.nowMs(),
    13,
  );
  setAttributes(batch, 0, CompressionCode.zstd);
  stampCrc(batch, 0);
  expect(errorName(world.append(replica, batch, { validated }).errorCode)).toBe('NONE');
  const payload = Buffer.from(batch.subarray(17));
  append(world, replica, 20);
  const lines: string[] = [];
  cleaning(world, [replica], lines);
  world.pass(60_000);
  expect(lines).toEqual([expect.stringMatching(/warn t-0 cannot be compacted: zstd: /)]);
  expect(errorName(world.listOffset(replica, 0).errorCode)).toBe('KAFKA_STORAGE_ERROR');
  expect(Buffer.concat(world.fetch(replica, 0).buffers).includes(payload)).toBe(true);
  expect(errorName(world.append(replica, textBatch('k0=last')).errorCode)).toBe('NONE');
  expect(replica.isQuarantined).toBe(false);
});

test.each([
  [3, 2],
  [4, 4],
  [5, 4],
])('a bound after %i batches lets segments of two be compacted up to offset %i', (count, cleanedOffset) => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  const boundIndex = replica.log.lastIndex + count;
  append(world, replica, 10);
  cleaning(world, [replica], [], { bounds: { refresh: (done) => done(), of: () => boundIndex } });
  world.pass(1_500);
  expect(replica.log.cleanedOffset).toBe(cleanedOffset);
});

test('the bounds are refreshed once for each backoff and each request, until the close', () => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  append(world, replica, 10);
  const refresh = jest.fn((done: () => void) => done());
  const cleaner = cleaning(world, [replica], [], { bounds: { refresh, of: () => 100 } });
  const request = (): void => cleaner.clean(replica, () => {});
  const counts = [
    () => world.pass(1_500),
    request,
    () => world.pass(1_100),
    () => cleaner.close(),
    request,
  ].map((step) => {
    step();
    return refresh.mock.calls.length;
  });
  expect(counts).toEqual([1, 2, 3, 3, 3]);
});

test('a request compacts a log that its settings would leave alone', () => {
  const world = new PartitionWorld();
  const replica = world.create(0, { ...config, minCleanableRatio: 1 });
  append(world, replica, 10);
  const cleaner = cleaning(world, [replica], []);
  world.pass(1_500);
  const offsets = [replica.log.cleanedOffset];
  cleaner.clean(replica, () => offsets.push(replica.log.cleanedOffset));
  world.pass(500);
  expect(offsets).toEqual([0, 8]);
});

test('a log whose policy changes during the scan is not compacted', () => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  append(world, replica, 10);
  const offsets: number[] = [];
  cleaning(world, [replica], [], { replicasPerTurn: 1 }).clean(replica, () =>
    offsets.push(replica.log.cleanedOffset),
  );
  replica.configure(topicConfig());
  world.pass(500);
  expect(offsets).toEqual([0]);
});

test('a log is not compacted if a backup begins during the scan', () => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  append(world, replica, 10);
  let isHeld = false;
  const options = { replicasPerTurn: 1, replicas: () => (isHeld ? [] : [replica]) };
  cleaning(world, [], [], options).clean(replica, () => {});
  isHeld = true;
  world.pass(500);
  expect(replica.log.cleanedOffset).toBe(0);
});

test.each([
  ['its policy', { cleanupPolicies: topicConfig().cleanupPolicies }, 10],
  ['a longer compaction lag', { minCompactionLagMs: 60_000 }, 10],
  ['a longer retention of tombstones', { deleteRetentionMs: config.deleteRetentionMs + 1 }, 10],
  ['another segment size', { segmentSizeBytes: 300 }, 5],
])('a running compaction respects a change to %s', (_, change, recordCount) => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  append(world, replica, 10);
  cleaning(world, [replica], []);
  world.until(() => replica.log.isCompacting);
  replica.configure({ ...config, ...change });
  world.until(() => !replica.log.isCompacting);
  expect(world.records(replica).split(' ')).toHaveLength(recordCount);
});

test.each([
  ['is clean', 1, 10, false],
  ['has dirty segments', 2, 300_000, true],
  ['has a segment to end', 1, 300_000, true],
])('a clock that skips two days is told whether a log that %s needs work', (_, count, sizeBytes, hasWork) => {
  const world = new PartitionWorld();
  const replicas = [0, 1].map((index) => world.create(index, { ...config, segmentSizeBytes: 400_000 }));
  for (let at = 0; at < count; at++) world.append(replicas[1]!, textBatch(`k=${'x'.repeat(sizeBytes)}`));
  const after = jest.spyOn(world.machine.host.brokerTime, 'after');
  cleaning(world, replicas, [], { isReplayed: () => count === 1 });
  expect(after.mock.calls[0]![2]!.hasWorkIn(2 * 86_400_000)).toBe(hasWork);
});

test('a compacted segment keeps the time of its last write', () => {
  const world = new PartitionWorld();
  const replica = world.create(0, config);
  for (const text of ['a=1', 'a=2', 'a=3']) world.append(replica, textBatch(text));
  const { writtenMs } = replica.log.segments[0]!;
  cleaning(world, [replica], []);
  world.pass(1_500);
  expect([world.records(replica), replica.log.segments[0]!.writtenMs]).toEqual(['1:a=2 2:a=3', writtenMs]);
});
