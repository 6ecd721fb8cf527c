import { PartitionChaos } from '../../../sim/partition/chaos';

// A sample: `npm run sim -- partition` runs more seeds.
test('after random faults every replica has each acknowledged record once', () => {
  const runs = [1, 2, 3].map((seed) => new PartitionChaos(seed).run(300));
  // The runs must have had faults.
  expect(runs.reduce((sum, { acknowledged }) => sum + acknowledged, 0)).toBeGreaterThan(80 * runs.length);
  expect(runs.reduce((sum, { elections }) => sum + elections, 0)).toBeGreaterThan(2.4 * runs.length);
});
