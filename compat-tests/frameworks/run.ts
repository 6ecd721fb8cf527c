/**
 * Runs the tests of small Spring Cloud Stream, Quarkus, FastStream and jest projects in random order. Some of them fail halfway
 * on purpose and leak their clients, and all others must pass.
 *
 *   --seed N           chooses the first order; by default 1
 *   --rounds N         the number of orders; by default 1
 *   --only NAME,NAME   by default all projects
 *   --no-build         takes the Java kit that dist/testkits already has
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FAST_JVM, GROUP_FOLDER } from '../../src/testkits/java/build';
import { readOptions } from '../../tests/support/options';
import { writeExamples } from '../examples';
import { junitResults } from '../junit-results';
import { includeLog, recordKitLogs } from '../problems';
import { run } from '../process';
import { prepareEnvironment, pythonOf } from '../python';
import type { Report } from '../report';
import { runSuites } from '../runner';
import { cacheFolder, type Suite, sourceFolder } from '../suite';
import { unpackKit } from '../testkit-java/kit';
import { resultsOfJest } from './jest-results';
import { PYTHON_KIT } from './python-kit';

const NAME = 'frameworks';
const ROUND_TIMEOUT_MS = 900_000;

const {
  only,
  rounds = 1,
  seed: firstSeed = 1,
} = readOptions({ seed: 'number', rounds: 'number', only: 'text', 'no-build': 'flag' });
const work = mkdtempSync(join(tmpdir(), 'pyralog-frameworks-'));
process.once('exit', () => rmSync(work, { recursive: true, force: true }));
const ofManual = mkdtempSync(join(work, 'examples-'));
const localRepository = join(cacheFolder('testkit-java'), 'maven');

/** @param results  The folder in which `runTests` leaves its reports. */
async function runRounds(
  report: Report,
  results: string,
  testCount: number,
  runTests: (seed: number, kitEnv: Readonly<Record<string, string>>) => ReturnType<typeof run>,
): Promise<void> {
  const kitEnv = recordKitLogs(mkdtempSync(join(work, 'logs-')));
  for (let seed = firstSeed; seed < firstSeed + rounds; seed++) {
    rmSync(results, { recursive: true, force: true });
    const { stderr, stdout } = await runTests(seed, kitEnv);
    const cases = junitResults(results);
    for (const { method, problem } of cases) {
      const mustFail = /^(?:test_)?fails/.test(method);
      const isRight = mustFail
        ? /^<failure message="(?:Failed: )?on purpose"/.test(problem ?? '')
        : problem === null;
      if (isRight) report.pass(`seed ${seed}: ${method}`);
      else report.fail(`seed ${seed}: ${method}`, problem ?? 'it passed');
    }
    if (cases.length !== testCount)
      report.fail(`seed ${seed}: ${cases.length} of ${testCount} tests ran`, (stdout + stderr).slice(-4_000));
  }
}

let javaKit: Promise<void> | undefined;

async function prepareJavaKit(): Promise<void> {
  await unpackKit(work);
  // Maven would keep the jars of an earlier build with the same version.
  rmSync(join(localRepository, GROUP_FOLDER), { recursive: true, force: true });
  writeExamples('docs/start/java-tests.md', 'xml', ofManual);
  writeExamples('docs/guides/junit.md', 'java', ofManual);
}

