/** Keeps other users of the machine out of a store whose files were created or copied with wider permissions. */
import { closeSync, constants, fchmodSync, fstatSync, lstatSync, openSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isStoreName } from '../../storage';
import { isLockName } from '../host/node/directory-lock';
import { STATES_FOLDER } from './location';

const OTHERS = 0o007;

/**
 * Changes only the store's own entries at the top of the directory, which suffices for everything below them. The
 * directory itself may be a volume of another owner, or have other uses.
 *
 * @returns The names of the entries with data that stay open, as they do if another user owns them.
 */
export function closeToOthers(store: string): readonly string[] {
  if (process.platform === 'win32') return [];
  const names = readdirSync(store);
  // `kafka-storage format` puts the first users there.
  if (names.includes('meta.properties')) maybeClose(join(store, 'meta.properties'));
  return names
    .filter((name) => (isStoreName(name) || name === STATES_FOLDER) && !isLockName(name))
    .filter((name) => !maybeClose(join(store, name)));
}

/** Follows no link, which another user of the directory could have put there. */
function maybeClose(path: string): boolean {
  try {
    const found = lstatSync(path);
    if (found.isSymbolicLink() || (found.mode & OTHERS) === 0) return true;
    const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      fchmodSync(descriptor, fstatSync(descriptor).mode & 0o7770);
    } finally {
      closeSync(descriptor);
    }
    return true;
  } catch {
    return false;
  }
}
