/** The JVMs that run Kafka's tests. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fastStart, fetchJars, jarFolder } from '../jvm';
import { runOk } from '../process';
import { sourceFolder } from '../suite';
import type { Result } from './failures';

export const SUITE = 'kafka-tests';

const SUBSTITUTES = 'substitutes';
const TEST_TIMEOUT_MS = 900_000;

export interface Setup {
  /** From `buildHarness`. */
  readonly harness: string;
  /** Gets the output of each failed test and its brokers. */
  readonly logs: string;
  /** The script of the `pyralog` command; null runs the tests on Kafka. */
  readonly command: string | null;
}

const jars = (): string => join(jarFolder(SUITE), '*');

/** Compiles the harness and lists the tests, once for each version of the sources. */
export async function buildHarness(): Promise<{ harness: string; tests: string[] }> {
  await fetchJars(SUITE);
  const folder = join(sourceFolder(SUITE), 'harness');
  const sources = readdirSync(folder).map((file) => join(folder, file));
  const hash = createHash('sha1').update(Buffer.concat(sources.map((file) => readFileSync(file))));
  // Beside the jars, so that it is removed with them.
  const harness = join(jarFolder(SUITE), `harness-${hash.digest('hex')}`);
  const list = join(harness, 'tests.txt');
  if (!existsSync(list)) {
    const flags = fastStart(SUITE).map((flag) => `-J${flag}`);
    await runOk('javac', [...flags, '-cp', jars(), '-d', harness, ...sources]);
    mkdirSync(join(harness, 'META-INF/services'), { recursive: true });
    writeFileSync(
      join(harness, 'META-INF/services/org.junit.jupiter.api.extension.Extension'),
      'pyralog.RunTests',
    );
    const java = [...fastStart(SUITE), '-cp', [harness, jars()].join(delimiter)];
    await runOk('java', [...java, 'pyralog.Views', join(harness, SUBSTITUTES)]);
    writeFileSync(list, await runOk('java', [...java, 'pyralog.ListTests', jarFolder(SUITE)]));
  }
  return { harness, tests: readFileSync(list, 'utf8').trim().split('\n') };
}

/**
 * Arguments of `unshare` for a JVM that reaches only its own loopback interface. The kernel ends its brokers with it.
 * The substitutes come first on the class path, where they hide Kafka's classes of the same names.
 */
function isolatedJava({ command, harness }: Setup, args: readonly string[]): string[] {
  const classPath = [...(command === null ? [] : [join(harness, SUBSTITUTES)]), harness, jars()];
  const mockito = readdirSync(jarFolder(SUITE)).find((name) => name.startsWith('mockito-core-'))!;
  return [
    ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
    ['--net', '--pid', '--mount-proc', '--kill-child'],
    ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh'],
    ['java', '-Xms192M', '-Xmx1G', '-XX:-UsePerfData', ...fastStart(SUITE)],
    // The verifier would load Apache's Kerberos server for every SASL test. Pyralog has no GSSAPI, so pom.xml omits it.
    ['-XX:-PrintWarnings', '-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote'],
    `-javaagent:${join(jarFolder(SUITE), mockito)}`,
    `-Dlog4j2.configurationFile=${join(sourceFolder('java'), 'log4j2.properties')}`,
    ['-cp', classPath.join(delimiter), ...args],
  ].flat();
}

/** One JVM, which runs one test after the other. */
export class Worker {
  readonly #folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), `${SUITE}-`));
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  readonly #lines: AsyncIterator<string>;
  /** False when the JVM has ended, or a test has left threads in it that would disturb the next one. */
  isUsable = true;

  constructor(setup: Setup) {
    const { command, harness, logs } = setup;
    const broker =
      command === null ? [] : [`-Dpyralog.node=${process.execPath}`, `-Dpyralog.command=${command}`];
    const args = [`-Djava.io.tmpdir=${this.#folder}`, ...broker, 'pyralog.RunTests', logs, harness];
    this.#child = spawn('unshare', isolatedJava(setup, args), {
      cwd: this.#folder,
      env: { PATH: process.env.PATH, LANG: 'C.UTF-8' },
    });
    this.#closed = once(this.#child, 'close');
    this.#child.stderr.on('data', (chunk: Buffer) => process.stderr.write(chunk));
    // `run` reports a JVM that has ended.
    this.#child.stdin.on('error', () => undefined);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  async run(test: string): Promise<Result> {
    const startMs = performance.now();
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), TEST_TIMEOUT_MS);
    this.#child.stdin.write(`${test}\n`);
    const { done, value } = await this.#lines.next();
    clearTimeout(timer);
    const durationMs = Math.round(performance.now() - startMs);
    const { failure, isClean, status } = done
      ? { status: 'failed', failure: `The JVM ended after ${durationMs} ms.`, isClean: false }
      : JSON.parse(value);
    this.isUsable = isClean;
    return { test, status, failure, durationMs };
  }

  async close(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#closed;
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
