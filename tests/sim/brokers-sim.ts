/**
 * `npm run sim -- --seeds 2000`: whole brokers on simulated machines, with clients and faults, on every core.
 * `--seed 42 --trace` replays one seed and prints its events. See docs/internals/simulation.md.
 */
import { FAULTS } from './brokers/plan';
import { runBrokers } from './brokers/run';
import { shrink } from './brokers/shrink';
import { runProgram, type SeedReport } from './seed-program';

const LINES_SHOWN = 80;

async function play(seed: number, isTracing: boolean): Promise<SeedReport> {
  const { counts, failure, lines, traceHash } = await runBrokers({ seed, isTracing });
  return { counts: { ...counts }, failure, lines, traceHash };
}

function summary(counts: Readonly<Record<string, number>>, seconds: number): readonly string[] {
  const {
    events,
    messages,
    completions,
    operations,
    acknowledged,
    transactions,
    starts,
    elections,
    simulatedMs,
  } = counts;
  const perSecond = Math.round((events ?? 0) / Math.max(seconds, 0.001));
  return [
    `${events} events, ${perSecond} a second of a core: ${messages} messages, ${completions} disk operations, ${operations} requests`,
    `${acknowledged} records acknowledged, ${transactions} transactions committed, ${starts} starts of brokers, ${elections} elections, ${Math.round((simulatedMs ?? 0) / 1000)} simulated seconds`,
    `faults: ${FAULTS.map((kind) => `${kind} ${counts[kind]}`).join(', ')}`,
  ];
}

async function explain(seed: number): Promise<readonly string[]> {
  const { failure, lines, plan } = await shrink(seed);
  return [
    `\nseed ${seed}, shrunk: ${JSON.stringify(plan)}`,
    ...lines.slice(-LINES_SHOWN).map((line) => `  ${line}`),
    `  => ${failure}`,
  ];
}

void runProgram({ file: __filename, seedsDefault: 500, play, summary, explain });
