/**
 * A lock whose owner listens on a Unix socket, or on a named pipe on Windows. A refused connection means that the former
 * owner is gone. A pid file would not do: in a container every broker has pid 1.
 */
import { randomBytes } from 'node:crypto';
import { lstatSync, symlinkSync, unlinkSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { codeOf, inodeOf, type LockAttempt, removeOwn, shareWithDirectoryUsers, TAKEN } from './lock-attempt';

/** The longest path of a Unix socket on any system: macOS allows 104 bytes with the final zero. */
export const SOCKET_PATH_SIZE_BYTES_MAX = 103;

/** The errors of a connection to a file on which nothing listens. */
const STALE: readonly string[] = ['ECONNREFUSED', 'ENOTSOCK'];
const ATTEMPTS_MAX = 3;
const isWindows = process.platform === 'win32';

/** @param path  Absolute, and of any length. */
export async function lockSocket(path: string): Promise<LockAttempt> {
  if (isWindows) return tryToLock(path, false);
  // Between its `bind` and its `listen` a socket looks stale, so no process may replace it meanwhile.
  const guard = await tryToLock(`${path}~`, false);
  if (guard.outcome === 'unavailable') return tryToLock(path, false);
  if (guard.outcome !== 'acquired') return guard;
  return tryToLock(path, true).finally(guard.release);
}

/** @param isGuarded  The caller holds the socket whose name has one more tilde. */
async function tryToLock(path: string, isGuarded: boolean): Promise<LockAttempt> {
  try {
    return await withAddress(path, (address) => acquire(path, address, isGuarded));
  } catch (error) {
    const mayHaveOwner = !isWindows && lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true;
    return mayHaveOwner
      ? { outcome: 'unknown', path, error: error as Error }
      : { outcome: 'unavailable', error: error as Error };
  }
}

/** A socket whose path is too long is reached through a temporary link to its directory. */
async function withAddress<T>(path: string, use: (address: string) => Promise<T>): Promise<T> {
  const fits = (address: string): boolean => Buffer.byteLength(address) <= SOCKET_PATH_SIZE_BYTES_MAX;
  if (fits(path)) return use(path);
  const name = `pyralog-${randomBytes(8).toString('hex')}`;
  const linkIn = (folder: string): string => {
    symlinkSync(dirname(path), join(folder, name));
    return join(folder, name);
  };
  let link: string;
  try {
    link = linkIn(fits(join(tmpdir(), name, basename(path))) ? tmpdir() : '/tmp');
  } catch {
    // TMPDIR may be missing or read-only.
    link = linkIn('/tmp');
  }
  return use(join(link, basename(path))).finally(() => unlinkSync(link));
}

async function acquire(path: string, address: string, isGuarded: boolean): Promise<LockAttempt> {
  // Windows refuses a second listener on a pipe, but Wine does not. A pipe that cannot be checked has an owner.
  if (isWindows && (await probe(address).catch(() => 'alive')) !== 'missing') return TAKEN;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const server = await listen(address).catch((error: unknown) => {
      // A file system without sockets may have created an ordinary file instead.
      if (!isWindows && lstatSync(path, { throwIfNoEntry: false })?.isFile()) unlinkSync(path);
      throw error;
    });
    if (server !== null) return owning(path, server);
    // A pipe ends with its owner.
    if (isWindows || (await probe(address)) === 'alive') return TAKEN;
    // Without this second lock, one of two new owners could remove the socket that the other has just created.
    const takeover = isGuarded ? null : await tryToLock(`${path}~`, false);
    if (takeover !== null && takeover.outcome !== 'acquired') return takeover;
    try {
      if ((await probe(address)) === 'stale') unlinkSync(path);
    } catch (error) {
      // In a directory such as /tmp, only its former owner may remove it.
      if (codeOf(error) === 'EPERM') return { outcome: 'unavailable', error: error as Error };
      if (codeOf(error) !== 'ENOENT') throw error;
    } finally {
      takeover?.release();
    }
  }
  return TAKEN;
}

function owning(path: string, server: Server): LockAttempt {
  server.unref();
  shareWithDirectoryUsers(path);
  // Closing the server removes its address, but that leads nowhere once a temporary link is gone.
  const inode = isWindows || server.address() === path ? null : inodeOf(path);
  const release = (): void => {
    if (inode !== null) removeOwn(path, inode);
    server.close();
  };
  return { outcome: 'acquired', release };
}

/** null if the address is taken. */
function listen(address: string): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.on('error', (error) => (codeOf(error) === 'EADDRINUSE' ? resolve(null) : reject(error)));
    // Otherwise the workers of `node:cluster` would share one socket.
    server.listen({ path: address, exclusive: true }, () => resolve(server));
  });
}

/** The system accepts the connection, so a busy or suspended owner is alive too. Rejects if it cannot tell. */
export function probe(address: string): Promise<'alive' | 'stale' | 'missing'> {
  return new Promise((resolve, reject) => {
    const socket = connect(address, () => {
      socket.destroy();
      resolve('alive');
    });
    socket.on('error', (error) => {
      if (STALE.includes(codeOf(error))) resolve('stale');
      else if (codeOf(error) === 'ENOENT') resolve('missing');
      else reject(error);
    });
  });
}
