/**
 * `npm run mutants:generated -- [PATH...] [--seed N] [--count N] [--tests PATH]... [--uncovered] [--fresh]`: tries a
 * random sample of generated one-line bugs, and prints the survivors and the rate for each folder.
 *
 * Without a path it mutates the areas of scope.ts. `--tests` replaces the test files. `--uncovered` only lists the
 * mutants that make a difference in no test. A test file's coverage is kept until it or a source that it reaches
 * changes; `--fresh` measures it again. Code in other processes and threads is not mutated.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { digestOf, type GeneratedMutant, generate } from './generate';
import { JestProcess } from './jest-process';
import { AREAS, type Area, areaOf, filesOf } from './scope';
import { type FileCoverage, findKiller } from './trial';

const CACHE = 'node_modules/.cache/pyralog/mutant-coverage';
const COVERAGE_TIMEOUT_MS = 600_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    tests: { type: 'string', multiple: true },
    uncovered: { type: 'boolean' },
    fresh: { type: 'boolean' },
  },
});

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

const sourcesOf = (areas: readonly Area[]): string[] =>
  filesOf(
    areas.flatMap(({ sources }) => sources),
    '.ts',
  );
const triggeredIn = ({ setup, tests }: FileCoverage): string[] =>
  [setup, ...tests].flatMap(({ triggered }) => triggered);

function describe({ file, line, original, replacement }: GeneratedMutant): string {
  const short = (text: string): string => text.replace(/\s+/g, ' ').slice(0, 100);
  return `${file}:${line}: ${short(original)} -> ${short(replacement)}`;
}

async function measure(
  jest: JestProcess,
  file: string,
  all: readonly GeneratedMutant[],
): Promise<FileCoverage> {
  const sources = [...new Set(all.map((mutant) => mutant.file))];
  const path = join(CACHE, `${digestOf(`${sources} ${file} ${readFileSync(file, 'utf8')}`)}.json`);
  if (!values.fresh && existsSync(path)) {
    const cached = JSON.parse(readFileSync(path, 'utf8')) as FileCoverage;
    const ids = new Set(all.map(({ id }) => id));
    if (triggeredIn(cached).every((id) => ids.has(id))) return cached;
  }
  const result = await jest.run({ file, mutantId: null, tests: null }, COVERAGE_TIMEOUT_MS);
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

function printRates(
  areas: readonly Area[],
  mutants: readonly GeneratedMutant[],
  found: ReadonlySet<string>,
  verb: string,
): void {
  for (const area of [...areas, { name: 'all', sources: sourcesOf(areas), tests: [] }]) {
    const files = sourcesOf([area]);
    const own = mutants.filter(({ file }) => files.includes(file));
    console.log(`${area.name}: ${own.filter(({ id }) => found.has(id)).length} of ${own.length} ${verb}`);
  }
}

async function main(jest: JestProcess): Promise<void> {
  if (!/^[1-9]\d*$/.test(values.count))
    throw new Error(`--count takes a positive number, not "${values.count}".`);
  const areas = positionals.length === 0 ? AREAS : positionals.map((path) => areaOf(relative('.', path)));
  // The default areas are always instrumented, so that runs on parts of them share the coverage.
  const all = sourcesOf([...AREAS, ...areas]).flatMap((file) => {
    const { instrumented, mutants } = generate(file, readFileSync(file, 'utf8'));
    write(join(jest.folder, file), instrumented);
    return mutants;
  });
  const files = new Set(sourcesOf(areas));
  const mutants = all.filter(({ file }) => files.has(file));
  const testFiles = filesOf(values.tests ?? areas.flatMap(({ tests }) => tests), '.test.ts');
  console.log(`${mutants.length} mutants in ${files.size} files; ${testFiles.length} test files`);
  const coverage: FileCoverage[] = [];
  for (const file of testFiles) coverage.push(await measure(jest, file, all));
  const covered = new Set(coverage.flatMap(triggeredIn));
  if (values.uncovered) {
    for (const mutant of mutants) if (!covered.has(mutant.id)) console.log(describe(mutant));
    return printRates(areas, mutants, covered, 'covered');
  }
  const sample = mutants
    .map((mutant) => ({ ...mutant, rank: digestOf(`${values.seed} ${mutant.id}`) }))
    .sort((left, right) => (left.rank < right.rank ? -1 : 1))
    .slice(0, Number(values.count));
  const killed = new Set<string>();
  for (const mutant of sample) {
    const killer = await findKiller(jest, mutant.id, coverage);
    if (killer === null)
      console.log(`${covered.has(mutant.id) ? 'SURVIVED' : 'UNCOVERED'} ${describe(mutant)}`);
    else {
      killed.add(mutant.id);
      console.log(`killed ${describe(mutant)}\n  by ${killer}`);
    }
  }
  printRates(areas, sample, killed, 'killed');
}

const jestProcess = new JestProcess(mkdtempSync(join(tmpdir(), 'mutants-')));
process.once('exit', () => {
  jestProcess.stop();
  rmSync(jestProcess.folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main(jestProcess).then(() => jestProcess.stop());
