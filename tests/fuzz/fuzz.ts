/**
 * `npm run fuzz -- --count 1200000 --seed 7`: reads mutations of everything that Apache Kafka's classes
 * wrote, as the broker does. `--first N --count 1` replays a case, `--kinds request,batch` selects
 * kinds, `--plant hangs` adds a bug that must be found; for `--write` and `--verdicts` see verdicts.ts.
 * The seeds are the committed sample, or with `--oracle` the complete set of vectors (needs Java and Maven).
 * Exits with 1 when a bug is found.
 *
 * The cases run in a worker thread, so that this one can notice a read that never ends.
 */

import { closeSync, openSync, writeSync } from 'node:fs';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { apiByKey, peekApi } from '../../protocol';
import { vectorSetOf } from '../oracle/generate';
import type { VectorSet } from '../oracle/vectors';
import { readOptions } from '../support/options';
import { type Kind, loadCorpus } from './corpus';
import { type InjectedFault, injectedFaults } from './injected-faults';
import { allKinds, caseOf, type FuzzOptions, type FuzzReport, runFuzz } from './run';
import { checkedFrames } from './verdicts';

interface Arguments extends Omit<FuzzOptions, 'onCase' | 'inject' | 'checked'> {
  readonly vectors: VectorSet;
  readonly injected: InjectedFault | null;
  readonly verdicts: string | undefined;
  readonly write: string | null;
  readonly hangMs: number;
}

interface Task {
  readonly options: Arguments;
  readonly progress: SharedArrayBuffer;
}

/** Large enough that garbage collections seldom fall into a measured read. */
const YOUNG_GENERATION_MIB = 96;

function parseArguments(): Arguments {
  const options = readOptions({
    count: 'number',
    first: 'number',
    seed: 'number',
    kinds: 'text',
    problems: 'number',
    'hang-ms': 'number',
    plant: 'text',
    oracle: 'flag',
    verdicts: 'text',
    write: 'text',
  });
  const injected = options.plant ?? null;
  if (injected !== null && !(injected in injectedFaults)) throw new Error(`no fault is called ${injected}`);
  const kinds = options.kinds?.split(',') ?? allKinds;
  for (const kind of kinds)
    if (!allKinds.includes(kind as Kind)) throw new Error(`no kind is called ${kind}`);
  return {
    seed: options.seed ?? 1,
    first: options.first ?? 0,
    count: options.count ?? 1_200_000,
    kinds: kinds as readonly Kind[],
    problemsMax: options.problems ?? 10,
    vectors: vectorSetOf(options),
    injected: injected as InjectedFault | null,
    verdicts: options.verdicts,
    write: options.write ?? null,
    hangMs: options['hang-ms'] ?? 60_000,
  };
}

function work({ options, progress }: Task): FuzzReport {
  const cases = new Float64Array(progress);
  const inject = options.injected === null ? undefined : injectedFaults[options.injected];
  return runFuzz(loadCorpus(options.vectors), {
    ...options,
    checked: checkedFrames(options.vectors, options.verdicts),
    onCase: (index) => {
      cases[0] = index;
      cases[1]! += 1;
    },
    ...(inject === undefined ? {} : { inject }),
  });
}

function print(options: Arguments, report: FuzzReport, elapsedMs: number): void {
  const lines = [`seed ${options.seed}, cases ${options.first} to ${options.first + options.count - 1}`];
  lines.push(`${report.checked} frames with a verdict of Apache's`);
  for (const [kind, row] of Object.entries(report.kinds)) {
    lines.push(
      `${kind.padEnd(9)} ${String(row.cases).padStart(8)} cases, ${row.refused} refused, ` +
        `those at most 3 x their size + ${row.refusedSizeBytesMax} bytes; at most ${row.elapsedMsMax.toFixed(2)} ms`,
    );
  }
  for (const { index, name, problem, hex } of report.problems) {
    lines.push(
      `case ${index}, from ${name}: ${problem}`,
      `  ${hex.length > 2000 ? `${hex.slice(0, 2000)}...` : hex}`,
    );
  }
  lines.push(`${report.problems.length} problems in ${(elapsedMs / 1000).toFixed(1)} s`);
  process.stdout.write(`${lines.join('\n')}\n`);
}

function watch(options: Arguments): void {
  const progress = new SharedArrayBuffer(2 * Float64Array.BYTES_PER_ELEMENT);
  const cases = new Float64Array(progress);
  const task: Task = { options, progress };
  const startMs = performance.now();
  const worker = new Worker(__filename, {
    workerData: task,
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
  });
  let seen = -1;
  let seenMs = performance.now();
  const timer = setInterval(() => {
    const nowMs = performance.now();
    if (cases[1] !== seen) {
      seen = cases[1]!;
      seenMs = nowMs;
    } else if (seen > 0 && nowMs - seenMs > options.hangMs) {
      process.stdout.write(`case ${cases[0]} of seed ${options.seed} hangs\n`);
      process.exit(1);
    }
  }, 50);
  worker.once('message', (report: FuzzReport) => {
    clearInterval(timer);
    print(options, report, performance.now() - startMs);
    process.exitCode = report.problems.length > 0 ? 1 : 0;
  });
  worker.once('error', (error) => {
    clearInterval(timer);
    process.stdout.write(`case ${cases[0]} of seed ${options.seed} ends the thread: ${error}\n`);
    process.exitCode = 1;
  });
}

/** Writes the request frames of these cases, those with a schema, in hex. */
function write(options: Arguments, path: string): void {
  const corpus = loadCorpus(options.vectors);
  const file = openSync(path, 'w');
  for (let index = options.first; index < options.first + options.count; index += 1) {
    const { bytes } = caseOf(corpus, ['request'], options.seed, index);
    if (bytes.length < 4 || apiByKey(peekApi(bytes).apiKey) === undefined) continue;
    writeSync(file, `${bytes.toString('hex')}\n`);
  }
  closeSync(file);
}

function main(): void {
  const options = parseArguments();
  if (options.write === null) watch(options);
  else write(options, options.write);
}

if (isMainThread) main();
else parentPort?.postMessage(work(workerData as Task));
