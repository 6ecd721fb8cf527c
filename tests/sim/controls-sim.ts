/** `npm run sim -- controls`: random sequences of test controls, with clients that outlive them. See docs/internals/simulation.md. */
import { runControls } from './controls/run';
import { runProgram } from './seed-program';

const LINES_SHOWN = 60;

void runProgram({
  file: __filename,
  seedsDefault: 200,
  play: runControls,
  summary: (counts) => [
    Object.entries(counts)
      .map(([step, count]) => `${count} ${step}`)
      .join(', '),
  ],
  explain: async (seed) => (await runControls(seed, true)).lines.slice(-LINES_SHOWN),
});
