/** Builds librdkafka with TLS, SCRAM and OIDC, its test runner, and the Java programs that the tests start. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { javaArguments } from '../../java/tools';
import { fetchJars, jarFolder } from '../../jvm';
import { fetchSources } from '../../kafka-javascript/install';
import { runOk } from '../../process';
import { cacheFolder, sourceFolder } from '../../suite';
import { EXCUSE, excuseEarlyHandshake } from './early-handshake';

/** A copy of the sources: the suite `kafka-javascript` has its own build, without TLS. */
const buildFolder = () => join(cacheFolder('librdkafka-tests'), 'build');
export const testFolder = () => join(buildFolder(), 'tests');
export const kafkaFolder = () => join(cacheFolder('librdkafka-tests'), 'kafka');

/** An enabled feature makes `configure` fail without its headers, where the tests would skip themselves. */
const FEATURES = [
  ...['ssl', 'curl', 'zlib', 'zstd'].map((feature) => `--enable-${feature}`),
  ...['gssapi', 'lz4-ext', 'debug-symbols', 'optimization'].map((feature) => `--disable-${feature}`),
];

export async function buildTests(): Promise<void> {
  await buildTestRunner();
  await fetchJars('java');
  writeKafkaFolder();
  await runOk('make', ['java', `KAFKA_PATH=${kafkaFolder()}`], { cwd: testFolder(), timeoutMs: 600_000 });
}

/** Compiles once for each version of the client. */
async function buildTestRunner(): Promise<void> {
  const lock = readFileSync(join(sourceFolder('kafka-javascript'), 'package-lock.json'), 'utf8');
  const wanted = [...FEATURES, EXCUSE, lock].join('\n');
  const mark = join(buildFolder(), 'built.txt');
  if (existsSync(mark) && readFileSync(mark, 'utf8') === wanted) return;

  rmSync(buildFolder(), { recursive: true, force: true });
  renameSync(await fetchSources(cacheFolder('librdkafka-tests')), buildFolder());
  excuseEarlyHandshake(testFolder());
  const options = { cwd: buildFolder(), timeoutMs: 1_800_000 };
  await runOk('./configure', FEATURES, options);
  await runOk('make', ['-j2', 'libs'], options);
  const flags = `CPPFLAGS=-O0 -fPIC -w -I${join(buildFolder(), 'src')}`;
  await runOk('make', ['-C', 'tests', '-j2', 'test-runner', 'interceptor_test', flags], options);
  writeFileSync(mark, wanted);
}

/** Creates the few files of a Kafka distribution that the tests use. */
function writeKafkaFolder(): void {
  const bin = join(kafkaFolder(), 'bin');
  mkdirSync(bin, { recursive: true });
  const quoted = (args: readonly string[]) => args.map((arg) => `'${arg}'`).join(' ');
  const scripts = {
    'kafka-topics.sh': `java ${quoted(javaArguments('kafka-topics', []))} "$@"`,
    'kafka-acls.sh': `java ${quoted(javaArguments('kafka-acls', []))} "$@"`,
    'kafka-run-class.sh': `java -cp "$CLASSPATH:${jarFolder('java')}/*" "$@"`,
  };
  for (const [name, command] of Object.entries(scripts)) {
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${command}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  const jars = join(kafkaFolder(), 'libs');
  if (!existsSync(jars)) symlinkSync(jarFolder('java'), jars);
}
