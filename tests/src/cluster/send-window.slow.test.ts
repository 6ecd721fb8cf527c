import { type BulkLoad, runBulkLoad } from './bulk-load';

const usual = { megabits: 10, roundTripMs: 30, batchBytes: 1_000_000 };

test.each<[Partial<BulkLoad>, number]>([
  [{ megabits: 1, durationMs: 5_000 }, 150],
  [{ roundTripMs: 1 }, 20],
  [{ megabits: 100 }, 60],
  [{ megabits: 500, roundTripMs: 150 }, 450],
  [{ megabits: 2_000, roundTripMs: 0, durationMs: 200 }, 10],
  [{ batchBytes: 1_000, partitionCount: 1_000 }, 60],
  [{ lightBytes: 30_000 }, 160],
  [{ isMutual: true, megabits: 100, roundTripMs: 1 }, 40],
  [{ isMutual: true, megabits: 100, batchBytes: 16_000, partitionCount: 100 }, 90],
  [{ isMutual: true, megabits: 100, roundTripMs: 150, durationMs: 3_000 }, 300],
  [{ isMutual: true, turnMs: 10 }, 150],
  [{ megabits: 500, roundTripMs: 0, turnMs: 20, durationMs: 1_000 }, 120],
  [{ megabitsBefore: 200, durationMs: 3_000 }, 60],
  [{ megabitsBefore: 5, megabits: 200 }, 60],
])('a bulk load with %j fills the link, and a light round trip takes at most %d ms', (load, waitMsMax) => {
  const { utilization, waitMs } = runBulkLoad({ ...usual, ...load });
  expect(waitMs).toBeLessThan(waitMsMax);
  expect(utilization).toBeGreaterThan(load.turnMs === undefined ? 0.9 : 0.8);
});
