/**
 * `npm run sim -- general`: whole brokers, with each feature switched on at random. `--coverage` prints how often each
 * pair of features met in a partition, adds seeds that may bring about a missing pair, and fails if a pair or a rare event
 * never occurred.
 */
import { coverageGaps, coverageTable, seedsForGaps } from './brokers/coverage';
import { drawGeneralPlan } from './brokers/general-plan';
import { runPreset, summary } from './brokers/preset';

void runPreset(drawGeneralPlan, {
  file: __filename,
  seedsDefault: 200,
  flags: ['--coverage'],
  ...(process.argv.includes('--coverage') && {
    summary: (counts, seconds) => [...summary(counts, seconds), ...coverageTable(counts)],
    gaps: coverageGaps,
    seedsForGaps: (counts, first) => seedsForGaps(counts, first, (seed) => drawGeneralPlan(seed).features!),
  }),
});
