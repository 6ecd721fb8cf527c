/** What the file lock and the socket lock of a directory have in common. */
import { lchownSync, lstatSync, statSync, unlinkSync } from 'node:fs';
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

/** Lets the owner of the directory take the lock over after a command that ran as root was killed. */
export function giveToDirectoryOwner(path: string): void {
  if (process.geteuid?.() !== 0) return;
  try {
    const { gid, uid } = statSync(dirname(path));
    lchownSync(path, uid, gid);
  } catch {
    // Some file systems have no owners.
  }
}
