import { execFileSync } from 'node:child_process';
import { linkSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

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

test('the first start writes a code cache that the second one accepts', () => {
  const args = ['start', '--memory', '--port', '0', '--admin-port', '0', '--ready-json', '--exit-with-stdin'];
  const env = { ...process.env, TMPDIR: outdir, LOCALAPPDATA: outdir };
  const writtenAfterStart = (): number[] => {
    execFileSync(process.execPath, ['dist/pyralog.js', ...args], { env, stdio: 'pipe' });
    return readdirSync(outdir, { recursive: true, encoding: 'utf8' })
      .map((name) => statSync(join(outdir, name)))
      .filter(({ size }) => size > 1e6)
      .map(({ mtimeMs }) => mtimeMs);
  };
  const first = writtenAfterStart();
  expect(first).toHaveLength(1);
  expect(writtenAfterStart()).toEqual(first);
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

test('the prepare script calls the build directly, so that the build can recognise npx', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: Record<string, string> };
  expect(scripts.prepare).toBe('node docker/build/build.mjs');
});
