import { CLOSE_STALL_MS } from '../../../storage/store/closing';
import type { StoredLog } from '../../../storage/types';
import { LOG_CONFIG } from '../../storage/store-fixture';
import { BULK_WORK, compare, RATIO_MAX } from './bulk-work';
import { VolumeWorld } from './world';

const TINY = { iops: 120, megabytesPerSecond: 25, latencyMs: 3, burstMs: 100 };

// `npm run sim -- volumes` has more work and more sizes.
test.each([
  ['checkpoint', TINY],
  ['compaction', TINY],
  ['move', TINY],
  ['cold reader', TINY],
] as const)('a %s progresses, and hardly delays a small producer', (name, size) => {
  const { aloneMs, besideMs, workMs } = compare(BULK_WORK[name], size, 8, 1);
  expect(besideMs / aloneMs).toBeLessThanOrEqual(RATIO_MAX);
  expect(workMs).toBeLessThan(10_000);
});

test.each<[string, (world: VolumeWorld, log: StoredLog) => void]>([
  ['configuration', ({ store }, log) => store.configure(log, LOG_CONFIG)],
  ['term', (_, log) => log.saveHardState({ ...log.hardState, term: 2 })],
])('a producer does not wait for the backlog of a move when its %s changes', (_, change) => {
  const world = new VolumeWorld(1);
  const [moved, other] = world.createLogs(2);
  world.limit(TINY);
  world.produce(40);
  world.scheduler.advance(2_000);
  moved!.setBackground(true);
  world.fill([moved!], { count: 4, inFlightCount: 4, sizeBytes: 1_040_000 }, () => {});
  world.scheduler.runUntil(() => moved!.storedIndex > 0);
  change(world, moved!);
  world.wait((done) => world.append(other!, 1, done));
  expect(moved!.storedIndex).toBe(1);
  expect(world.scheduler.runUntil(() => moved!.storedIndex === 4)).toBe(true);
});

test.each([
  ['memory', { replaySizeBytesMax: 4 << 20 }],
  ['files', { fileSizeBytes: 512 << 10 }],
])("producers slow down evenly if checkpoints cannot free the journal's %s in time", (_, journal) => {
  const world = new VolumeWorld(1, journal);
  world.limit(TINY);
  const waitsMs = world.produce(10);
  world.wait((done) =>
    world.fill(world.createLogs(100), { count: 500, inFlightCount: 4, sizeBytes: 10_000 }, done),
  );
  expect(Math.max(...waitsMs)).toBeLessThan(world.checkpointsMs[0]! / 10);
});

test('so they do if a checkpoint begins with little room, because the one before it began early', () => {
  const world = new VolumeWorld(1, { replaySizeBytesMax: 4 << 20 });
  const logs = world.createLogs(100);
  world.wait((done) => world.fill(logs, { count: 100, inFlightCount: 50, sizeBytes: 5_000 }, done));
  world.limit(TINY);
  const waitsMs = world.produce(10);
  world.store.rewrites.checkpointThen(() => {});
  world.wait((done) => world.fill(logs, { count: 400, inFlightCount: 4, sizeBytes: 10_000 }, done));
  expect(Math.max(...waitsMs)).toBeLessThan(world.checkpointsMs[0]! / 10);
});

test.each([
  ['memory', { replaySizeBytesMax: 4 << 20 }],
  ['files', { fileSizeBytes: 512 << 10 }],
])("a backlog does not use up the journal's %s in one write", (_, journal) => {
  const world = new VolumeWorld(1, journal);
  world.limit(TINY);
  const waitsMs = world.produce(10);
  world.wait((done) =>
    world.fill(world.createLogs(100), { count: 500, inFlightCount: 80, sizeBytes: 10_000 }, done),
  );
  expect(Math.max(...waitsMs)).toBeLessThan(world.checkpointsMs[0]! / 5);
});

test('cold readers leave the volume to a checkpoint that appends wait for, and still progress', () => {
  const run = (readerCount: number): { waitMs: number; readCount: number } => {
    const world = new VolumeWorld(1, { replaySizeBytesMax: 4 << 20 });
    const old = world.createLogs(1);
    world.wait((done) => world.fill(old, { count: 4, inFlightCount: 4, sizeBytes: 260_000 }, done));
    world.wait((done) => world.store.rewrites.checkpointThen(done));
    world.limit({ ...TINY, iops: 250, megabytesPerSecond: 10 });
    const waitsMs = world.produce(50);
    world.scheduler.advance(3_000);
    let readCount = 0;
    const read = (): void =>
      old[0]!.readEntries(1, 1 << 20, () => {
        readCount++;
        read();
      });
    for (let left = readerCount; left > 0; left--) read();
    world.wait((done) =>
      world.fill(world.createLogs(100), { count: 600, inFlightCount: 200, sizeBytes: 10_000 }, done),
    );
    return { waitMs: Math.max(...waitsMs), readCount };
  };
  const [alone, beside] = [run(0), run(3)];
  expect(beside.waitMs / alone.waitMs).toBeLessThan(1.5);
  expect(beside.readCount).toBeGreaterThan(3);
});

test('the reads of a recovery do not yield, and those of other logs still do', () => {
  const world = new VolumeWorld(1);
  const logs = world.createLogs(2);
  world.wait((done) => world.fill(logs, { count: 16, inFlightCount: 4, sizeBytes: 260_000 }, done));
  world.wait((done) => world.store.rewrites.checkpointThen(done));
  world.limit({ ...TINY, iops: 10_000, megabytesPerSecond: 1_000 });
  world.produce(100);
  world.scheduler.advance(2_000);
  const [recovering, other] = [logs[0]!, logs[1]!];
  expect(world.wait((done) => recovering.readHeads(1, done))).toBeLessThan(30);
  const recover = (): void => recovering.readHeads(1, recover);
  recover();
  expect(world.wait((done) => other.readEntries(1, 2 << 20, done))).toBeGreaterThan(100);
});

test.each([false, true])(
  'a stop finishes a checkpoint that progresses, unless it is bounded: %s',
  (isBounded) => {
    const count = 300;
    const world = new VolumeWorld(1, {}, isBounded);
    world.wait((done) =>
      world.fill(world.createLogs(count), { count, inFlightCount: 50, sizeBytes: 100 }, done),
    );
    world.limit(TINY);
    const tookMs = world.wait((done) => world.store.close(done));
    if (isBounded) expect(tookMs).toBeLessThan(CLOSE_STALL_MS + 500);
    else expect(tookMs).toBeGreaterThan(2 * CLOSE_STALL_MS);
    world.restart();
    expect(world.store.wasClean).toBe(!isBounded);
    expect([...world.store.logs()].filter(({ lastIndex }) => lastIndex === 1)).toHaveLength(count);
  },
);
