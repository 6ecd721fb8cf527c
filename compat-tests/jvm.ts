import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, join } from 'node:path';
import { freePorts } from '../tests/support/ports';
import { runOk } from './process';
import { cacheFolder, sourceFolder } from './suite';

/** KAFKA_VERSION=4.3.1 runs the clients and tools of another Kafka than that of the suite's pom.xml. */
const { KAFKA_VERSION: otherVersion } = process.env;

const folderOf = (suite: string) =>
  cacheFolder(otherVersion === undefined ? suite : `${suite}-${otherVersion}`);

export const jarFolder = (suite: string) => join(folderOf(suite), 'lib');

/** The archive lies beside the jars, so that it is removed with them. */
const classArchiveOf = (suite: string) => join(jarFolder(suite), 'classes.jsa');

/** Makes the jars that the suite's pom.xml names ready to run. */
export async function fetchJars(suite: string): Promise<void> {
  await copyJars(suite);
  if (suite === 'java' && otherVersion === undefined && !existsSync(classArchiveOf(suite)))
    await archiveClasses();
}

/** The gate starts Kafka and its tools about a hundred times, and class data sharing halves the cost of a start. */
async function archiveClasses(): Promise<void> {
  const folder = mkdtempSync(join(folderOf('java'), 'archive-'));
  try {
    const archive = join(folder, 'classes.jsa');
    const flags = [`-XX:ArchiveClassesAtExit=${archive}`, ...virtualMachine('java', 512)];
    const program = join(sourceFolder('java'), 'ClassArchive.java');
    const ports = (await freePorts(2)).map(String);
    await runOk('java', [...flags, program, folder, ...ports], { timeoutMs: 400_000 });
    renameSync(archive, classArchiveOf('java'));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Copies the jars into the suite's cache folder, once per version of its pom.xml. */
async function copyJars(suite: string): Promise<void> {
  const pom = join(sourceFolder(suite), 'pom.xml');
  const wanted = createHash('sha256').update(readFileSync(pom)).digest('hex');
  const mark = join(folderOf(suite), 'fetched.txt');
  if (existsSync(mark) && readFileSync(mark, 'utf8') === wanted) return;
  rmSync(jarFolder(suite), { recursive: true, force: true });
  const goal = [
    'dependency:copy-dependencies',
    '-DincludeScope=runtime',
    `-DoutputDirectory=${jarFolder(suite)}`,
    ...(otherVersion === undefined ? [] : [`-Dkafka.version=${otherVersion}`]),
  ];
  await runOk('mvn', ['-q', '-B', '-f', pom, ...goal], { timeoutMs: 400_000 });
  writeFileSync(mark, wanted);
}

/** The version of Kafka that runs with the suite's jars, once they are fetched. */
export function kafkaVersion(suite: string): string {
  const jar = readdirSync(jarFolder(suite)).find((name) => name.startsWith('kafka-clients-'))!;
  return jar.slice('kafka-clients-'.length, -'.jar'.length);
}

/** Flags for a short-lived JVM. Another version of Java ignores the class archive, and must not print a warning. */
export function fastStart(suite: string): readonly string[] {
  const archive = classArchiveOf(suite);
  const sharing = existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`, '-Xlog:cds*=off'] : [];
  return ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xshare:auto', ...sharing];
}

/** Arguments of `java` before the main class: flags for a faster start, and the suite's jars. */
export function virtualMachine(
  suite: string,
  heapMb = 256,
  otherSuites: readonly string[] = [],
): readonly string[] {
  return [
    `-Xmx${heapMb}M`,
    ...fastStart(suite),
    `-Dlog4j2.configurationFile=${join(sourceFolder('java'), 'log4j2.properties')}`,
    '-cp',
    [suite, ...otherSuites].map((each) => join(jarFolder(each), '*')).join(delimiter),
  ];
}
