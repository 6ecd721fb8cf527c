/** `npm run sim -- copies`: backups, restores, exports, imports and mirrors in random order, against a model. */
import { runCopies } from './copies/run';
import { runProgram } from './seed-program';

void runProgram({
  file: __filename,
  seedsDefault: 20,
  play: runCopies,
  summary: (counts) => [
    Object.entries(counts)
      .map(([step, count]) => `${count} ${step}`)
      .join(', '),
  ],
  explain: async (seed) => (await runCopies(seed)).lines,
});
