/** `npm run sim -- shortage`: brokers are in full service within 10 s after a shortage of descriptors or memory. */
import { runProgram } from './seed-program';
import { CALLS } from './shortage/host';
import { runShortage } from './shortage/run';

const summary = (counts: Readonly<Record<string, number>>): readonly string[] => [
  `failed calls: ${CALLS.map((call) => `${call} ${counts[call] ?? 0}`).join(', ')}`,
];

const explain = async (seed: number): Promise<readonly string[]> =>
  (await runShortage(seed, true)).lines.filter((line) => !line.includes(' holds ')).slice(-120);

void runProgram({ file: __filename, seedsDefault: 100, play: runShortage, summary, explain });
