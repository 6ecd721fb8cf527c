/**
 * Replicated partitions with faults, drawn by the seed: `--seeds N --seed FIRST --steps N`. With `--long-turns`,
 * nodes take many inputs in one turn. At the first violation it prints the events before it and exits with 1; a seed
 * always replays the same events. With `--until-failure` the outcome is one line of JSON for tests/mutants/run.ts.
 */

import '../../support/overwrite-released';
import { readOptions } from '../../support/options';
import { type ChaosStatistics, PartitionChaos } from './chaos';

const options = readOptions({
  seeds: 'number',
  seed: 'number',
  steps: 'number',
  'long-turns': 'flag',
  'until-failure': 'flag',
});

const first = options.seed ?? 1;
const seeds = options.seeds ?? 200;
const steps = options.steps ?? 400;
const total: Record<string, number> = {};

function count(statistics: ChaosStatistics, events: number): void {
  for (const [name, value] of Object.entries({ ...statistics, events }))
    total[name] = (total[name] ?? 0) + value;
}

/** The first seed that fails, and its error. */
function hunt(): { readonly seed: number; readonly error: Error; readonly trace: readonly string[] } | null {
  for (let seed = first; seed < first + seeds; seed++) {
    const chaos = new PartitionChaos(seed);
    try {
      count(chaos.run(steps, { hasLongTurns: options['long-turns'] }), chaos.cluster.scheduler.eventCount);
    } catch (error) {
      return { seed, error: error as Error, trace: chaos.trace };
    }
  }
  return null;
}

const startedAt = process.hrtime.bigint();
const failure = hunt();
if (options['until-failure']) {
  const seedsNeeded = failure === null ? null : failure.seed - first + 1;
  process.stdout.write(`${JSON.stringify({ seedsNeeded, message: failure?.error.message ?? '' })}\n`);
} else if (failure === null) {
  const seconds = Number(process.hrtime.bigint() - startedAt) / 1e9;
  process.stdout.write(
    `${seeds} seeds of ${steps} steps, ${seconds.toFixed(1)} s: ${JSON.stringify(total)}\n`,
  );
} else {
  process.stdout.write(
    `${failure.trace.slice(-40).join('\n')}\nseed ${failure.seed}: ${failure.error.stack}\n`,
  );
}
process.exitCode = failure === null ? 0 : 1;
