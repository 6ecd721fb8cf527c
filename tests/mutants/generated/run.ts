/**
 * `npm run mutants:generated -- [PATH...] [--since COMMIT] [--seed N] [--count N] [--tests PATH]... [--at-least PERCENT]
 * [--uncovered] [--fresh] [--plan SECONDS [--first SEED]] [--only TEXT]...`: tries a random sample of generated one-line
 * bugs, and prints the survivors and the rate for each folder. It fails if fewer than `--at-least` are killed. `--only`
 * keeps the mutants of the sample whose description contains the text.
 *
 * It mutates the lines that have changed since `--since`, by default the last release; with only paths, all their lines.
 * The tests beside a mutant's file run, unless `--tests` names others, as for a survivor that tests elsewhere may
 * kill. `--uncovered` only lists the mutants that make a difference in no test. A test file's coverage is kept
 * until it or the sample changes; `--fresh` measures it again. Code in other processes and threads is not mutated.
 *
 * `--plan` replaces the tests by the simulator's general plan: as many seeds as it plays in that much processor time.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { earlierReleases } from '../../support/releases';
import { digestOf, type GeneratedMutant, generate } from './generate';
import { JestProcess } from './jest-process';
import { PlanTrial } from './plan-trial';
import { changedSince, filesOf, folderOf, testsFor, wholeFiles } from './scope';
import { type FileCoverage, findKiller } from './trial';

const CACHE = 'node_modules/.cache/pyralog/mutant-coverage';
const COVERAGE_TIMEOUT_MS = 600_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    since: { type: 'string' },
    'at-least': { type: 'string', default: '0' },
    tests: { type: 'string', multiple: true },
    uncovered: { type: 'boolean' },
    fresh: { type: 'boolean' },
    plan: { type: 'string' },
    first: { type: 'string', default: '1' },
    only: { type: 'string', multiple: true },
  },
});

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

const triggeredIn = ({ setup, tests }: FileCoverage): string[] =>
  [setup, ...tests].flatMap(({ triggered }) => triggered);

function describe({ file, line, original, replacement }: GeneratedMutant): string {
  const short = (text: string): string => text.replace(/\s+/g, ' ').slice(0, 100);
  return `${file}:${line}: ${short(original)} -> ${short(replacement)}`;
}

async function measure(jest: JestProcess, file: string, sampleDigest: string): Promise<FileCoverage> {
  const path = join(CACHE, `${digestOf(`${sampleDigest} ${file} ${readFileSync(file, 'utf8')}`)}.json`);
  if (!values.fresh && existsSync(path)) return JSON.parse(readFileSync(path, 'utf8')) as FileCoverage;
  const job = { file, mutantId: null, tests: null };
  let result = await jest.run(job, COVERAGE_TIMEOUT_MS);
  if (result.failure !== null) {
    // What earlier files left in the process disturbs the tests that measure the heap.
    jest.stop();
    result = await jest.run(job, COVERAGE_TIMEOUT_MS);
  }
  const coverage = {
    file,
    setup: result.setup ?? { durationMs: 0, triggered: [] },
    tests: result.tests ?? [],
  };
  if (result.failure === null) write(path, JSON.stringify(coverage));
  else {
    console.error(`${file} fails without a mutant: ${result.report || result.failure}`);
    process.exitCode = 1;
  }
  return coverage;
}

function printRates(mutants: readonly GeneratedMutant[], found: ReadonlySet<string>, verb: string): void {
  const folders = [...new Set(mutants.map(({ file }) => folderOf(file)))].sort();
  for (const folder of [...folders, 'all']) {
    const own = mutants.filter(({ file }) => folder === 'all' || folderOf(file) === folder);
    console.log(`${folder}: ${own.filter(({ id }) => found.has(id)).length} of ${own.length} ${verb}`);
  }
}

function drawSample(): GeneratedMutant[] {
  const paths = positionals.map((path) => relative('.', path));
  const scope =
    paths.length > 0 && values.since === undefined
      ? wholeFiles(paths)
      : changedSince(values.since ?? earlierReleases().at(-1)!.commit, paths);
  const mutants = [...scope].flatMap(([file, lines]) =>
    generate(file, readFileSync(file, 'utf8'), new Set()).mutants.filter(
      ({ line }) => lines?.has(line) ?? true,
    ),
  );
  console.log(`${mutants.length} mutants in ${scope.size} files`);
  if (values.uncovered) return mutants;
  return mutants
    .map((mutant) => ({ ...mutant, rank: digestOf(`${values.seed} ${mutant.id}`) }))
    .sort((left, right) => (left.rank < right.rank ? -1 : 1))
    .slice(0, Number(values.count))
    .filter((mutant) => values.only?.some((text) => describe(mutant).includes(text)) ?? true);
}

const groupsFor = (file: string): string[][] =>
  values.tests === undefined ? testsFor(file) : [filesOf(values.tests, '.test.ts')];

async function main(jest: JestProcess): Promise<void> {
  for (const name of ['count', 'plan', 'first'] as const)
    if (!/^[1-9]\d*$/.test(values[name] ?? '1'))
      throw new Error(`--${name} takes a positive number, not "${values[name]}".`);
  if (!/^\d+$/.test(values['at-least']))
    throw new Error(`--at-least takes a percentage, not "${values['at-least']}".`);
  const sample = drawSample();
  const ids = new Set(sample.map(({ id }) => id));
  for (const file of new Set(sample.map((mutant) => mutant.file)))
    write(join(jest.folder, file), generate(file, readFileSync(file, 'utf8'), ids).instrumented);

  return values.plan === undefined ? tryTests(jest, sample) : tryPlan(jest.folder, sample);
}

async function tryPlan(folder: string, sample: readonly GeneratedMutant[]): Promise<void> {
  const trial = new PlanTrial();
  const seeds = await trial.measure(folder, Number(values.first), Number(values.plan));
  console.log(`${seeds} seeds pass without a mutant`);
  for (const mutant of sample)
    console.log(`differs in ${trial.seedsOf.get(mutant.id)?.length ?? 0} seeds: ${describe(mutant)}`);
  if (!values.uncovered) await tryEach(sample, trial.seedsOf, ({ id }) => trial.findKiller(id));
  trial.stop();
}

async function tryTests(jest: JestProcess, sample: readonly GeneratedMutant[]): Promise<void> {
  const sampleDigest = digestOf(sample.map(({ id }) => id).join());
  const measured = new Map<string, FileCoverage>();
  const covered = new Set<string>();
  async function coverageOf(files: readonly string[]): Promise<FileCoverage[]> {
    for (const file of files.filter((each) => !measured.has(each))) {
      measured.set(file, await measure(jest, file, sampleDigest));
      for (const id of triggeredIn(measured.get(file)!)) covered.add(id);
    }
    return files.map((file) => measured.get(file)!);
  }

  if (values.uncovered) {
    for (const file of new Set(sample.map((mutant) => mutant.file))) await coverageOf(groupsFor(file).flat());
    for (const mutant of sample) if (!covered.has(mutant.id)) console.log(describe(mutant));
    return printRates(sample, covered, 'covered');
  }
  await tryEach(sample, covered, async ({ file, id }) => {
    let killer: string | null = null;
    for (const files of groupsFor(file)) killer ??= await findKiller(jest, id, await coverageOf(files));
    return killer;
  });
}

async function tryEach(
  sample: readonly GeneratedMutant[],
  covered: { has(id: string): boolean },
  killerOf: (mutant: GeneratedMutant) => Promise<string | null>,
): Promise<void> {
  const killed = new Set<string>();
  for (const mutant of sample) {
    const killer = await killerOf(mutant);
    if (killer === null)
      console.log(`${covered.has(mutant.id) ? 'SURVIVED' : 'UNCOVERED'} ${describe(mutant)}`);
    else {
      killed.add(mutant.id);
      console.log(`killed ${describe(mutant)}\n  by ${killer}`);
    }
  }
  printRates(sample, killed, 'killed');
  if (100 * killed.size < Number(values['at-least']) * sample.length) process.exitCode = 1;
}

const jestProcess = new JestProcess(mkdtempSync(join(tmpdir(), 'mutants-')));
process.once('exit', () => {
  jestProcess.stop();
  rmSync(jestProcess.folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main(jestProcess).then(() => jestProcess.stop());