/** @param examples  The classes that the project takes from the manual. */
function mavenSuite(name: string, artifact: string, examples: readonly string[]): Suite {
  const cwd = join(work, name);
  return {
    name,
    programs: ['java', 'javac', 'jar', 'mvn'],
    broker: null,
    timeoutMs: rounds * ROUND_TIMEOUT_MS,
    prepare: async () => {
      javaKit ??= prepareJavaKit();
      await javaKit;
      cpSync(join(sourceFolder(NAME), name), cwd, { recursive: true });
      cpSync(join(sourceFolder(NAME), 'java'), join(cwd, 'src/test/java'), { recursive: true });
      for (const file of examples) cpSync(join(ofManual, file), join(cwd, 'src/test/java/shop', file));
      const kit = readFileSync(join(ofManual, 'pom.xml'), 'utf8')
        .replace('>pyralog-spring<', `>${artifact}<`)
        .replace('</dependencies>', '');
      const pom = readFileSync(join(cwd, 'pom.xml'), 'utf8');
      writeFileSync(
        join(cwd, 'pom.xml'),
        pom.replace(/<dependencies>\s*<!-- The test kit .*/, () => kit),
      );
    },
    run: ({ report }) =>
      runRounds(report, join(cwd, 'target/surefire-reports'), 9, (seed, kitEnv) => {
        const env = { JAVA_TOOL_OPTIONS: FAST_JVM.join(' '), ...kitEnv };
        const properties = [
          `-Dmaven.repo.local=${localRepository}`,
          '-Djunit.jupiter.testmethod.order.default=org.junit.jupiter.api.MethodOrderer$Random',
          `-Djunit.jupiter.execution.order.random.seed=${seed}`,
        ];
        return run('mvn', ['-B', '-q', ...properties, 'test'], { cwd, env, timeoutMs: ROUND_TIMEOUT_MS });
      }),
  };
}

const fastStreamSuite = (client: string): Suite => ({
  expectedProblems: { 'unknown-member-id': 'a failed test leaves a consumer open that never polls again' },
  name: `faststream-${client}`,
  programs: ['python3'],
  broker: null,
  timeoutMs: rounds * ROUND_TIMEOUT_MS,
  prepare: () => prepareEnvironment(NAME),
  run: ({ report }) =>
    runRounds(report, join(work, client), 17, (seed, kitEnv) => {
      const plugins = ['-p', 'pyralog.pytest_plugin', '-p', 'no:cacheprovider'];
      const options = [`--random-order-seed=${seed}`, `--junitxml=${join(work, client, 'results.xml')}`];
      return run(pythonOf(NAME), ['-m', 'pytest', ...plugins, ...options], {
        cwd: join(sourceFolder(NAME), 'faststream'),
        env: { ...PYTHON_KIT, ...kitEnv, CLIENT: client },
        timeoutMs: ROUND_TIMEOUT_MS,
      });
    }),
});

const jestSuite = (mode: 'live' | 'plain'): Suite => ({
  expectedProblems:
    mode === 'plain'
      ? { 'offset-out-of-range': 'a plain reset takes records away under the application' }
      : {},
  name: `jest-${mode}`,
  programs: [],
  broker: null,
  timeoutMs: rounds * ROUND_TIMEOUT_MS,
  prepare: async () => {},
  async run({ report }) {
    const rootDir = join(sourceFolder(NAME), 'jest');
    const config = JSON.stringify({
      rootDir,
      testRegex: 'shop.test.cjs',
      transform: {},
      testTimeout: 120_000,
    });
    const jest = [
      'node_modules/jest/bin/jest.js',
      `--config=${config}`,
      '--json',
      '--forceExit',
      '--randomize',
    ];
    const logFile = join(work, `jest-${mode}.log`);
    for (let seed = firstSeed; seed < firstSeed + rounds; seed++) {
      const options = { env: { MODE: mode, LOG_FILE: logFile }, timeoutMs: ROUND_TIMEOUT_MS };
      const results = resultsOfJest(
        (await run(process.execPath, [...jest, `--seed=${seed}`], options)).stdout,
      );
      for (const { failure, isSkipped, test } of results) {
        const isRight = test.startsWith('fails')
          ? failure?.startsWith('Error: on purpose')
          : failure === null;
        // This only counts a test that jest did not run, which would otherwise be reported as passed.
        if (isSkipped) report.skip(`seed ${seed}: ${test}`, 'jest skipped it');
        else if (isRight) report.pass(`seed ${seed}: ${test}`);
        else report.fail(`seed ${seed}: ${test}`, failure ?? 'it passed');
      }
      if (results.every(({ isSkipped }) => isSkipped)) report.fail(`seed ${seed}`, 'no test ran');
    }
    includeLog(() => readFileSync(logFile, 'utf8'));
  },
});

runSuites(
  [
    mavenSuite('spring-cloud-stream', 'pyralog-spring', []),
    mavenSuite('quarkus', 'pyralog-junit', ['KafkaResource.java']),
    fastStreamSuite('kafka'),
    fastStreamSuite('confluent'),
    jestSuite('live'),
    jestSuite('plain'),
  ],
  only?.split(',') ?? [],
);
