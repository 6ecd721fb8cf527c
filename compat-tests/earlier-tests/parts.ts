/** Finds the black-box tests and examples of a release, and runs them. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join, posix, resolve } from 'node:path';
import { run, runOk } from '../process';
import { type Result, resultsOfJest, resultsOfMetrics, resultsOfSuite } from './results';
import { ENTRY_POINTS, filesBelow } from './tree';

export interface Part {
  readonly name: string;
  run(): Promise<readonly Result[]>;
}

const TIMEOUT_MS = 3_600_000;
/** No expected text is rewritten, and no suite is skipped for lack of a program. */
const ENV = { UPDATE: '', CI: '1', FORCE_COLOR: '0', PY_COLORS: '0' };

/** A test that imports one of these, also through its helpers, uses the product as a program does. */
const WAYS_IN = [
  ...Object.keys(ENTRY_POINTS),
  'tests/support/package-folder.ts',
  'tests/support/broker-process.ts',
];

/** These helpers import a way in, but the tests that use them run only the release's own source. */
const DEAD_ENDS = ['tests/src/services/console/server/simulated-console.ts', 'tests/bench/brokers.ts'];

/** Each has the file that shows that a release has it, the program of compat-tests/, and its arguments. */
const SUITES: readonly (readonly [file: string, program: string, ...args: string[]])[] = [
  ...['pyralog', 'testing', 'prometheus', 'registry', 'standalone'].map(
    (name) => [`compat-tests/${name}/suite.ts`, 'run.ts', name] as const,
  ),
  ['compat-tests/kubernetes/suite.ts', 'kubernetes/run.ts'],
  // Since 0.5.0, the other suites of this program build an image from the release's source, and start pods.
  ['compat-tests/kubernetes/templates.ts', 'kubernetes/run.ts', 'templates'],
  ...['testkit-python', 'testkit-java', 'testkit-go'].map(
    (name) => [`compat-tests/${name}/run.ts`, `${name}/run.ts`] as const,
  ),
  ...['first-steps', 'secured-cluster', 'node-tests', 'python-tests', 'java-tests'].map(
    (name) => [`docs/start/${name}.md`, 'tutorials/run.ts', name] as const,
  ),
];

/** These tests assemble a server from its parts, so today's version of them reads the release's transcripts. */
const TRANSCRIPTS = {
  'tests/src/services/rest/transcripts': 'tests/src/services/rest/routes.test.ts',
  'tests/src/services/registry/transcripts': 'tests/src/services/registry/requests.test.ts',
  'tests/src/services/console/server/transcripts': 'tests/src/services/console/server/requests.slow.test.ts',
};

/** A test beside this file compares it with what a broker exports. */
const METRICS = 'tests/src/services/admin/testdata/metrics.txt';

export function isBlackBox(tree: string, test: string): boolean {
  const reached = new Set([test]);
  for (const path of reached) {
    if (WAYS_IN.includes(path)) return true;
    if (!path.startsWith('tests/') || DEAD_ENDS.includes(path) || !existsSync(join(tree, path))) continue;
    const source = readFileSync(join(tree, path), 'utf8');
    for (const [, name] of source.matchAll(/^import (?!type )[^;]*? from '(\.[^']*)';/gm))
      reached.add(`${posix.join(path, '..', name!)}.ts`);
  }
  return false;
}

async function runJest(tree: string, cwd: string, test: string): Promise<readonly Result[]> {
  const output = join(tree, 'dist/results.json');
  rmSync(output, { force: true });
  const jest = [
    resolve('node_modules/jest/bin/jest.js'),
    '-i',
    '--forceExit',
    '--json',
    `--outputFile=${output}`,
  ];
  const { stderr } = await run(
    process.execPath,
    [...jest, '--testPathIgnorePatterns=/node_modules/', '--runTestsByPath', test],
    { cwd, env: { ...ENV, ...(cwd === tree ? {} : { TRANSCRIPTS_ROOT: tree }) }, timeoutMs: TIMEOUT_MS },
  );
  if (!existsSync(output)) throw new Error(stderr);
  return resultsOfJest(readFileSync(output, 'utf8'));
}

let hasKits = process.argv.includes('--no-build');

async function runSuite(tree: string, args: readonly string[]): Promise<readonly Result[]> {
  if (!hasKits && /python|java/.test(args.join(' '))) {
    await runOk('npm', ['run', '--silent', 'testkits'], { timeoutMs: TIMEOUT_MS });
    hasKits = true;
  }
  const options = { cwd: tree, env: ENV, timeoutMs: TIMEOUT_MS };
  return resultsOfSuite(await run(process.execPath, ['tests/support/run.cjs', ...args], options));
}

export function partsOf(tree: string): readonly Part[] {
  const has = (path: string): boolean => existsSync(join(tree, path));
  const files = ['tests/src', 'tests/docs', 'tests/parity'].flatMap((folder) => filesBelow(tree, folder));
  const parts: Part[] = [];
  for (const name of files) {
    if (name.endsWith('.test.ts') && isBlackBox(tree, name))
      parts.push({ name, run: () => runJest(tree, tree, name) });
    if (name.endsWith('/testdata/metrics.txt'))
      parts.push({
        name,
        run: async () =>
          resultsOfMetrics(readFileSync(join(tree, name), 'utf8'), readFileSync(METRICS, 'utf8')),
      });
  }
  for (const [name, test] of Object.entries(TRANSCRIPTS))
    if (has(name)) parts.push({ name, run: () => runJest(tree, '.', test) });
  for (const [name, file, ...args] of SUITES) {
    const program = `compat-tests/${file}`;
    if (has(name) && has(program)) parts.push({ name, run: () => runSuite(tree, [program, ...args]) });
  }
  return parts;
}
