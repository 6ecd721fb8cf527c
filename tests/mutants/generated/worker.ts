/** The process that runs jest, once for each message. It stays alive, so that compiled modules are reused. */
import { resolve } from 'node:path';
import { runCLI } from 'jest';
import { Probes } from './probes';

export interface Job {
  readonly file: string;
  readonly mutantId: string | null;
  /** The positions of the tests to run, up to the first failure; null runs all and records their coverage. */
  readonly tests: readonly number[] | null;
}

export interface TestCoverage {
  readonly durationMs: number;
  readonly triggered: readonly string[];
}

export interface JobResult {
  /** The title of the first test that failed, or what else went wrong. */
  readonly failure: string | null;
  /** The position of that test. */
  readonly failedAt?: number | undefined;
  /** Jest's report of the failures. */
  readonly report?: string;
  /** Loading the file and its `beforeAll` hooks. */
  readonly setup?: TestCoverage;
  readonly tests?: readonly TestCoverage[];
}

interface TestEvent {
  readonly name: string;
  readonly hook?: { readonly type: string };
  readonly test: {
    mode?: string;
    readonly name: string;
    readonly errors: unknown[];
    readonly duration: number;
  };
}

interface Environment {
  readonly global: object;
  handleTestEvent(event: TestEvent): void;
}

async function run(job: Job): Promise<JobResult> {
  const startedMs = performance.now();
  const probes = new Probes(job.mutantId);
  const inSetup = probes.triggered;
  const tests: TestCoverage[] = [];
  let failure: string | null = null;
  let failedAt: number | undefined;
  const handleTestEvent = ({ hook, name, test }: TestEvent): void => {
    if (name === 'hook_start' && hook!.type === 'beforeAll') probes.triggered = inSetup;
    if (name === 'test_start') {
      if (job.tests !== null && (failure !== null || !job.tests.includes(tests.length))) test.mode = 'skip';
      probes.triggered = new Set();
      tests.push({ durationMs: 0, triggered: [] });
    }
    if (name !== 'test_done') return;
    if (test.errors.length > 0) {
      failure ??= test.name;
      failedAt ??= tests.length - 1;
    } else tests[tests.length - 1] = { durationMs: test.duration, triggered: [...probes.triggered] };
  };
  Object.assign(globalThis, {
    prepareEnvironment(environment: Environment) {
      Object.assign(environment.global, { mutantProbes: probes });
      environment.handleTestEvent = handleTestEvent;
    },
  });
  const options = {
    $0: 'jest',
    _: [job.file],
    runTestsByPath: true,
    runInBand: true,
    cacheDirectory: resolve('node_modules/.cache/pyralog/mutant-jest'),
    testPathIgnorePatterns: ['/node_modules/'],
    testRunner: resolve('tests/mutants/generated/test-runner.cjs'),
    globals: JSON.stringify({ instrumented: process.argv[2] }),
  };
  const { results } = await runCLI(options, ['.']);
  if (!results.success) failure ??= 'the file fails outside its tests';
  if (job.tests !== null) return { failure, failedAt };
  const durationMs = tests.reduce((rest, test) => rest - test.durationMs, performance.now() - startedMs);
  const report = results.testResults[0]?.failureMessage ?? '';
  return { failure, report, tests, setup: { durationMs, triggered: [...inSetup] } };
}

process.on('message', async (job: Job) => process.send!(await run(job)));
process.on('disconnect', () => process.exit());
