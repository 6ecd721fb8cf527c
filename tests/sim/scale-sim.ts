/**
 * Counts the messages, bytes and work of simulated clusters of several sizes, with equally many replicas on each broker.
 * Work is the number of blocks of the broker's code that run.
 *
 *   npm run sim -- scale [--brokers 3,10,20,50] [--replicas 600] [--seed 1] [--functions 0]
 *
 * `--functions` lists that many of the busiest functions of each phase in the largest cluster.
 * Exits with 1 if a count grows faster from one size to the next than tests/sim/scale/growth.ts allows.
 */
import { countBlocks } from '../bench/age/work';
import { runProgram, UsageError } from '../bench/brokers';
import { figure } from '../bench/figure';
import { readOptions } from '../support/options';
import { excessiveGrowth, PHASES, type Phase, type Sample, workOf } from './scale/growth';
import { Meter } from './scale/meter';
import { type Outcome, REPLICATION_FACTOR, ScaleRun } from './scale/run';

function brokerCountsOf(text: string): number[] {
  const counts = text.split(',').map(Number);
  const isRising = counts.every((count, at) => count > (counts[at - 1] ?? REPLICATION_FACTOR - 1));
  if (counts.length < 2 || !isRising || !counts.every(Number.isInteger))
    throw new UsageError(
      `--brokers takes two or more rising numbers from ${REPLICATION_FACTOR} on, not ${text}`,
    );
  return counts;
}

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);

function printPhase(title: string, samples: readonly Sample[], functionCount: number): void {
  const costs = samples.map(({ cost }) => cost);
  const busiest = [...costs.at(-1)!.blocks].sort((one, other) => other[1] - one[1]).slice(0, functionCount);
  const rows = [
    ['messages', costs.map(({ messages }) => messages)] as const,
    ['bytes', costs.map(({ bytes }) => bytes)] as const,
    ['work', costs.map(workOf)] as const,
    ...busiest.map(([name]) => [name, costs.map(({ blocks }) => blocks.get(name) ?? 0)] as const),
  ].filter(([, values]) => values.some((value) => value > 0));
  for (const [at, [name, values]] of rows.entries())
    printRow([at === 0 ? title : '', name, ...values.map((value) => figure(value))]);
}

async function main(): Promise<number> {
  const options = readOptions({ brokers: 'text', replicas: 'number', seed: 'number', functions: 'number' });
  const brokerCounts = brokerCountsOf(options.brokers ?? '3,10,20,50');
  const replicasPerBroker = options.replicas ?? 600;
  const meter = new Meter(countBlocks());
  const outcomes: Outcome[] = [];
  for (const brokerCount of brokerCounts)
    outcomes.push(await new ScaleRun({ brokerCount, replicasPerBroker }, options.seed ?? 1, meter).run());
  printRow(['phase', 'count', ...brokerCounts.map((count) => `${count} brokers`)]);
  printRow(['---', '---', ...brokerCounts.map(() => '--:')]);
  const failures: string[] = [];
  for (const [phase, { degree, title }] of Object.entries(PHASES)) {
    const samples = outcomes.map(({ costs }, at) => ({
      brokerCount: brokerCounts[at]!,
      cost: costs[phase as Phase],
    }));
    printPhase(title, samples, options.functions ?? 0);
    const problems = samples.slice(1).flatMap((large, at) => excessiveGrowth(degree, samples[at]!, large));
    failures.push(...problems.map((problem) => `${title}: ${problem}`));
  }
  printRow([
    'until all know the new leaders',
    'simulated ms',
    ...outcomes.map(({ failoverMs }) => figure(failoverMs)),
  ]);
  for (const failure of failures) console.error(`FAILED ${failure}`);
  return failures.length === 0 ? 0 : 1;
}

runProgram(main);
