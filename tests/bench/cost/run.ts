/**
 * Counts what one request costs a broker, and compares that with tests/bench/cost/budgets.json. Unlike times, these
 * figures hardly depend on the machine or its load. Needs Linux, and a temporary directory that supports O_DIRECT.
 *
 *   calls           of JavaScript functions, the broker's and Node's
 *   allocatedBytes  on the heap, without the optimizer, which would avoid some of them
 *   systemCalls     reads and writes of all threads
 *
 * A case is named after its request and its number of connections. `guarded` has idempotent producers, an authorizer
 * and a quota; in `spread` each connection has its own partition.
 * Exits with 1 if a figure is above its budget, or if `calls` is so far below it that the budget must be
 * lowered. `--update` lowers budgets. `--raise REASON` raises those that are exceeded, and stores the reason
 * with them: readable code matters more than a few calls.
 * `--functions N` lists the N most called functions.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { readOptions } from '../../support/options';
import { waitUntil } from '../../support/wait';
import { outcomeOf, times } from '../scaling/target';
import { type Case, cases, requestsOf } from './cases';
import { CountedBroker, type Counts, type FunctionCalls } from './counted-broker';

const BUDGETS_FILE = 'tests/bench/cost/budgets.json';
/** Several early samples can include allocations for warming up, and still agree with each other. */
const SAMPLES_MIN = 10;
/** Sampling ends when two samples in a row agree, or after this many. */
const SAMPLES_MAX = 20;
/** A new budget relative to the measured figure. The figures differ a little between versions of Node. */
const HEADROOM = { calls: 1.08, allocatedBytes: 1.25, systemCalls: 1.1 };
/** A budget for `calls` with more headroom than this would hide a regression. */
const HEADROOM_MAX = 1.2;

type Figure = keyof typeof HEADROOM;
type Cost = Record<Figure, number>;
type Budget = Cost & { readonly raisedBecause?: string };
const FIGURES = Object.keys(HEADROOM) as Figure[];

const sum = (calls: readonly FunctionCalls[]): number => calls.reduce((total, { count }) => total + count, 0);

function costOf({ calls, allocatedBytes, systemCalls }: Counts): Cost {
  return { calls: sum(calls), allocatedBytes, systemCalls };
}

const mapFigures = (value: (figure: Figure) => number): Cost =>
  Object.fromEntries(FIGURES.map((figure) => [figure, Number(value(figure).toFixed(1))])) as Cost;

function isSteady(samples: readonly Counts[]): boolean {
  if (samples.length < SAMPLES_MIN) return false;
  const [before, last] = samples.slice(-2).map(costOf) as [Cost, Cost];
  const change = (figure: Figure): number => Math.abs(last[figure] / before[figure] - 1);
  // Allocations can settle a sample later than calls.
  return (
    last.systemCalls === before.systemCalls && change('calls') < 0.002 && change('allocatedBytes') < 0.05
  );
}

