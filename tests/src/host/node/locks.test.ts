/** Each kind of lock must exclude a second owner alone, because the other may be unavailable. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { lockFile } from '../../../../src/host/node/file-lock';
import type { LockAttempt } from '../../../../src/host/node/lock-attempt';
import { lockSocket, probe } from '../../../../src/host/node/socket-lock';
import { isLinux, isWindows, testIf } from '../../../support/platform';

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

test('the socket excludes a second owner, and an earlier release can notice it', async () => {
  const first = await lockSocket(socket);
  expect((await lockSocket(socket)).outcome).toBe('taken');
  expect(await probe(socket)).toBe('alive');
  release(first);
});

test('the listener of an earlier release is noticed', async () => {
  const address = `${socket}-earlier`;
  const earlier = createServer((connection) => connection.destroy());
  await new Promise<void>((resolve) => earlier.listen(address, resolve));
  expect((await lockSocket(address).finally(() => earlier.close())).outcome).toBe('taken');
});
