/**
 * Locks a data directory. The locks are inside it, so the spelling of its path does not matter. An owner takes both kinds,
 * and needs at least one: the file lock works on file systems without sockets, and the socket works without native code.
 * Two processes exclude each other only if they have a kind in common. Between machines only the file lock works, and only
 * if the network file system supports locks.
 */
import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { lockFile } from './file-lock';
import { whenReleased } from './held-files';
import type { LockAttempt } from './lock-attempt';
import { lockSocket } from './socket-lock';

export class DirectoryLockedError extends Error {
  override readonly name = 'DirectoryLockedError';
  readonly code = 'DIRECTORY_LOCKED';

  constructor(
    readonly directory: string,
    doubt?: Extract<LockAttempt, { outcome: 'unknown' }>,
  ) {
    super(
      doubt === undefined
        ? `Data directory ${directory} is in use by another running broker or command: wait for it, stop it or name another directory.`
        : `Data directory ${directory} may be in use by another running broker or command: its lock cannot be checked (${doubt.error.code}). If none is running, delete ${doubt.path}.`,
    );
  }
}

export interface DirectoryLock {
  release(): void;
}

/** A socket with a tilde exists while the other is taken. */
export const isLockName = (name: string): boolean => /^lock(?:\.file|~*)$/.test(name);

const isWindows = process.platform === 'win32';

/** `directory` must exist. @throws DirectoryLockedError, or the system's error if neither kind of lock works. */
export async function lockDirectory(directory: string): Promise<DirectoryLock> {
  const held: DirectoryLock[] = [];
  const release = (): void => {
    while (held.length > 0) held.pop()!.release();
  };
  const keep = (attempt: LockAttempt): LockAttempt => {
    if (attempt.outcome === 'taken') throw new DirectoryLockedError(directory);
    if (attempt.outcome === 'unknown') throw new DirectoryLockedError(directory, attempt);
    if (attempt.outcome === 'acquired') held.push(attempt);
    return attempt;
  };
  const real = realPathOf(resolve(directory));
  try {
    const file = join(real, 'lock.file');
    if (!isWindows) keep(await lockReleasedFile(file));
    const socket = keep(await lockSocket(isWindows ? pipeNamedAfter(real) : join(real, 'lock')));
    // On Windows the pipe comes first: it shows an owner at once, whereas a held file is waited for.
    if (isWindows) keep(await lockReleasedFile(file));
    if (socket.outcome === 'unavailable' && held.length === 0) throw socket.error;
    return { release };
  } catch (error) {
    release();
    throw error;
  }
}

/** A virus scanner may hold the file that a killed owner has left. */
function lockReleasedFile(path: string): Promise<LockAttempt> {
  let attempt: LockAttempt;
  const tryToLock = (): LockAttempt => {
    attempt = lockFile(path);
    if (attempt.outcome === 'unknown') throw attempt.error;
    return attempt;
  };
  return whenReleased('open', tryToLock).catch((error) => attempt ?? Promise.reject(error));
}

/** Only the native function corrects the case of letters, but it fails on some virtual drives of Windows. */
function realPathOf(directory: string): string {
  try {
    return realpathSync.native(directory);
  } catch {
    return realpathSync(directory);
  }
}

function pipeNamedAfter(directory: string): string {
  const digest = createHash('sha256').update(directory).digest('hex').slice(0, 32);
  return `\\\\.\\pipe\\pyralog-${digest}`;
}
