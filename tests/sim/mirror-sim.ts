/** `npm run sim -- mirror`: one simulated cluster mirrors another, with faults on both. See docs/internals/simulation.md. */
import { runMirror } from './mirror/run';
import { runProgram } from './seed-program';

const LINES_SHOWN = 80;

void runProgram({
  file: __filename,
  seedsDefault: 100,
  play: runMirror,
  summary: ({ aborted, batches, faults, forced, offsets }) => [
    `${batches} batches and ${offsets} group offsets compared, ${faults} faults`,
    `${forced} promotions were forced, and aborted ${aborted} transactions`,
  ],
  explain: async (seed) => (await runMirror(seed, true)).lines.slice(-LINES_SHOWN),
});
