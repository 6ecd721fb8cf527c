import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { buildSync } from 'esbuild';
import { DirectoryLockedError, lockDirectory } from '../../../../src/host/node/directory-lock';
import { lockSocket } from '../../../../src/host/node/socket-lock';

let directory: string;
const children: ChildProcess[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-lock-'));
});
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  rmSync(directory, { recursive: true, force: true });
});

const [bundle] = buildSync({
  entryPoints: ['src/host/node/directory-lock.ts'],
  bundle: true,
  platform: 'node',
  packages: 'external',
  globalName: 'locks',
  format: 'iife',
  write: false,
}).outputFiles;

/** Each imitates a system that lacks something. */
const SYSTEMS = {
  'both locks': '',
  'no native code': "process.dlopen = () => { throw new Error('no binary'); };",
  'no space for the lock file': `const { openSync } = require('node:fs');
    require('node:fs').openSync = (path, ...rest) => {
      if (!String(path).endsWith('lock.file') || require('node:fs').existsSync(path)) return openSync(path, ...rest);
      throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    };`,
  'no usable TMPDIR': "process.env.TMPDIR = '/missing';",
  'no sockets': `require('node:net').Server.prototype.listen = function () {
    this.emit('error', Object.assign(new Error('no sockets'), { code: 'ENOTSUP' }));
  };`,
};

