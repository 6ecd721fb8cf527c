/**
 * Measures how long a tool takes from its start to its end, for this project's and Kafka's own in turns, on one broker:
 * `npm run bench -- tools [ROUNDS]`. Prints medians.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { median } from '../../tests/support/statistics';
import { startBroker } from '../broker';
import { fetchJars, jarFolder } from '../jvm';
import { runOk } from '../process';

/** Those that Kafka's script gives to Java for a tool. */
const virtualMachine = [
  '-Xmx256M',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-Djava.awt.headless=true',
];

const tools: readonly (readonly [name: string, className: string, ...words: string[]])[] = [
  ['kafka-topics', 'org.apache.kafka.tools.TopicCommand', '--list'],
  ['kafka-broker-api-versions', 'org.apache.kafka.tools.BrokerApiVersionsCommand'],
];

async function timed(program: string, args: readonly string[]): Promise<number> {
  const startMs = performance.now();
  await runOk(program, args);
  return performance.now() - startMs;
}

async function main(): Promise<void> {
  const rounds = Number(process.argv[2] ?? 15);
  await runOk('npm', ['run', '--silent', 'build:code']);
  await fetchJars('java');
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-tools-'));
  const broker = await startBroker();
  try {
    await runOk(process.execPath, ['dist/pyralog.js', 'tools', 'install', folder]);
    for (const [name, className, ...args] of tools) {
      const all = [...args, '--bootstrap-server', broker.bootstrap];
      const [ours, theirs]: [number[], number[]] = [[], []];
      for (let round = 0; round < rounds; round += 1) {
        ours.push(await timed(join(folder, name), all));
        const java = [...virtualMachine, '-cp', join(jarFolder('java'), '*'), className, ...all];
        theirs.push(await timed('java', java));
      }
      console.log(`${name}: ${Math.round(median(ours))} ms, Kafka's own ${Math.round(median(theirs))} ms`);
    }
  } finally {
    await broker.stop();
    rmSync(folder, { recursive: true });
  }
}

void main();
