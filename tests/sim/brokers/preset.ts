/** The command line of a preset. */
import { runProgram, type SeedProgram } from '../seed-program';
import { FAULTS, type Preset } from './plan';
import { runBrokers } from './run';
import { shrink } from './shrink';

const LINES_SHOWN = 120;

export function summary(counts: Readonly<Record<string, number>>, seconds: number): readonly string[] {
  const {
    events = 0,
    messages,
    completions,
    operations,
    acknowledged,
    transactions,
    starts,
    elections,
    simulatedMs = 0,
    ...rest
  } = counts;
  const list = (kinds: readonly string[]): string =>
    kinds.flatMap((kind) => (counts[kind] ? `${kind} ${counts[kind]}` : [])).join(', ') || 'none';
  // Pairs of features have a table of their own.
  const others = Object.keys(rest).filter(
    (kind) => !kind.includes(' + ') && !FAULTS.some((fault) => fault === kind),
  );
  return [
    `${events} events, ${Math.round(events / Math.max(seconds, 0.001))} a second of a core: ${messages} messages, ${completions} disk operations, ${operations} requests`,
    `${acknowledged} records acknowledged, ${transactions} transactions committed, ${starts} starts of brokers, ${elections} elections, ${Math.round(simulatedMs / 1000)} simulated seconds`,
    `faults: ${list(FAULTS)}`,
    `other counts: ${list(others.sort())}`,
  ];
}

/** @param program  May replace any part of the common program. */
export function runPreset(
  preset: Preset,
  program: Pick<SeedProgram, 'file' | 'seedsDefault'> & Partial<SeedProgram>,
): Promise<void> {
  return runProgram({
    async play(seed, isTracing) {
      const report = await runBrokers({ seed, isTracing, plan: preset(seed) });
      return { ...report, counts: { ...report.counts } };
    },
    summary,
    async explain(seed) {
      const { failure, lines, plan } = await shrink(preset, seed);
      return [
        `\nseed ${seed}, shrunk: ${JSON.stringify(plan)}`,
        ...lines.slice(-LINES_SHOWN).map((line) => `  ${line}`),
        `  => ${failure}`,
      ];
    },
    ...program,
  });
}
