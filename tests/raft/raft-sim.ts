/**
 * Simulates one Raft group per seed: `--seeds N --seed FIRST --events N`. A failed check prints the last
 * events of that run and exits with 1; a seed always gives the same events. With `--until-failure` the
 * outcome is one line of JSON for tests/mutants/run.ts.
 */

import { readOptions } from '../support/options';
import { Simulation } from './simulation';

const options = readOptions({ seeds: 'number', seed: 'number', events: 'number', 'until-failure': 'flag' });

const first = options.seed ?? 1;
const seeds = options.seeds ?? 4000;
const eventCount = options.events ?? 2000;

/** The error of the first seed that fails. */
function firstFailure(): { readonly seed: number; readonly error: Error } | null {
  for (let seed = first; seed < first + seeds; seed++) {
    try {
      new Simulation(seed, false).run(eventCount);
    } catch (error) {
      return { seed, error: error as Error };
    }
  }
  return null;
}

/** The last events before a failure, from a second run of the seed. */
function lastEvents(seed: number): string {
  const replay = new Simulation(seed, true);
  try {
    replay.run(eventCount);
  } catch {
    return replay.trace!.slice(-60).join('\n');
  }
  return 'the second run of the seed did not fail: something besides the seed decides';
}

const startedAt = process.hrtime.bigint();
const failure = firstFailure();
if (options['until-failure']) {
  const seedsNeeded = failure === null ? null : failure.seed - first + 1;
  process.stdout.write(`${JSON.stringify({ seedsNeeded, message: failure?.error.message ?? '' })}\n`);
} else if (failure === null) {
  const seconds = Number(process.hrtime.bigint() - startedAt) / 1e9;
  process.stdout.write(`${seeds} seeds of ${eventCount} events, ${seconds.toFixed(1)} s\n`);
} else {
  process.stdout.write(`${lastEvents(failure.seed)}\nseed ${failure.seed}: ${failure.error.stack}\n`);
}
process.exitCode = failure === null ? 0 : 1;
