/** `npm run sim -- registry`: the schema registry's store on simulated brokers. See docs/internals/simulation.md. */
import { runRegistry } from './registry/run';
import { runProgram } from './seed-program';

const LINES_SHOWN = 80;

void runProgram({
  file: __filename,
  seedsDefault: 100,
  play: runRegistry,
  summary: ({ acknowledged, compactions, erased, failed, faults, moves, reads }) => [
    `${acknowledged} schemas registered, ${erased} deleted, ${reads} reads, ${failed} requests with an unknown outcome`,
    `${faults} faults, ${compactions} compactions, ${moves} reassignments`,
  ],
  explain: async (seed) => (await runRegistry(seed, true)).lines.slice(-LINES_SHOWN),
});
