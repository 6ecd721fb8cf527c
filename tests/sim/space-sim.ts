/** `npm run sim -- space`: small disks, half full of compacted topics, during restarts, moves and lasting faults. */
import { runProgram } from './seed-program';
import { runSpace } from './space/run';

const LINES_SHOWN = 80;

void runProgram({
  file: __filename,
  seedsDefault: 100,
  play: runSpace,
  summary: (counts) => [
    Object.entries(counts)
      .map(([kind, count]) => `${kind} ${count}`)
      .sort()
      .join(', '),
  ],
  explain: async (seed) => (await runSpace(seed)).lines.slice(-LINES_SHOWN),
});
