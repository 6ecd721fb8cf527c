/** `npm run sim -- stops`: whenever `cluster can-stop` passes, that stop leaves every partition writable. */
import { runProgram } from './seed-program';
import { runStops } from './stops/run';

void runProgram({
  file: __filename,
  seedsDefault: 100,
  play: runStops,
  summary: (counts) =>
    Object.entries(counts)
      .map(([kind, count]) => `${kind}: ${count}`)
      .sort(),
  explain: async (seed) => (await runStops(seed)).lines,
});
