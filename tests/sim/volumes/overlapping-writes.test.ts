import { LOG_CONFIG } from '../../storage/store-fixture';
import { VolumeWorld } from './world';

const LATENCY_MS = 3;
const BULK_SIZE_BYTES = 200_000;

/** An idle store on a network volume with spare capacity. The files of its background log are open. */
function setUp() {
  const world = new VolumeWorld(1, { recentSizeBytesMax: 4 << 20 });
  const logs = world.createLogs(2);
  const [moved, small] = [logs[0]!, logs[1]!];
  world.limit({ iops: 10_000, megabytesPerSecond: 1_000, latencyMs: LATENCY_MS, burstMs: 100 });
  world.wait((done) => world.fill([small], { count: 130, inFlightCount: 1, sizeBytes: 1 }, done));
  moved.setBackground(true);
  world.wait((done) => world.append(moved, BULK_SIZE_BYTES, done));
  world.scheduler.advance(1_000);
  return { moved, small, world };
}

test.each([
  ['overlaps the first', false, 1],
  ['waits for the first beside a bulk write', true, 2],
])('on a network volume, a second journal write %s', (_, hasBulkWrite, roundTripCount) => {
  const { moved, small, world } = setUp();
  if (hasBulkWrite) world.append(moved, BULK_SIZE_BYTES);
  world.append(small, 1);
  world.scheduler.advance(0.5);
  const waitMs = world.wait((done) => world.append(small, 1, done));
  expect(Math.round(waitMs / LATENCY_MS)).toBe(roundTripCount);
});

test('a bulk write may start while the second journal write is formed', () => {
  const { moved, small, world } = setUp();
  world.store.configure(moved, { ...LOG_CONFIG, writeCaching: { msMax: 100, sizeBytesMax: 4 << 20 } });
  world.wait((done) => world.append(small, 1, done));
  // The write cache holds this batch back until a journal write is in flight.
  world.append(moved, BULK_SIZE_BYTES);
  world.append(small, 1);
  world.scheduler.advance(0.5);
  world.append(small, 1);
  world.store.flushAll();
  world.scheduler.advance(1_000);
  expect([moved.durableIndex, small.durableIndex]).toEqual([moved.lastIndex, small.lastIndex]);
});
