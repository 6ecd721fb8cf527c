/**
 * Runs chaos.ts for many seeds: `--seeds N --seed FIRST`. A broken promise prints the last lines of its run
 * and exits with 1. With `--until-failure` the outcome is one line of JSON for tests/mutants/run.ts.
 */

import { readOptions } from '../../../support/options';
import { TransactionChaos } from './chaos';

const options = readOptions({ seeds: 'number', seed: 'number', lines: 'number', 'until-failure': 'flag' });

const outcomes = new Map<string, number>();

async function failureOf(
  seed: number,
  isTracing: boolean,
): Promise<{ error: Error; lines: string[] } | null> {
  const chaos = new TransactionChaos(seed, isTracing);
  try {
    await chaos.run();
    for (const { outcome } of chaos.ledger.transactions)
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    return null;
  } catch (error) {
    return { error: error as Error, lines: chaos.lines };
  }
}

async function main(): Promise<void> {
  const first = options.seed ?? 1;
  const seeds = options.seeds ?? 500;
  const startedMs = performance.now();
  for (let seed = first; seed < first + seeds; seed++) {
    const failure = await failureOf(seed, false);
    if (failure === null) continue;
    process.exitCode = 1;
    if (options['until-failure']) {
      console.log(JSON.stringify({ seedsNeeded: seed - first + 1, message: failure.error.message }));
      return;
    }
    const again = await failureOf(seed, true);
    console.log((again?.lines ?? []).slice(-(options.lines ?? 80)).join('\n'));
    console.log(`seed ${seed}: ${failure.error.stack}`);
    return;
  }
  if (options['until-failure']) console.log(JSON.stringify({ seedsNeeded: null, message: '' }));
  else {
    const counts = [...outcomes].map(([outcome, count]) => `${count} ${outcome}`).join(', ');
    console.log(`${seeds} seeds, ${((performance.now() - startedMs) / seeds).toFixed(0)} ms each: ${counts}`);
  }
}

void main();