/** Tries to lock `path` in another process, which lives until it is killed. */
async function lockElsewhere(path: string, system: string) {
  const script = `${system}\n${bundle!.text}
    locks.lockDirectory(process.argv[1]).then(() => 'acquired', (error) => error.code).then(console.log);
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['-e', script, path], { stdio: ['pipe', 'pipe', 'inherit'] });
  children.push(child);
  const outcome = String(await once(child.stdout, 'data')).trim();
  return { outcome, kill: () => Promise.all([once(child, 'exit'), child.kill('SIGKILL')]) };
}

function subdirectory(name: string): string {
  mkdirSync(join(directory, name));
  return join(directory, name);
}

test.each(['d', 'д', '📁'])(
  'a path of any length in %s has one lock under all its names, and none after release',
  async (letter) => {
    for (let length = 1; Buffer.byteLength(letter) * length <= 130; length++) {
      const [path, link] = [subdirectory(letter.repeat(length)), join(directory, 'link')];
      symlinkSync(path, link);
      const names = [path, link, relative('.', path), `${path}/./`];
      const lock = await lockDirectory(names[length % names.length]!);
      for (const name of names)
        await expect(lockDirectory(name)).rejects.toThrow(new DirectoryLockedError(name).message);
      // An owner without native code sees only the socket.
      for (const name of [path, link])
        expect(await lockSocket(join(name, 'lock'))).toEqual({ outcome: 'taken' });
      lock.release();
      expect(readdirSync(path)).toEqual([]);
      for (const name of [link, path]) rmSync(name, { recursive: true });
      expect(readdirSync(directory)).toEqual([]);
    }
  },
);

test.each(Object.entries(SYSTEMS))(
  'a process with %s excludes this one until it is killed, and is excluded by it',
  async (_, system) => {
    const path = subdirectory('д'.repeat(100));
    const owner = await lockElsewhere(path, system);
    expect(owner.outcome).toBe('acquired');
    await expect(lockDirectory(path)).rejects.toThrow(DirectoryLockedError);
    await owner.kill();
    const lock = await lockDirectory(path);
    expect((await lockElsewhere(path, system)).outcome).toBe('DIRECTORY_LOCKED');
    lock.release();
    expect(readdirSync(path)).toEqual([]);
  },
);

test('an owner without a usable TMPDIR excludes one without native code', async () => {
  const path = subdirectory('d'.repeat(120));
  expect((await lockElsewhere(path, SYSTEMS['no usable TMPDIR'])).outcome).toBe('acquired');
  expect((await lockElsewhere(path, SYSTEMS['no native code'])).outcome).toBe('DIRECTORY_LOCKED');
});

// Only root can start a process as another user.
(process.geteuid?.() === 0 ? test : test.skip).each([1, 120])(
  'another user takes over a shared directory with a name of %i characters, but only after a crash',
  async (length) => {
    const path = subdirectory('d'.repeat(length));
    for (const each of [directory, path]) chmodSync(each, 0o777);
    const asNobody = `require('fs-native-extensions');
      process.setgroups([]); process.setgid(65534); process.setuid(65534);`;
    const owner = await lockElsewhere(path, '');
    expect((await lockElsewhere(path, asNobody)).outcome).toBe('DIRECTORY_LOCKED');
    await owner.kill();
    const next = await lockElsewhere(path, asNobody);
    expect(next.outcome).toBe('acquired');
    await next.kill();
    (await lockDirectory(path)).release();
  },
);

test('a socket that is bound but does not listen yet is not taken for a stale one', async () => {
  // The owner stops for good where a file stands for its bound socket.
  const paused = `${SYSTEMS['no native code']} const { Server } = require('node:net'); const { listen } = Server.prototype;
    Server.prototype.listen = function (options, done) {
      if (!options.path.endsWith('/lock')) return listen.call(this, options, done);
      require('node:fs').writeFileSync(options.path, '');
      console.log('paused');
    };`;
  expect((await lockElsewhere(directory, paused)).outcome).toBe('paused');
  await expect(lockDirectory(directory)).rejects.toThrow(DirectoryLockedError);
});

test('a directory is not used if neither lock works', async () => {
  expect((await lockElsewhere(directory, Object.values(SYSTEMS).join('\n'))).outcome).toBe('ENOTSUP');
});

test('an owner counts as alive if its socket cannot be checked', async () => {
  await (await lockElsewhere(directory, '')).kill();
  const denied = `require('node:net').Socket.prototype.connect = function () {
    return this.destroy(Object.assign(new Error('denied'), { code: 'EACCES' }));
  };`;
  expect((await lockElsewhere(directory, denied)).outcome).toBe('DIRECTORY_LOCKED');
});

test.each([
  ['accepts a connection', 'process.nextTick(args[0][1])', 'DIRECTORY_LOCKED'],
  ['cannot be checked', 'fail("EPERM")', 'DIRECTORY_LOCKED'],
  ['is missing', 'fail("ENOENT")', 'acquired'],
])('where a pipe may have two listeners, as under Wine, and %s', async (_, connect, outcome) => {
  const wine = `const { Server, Socket } = require('node:net');
    Object.defineProperty(process, 'platform', { value: 'win32' });
    Server.prototype.listen = (_, done) => done();
    Socket.prototype.connect = function (...args) {
      const fail = (code) => this.destroy(Object.assign(new Error(code), { code }));
      ${connect};
      return this;
    };`;
  expect((await lockElsewhere(directory, wine)).outcome).toBe(outcome);
});

test('of many that start at once, one owns the directory', async () => {
  const outcomes = await Promise.allSettled(Array.from({ length: 8 }, () => lockDirectory(directory)));
  const owners = outcomes.filter((outcome) => outcome.status === 'fulfilled');
  expect(owners).toHaveLength(1);
  owners[0]!.value.release();
});

test('of many that take over a stale socket, one owns it, even after an interrupted takeover', async () => {
  await (await lockElsewhere(directory, SYSTEMS['no native code'])).kill();
  writeFileSync(join(directory, 'lock~'), '');
  const attempts = await Promise.all(Array.from({ length: 8 }, () => lockSocket(join(directory, 'lock'))));
  const owners = attempts.filter((attempt) => attempt.outcome === 'acquired');
  expect(owners).toHaveLength(1);
  owners[0]!.release();
  expect(readdirSync(directory)).toEqual([]);
});

test('releasing twice does not affect the next owner', async () => {
  const first = await lockDirectory(directory);
  first.release();
  const second = await lockDirectory(directory);
  first.release();
  expect(readdirSync(directory)).toEqual(['lock', 'lock.file']);
  second.release();
});
