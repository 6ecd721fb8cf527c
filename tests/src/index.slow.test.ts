// The package's entry point, as programs, sandboxes and bundlers load it.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { makePackageFolder, type PackageFolder } from '../support/package-folder';

const USE = `
  Broker.start({ nodes: 0 }).catch(async (error) => {
    const broker = await Broker.start();
    console.log(error instanceof BrokerOptionsError, broker instanceof Broker);
    // As a test runner ends its workers.
    process.stdout.write('', () => process.kill(process.pid, 'SIGKILL'));
  });`;
const REQUIRED = `const { Broker, BrokerOptionsError } = require('pyralog');${USE}`;
const IMPORTED = `import { Broker, BrokerOptionsError } from 'pyralog';${USE}`;

let folder: PackageFolder;
let temporary: string;

beforeEach(() => {
  folder = makePackageFolder({ types: false });
  temporary = mkdtempSync(join(tmpdir(), 'pyralog-start-'));
});

afterEach(() => {
  folder.remove();
  rmSync(temporary, { recursive: true });
});

/** Runs Node, and returns the inode of each cache file. Saving a file again changes it. */
function cacheAfter(args: readonly string[], variables: NodeJS.ProcessEnv = {}): number[] {
  const env = { ...process.env, TMPDIR: temporary, LOCALAPPDATA: temporary, ...variables };
  const options = { cwd: folder.path, env, encoding: 'utf8', timeout: 60_000 } as const;
  expect(spawnSync(process.execPath, args, options)).toMatchObject({ stdout: 'true true\n', stderr: '' });
  return readdirSync(temporary, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.code'))
    .map((name) => statSync(join(temporary, name)).ino);
}

test('the first start saves the compiled code, and later programs use it', () => {
  const saved = cacheAfter([folder.write('required.cjs', REQUIRED)]);
  expect(saved).toHaveLength(1);
  expect(cacheAfter([folder.write('imported.mjs', IMPORTED)])).toEqual(saved);
});

test('NODE_DISABLE_COMPILE_CACHE turns the cache off', () => {
  expect(cacheAfter([folder.write('imported.mjs', IMPORTED)], { NODE_DISABLE_COMPILE_CACHE: '1' })).toEqual(
    [],
  );
});

test("a program's mocks of fs see nothing of the cache", () => {
  // The broker itself reads its limits from /proc.
  const program = `const { Broker, BrokerOptionsError } = require('pyralog');
    for (const name of ['open', 'read', 'write', 'writeFile', 'mkdir', 'rename', 'rm', 'unlink', 'stat', 'lstat'])
      require('node:fs')[name + 'Sync'] = (path) => void (/^.proc/.test(path) || console.error(name));
    ${USE}`;
  expect(cacheAfter([folder.write('mocked.cjs', program)])).toHaveLength(1);
});

test('threads use different temporary files', () => {
  const program = `const fs = require('node:fs');
    const { isMainThread, parentPort, Worker } = require('node:worker_threads');
    let temporaryPath;
    fs.renameSync = (from) => (temporaryPath = from);
    const started = require('pyralog').Broker.start().then((broker) => broker.stop());
    if (isMainThread) {
      const other = () => new Promise((resolve) => new Worker(__filename).once('message', resolve));
      started.then(other).then((path) => console.log(typeof path === 'string', path !== temporaryPath));
    } else started.then(() => parentPort.postMessage(temporaryPath));`;
  expect(cacheAfter([folder.write('threads.cjs', program)])).toHaveLength(2);
});

test('a bundler can include the package', () => {
  const outfile = join(folder.path, 'bundle.cjs');
  buildSync({
    entryPoints: [folder.write('required.cjs', REQUIRED)],
    outfile,
    bundle: true,
    platform: 'node',
    external: Object.keys(require('../../package.json').dependencies),
    logLevel: 'error',
  });
  expect(cacheAfter([outfile])).toEqual([]);
});

test("under Jest, the package's errors are those of the sandbox", () => {
  folder.write('jest.config.json', '{ "transform": {} }');
  folder.write(
    'sandbox.test.js',
    `test('error', () => expect(new (require('pyralog').BrokerOptionsError)('')).toBeInstanceOf(Error));`,
  );
  const args = [require.resolve('jest/bin/jest'), '--no-cache', '--haste={"retainAllFiles":true}'];
  const options = { cwd: folder.path, encoding: 'utf8', timeout: 60_000 } as const;
  expect(
    spawnSync(process.execPath, [...args, '--runTestsByPath', 'sandbox.test.js'], options),
  ).toMatchObject({
    status: 0,
  });
});
