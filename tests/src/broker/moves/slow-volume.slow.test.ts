import { SimulatedVolume } from '../../../sim/disk/volume';
import { MovingCluster } from '../../../support/moving-cluster';

/** Each batch needs an append of its own. */
const BATCH_SIZE_BYTES = 530_000;

test.each([
  [1, 24],
  [2, 24],
])('a move to a slow volume sends less than twice its size: %i × %i batches', async (count, batchCount) => {
  const indexes = Array.from({ length: count }, (_, index) => index);
  const cluster = await MovingCluster.with(
    indexes.map(() => [1]),
    { nodeIds: [1, 2], config: { 'queued.request.bytes': String(2 << 20) } },
  );
  const text = 'x'.repeat(BATCH_SIZE_BYTES);
  for (const index of indexes)
    for (let left = batchCount; left > 0; left--) expect(await cluster.write(text, index)).toBe('NONE');
  const { network, scheduler } = cluster.world;
  const size = { iops: 120, megabytesPerSecond: 25, latencyMs: 3, burstMs: 100 };
  cluster.node(2).machine.disk.faults.volume = new SimulatedVolume(scheduler, size);
  const beforeBytes = network.deliveredSizeBytes;
  for (const index of indexes) await cluster.move([2], index);
  await cluster.settled(30_000);
  const ratio = (network.deliveredSizeBytes - beforeBytes) / (count * batchCount * BATCH_SIZE_BYTES);
  expect(ratio).toBeGreaterThan(1);
  expect(ratio).toBeLessThan(2);
});
