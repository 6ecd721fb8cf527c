/**
 * The tests on the versions of Node that this one is not: `npm run test:nodes [-- 22 24 26]`. Its own modules
 * differ: what node:zlib makes of a damaged batch, for one. The binaries come from the package registry.
 * `--of-node` leaves out the folders whose tests only compute, on simulated machines. `--internals` runs only
 * the tests of the fast paths that use undocumented parts of Node, which fail if a version takes the fallback.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { run } from '../../compat-tests/process';
import { installNode } from './install-node';

const VERSIONS = ['22', '24', '26'];
const WITHIN_MS = 2_400_000;
const COMPUTING = [
  'tests/(differential|raft|sim)/',
  'tests/src/(cluster|coordinator|metadata|partition|replicated|share)/',
];

const INTERNALS = [
  '-internals.test',
  'socket-options',
  'secured-reads',
  'borrowed-records',
  'batch/compression/',
];

interface JestResult {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numRuntimeErrorTestSuites: number;
}

async function test(version: string, skipped: readonly string[], only: readonly string[]): Promise<boolean> {
  const bin = await installNode(version);
  const report = join(bin, 'jest.json');
  const env = { PATH: `${bin}${delimiter}${process.env.PATH}`, DECODER_TRIALS: '20000' };
  const args = ['node_modules/jest/bin/jest.js', '--json', `--outputFile=${report}`];
  // This replaces the configured patterns, so the slow tests run too.
  for (const pattern of ['/node_modules/', ...skipped]) args.push(`--testPathIgnorePatterns=${pattern}`);
  for (const pattern of only) args.push(`--testPathPatterns=${pattern}`);
  rmSync(report, { force: true });
  const { code, stderr } = await run(join(bin, 'node'), args, { env, timeoutMs: WITHIN_MS });
  if (!existsSync(report)) throw new Error(`jest wrote no report on Node ${version}:\n${stderr}`);
  const result = JSON.parse(readFileSync(report, 'utf8')) as JestResult;
  const failed = result.numFailedTests + result.numRuntimeErrorTestSuites;
  if (code !== 0) console.log(stderr);
  console.log(
    `node-${version}: ${result.numPassedTests} passed, ${failed} failed, ${result.numPendingTests} skipped`,
  );
  return code === 0 && failed === 0 && result.numPassedTests > 0;
}

async function main(): Promise<void> {
  const args = process.argv.slice(2);
  const named = args.filter((word) => word !== '--of-node' && word !== '--internals');
  const skipped = args.includes('--of-node') ? COMPUTING : [];
  const only = args.includes('--internals') ? INTERNALS : [];
  for (const version of named.length > 0 ? named : VERSIONS)
    if (!(await test(version, skipped, only))) process.exitCode = 1;
}

void main();
