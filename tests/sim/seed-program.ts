/**
 * The command line of all simulations in this folder. `--seeds N [--first SEED]` runs seeds on every core and
 * exits with 1 when one fails or does not repeat itself; `--seconds S` starts no more seeds after that time.
 * `--seed S [--trace]` replays one. `--until-failure` prints the number of seeds until one fails, as one line
 * of JSON for tests/mutants/run.ts.
 */
import '../support/overwrite-released';
import { type ChildProcess, fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { readOptions } from '../support/options';

export interface SeedReport {
  /** null if the run uses real time, and so cannot be repeated exactly. */
  readonly traceHash: string | null;
  readonly failure: string | null;
  /** Counts of events, to be summed over all runs. */
  readonly counts: Readonly<Record<string, number>>;
  /** The events of the run, when tracing was asked for. */
  readonly lines: readonly string[];
}

export interface SeedProgram {
  /** File of the program, started again for each core. */
  readonly file: string;
  readonly seedsDefault: number;
  /** Flags of this simulation, passed on to the process of each core. */
  readonly flags?: readonly string[];
  play(seed: number, isTracing: boolean): SeedReport | Promise<SeedReport>;
  /** Lines about the sums of all runs; `seconds` is processor time. */
  summary(counts: Readonly<Record<string, number>>, seconds: number): readonly string[];
  /** What the runs together should have reached, and have not. */
  gaps?(counts: Readonly<Record<string, number>>): readonly string[];
  /** Seeds from `first` on that may close a gap. `counts` grows with the run of each. */
  seedsForGaps?(counts: Readonly<Record<string, number>>, first: number): Iterable<number>;
  /** The report about the first seed that failed. */
  explain(seed: number): Promise<readonly string[]>;
}

interface Totals {
  runs: number;
  repeated: number;
  processorSeconds: number;
  readonly counts: Record<string, number>;
  readonly failures: { readonly seed: number; readonly message: string }[];
}

interface Arguments {
  readonly seeds: number;
  readonly first: number;
  readonly step: number;
  readonly seconds: number;
  readonly workers: number;
  readonly failuresMax: number;
  readonly seed: number | null;
  readonly isTracing: boolean;
  readonly isWorker: boolean;
  readonly untilFailure: boolean;
}

/** One seed in this many runs twice: equal seeds must leave equal traces. */
const REPEAT_EVERY = 100;
/** Runs allocate much short-lived memory: a larger nursery halves the time spent on garbage collection. */
const WORKER_FLAGS = ['--enable-source-maps', '--max-semi-space-size=32'];

function parseArguments({ seedsDefault, flags = [] }: SeedProgram): Arguments {
  const own = Object.fromEntries(flags.map((flag) => [flag.slice(2), 'flag'] as const));
  const options = readOptions({
    seeds: 'number',
    first: 'number',
    seed: 'number',
    seconds: 'number',
    workers: 'number',
    failures: 'number',
    trace: 'flag',
    step: 'number',
    worker: 'flag',
    'until-failure': 'flag',
    ...own,
  });
  return {
    seeds: options.seeds ?? (options.seconds === undefined ? seedsDefault : Number.MAX_SAFE_INTEGER),
    first: options.first ?? 1,
    step: options.step ?? 1,
    seconds: options.seconds ?? Number.POSITIVE_INFINITY,
    workers: options.workers ?? availableParallelism(),
    failuresMax: options.failures ?? 3,
    seed: options.seed ?? null,
    isTracing: options.trace ?? false,
    isWorker: options.worker ?? false,
    untilFailure: options['until-failure'] ?? false,
  };
}

const emptyTotals = (): Totals => ({ runs: 0, repeated: 0, processorSeconds: 0, counts: {}, failures: [] });

function addCounts(into: Record<string, number>, from: Readonly<Record<string, number>>): void {
  for (const [kind, count] of Object.entries(from)) into[kind] = (into[kind] ?? 0) + count;
}

/**
 * Simulated faults create many errors, and their stacks are the most expensive part
 * of a run. `explain` keeps them.
 */
function forgetStacks(): void {
  Error.stackTraceLimit = 0;
}

/** Returns the hash of the trace. */
async function playInto(totals: Totals, program: SeedProgram, seed: number): Promise<string | null> {
  const { counts, failure, traceHash } = await program.play(seed, false);
  totals.runs++;
  addCounts(totals.counts, counts);
  if (failure !== null) {
    // The summary of a long run may be an hour away.
    console.error(`seed ${seed}: ${failure}`);
    totals.failures.push({ seed, message: failure });
  }
  return traceHash;
}

/** Adds at most a quarter to the runs, and none to a run that is limited by time. */
async function closeGaps(totals: Totals, program: SeedProgram, options: Arguments): Promise<void> {
  if (Number.isFinite(options.seconds)) return;
  for (const seed of program.seedsForGaps?.(totals.counts, options.first + options.seeds) ?? []) {
    if (totals.failures.length > 0 || totals.runs >= 1.25 * options.seeds) return;
    await playInto(totals, program, seed);
  }
}

/** Runs every `step`-th seed. */
async function runSeeds(
  program: SeedProgram,
  { first, seeds, step, seconds, failuresMax }: Arguments,
): Promise<Totals> {
  const totals = emptyTotals();
  const untilMs = performance.now() + seconds * 1000;
  forgetStacks();
  for (let at = 0; at < seeds && totals.failures.length < failuresMax; at += step) {
    if (performance.now() > untilMs) break;
    const seed = first + at;
    const traceHash = await playInto(totals, program, seed);
    if (at % REPEAT_EVERY !== 0 || traceHash === null) continue;
    totals.repeated++;
    const again = await program.play(seed, false);
    if (again.traceHash === traceHash) continue;
    totals.failures.push({ seed, message: `not deterministic: ${traceHash}, then ${again.traceHash}` });
  }
  const { user, system } = process.cpuUsage();
  totals.processorSeconds = (user + system) / 1e6;
  return totals;
}

function merge(into: Totals, from: Totals): void {
  into.runs += from.runs;
  into.repeated += from.repeated;
  into.processorSeconds += from.processorSeconds;
  addCounts(into.counts, from.counts);
  into.failures.push(...from.failures);
}

function runWorkers({ file, flags = [] }: SeedProgram, options: Arguments): Promise<Totals> {
  const totals = emptyTotals();
  let running = options.workers;
  return new Promise((done) => {
    for (let at = 0; at < options.workers; at++) {
      const args = [
        '--worker',
        '--first',
        options.first + at,
        '--step',
        options.workers,
        '--seeds',
        Math.max(0, options.seeds - at),
        '--failures',
        options.failuresMax,
        ...(Number.isFinite(options.seconds) ? ['--seconds', options.seconds] : []),
        ...flags.filter((flag) => process.argv.includes(flag)),
      ];
      const worker: ChildProcess = fork(file, args.map(String), { execArgv: WORKER_FLAGS });
      let hasReported = false;
      worker.on('message', (message) => {
        hasReported = true;
        merge(totals, message as Totals);
      });
      worker.on('exit', (code) => {
        if (!hasReported) totals.failures.push({ seed: -1, message: `a worker ended with code ${code}` });
        running--;
        if (running === 0) done(totals);
      });
    }
  });
}

async function reportFirstFailure(program: SeedProgram, { first, seeds }: Arguments): Promise<void> {
  forgetStacks();
  for (let at = 0; at < seeds; at++) {
    const { failure } = await program.play(first + at, false);
    if (failure === null) continue;
    console.log(JSON.stringify({ seedsNeeded: at + 1, message: failure }));
    return;
  }
  console.log(JSON.stringify({ seedsNeeded: null, message: '' }));
}

async function replay(program: SeedProgram, seed: number, isTracing: boolean): Promise<void> {
  const { lines, failure, traceHash } = await program.play(seed, isTracing);
  for (const line of lines) console.log(line);
  console.log(`seed ${seed}: ${failure ?? 'kept every promise'} (${traceHash ?? 'in real time'})`);
  process.exitCode = failure === null ? 0 : 1;
}

export async function runProgram(program: SeedProgram): Promise<void> {
  const options = parseArguments(program);
  if (options.isWorker) {
    process.send!(await runSeeds(program, options));
    return;
  }
  if (options.untilFailure) return reportFirstFailure(program, options);
  if (options.seed !== null) return replay(program, options.seed, options.isTracing);
  const startedMs = performance.now();
  const totals = await runWorkers(program, options);
  await closeGaps(totals, program, options);
  const { runs, repeated, failures, counts, processorSeconds } = totals;
  const seconds = (performance.now() - startedMs) / 1000;
  const perRunMs = ((processorSeconds * 1000) / Math.max(1, runs)).toFixed(1);
  console.log(
    `${runs} runs in ${seconds.toFixed(1)} s (${perRunMs} ms of a core each), ${repeated} run twice`,
  );
  for (const line of program.summary(counts, processorSeconds)) console.log(line);
  failures.sort((left, right) => left.seed - right.seed);
  for (const { seed, message } of failures) console.log(`FAILED seed ${seed}: ${message}`);
  for (const gap of program.gaps?.(counts) ?? []) {
    console.log(`FAILED coverage: no run had ${gap}`);
    process.exitCode = 1;
  }
  const first = failures[0];
  if (first === undefined) return;
  process.exitCode = 1;
  if (first.seed < 0) return;
  for (const line of await program.explain(first.seed)) console.log(line);
}
