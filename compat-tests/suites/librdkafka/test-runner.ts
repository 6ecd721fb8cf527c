/** Runs a list of librdkafka's tests, each in a process of its `test-runner`, and reads the results. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { run } from '../../process';
import type { Report } from '../../report';
import { cacheFolder } from '../../suite';
import { allowedTests } from '../allowed';
import { kafkaFolder, testFolder } from './build';

const TEST_TIMEOUT_MS = 1_200_000;
/** Marks a test that disturbs others, for example with an ACL on the cluster. */
const ALONE = 'alone: ';

export interface TestRun {
  /** The name of a `.allow` file. */
  readonly list: string;
  readonly bootstrap: string;
  /** A temporary directory. */
  readonly folder: string;
  readonly timeoutMultiplier: number;
  readonly parallel: number;
  /** Client properties. */
  readonly client: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

interface Test {
  readonly title: string;
  readonly name: string;
  readonly subtest: string | undefined;
  readonly isAlone: boolean;
  /** The runner selects by number and subtest, so tests with the same selector share a process. */
  readonly selector: string;
}

export async function runTests(testRun: TestRun, report: Report): Promise<void> {
  const { bootstrap, client, env, folder, list } = testRun;
  const only = new RegExp(process.env.ONLY ?? '');
  const tests = allowedTests('librdkafka', `${list}.allow`)
    .map(parseTest)
    .filter(({ title }) => only.test(title));
  const logs = join(cacheFolder('librdkafka-tests'), 'logs', list);
  mkdirSync(logs, { recursive: true });
  const properties = [
    `bootstrap.servers=${bootstrap}`,
    'test.topic.random=true',
    `test.timeout.multiplier=${process.env.TIMEOUT_MULTIPLIER ?? testRun.timeoutMultiplier}`,
    ...client,
  ];
  const conf = join(folder, 'test.conf');
  writeFileSync(conf, `${properties.join('\n')}\n`);

  const repeat: string[] = [];
  const attempt = async (selector: string, mayRepeat: boolean): Promise<void> => {
    const selected = tests.filter((test) => test.selector === selector);
    const startMs = performance.now();
    const output = await outputOf(selected[0]!, { ...env, BROKERS: bootstrap, RDKAFKA_TEST_CONF: conf });
    const log = join(logs, `${selector}${mayRepeat ? '' : '-alone'}.log`);
    writeFileSync(log, output);
    const failed = selected.find((test) => checkResultOf(test, output) === 'FAILED');
    if (mayRepeat && failed !== undefined) {
      console.log(`  to be repeated alone: ${failed.title}; see ${log}`);
      repeat.push(selector);
      return;
    }
    for (const test of selected) {
      const result = checkResultOf(test, output);
      const skips = skipReasons(output);
      // An upstream test that skips itself checked nothing, so it is reported as skipped, not as passed.
      if (result === 'FAILED') report.fail(test.title, `see ${log}\n${failureOf(output)}`);
      else if (result === 'SKIPPED') report.skip(test.title, skips[0] ?? '');
      else {
        report.pass(test.title, performance.now() - startMs);
        for (const reason of skips) console.log(`      except ${reason}`);
      }
    }
  };
  const selectors = (alone: boolean): string[] => [
    ...new Set(tests.filter(({ isAlone }) => isAlone === alone).map(({ selector }) => selector)),
  ];
  const waiting = selectors(false);
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) await attempt(next, true);
  };
  await Promise.all(Array.from({ length: testRun.parallel }, work));
  // Many tests expect something within a second, which a busy machine may miss.
  for (const selector of [...repeat, ...selectors(true)]) await attempt(selector, false);
}

function parseTest(line: string): Test {
  const title = line.replace(ALONE, '');
  const [name = '', subtest] = title.split(' ');
  const selector = name.slice(0, 4) + (subtest === undefined ? '' : `-${subtest}`);
  return { title, name, subtest, isAlone: title !== line, selector };
}

function outputOf({ name, subtest }: Test, env: TestRun['env']): Promise<string> {
  // -L leaves out the tests that need no broker, and -K those with known issues.
  return run('./test-runner', ['-p1', '-L', '-K'], {
    cwd: testFolder(),
    timeoutMs: TEST_TIMEOUT_MS,
    env: {
      LD_LIBRARY_PATH: '../src:../src-cpp',
      TESTS: name.slice(0, 4),
      ...(subtest === undefined ? {} : { SUBTESTS: `${subtest}:` }),
      TEST_KAFKA_VERSION: '4.4.0',
      KAFKA_PATH: kafkaFolder(),
      ...env,
    },
  }).then(({ stdout, stderr }) => stripVTControlCharacters(`${stdout}\n${stderr}`), String);
}

function checkResultOf({ name, subtest }: Test, output: string): 'PASSED' | 'SKIPPED' | 'FAILED' {
  const result = output.match(new RegExp(`^\\| ${name} *\\| +(\\w+) \\|`, 'm'))?.[1];
  if (result === 'SKIPPED') return 'SKIPPED';
  // The runner also reports a pass if no subtest has the name, or if all subtests skipped themselves.
  if (result !== 'PASSED' || (subtest !== undefined && !output.includes(`[ ${subtest}:`))) return 'FAILED';
  return output.includes(': SKIP: ') && !output.includes(': PASS (') ? 'SKIPPED' : 'PASSED';
}

/** Of whole tests and of subtests, without the local tests that share a number with them. */
function skipReasons(output: string): readonly string[] {
  const found = output.matchAll(
    /SKIPPING TEST: (?!Filtered due to)(.*)|\] \[ (\w+):\d+.*: SKIP: (.*?)(?: \])?$/gm,
  );
  return [...new Set([...found].map(([, whole, subtest, reason]) => whole ?? `${subtest}: ${reason}`))];
}

function failureOf(output: string): string {
  return `${output.match(/### Test .*\n.*/)?.[0] ?? ''}\n${output.slice(-2_000)}`;
}
