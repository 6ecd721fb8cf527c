/**
 * Links between brokers with faults, drawn by the seed: `--seeds N --seed FIRST`. Exits with 1 at the first
 * failure. With `--until-failure` the outcome is one line of JSON for tests/mutants/run.ts.
 */

import { readOptions } from '../../support/options';
import { runLinks } from './links-chaos';

const options = readOptions({ seeds: 'number', seed: 'number', 'until-failure': 'flag' });

const first = options.seed ?? 1;
const seeds = options.seeds ?? 200;
let received = 0;

function hunt(): { readonly seed: number; readonly error: Error } | null {
  for (let seed = first; seed < first + seeds; seed++) {
    try {
      received += runLinks(seed);
    } catch (error) {
      return { seed, error: error as Error };
    }
  }
  return null;
}

const failure = hunt();
const words =
  failure === null ? `${seeds} seeds, ${received} messages` : `seed ${failure.seed}: ${failure.error.stack}`;
const seedsNeeded = failure === null ? null : failure.seed - first + 1;
const outcome = JSON.stringify({ seedsNeeded, message: failure?.error.message ?? '' });
process.stdout.write(`${options['until-failure'] ? outcome : words}\n`);
process.exitCode = failure === null ? 0 : 1;
