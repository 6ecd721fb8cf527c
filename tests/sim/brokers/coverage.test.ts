import { Coverage, coverageGaps } from './coverage';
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
