/** A folder for files that are loaded as code, and that no other user may therefore have written. */
import fs, { type Stats } from 'node:fs';
import { dirname, join } from 'node:path';

// Taken at load: a test that embeds the broker may replace them with mocks.
const { lstatSync, mkdirSync, realpathSync } = fs;

const ROOT_UID = 0;
const WRITABLE_BY_OTHERS = 0o022;
const OPEN_TO_OTHERS = 0o077;
const STICKY = 0o1000;

type Entry = Pick<Stats, 'isDirectory' | 'mode' | 'uid'>;

/** A user who may rename the entries of one of the `ancestors` could put another folder in its place. */
export const isPrivate = (folder: Entry, ancestors: readonly Entry[], userId: number): boolean =>
  folder.isDirectory() &&
  folder.uid === userId &&
  (folder.mode & OPEN_TO_OTHERS) === 0 &&
  ancestors.every(
    ({ mode, uid }) =>
      (uid === userId || uid === ROOT_UID) && ((mode & WRITABLE_BY_OTHERS) === 0 || (mode & STICKY) !== 0),
  );

const withAncestors = (path: string): string[] =>
  dirname(path) === path ? [path] : [path, ...withAncestors(dirname(path))];

/** Creates the folder if it is missing. Returns null if that fails, or if it is not private. */
export function privateFolder(temporaryDirectory: string): string | null {
  const userId = process.geteuid?.();
  // Node cannot read the permissions of Windows, where only the user's profile is known to be private.
  const base = userId === undefined ? process.env.LOCALAPPDATA : temporaryDirectory;
  if (!base) return null;
  try {
    const parent = realpathSync.native(base);
    const path = join(parent, `pyralog-code-cache-${userId ?? 'user'}`);
    mkdirSync(path, { recursive: true, mode: 0o700 });
    const ancestors = () => withAncestors(parent).map((one) => lstatSync(one));
    return userId === undefined || isPrivate(lstatSync(path), ancestors(), userId) ? path : null;
  } catch {
    return null;
  }
}
