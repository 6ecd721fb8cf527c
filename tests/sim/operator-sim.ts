/** `npm run sim -- operator`: whole clusters whose disks are wiped, rolled back, cloned and recovered. See docs/internals/simulation.md. */
import { runOperator } from './operator/run';
import { runProgram } from './seed-program';

const LINES_SHOWN = 80;

void runProgram({
  file: __filename,
  seedsDefault: 200,
  play: (seed) => runOperator(seed),
  summary: (counts) => [
    Object.entries(counts)
      .map(([kind, count]) => `${kind} ${count}`)
      .sort()
      .join(', '),
  ],
  explain: async (seed) => (await runOperator(seed)).lines.slice(-LINES_SHOWN),
});
