import { PartitionChaos } from '../../../sim/partition/chaos';

// For more seeds: npm run sim -- partition --long-turns
test('replicas agree although nodes take many requests and messages in one turn', () => {
  let elections = 0;
  for (let seed = 1; seed <= 25; seed++)
    elections += new PartitionChaos(seed).run(300, { hasLongTurns: true }).elections;
  expect(elections).toBeGreaterThan(150);
});
