import { BULK_WORK, compare, RATIO_MAX } from './bulk-work';
import { VolumeWorld } from './world';

const SMALL = { iops: 500, megabytesPerSecond: 25, latencyMs: 3, burstMs: 100 };
const TINY = { ...SMALL, iops: 120 };

// `npm run sim -- volumes` has more work and more sizes.
test.each([
  ['checkpoint', TINY],
  ['compaction', SMALL],
  ['move', TINY],
  ['cold reader', SMALL],
] as const)('a %s progresses, and hardly delays a small producer', (name, size) => {
  const { aloneMs, besideMs, workMs } = compare(BULK_WORK[name], size, 8, 1);
  expect(besideMs / aloneMs).toBeLessThanOrEqual(RATIO_MAX);
  expect(workMs).toBeLessThan(10_000);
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

test.each([
  [150, true],
  [600, false],
])('a stop with %i changed logs on a small volume ends in time; clean: %s', (count, isClean) => {
  const world = new VolumeWorld(1);
  world.wait((done) =>
    world.fill(world.createLogs(count), { count, inFlightCount: 50, sizeBytes: 100 }, done),
  );
  world.limit(SMALL);
  expect(world.wait((done) => world.store.close(done))).toBeLessThan(6_500);
  world.restart();
  expect(world.store.wasClean).toBe(isClean);
  expect([...world.store.logs()].filter(({ lastIndex }) => lastIndex === 1)).toHaveLength(count);
});
