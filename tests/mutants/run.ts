/**
 * `npm run mutants -- [--only WORD] [--count N] [--rotate K] [--seeds N]`: checks that the
 * simulations and tests find bugs. Each mutant breaks one rule in one file, and some seed, or some test of one
 * file, must fail. Exits with 1 when a mutant survives, when its text is not in its file exactly once, or when a
 * simulation or test without a mutant fails within the same number of seeds.
 *
 * `--only` takes a part of a name, a rule, a file or a simulation. `--count` tries a sample that is spread over all
 * lists and starts at number K. `--first` names the first seed of the simulations of whole brokers.
 */
import { spawn } from 'node:child_process';
import { readFile, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { readOptions } from '../support/options';
import { CANDIDATES, type Candidate } from './candidates';
import type { CheckResult, Mutant } from './mutant';

interface Outcome {
  readonly seedsNeeded: number | null;
  readonly message: string;
}

const ROOT = process.cwd();
/** A folder of its own for each run, so that several can run at the same time. */
const OUTPUT = join(ROOT, 'node_modules', '.cache', 'pyralog', `mutants-${process.pid}`);
/** A mutant that only makes the program slow is not found. */
const SECONDS_MAX = 600;

function countOf(text: string, part: string): number {
  return text.split(part).length - 1;
}

/** Swaps the text while the bundle is made (null: control run without a mutant); the file stays as it is. */
function mutate(mutant: Mutant | null): Plugin {
  return {
    name: 'mutate',
    setup(bundle) {
      if (mutant === null) return;
      bundle.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        if (relative(ROOT, path).replaceAll('\\', '/') !== mutant.file) return null;
        const source = await readFile(path, 'utf8');
        const count = countOf(source, mutant.find);
        if (count !== 1) throw new Error(`${mutant.name}: its text stands ${count} times in ${mutant.file}`);
        return { contents: source.replace(mutant.find, () => mutant.replace), loader: 'ts' };
      });
    },
  };
}

async function bundle(mutant: Mutant | null, simulation: string, name: string): Promise<string> {
  const outfile = join(OUTPUT, `${name}.js`);
  const result = await build({
    entryPoints: [join(ROOT, simulation)],
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    packages: 'external',
    outfile,
    logLevel: 'silent',
    metafile: true,
    plugins: [mutate(mutant)],
  });
  const isLoaded = mutant === null || Object.keys(result.metafile.inputs).includes(mutant.file);
  if (!isLoaded) throw new Error(`${mutant.name}: the simulation does not load ${mutant.file}`);
  return outfile;
}

/** Runs a program of Node's until it ends. `read` finds the outcome in a line that it printed, or returns null. */
function outcomeOf(args: readonly string[], read: (line: string) => Outcome | null): Promise<Outcome> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, args, { timeout: SECONDS_MAX * 1000 });
    let output = '';
    const collect = (chunk: Buffer): void => {
      output += chunk.toString();
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.on('close', (code, signal) => {
      const line = output.split('\n').findLast((each) => read(each) !== null);
      // Survived: only a reported failure counts, since a process may die for another reason.
      const died = `died (${signal ?? code}): ${output.trim().split('\n').at(-1)}`;
      resolve(line === undefined ? { seedsNeeded: null, message: died } : read(line)!);
    });
  });
}

/** Runs seeds until one fails. With `--until-failure` the simulation prints a line of JSON. */
function hunt(outfile: string, seeds: number): Promise<Outcome> {
  const args = ['--max-semi-space-size=32', outfile, '--until-failure', '--seeds', String(seeds)];
  if (options.first !== undefined) args.push('--first', String(options.first));
  return outcomeOf(args, (line) =>
    line.startsWith('{"seedsNeeded"') ? (JSON.parse(line) as Outcome) : null,
  );
}

const isTest = (simulation: string): boolean => simulation.endsWith('.test.ts');

/** Runs the tests of one file, which have their own seeds: a failure counts as that of the first seed. */
function runTests(mutant: Mutant | null, file: string): Promise<Outcome> {
  const jest = join(ROOT, 'node_modules', 'jest', 'bin', 'jest.js');
  const globals = mutant === null ? {} : { mutant };
  const args = [
    jest,
    '--runTestsByPath',
    file,
    // Lets it run a `*.slow.test.ts` too.
    '--testPathIgnorePatterns=/node_modules/',
    '--runInBand',
    '--json',
    '--globals',
    JSON.stringify(globals),
  ];
  return outcomeOf(args, (line) => {
    if (!line.startsWith('{"num')) return null;
    const { testResults } = JSON.parse(line) as JestReport;
    const tests = testResults.flatMap(({ assertionResults }) => assertionResults);
    const failed = tests.find(({ status }) => status === 'failed');
    // A file that cannot be loaded has no tests.
    if (tests.length === 0) return { seedsNeeded: null, message: `no test of ${file} has run` };
    return failed === undefined
      ? { seedsNeeded: null, message: '' }
      : { seedsNeeded: 1, message: failed.title };
  });
}