async function createTopic(broker: CountedBroker, name: string, numPartitions: number): Promise<void> {
  const topics = [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }];
  await broker.round([{ api: 'CreateTopics', version: 7, body: { topics, timeoutMs: 30_000 } }]);
  const partitions = times(numPartitions, (partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  const body = { replicaId: -1, topics: [{ name, partitions }] };
  await waitUntil(
    `a leader of ${name}`,
    async () => outcomeOf(await broker.send({ api: 'ListOffsets', version: 7, body })) === 'NONE',
  );
}

async function measure(broker: CountedBroker, one: Case, functionCount: number): Promise<Cost> {
  const { name, connections, rounds } = one;
  await createTopic(broker, name, one.partitions ?? 1);
  const load = await one.prepare(broker, name, connections);
  const samples: Counts[] = [];
  await broker.takeCounts();
  for (let round = 0; !isSteady(samples) && samples.length < SAMPLES_MAX; round++) {
    await broker.round(requestsOf(load, connections, round));
    if ((round + 1) % rounds === 0) samples.push(await broker.takeCounts());
  }
  const requestCount = rounds * connections;
  // Background work and the first use of a function add to a sample. A full garbage collection can subtract from it.
  const secondLowest = (figure: Figure): number =>
    samples.map((each) => costOf(each)[figure]).sort((a, b) => a - b)[1]!;
  const cost = mapFigures((figure) => secondLowest(figure) / requestCount);
  console.log(`${name.padEnd(20)}${FIGURES.map((figure) => String(cost[figure]).padStart(16)).join('')}`);
  const [cheapest] = samples.sort((a, b) => sum(a.calls) - sum(b.calls));
  const mostCalled = [...cheapest!.calls].sort((a, b) => b.count - a.count).slice(0, functionCount);
  for (const calls of mostCalled)
    console.log(`${(calls.count / requestCount).toFixed(2).padStart(10)}  ${describe(calls)}`);
  return cost;
}

let bundle: string | undefined;

/** The bundler starts the code of each source file with a comment that names it. */
function describe({ url, functionName, startOffset }: FunctionCalls): string {
  if (!url.endsWith('start.js')) return `${url || 'generated'} ${functionName}`;
  bundle ??= readFileSync('dist/start.js', 'utf8');
  const from = bundle.lastIndexOf('\n// ', startOffset) + 4;
  return `${bundle.slice(from, bundle.indexOf('\n', from))} ${functionName}`;
}

function violations(name: string, cost: Cost, budget: Cost | undefined): string[] {
  if (budget === undefined) return [`${name} has no budget: run with --update`];
  const found = FIGURES.filter((figure) => cost[figure] > budget[figure]).map(
    (figure) =>
      `${name}: ${cost[figure]} ${figure} for each request exceed the budget of ${budget[figure]}: make it cheaper, or run with --raise REASON`,
  );
  if (cost.calls * HEADROOM_MAX < budget.calls)
    found.push(`${name} has become cheaper: lower its budget with --update`);
  return found;
}

const lowered = (budget: Budget | undefined, cost: Cost): Budget => ({
  ...budget,
  ...mapFigures((figure) =>
    Math.min(budget?.[figure] ?? Number.POSITIVE_INFINITY, cost[figure] * HEADROOM[figure]),
  ),
});

function raised(budget: Budget, cost: Cost, raisedBecause: string): Budget {
  const isExceeded = (figure: Figure): boolean => cost[figure] > budget[figure];
  if (!FIGURES.some(isExceeded)) return budget;
  const figures = mapFigures((figure) =>
    isExceeded(figure) ? cost[figure] * HEADROOM[figure] : budget[figure],
  );
  return { ...figures, raisedBecause };
}

async function main(): Promise<void> {
  const values = readOptions({ only: 'text', functions: 'number', update: 'flag', raise: 'text' });
  if (values.raise?.trim() === '') throw new Error('--raise needs a reason');
  const names = values.only?.split(',') ?? cases.map(({ name }) => name);
  const unknown = names.find((name) => !cases.some((one) => one.name === name));
  if (unknown !== undefined)
    throw new Error(`--only: ${unknown} is not one of ${cases.map(({ name }) => name).join(', ')}`);
  const chosen = cases.filter(({ name }) => names.includes(name));
  const budgets = JSON.parse(readFileSync(BUDGETS_FILE, 'utf8')) as Record<string, Budget | undefined>;
  const failures: string[] = [];
  console.log(`${'per request'.padEnd(20)}${FIGURES.map((figure) => figure.padStart(16)).join('')}`);
  for (const one of chosen) {
    const broker = await CountedBroker.start(one.settings);
    const cost = await measure(broker, one, values.functions ?? 0).finally(() => broker.stop());
    let budget = budgets[one.name];
    if (values.update) budget = lowered(budget, cost);
    if (values.raise !== undefined && budget !== undefined) budget = raised(budget, cost, values.raise);
    budgets[one.name] = budget;
    failures.push(...violations(one.name, cost, budget));
  }
  if (values.update || values.raise !== undefined)
    writeFileSync(BUDGETS_FILE, `${JSON.stringify(budgets, null, 2)}\n`);
  for (const failure of failures) console.log(failure);
  if (failures.length > 0) process.exitCode = 1;
}

main().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
