/** What the file lock and the socket lock of a directory have in common. */
import {
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  lchmodSync,
  lchownSync,
  lstatSync,
  openSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { dirname } from 'node:path';

export type LockAttempt =
  | { readonly outcome: 'acquired'; release(): void }
  | { readonly outcome: 'taken' }
  /** The lock exists, and `error` hides whether its owner is alive. */
  | { readonly outcome: 'unknown'; readonly path: string; readonly error: NodeJS.ErrnoException }
  /** This kind of lock does not work here. */
  | { readonly outcome: 'unavailable'; readonly error: Error };

export const TAKEN: LockAttempt = { outcome: 'taken' };

export const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';

/** Distinguishes a file from a later one with the same name; null if there is none. */
export function inodeOf(path: string): bigint | null {
  return lstatSync(path, { bigint: true, throwIfNoEntry: false })?.ino ?? null;
}

/** Leaves another file at that path alone: the directory may have been replaced meanwhile. */
export function removeOwn(path: string, inode: bigint | null): void {
  try {
    if (inodeOf(path) === inode) unlinkSync(path);
  } catch {
    // The next owner takes over a lock that stays behind.
  }
}

/** Linux: opens any file, also a socket, only to refer to it. */
const O_PATH = 0o1000_0000;

/** Lets all users who may write to the directory take the lock over after its owner was killed. */
export function shareWithDirectoryUsers(path: string): void {
  try {
    const { gid, mode, uid } = statSync(dirname(path));
    if ((mode & 0o022) !== 0) setMode(path, 0o644 | (mode & 0o022));
    const isRoot = process.geteuid?.() === 0;
    if (isRoot || (mode & 0o020) !== 0) lchownSync(path, isRoot ? uid : -1, gid);
  } catch {
    // Some file systems have no owners, and the user may not belong to the directory's group.
  }
}

/** Follows no link, which another user of the directory could have put in the lock's place. */
function setMode(path: string, mode: number): void {
  if (process.platform === 'darwin') lchmodSync(path, mode);
  if (process.platform !== 'linux') return;
  const descriptor = openSync(path, O_PATH | constants.O_NOFOLLOW);
  try {
    const stats = fstatSync(descriptor);
    if (stats.isSocket() || (stats.isFile() && stats.size === 0 && stats.nlink === 1))
      chmodSync(`/proc/self/fd/${descriptor}`, mode);
  } finally {
    closeSync(descriptor);
  }
}
