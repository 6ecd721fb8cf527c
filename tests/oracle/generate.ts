/** Runs the Java generator against Kafka's jars, and caches its output. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { ORACLE_FOLDER, type VectorSet } from './vectors';

const GENERATOR = resolve('tests/oracle/generator');
const FINGERPRINT_FILE = 'fingerprint.txt';
const STEP_TIMEOUT_MS = 600_000;
/** Each JVM runs for a few seconds, too short for the optimizing compiler to pay off. */
const JVM_FLAGS: readonly string[] = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];

function javaSources(): string[] {
  const names = readdirSync(GENERATOR).filter((name) => name.endsWith('.java'));
  return names.sort().map((name) => join(GENERATOR, name));
}

/** Covers the generator's sources and, through pom.xml, the Kafka version. */
function fingerprint(): string {
  const hash = createHash('sha256');
  for (const path of [join(GENERATOR, 'pom.xml'), ...javaSources()]) hash.update(readFileSync(path));
  return hash.digest('hex');
}

function runTool(command: string, args: readonly string[]): void {
  const { error, status, signal, stdout, stderr } = spawnSync(command, args, {
    encoding: 'utf8',
    timeout: STEP_TIMEOUT_MS,
  });
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT')
    throw new Error(`${command} is not installed. Generating the vectors needs JDK 25 and Maven 3.10.`);
  if (status === 0) return;
  const cause = error?.message ?? signal ?? `exit code ${status}`;
  throw new Error(`${command} failed (${cause})\n${stdout ?? ''}${stderr ?? ''}`);
}

/** Returns the folder with the output, inside `scratch`. */
function generateIn(scratch: string): string {
  const jarList = join(scratch, 'classpath.txt');
  const classes = join(scratch, 'classes');
  const output = join(scratch, 'output');
  const pom = join(GENERATOR, 'pom.xml');
  runTool('mvn', ['-q', '-B', '-f', pom, 'dependency:build-classpath', `-Dmdep.outputFile=${jarList}`]);
  const classPath = ['-cp', `${classes}${delimiter}${readFileSync(jarList, 'utf8').trim()}`];
  const javacFlags = JVM_FLAGS.map((flag) => `-J${flag}`);
  runTool('javac', [...javacFlags, ...classPath, '-d', classes, ...javaSources()]);
  runTool('java', [...JVM_FLAGS, ...classPath, 'Facts', output]);
  return output;
}

/** Generates the complete set, unless the cache has the output of this generator and Kafka version. */
export function ensureVectors(): void {
  const wanted = fingerprint();
  const cached = join(ORACLE_FOLDER, FINGERPRINT_FILE);
  if (existsSync(cached) && readFileSync(cached, 'utf8') === wanted) return;
  console.error(`Generating Kafka's test vectors in ${ORACLE_FOLDER}`);
  mkdirSync(dirname(ORACLE_FOLDER), { recursive: true });
  // Renamed into place when complete, so that an interrupted run leaves no partial set.
  const scratch = mkdtempSync(`${ORACLE_FOLDER}-`);
  try {
    const output = generateIn(scratch);
    writeFileSync(join(output, FINGERPRINT_FILE), wanted);
    rmSync(ORACLE_FOLDER, { recursive: true, force: true });
    renameSync(output, ORACLE_FOLDER);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** The set that a program's arguments select: the sample, or with `--oracle` the complete set, generated if needed. */
export function vectorSetOf(options: { readonly oracle?: boolean }): VectorSet {
  if (!options.oracle) return 'sample';
  ensureVectors();
  return 'oracle';
}
