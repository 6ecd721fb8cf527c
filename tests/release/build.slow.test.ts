import { execFileSync } from 'node:child_process';
import { linkSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerProcess, startBrokerProcess } from '../support/broker-process';

let outdir: string;
beforeEach(() => {
  outdir = mkdtempSync(join(tmpdir(), 'pyralog-build-test-'));
});
afterEach(() => rmSync(outdir, { recursive: true }));

/** Runs the build as the `prepare` script of `npm COMMAND`. */
function prepare(command: string): void {
  const env = { ...process.env, npm_command: command, npm_lifecycle_event: 'prepare' };
  execFileSync(process.execPath, ['docker/build/build.mjs', 'code', '--outdir', outdir], { env });
}

test('a rebuild replaces changed files atomically and leaves the others alone', () => {
  const program = join(outdir, 'pyralog.js');
  const start = join(outdir, 'start.js');
  prepare('ci');
  const built = readFileSync(program, 'utf8');
  const { ino, mtimeMs } = statSync(start);
  writeFileSync(program, 'outdated');
  // A second name for the file shows what a process that has opened it would read.
  linkSync(program, join(outdir, 'opened'));

  prepare('ci');

  expect(readFileSync(program, 'utf8')).toBe(built);
  expect(statSync(program).mode & 0o100).toBe(0o100);
  expect(readFileSync(join(outdir, 'opened'), 'utf8')).toBe('outdated');
  expect(statSync(start)).toMatchObject({ ino, mtimeMs });
});

describe('the first run writes a code cache that the second one accepts', () => {
  /** @param sizeBytesMin  Only the cache of the main bundle is larger. */
  async function expectCached(sizeBytesMin: number, run: (env: NodeJS.ProcessEnv) => unknown): Promise<void> {
    const writtenAfterRun = async (): Promise<number[]> => {
      await run({ ...process.env, TMPDIR: outdir, LOCALAPPDATA: outdir });
      const folder = join(outdir, readdirSync(outdir)[0]!);
      const names = readdirSync(folder);
      // Nothing would ever delete other files.
      expect(names.filter((name) => !name.endsWith('.code'))).toEqual([]);
      const files = names.map((name) => statSync(join(folder, name)));
      return files.filter(({ size }) => size > sizeBytesMin).map(({ mtimeMs }) => mtimeMs);
    };
    const first = await writtenAfterRun();
    expect(first).toHaveLength(1);
    expect(await writtenAfterRun()).toEqual(first);
  }
  const args = ['--memory', '--host', '127.0.0.1', '--port', '0', '--admin-port', '0'];
  const command = (more: readonly string[]) => (env: NodeJS.ProcessEnv) =>
    execFileSync(process.execPath, ['dist/pyralog.js', ...more], { env, stdio: 'pipe' });

  test('of a broker', () =>
    expectCached(1e6, command(['start', ...args, '--ready-json', '--exit-with-stdin'])));

  test('of a client command', () => expectCached(1e5, command(['topic', '--help'])));

  test('of a separate service', async () => {
    const broker = await startBrokerProcess({ args });
    await expectCached(1e6, async (env) => {
      const proxy = new BrokerProcess({
        command: [process.execPath, 'dist/pyralog.js', 'rest-proxy'],
        args: ['--bootstrap', broker.address, '--override', 'listeners=http://127.0.0.1:0'],
        env,
      });
      await proxy.waitForLog(/Server started/);
      await proxy.stop();
    });
    await broker.stop();
  });
});

test('with source maps enabled, a stack names source files', () => {
  const probe = join(outdir, 'probe.cjs');
  writeFileSync(
    probe,
    "require('node:net').Server.prototype.listen = () => { console.log(new Error().stack); process.exit(); };",
  );
  const args = ['--enable-source-maps', '-r', probe, 'dist/pyralog.js', 'start', '--memory', '--port', '0'];
  const stack = execFileSync(process.execPath, args, { encoding: 'utf8' });
  expect(stack).toMatch(/\.ts:\d+/);
  expect(stack).not.toMatch(/start\.js:\d+/);
});

test('npx uses an existing build', () => {
  writeFileSync(join(outdir, 'pyralog.js'), 'built earlier');
  prepare('exec');
  expect(readdirSync(outdir)).toEqual(['pyralog.js']);
  expect(readFileSync(join(outdir, 'pyralog.js'), 'utf8')).toBe('built earlier');
});

test('npx builds if there is no build', () => {
  prepare('exec');
  expect(readdirSync(outdir)).toContain('pyralog.js');
  // The bundle contains pino, so the package must carry its license.
  expect(readFileSync(join(outdir, 'start.js'), 'utf8')).not.toContain('require("pino")');
  expect(readFileSync(join(outdir, 'licenses.txt'), 'utf8')).toMatch(/^pino [\d.]+\n\nThe MIT License/m);
  expect(readFileSync(join(outdir, 'licenses.txt'), 'utf8')).toContain(readFileSync('NOTICE', 'utf8'));
  const { components } = JSON.parse(readFileSync(join(outdir, 'sbom.cdx.json'), 'utf8'));
  const { dependencies, devDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  for (const name of ['pino', 'jose', 'preact', '@bufbuild/protobuf', '@aws-sdk/client-s3']) {
    const version = dependencies[name] ?? devDependencies[name];
    expect(components).toContainEqual(expect.objectContaining({ name, version }));
  }
});

test('the build records its source, so that the tests do not repeat it', () => {
  const script = "require('./docker/build/stamp.cjs').stampOf(process.cwd()).isCurrent()";
  expect(execFileSync(process.execPath, ['-p', `String(${script})`], { encoding: 'utf8' })).toBe('true\n');
});

test('the prepare script calls the build directly, so that the build can recognise npx', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: Record<string, string> };
  expect(scripts.prepare).toBe('node docker/build/build.mjs');
});