interface JestReport {
  readonly testResults: readonly {
    readonly assertionResults: readonly { readonly status: string; readonly title: string }[];
  }[];
}

async function tryMutant({ mutant, seedsMax }: Candidate, number: number): Promise<CheckResult> {
  const startedMs = performance.now();
  let outcome: Outcome;
  try {
    outcome = isTest(mutant.simulation)
      ? await runTests(mutant, mutant.simulation)
      : await hunt(await bundle(mutant, mutant.simulation, `mutant-${number}`), seedsMax);
  } catch (error) {
    outcome = { seedsNeeded: null, message: String(error) };
  }
  return { mutant, ...outcome, seconds: (performance.now() - startedMs) / 1000 };
}

function line(result: CheckResult): string {
  const { mutant, seedsNeeded, message, seconds } = result;
  const needed = seedsNeeded === null ? 'SURVIVED' : `seed ${seedsNeeded}`;
  const columns = [
    needed.padEnd(12),
    `${seconds.toFixed(1)} s`.padStart(8),
    mutant.rule.padEnd(36),
    mutant.name,
  ];
  return `${columns.join('  ')}\n${' '.repeat(34)}${message.split('\n')[0]!.slice(0, 140)}`;
}

const options = readOptions({
  only: 'text',
  count: 'number',
  rotate: 'number',
  seeds: 'number',
  first: 'number',
});

function chosen(): readonly Candidate[] {
  const only = options.only ?? '';
  const matching = CANDIDATES.filter(({ mutant }) =>
    [mutant.name, mutant.file, mutant.simulation, mutant.rule].some((text) => text.includes(only)),
  );
  const { count, rotate = 0 } = options;
  if (count === undefined || count >= matching.length) return matching;
  const indexOf = (at: number): number =>
    (rotate + Math.floor((at * matching.length) / count)) % matching.length;
  return Array.from({ length: count }, (_, at) => matching[indexOf(at)]!);
}

/** A simulation that fails without a mutant would find every mutant, which proves nothing. */
async function runControls(results: readonly CheckResult[]): Promise<boolean> {
  const seedsBySimulation = new Map<string, number>();
  for (const { mutant, seedsNeeded } of results) {
    const most = Math.max(seedsBySimulation.get(mutant.simulation) ?? 1, seedsNeeded ?? 1);
    seedsBySimulation.set(mutant.simulation, most);
  }
  const queue = [...seedsBySimulation].map(([simulation, seeds], number) => ({ simulation, seeds, number }));
  let isAllSound = true;
  await inParallel(async () => {
    const next = queue.shift();
    if (next === undefined) return false;
    const { number, seeds, simulation } = next;
    const { seedsNeeded, message } = isTest(simulation)
      ? await runTests(null, simulation)
      : await hunt(await bundle(null, simulation, `control-${number}`), seeds);
    const isSound = seedsNeeded === null && message === '';
    const outcome = isSound ? 'holds' : `FAILS at seed ${seedsNeeded}: ${message}`;
    console.log(`control: ${simulation} without a mutant, ${seeds} seeds: ${outcome}`);
    isAllSound &&= isSound;
    return true;
  });
  return isAllSound;
}

/** Repeats `work` on each core until it returns false. */
async function inParallel(work: () => Promise<boolean>): Promise<void> {
  const repeat = async (): Promise<void> => {
    while (await work());
  };
  await Promise.all(Array.from({ length: availableParallelism() }, repeat));
}

async function main(): Promise<void> {
  const queue = chosen().map(({ mutant, seedsMax }, number) => {
    return { candidate: { mutant, seedsMax: options.seeds ?? seedsMax }, number };
  });
  const results: CheckResult[] = [];
  await inParallel(async () => {
    const next = queue.shift();
    if (next === undefined) return false;
    const result = await tryMutant(next.candidate, next.number);
    results.push(result);
    console.log(line(result));
    return true;
  });
  const isSound = await runControls(results);
  await rm(OUTPUT, { recursive: true, force: true });
  const needed = results.flatMap(({ seedsNeeded }) => seedsNeeded ?? []).sort((left, right) => left - right);
  console.log(
    `${needed.length} of ${results.length} killed; seeds needed: ` +
      `median ${needed[needed.length >> 1] ?? 0}, worst ${needed.at(-1) ?? 0}`,
  );
  if (needed.length < results.length || needed.length === 0 || !isSound) process.exitCode = 1;
}

void main();
