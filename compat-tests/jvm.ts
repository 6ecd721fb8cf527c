import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { runOk } from './process';
import { cacheFolder, sourceFolder } from './suite';

/** KAFKA_VERSION=4.3.1 runs the clients and tools of another Kafka than that of the suite's pom.xml. */
const { KAFKA_VERSION: otherVersion } = process.env;

const folderOf = (suite: string) =>
  cacheFolder(otherVersion === undefined ? suite : `${suite}-${otherVersion}`);

export const jarFolder = (suite: string) => join(folderOf(suite), 'lib');

/** Copies the jars that the suite's pom.xml names into its cache folder, once per version of that file. */
export async function fetchJars(suite: string): Promise<void> {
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

/** Arguments of `java` before the main class: flags for a faster start, and the suite's jars. */
export function virtualMachine(
  suite: string,
  heapMb = 256,
  otherSuites: readonly string[] = [],
): readonly string[] {
  return [
    `-Xmx${heapMb}M`,
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    '-Xshare:auto',
    `-Dlog4j2.configurationFile=${join(sourceFolder('java'), 'log4j2.properties')}`,
    '-cp',
    [suite, ...otherSuites].map((each) => join(jarFolder(each), '*')).join(delimiter),
  ];
}
