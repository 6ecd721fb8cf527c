/**
 * The operating system's lock on a file. It belongs to the open file, not to the process, so it also excludes a second
 * broker in this process, and it ends when the process does.
 */
import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs';
import { type FileLockAddon, loadAddon } from './file-lock-addon';
import { codeOf, inodeOf, type LockAttempt, removeOwn, shareWithDirectoryUsers, TAKEN } from './lock-attempt';

/** The errors by which Linux, macOS and Windows say that a file is locked. */
const CONFLICTS: readonly string[] = ['EAGAIN', 'EACCES', 'EBUSY'];
const ATTEMPTS_MAX = 5;

/** libuv's UV_FS_O_EXLOCK, which Node passes on but does not export: Windows refuses every other open of the file. */
const O_UNSHARED = 0x1000_0000;

const isNode = process.versions.bun === undefined && process.versions.deno === undefined;

/** The binary needs Node's libuv, and glibc on Linux. Without them it may crash instead of throwing. */
function usableAddon(): FileLockAddon {
  const isMusl = process.platform === 'linux' && readFileSync('/proc/self/maps').includes('/ld-musl-');
  if (!isNode || isMusl) throw new Error('file locks are not supported in this runtime');
  return loadAddon();
}

/** Creates the file, and removes it on release. */
export function lockFile(path: string): LockAttempt {
  if (process.platform === 'win32' && isNode) return openUnshared(path);
  let addon: FileLockAddon;
  try {
    addon = usableAddon();
  } catch (error) {
    return { outcome: 'unavailable', error: error as Error };
  }
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const result = tryOnce(addon, path);
    if (result !== null) return result;
  }
  return TAKEN;
}

/** It needs no native code, which the single executable cannot load on Windows. */
function openUnshared(path: string): LockAttempt {
  let descriptor: number;
  try {
    descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT | O_UNSHARED);
  } catch (error) {
    // EBUSY does not say whether an owner or a virus scanner has the file.
    if (codeOf(error) === 'EBUSY' || inodeOf(path) !== null)
      return { outcome: 'unknown', path, error: error as Error };
    return { outcome: 'unavailable', error: error as Error };
  }
  const inode = fstatSync(descriptor, { bigint: true }).ino;
  const release = (): void => {
    // Windows refuses the removal while the file is open, here or in the next owner.
    closeSync(descriptor);
    removeOwn(path, inode);
  };
  return { outcome: 'acquired', release };
}

/** null if the previous owner removed the file after it was opened, so that its lock would not exclude another broker. */
function tryOnce(addon: FileLockAddon, path: string): LockAttempt | null {
  const isNew = inodeOf(path) === null;
  let descriptor: number;
  try {
    descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT | (constants.O_NOFOLLOW ?? 0));
  } catch (error) {
    if (isNew || codeOf(error) === 'EROFS') return { outcome: 'unavailable', error: error as Error };
    return { outcome: 'unknown', path, error: error as Error };
  }
  if (isNew) shareWithDirectoryUsers(path);
  try {
    addon.tryLock(descriptor, 0, 0, true);
  } catch (error) {
    closeSync(descriptor);
    return CONFLICTS.includes(codeOf(error)) ? TAKEN : { outcome: 'unavailable', error: error as Error };
  }
  const inode = fstatSync(descriptor, { bigint: true }).ino;
  if (inodeOf(path) !== inode) {
    closeSync(descriptor);
    return null;
  }
  const release = (): void => {
    removeOwn(path, inode);
    closeSync(descriptor);
  };
  return { outcome: 'acquired', release };
}
