/**
 * Measures the Java test kit against Spring's embedded Kafka: from the fixture's start to the first acknowledged
 * record, in new JVMs that take turns, and the reset. The floor is the Java client alone, with a running broker.
 */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { runOk } from '../../compat-tests/process';
import { unpackKit } from '../../compat-tests/testkit-java/kit';
import { compile, fetchLibraries } from '../../src/testkits/java/build';
import { startBrokerProcess } from '../support/broker-process';
import { readOptions } from '../support/options';

const SOURCES = resolve('compat-tests/testkit-java/bench');
const RESETS = 15;
const SHARE_MAX = 1 / 5;
const RESET_MS_MAX = 30;

const { rounds = 3 } = readOptions({ rounds: 'number', 'no-build': 'flag' });
const samples = new Map<string, number[]>();

function quantile(name: string, part = 0.5): number {
  const sorted = samples.get(name)!.toSorted((left, right) => left - right);
  return sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))]!;
}

const ms = (value: number): string => `${value.toFixed(0)} ms`;

async function main(work: string): Promise<void> {
  const repository = await unpackKit(work);
  const jars = readdirSync(repository, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.jar') && !/sources|javadoc|dropin/.test(path))
    .map((path) => join(repository, path));
  const classPath = [...fetchLibraries(join(SOURCES, 'pom.xml')), ...jars];
  compile(join(SOURCES, 'src'), join(work, 'classes'), classPath, ['-Xlint:-classfile']);
  const measure = async (label: string, broker: string, argument: number | string): Promise<void> => {
    const args = ['-cp', [...classPath, join(work, 'classes')].join(delimiter), 'FirstRecord'];
    const env = { PYRALOG_CACHE: join(work, 'cache'), PYRALOG_NODE: '', PYRALOG_EXECUTABLE: '' };
    const output = await runOk('java', [...args, broker, String(argument)], { env });
    for (const [, name, value] of output.matchAll(/^([a-z-]+) ([\d.]+)$/gm))
      samples.set(`${label} ${name}`, [...(samples.get(`${label} ${name}`) ?? []), Number(value)]);
  };
  const seed = join(work, 'seed.jsonl');
  writeFileSync(seed, JSON.stringify({ topic: 'orders', partitions: 2 }));
  await measure('unpacking', 'pyralog', 0);
  for (let round = 0; round < rounds; round++) {
    await measure('pyralog', 'pyralog', RESETS);
    await measure('kafka', 'kafka', 0);
    const running = await startBrokerProcess({
      command: [process.execPath, join('dist', 'pyralog.js'), 'start'],
      args: ['--memory', '--port', '0', '--admin-port', '0', '--seed', seed],
    });
    await measure('floor', 'running', `localhost:${running.port}`).finally(() => running.kill());
  }

  console.log(`${cpus().length} × ${cpus()[0]?.model}; medians of ${rounds} JVMs with default flags\n`);
  console.log('| | Pyralog | embedded Kafka | share |\n| --- | --: | --: | --: |');
  for (const [name, title] of [
    ['first-ready', 'new JVM: broker ready'],
    ['first', 'new JVM: first record acknowledged'],
    ['second-ready', 'second broker of that JVM: ready'],
    ['second', 'second broker of that JVM: first record acknowledged'],
  ]) {
    const [ours, theirs] = [quantile(`pyralog ${name}`), quantile(`kafka ${name}`)];
    console.log(`| ${title} | ${ms(ours)} | ${ms(theirs)} | ${(ours / theirs).toFixed(2)} |`);
  }
  const share = quantile('pyralog first') / quantile('kafka first');
  const reset = quantile('pyralog reset');
  const result = (isMet: boolean): string => (isMet ? 'met' : 'MISSED');
  console.log(`\nThe first record after unpacking the executable: ${ms(quantile('unpacking first'))}`);
  const floor = quantile('floor first');
  console.log(
    `The client alone, with a running broker: ${ms(floor)}, a share of ${(floor / quantile('kafka first')).toFixed(2)}`,
  );
  console.log(
    `The first record in a new JVM, at most a fifth of Kafka's time: ${result(share <= SHARE_MAX)}`,
  );
  console.log(
    `A reset: ${ms(reset)}, 90th percentile ${ms(quantile('pyralog reset', 0.9))}; at most ${RESET_MS_MAX} ms: ${result(reset <= RESET_MS_MAX)}`,
  );
}

const work = mkdtempSync(join(tmpdir(), 'pyralog-bench-testkit-'));
main(work)
  .catch((error: Error) => {
    console.error(error.message);
    process.exitCode = 1;
  })
  .finally(() => rmSync(work, { recursive: true, force: true }));
