import { MovingCluster } from '../../../support/moving-cluster';

const INTERVAL_MS = 10_000;

// Clients pause if a broker leads again while they still back off from it.
test.each([
  ['at the next check', 0, 1],
  ['one check later if it returns just before a check', 0.85 * INTERVAL_MS, 2],
])('a broker that has crashed leads again %s', async (_, awayMs, checkCount) => {
  const cluster = await MovingCluster.with([[3, 1, 2]], {
    nodeIds: [1, 2, 3],
    config: { 'leader.imbalance.check.interval.seconds': `${INTERVAL_MS / 1000}` },
  });
  await cluster.eventually(() => cluster.leaders[0] === 3);
  cluster.crash(3, 'process');
  await cluster.eventually(() => cluster.leaders[0] === 1);
  await cluster.pass(awayMs);
  await cluster.until(cluster.launch(3));
  await cluster.eventually(() => cluster.leaders[0] === 3, 2 * INTERVAL_MS);
  expect(Math.floor(cluster.world.scheduler.nowMs / INTERVAL_MS)).toBe(checkCount);
});
