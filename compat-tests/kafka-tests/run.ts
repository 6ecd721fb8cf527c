/**
 * Runs Apache Kafka's own integration tests against the `pyralog` command, and compares the results with failures.txt.
 * Needs Linux, a JDK and Maven.
 *
 *   --only REGEX      only the tests whose CLASS#METHOD matches
 *   --count N         only N tests, from all classes; --rotate N selects which
 *   --resume          keeps the results of the previous run that agree with the list
 *   --attempts N      how often a test may run until it agrees with the list (2); many of them depend on timing
 *   --workers N       how many tests run at a time (4)
 *   --kafka           runs the tests on Kafka itself, where only those with the reason `kafka` may fail
 *   --record          adds the results to passes.json; use it before you remove a test from failures.txt
 *   --output FOLDER   for results.jsonl and the logs of failed tests
 */
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { builtFiles } from '../../tests/support/fresh-build.cjs';
import { readOptions } from '../../tests/support/options';
import { Report } from '../report';
import { cacheFolder, sourceFolder } from '../suite';
import { type Entry, mismatch, parseFailures, REASONS, type Result } from './failures';
import { withResults } from './passes';
import { buildHarness, type Setup, SUITE, Worker } from './worker';

const options = readOptions({
  only: 'text',
  count: 'number',
  rotate: 'number',
  resume: 'flag',
  attempts: 'number',
  workers: 'number',
  kafka: 'flag',
  record: 'flag',
  output: 'text',
});
const output = resolve(options.output ?? join(cacheFolder(SUITE), options.kafka ? 'kafka' : 'pyralog'));
const resultsFile = join(output, 'results.jsonl');
const entries = parseFailures(readFileSync(join(sourceFolder(SUITE), 'failures.txt'), 'utf8'));

function entryOf(test: string): Entry | undefined {
  const entry = entries.get(test);
  return options.kafka && entry?.reason !== 'kafka' ? undefined : entry;
}

/** The tests get a copy of the build, so that the source can be edited during a long run. */
function prepare(harness: string): Setup {
  const [build, logs] = [join(output, 'kafka-tests-build'), join(output, 'logs')];
  for (const path of options.resume ? [build] : [build, resultsFile])
    rmSync(path, { recursive: true, force: true });
  mkdirSync(logs, { recursive: true });
  const files = builtFiles(process.cwd()).flatMap((file) => [file, `${file}.code`]);
  for (const file of files.filter(existsSync)) cpSync(file, join(build, file), { recursive: true });
  symlinkSync(resolve('node_modules'), join(build, 'node_modules'));
  const command = options.kafka ? null : join(build, 'dist', 'pyralog.js');
  return { harness, logs, command };
}

/** The order is that of the names' hashes, so that each share has tests of all kinds. */
function select(all: readonly string[]): string[] {
  const hash = (test: string): string => createHash('sha1').update(test).digest('hex');
  const tests = all
    .filter((test) => new RegExp(options.only ?? '').test(test))
    .sort((a, b) => hash(a).localeCompare(hash(b)));
  const count = Math.min(options.count ?? tests.length, tests.length);
  if (count === 0) throw new Error('No test is selected.');
  return Array.from(
    { length: count },
    (_, at) => tests[((options.rotate ?? 0) * count + at) % tests.length]!,
  );
}

/** The latest result of each test. */
function readResults(): Map<string, Result> {
  const lines = existsSync(resultsFile) ? readFileSync(resultsFile, 'utf8').split('\n').slice(0, -1) : [];
  return new Map(lines.map((line): Result => JSON.parse(line)).map((result) => [result.test, result]));
}

const workers = new Set<Worker>();
let isInterrupted = false;

async function runQueue(queue: string[], setup: Setup): Promise<void> {
  while (queue.length > 0 && !isInterrupted) {
    const worker = new Worker(setup);
    workers.add(worker);
    while (queue.length > 0 && worker.isUsable) {
      const result = await worker.run(queue.shift()!);
      if (isInterrupted) break;
      appendFileSync(resultsFile, `${JSON.stringify(result)}\n`);
      const note = mismatch(result, entryOf(result.test)) === null ? '' : ', unexpected';
      console.log(`  ${result.status} ${result.test} (${result.durationMs} ms${note})`);
    }
    await worker.close();
    workers.delete(worker);
  }
}

/** Prints the contradictions and the counts. Returns whether there are no contradictions. */
function summarize(tests: readonly string[]): boolean {
  const results = readResults();
  const report = new Report(SUITE);
  const outcomes = tests.map((test) => {
    if (entries.get(test)?.reason === 'outside') return 'outside';
    const result = results.get(test)!;
    const problem = mismatch(result, entryOf(test));
    if (problem === null) return entryOf(test)?.reason ?? result.status;
    report.fail(test, problem);
    return 'unexpected';
  });
  const count = (outcome: string): number => outcomes.filter((each) => each === outcome).length;
  console.log(`In failures.txt: ${REASONS.map((reason) => `${count(reason)} ${reason}`).join(', ')}`);
  console.log(`Results and logs: ${output}`);
  console.log(`${SUITE}: ${count('passed')} passed, ${report.failed} failed, ${count('skipped')} skipped`);
  return report.failed === 0;
}

function record(all: readonly string[]): void {
  const file = join(sourceFolder(SUITE), 'passes.json');
  const passes = withResults(JSON.parse(readFileSync(file, 'utf8')), all, readResults(), entries);
  writeFileSync(file, `${JSON.stringify(passes, null, 2)}\n`);
}

async function main(): Promise<boolean> {
  if (options.record && options.kafka) throw new Error('--record cannot be combined with --kafka.');
  const { harness, tests: all } = await buildHarness();
  const setup = prepare(harness);
  const unknown = [...entries.keys()].filter((test) => !all.includes(test));
  if (unknown.length > 0)
    throw new Error(`failures.txt lists tests that do not exist: ${unknown.join(', ')}`);
  const tests = select(all);
  const runnable = tests.filter((test) => entries.get(test)?.reason !== 'outside');
  for (let attempt = 0; attempt < Math.max(options.attempts ?? 2, 1); attempt += 1) {
    const results = readResults();
    const queue = [
      ...runnable.filter((test) => !results.has(test)),
      ...runnable.filter((test) => results.has(test) && mismatch(results.get(test)!, entryOf(test)) !== null),
    ];
    if (queue.length > 0) console.log(`Running ${queue.length} of ${all.length} tests`);
    await Promise.all(Array.from({ length: options.workers || 4 }, () => runQueue(queue, setup)));
    if (isInterrupted) return false;
  }
  if (options.record) record(all);
  return summarize(tests);
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.once(signal, () => {
    console.log('Interrupted; --resume continues the run.');
    isInterrupted = true;
    for (const worker of workers) void worker.close();
  });
void main().then((isPassed) => {
  process.exitCode = isPassed ? 0 : 1;
});
