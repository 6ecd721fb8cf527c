/** `npm run sim -- liveness`: the healthy majority of a cluster keeps working while the faults of a minority last. */
import { LASTING_FAULTS } from './liveness/faults';
import { runLiveness } from './liveness/run';
import { runProgram } from './seed-program';

const summary = (counts: Readonly<Record<string, number>>): readonly string[] => [
  `${counts.acknowledged} records acknowledged, ${counts.transactions} transactions committed, ${counts.elections} elections`,
  `lasting faults: ${LASTING_FAULTS.map((kind) => `${kind} ${counts[kind] ?? 0}`).join(', ')}`,
];

const explain = async (seed: number): Promise<readonly string[]> =>
  (await runLiveness(seed, true)).lines.filter((line) => !line.includes(' holds ')).slice(-120);

void runProgram({ file: __filename, seedsDefault: 100, play: runLiveness, summary, explain });
