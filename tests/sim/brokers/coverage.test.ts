import { Coverage, coverageGaps, seedsForGaps } from './coverage';
import { EVENTS, FEATURES } from './features';

test('two features count as a pair only on the same partition', () => {
  const coverage = new Coverage();
  for (const event of EVENTS.slice(1)) coverage.occurred(event);
  for (const feature of FEATURES) {
    if (feature !== 'moves') coverage.acted(feature, 'a-0');
    if (feature !== 'compaction') coverage.acted(feature, 'a-1');
  }
  expect(coverageGaps(coverage.counts())).toEqual(['compaction + moves', EVENTS[0]]);
});

test('further seeds are those with a missing pair, until it has occurred', () => {
  const coverage = new Coverage();
  for (const feature of FEATURES) {
    if (feature !== 'moves') coverage.acted(feature, 'a-0');
    if (feature !== 'compaction') coverage.acted(feature, 'a-1');
  }
  const counts = { ...coverage.counts() };
  const seeds = seedsForGaps(counts, 11, (seed) =>
    seed % 5 === 0 ? ['moves', 'compaction'] : ['moves', 'retention'],
  );
  expect([seeds.next().value, seeds.next().value]).toEqual([15, 20]);
  counts['compaction + moves'] = 1;
  expect(seeds.next().done).toBe(true);
});
