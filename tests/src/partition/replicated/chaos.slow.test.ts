import { PartitionChaos } from '../../../sim/partition/chaos';

// For more seeds: npm run sim -- partition --seeds 1000
test('after random faults every replica has each acknowledged record once', () => {
  let acknowledged = 0;
  let elections = 0;
  for (let seed = 1; seed <= 25; seed++) {
    const statistics = new PartitionChaos(seed).run(300);
    acknowledged += statistics.acknowledged;
    elections += statistics.elections;
  }
  // The runs must have had faults.
  expect(acknowledged).toBeGreaterThan(2000);
  expect(elections).toBeGreaterThan(60);
});

// For more seeds: npm run sim -- partition --long-turns
test('replicas agree although nodes take many requests and messages in one turn', () => {
  let elections = 0;
  for (let seed = 1; seed <= 25; seed++)
    elections += new PartitionChaos(seed).run(300, { hasLongTurns: true }).elections;
  expect(elections).toBeGreaterThan(150);
});
