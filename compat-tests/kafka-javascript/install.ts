import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { runOk } from '../process';
import { cacheFolder, sourceFolder } from '../suite';
import type { KafkaJavascript } from './module';

const name = 'kafka-javascript';
const installed = (path: string) => join(cacheFolder(name), 'node_modules', path);
const CLIENT = '@confluentinc/kafka-javascript';
const PACKAGE_FILES = ['package.json', 'package-lock.json'];

/** Unpacks the client into `folder` without compiling it, and returns the folder of librdkafka's sources and tests. */
export async function fetchSources(folder: string): Promise<string> {
  for (const file of PACKAGE_FILES) copyFileSync(join(sourceFolder(name), file), join(folder, file));
  await runOk('npm', ['ci', '--ignore-scripts', '--silent'], { cwd: folder, timeoutMs: 300_000 });
  return join(folder, 'node_modules', CLIENT, 'deps', 'librdkafka');
}

/** Features that no test uses, to avoid their headers. Those of zlib and zstd are needed for the codecs. */
const without = ['ssl', 'gssapi', 'curl', 'lz4-ext', 'debug-symbols'].map(
  (feature) => `--disable-${feature}`,
);

/**
 * Installs the client of package-lock.json and compiles it with its librdkafka, once per
 * version and version of Node.js.
 *
 * The package's own install script would download a binary from outside of the package registry.
 */
export async function installClient(): Promise<void> {
  const home = cacheFolder(name);
  const pinned = PACKAGE_FILES.map((file) => readFileSync(join(sourceFolder(name), file), 'utf8'));
  const wanted = [process.version, ...pinned].join('\n');
  const mark = join(home, 'installed.txt');
  if (existsSync(mark) && readFileSync(mark, 'utf8') === wanted) return;

  const built = join(home, 'librdkafka');
  const library = { cwd: await fetchSources(home), timeoutMs: 600_000 };
  await runOk('./configure', [`--prefix=${built}`, ...without], library);
  await runOk('make', ['-j2', 'libs', 'install-subdirs'], library);
  // Distributions of Node.js have its headers beside the executable.
  const headers = dirname(dirname(process.execPath));
  await runOk(
    process.execPath,
    [installed('node-gyp/bin/node-gyp.js'), 'rebuild', `--nodedir=${headers}`, '--jobs=2'],
    {
      cwd: installed(CLIENT),
      timeoutMs: 600_000,
      env: {
        BUILD_LIBRDKAFKA: '0',
        CXXFLAGS: `-w -I${join(built, 'include', 'librdkafka')}`,
        LDFLAGS: `-L${join(built, 'lib')} -Wl,-rpath,${join(built, 'lib')}`,
      },
    },
  );
  writeFileSync(mark, wanted);
}

/** The installed client. It cannot be imported, since it lies outside of the project. */
export function loadClient(): KafkaJavascript {
  return createRequire(join(cacheFolder(name), 'package.json'))(CLIENT);
}
