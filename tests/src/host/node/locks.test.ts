/** Each kind of lock must exclude a second owner alone, because the other may be unavailable. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { lockFile } from '../../../../src/host/node/file-lock';
import type { LockAttempt } from '../../../../src/host/node/lock-attempt';
import { lockSocket, probe } from '../../../../src/host/node/socket-lock';
import { isLinux, isWindows, testIf, unixTest } from '../../../support/platform';

const directory = mkdtempSync(join(tmpdir(), 'pyralog-locks-'));
const socket = isWindows ? `\\\\.\\pipe\\${basename(directory)}` : join(directory, 'lock');
const file = join(directory, 'lock.file');
afterAll(() => rmSync(directory, { recursive: true }));

function release(attempt: LockAttempt): void {
  expect(attempt.outcome).toBe('acquired');
  if (attempt.outcome === 'acquired') attempt.release();
}

const isMusl = isLinux && readFileSync('/proc/self/maps').includes('/ld-musl-');

testIf(!isMusl)('the file lock excludes a second owner until it is released', () => {
  const first = lockFile(file);
  expect(lockFile(file).outcome).toBe(isWindows ? 'unknown' : 'taken');
  release(first);
  release(lockFile(file));
  expect(readdirSync(directory)).toEqual([]);
});

test('the socket excludes a second owner, and responds to a probe', async () => {
  const first = await lockSocket(socket);
  expect((await lockSocket(socket)).outcome).toBe('taken');
  expect(await probe(socket)).toBe('alive');
  release(first);
});

test('the listener of another process is noticed', async () => {
  const address = `${socket}-earlier`;
  const earlier = createServer((connection) => connection.destroy());
  await new Promise<void>((resolve) => earlier.listen(address, resolve));
  expect((await lockSocket(address).finally(() => earlier.close())).outcome).toBe('taken');
});

testIf(!isMusl && !isWindows)('a lock file that cannot be opened may have an owner only if it exists', () => {
  const path = join(directory, 'folder');
  expect(lockFile(join(path, 'lock.file')).outcome).toBe('unavailable');
  mkdirSync(path);
  expect(lockFile(path)).toMatchObject({ outcome: 'unknown', path });
});

unixTest('a socket that cannot be created is unavailable', async () => {
  expect((await lockSocket(join(directory, 'missing', 'lock'))).outcome).toBe('unavailable');
});

unixTest('a probe tells a missing socket from a stale one, and rejects on other errors', async () => {
  const path = join(directory, 'stale');
  expect(await probe(path)).toBe('missing');
  writeFileSync(path, '');
  expect(await probe(path)).toBe('stale');
  await expect(probe(join(path, 'lock'))).rejects.toMatchObject({ code: 'ENOTDIR' });
});

testIf(isLinux)('a socket whose owner has a full backlog is not reported as unavailable', async () => {
  const path = join(directory, 'busy');
  const guard = `${path}~`;
  const owner = createServer((connection) => connection.destroy());
  await new Promise<void>((resolve) => owner.listen({ path: guard, backlog: 1 }, resolve));
  // The owner accepts nothing before the next turn of the event loop.
  const queued = Promise.allSettled([probe(guard), probe(guard)]);
  const attempt = await lockSocket(path);
  await queued;
  owner.close();
  expect(attempt).toMatchObject({ outcome: 'unknown', path: guard, error: { code: 'EAGAIN' } });
});
