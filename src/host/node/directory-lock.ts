/**
 * Locks a data directory: the owner listens on a Unix socket in it (a named pipe on Windows). A
 * refused connection means that the former owner is gone. A pid file would not do: in a
 * container every broker has pid 1.
 */
import { createHash, randomBytes } from 'node:crypto';
import { unlinkSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';

export class DirectoryLockedError extends Error {
  override readonly name = 'DirectoryLockedError';
  readonly code = 'DIRECTORY_LOCKED';

  constructor(readonly directory: string) {
    super(
      `Data directory ${directory} is in use by another running broker: stop it or name another directory.`,
    );
  }
}

export interface DirectoryLock {
  release(): void;
}

export const isLockName = (name: string): boolean => name === 'lock';

/** Longest path of a Unix socket on any system: 104 on macOS, with the final zero. */
const socketPathLengthMax = 103;

/** `directory` must exist. @throws DirectoryLockedError, or the system's error when no socket can be made. */
export async function lockDirectory(directory: string): Promise<DirectoryLock> {
  const path = socketPath(resolve(directory));
  const owner = randomBytes(16);
  for (let attempt = 0; ; attempt++) {
    const server = await listen(path, owner);
    if (server !== null) {
      // Two brokers may both have replaced a stale socket; the one that responds at the path is the owner.
      if ((await request(path))?.equals(owner) === true) {
        server.unref();
        return { release: () => void server.close() };
      }
      server.close();
      throw new DirectoryLockedError(directory);
    }
    if ((await request(path)) !== null || attempt === 2) throw new DirectoryLockedError(directory);
    unlinkIfThere(path);
  }
}

function socketPath(directory: string): string {
  const digest = createHash('sha256').update(directory).digest('hex').slice(0, 32);
  if (process.platform === 'win32') return `\\\\.\\pipe\\pyralog-${digest}`;
  const inside = join(directory, 'lock');
  if (inside.length <= socketPathLengthMax) return inside;
  const fromHere = relative(process.cwd(), inside);
  return fromHere.length <= socketPathLengthMax ? fromHere : join(tmpdir(), `pyralog-${digest}.lock`);
}

/** null when the path is taken. */
function listen(path: string, owner: Buffer): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on('error', () => {});
      socket.end(owner);
    });
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(null);
      else reject(error);
    });
    server.listen(path, () => resolve(server));
  });
}

/**
 * An owner that accepts the connection but does not respond within this many ticks is alive: busy or
 * suspended. A pause of this process counts as one tick, because it also probes its own socket.
 */
const responseTicksMax = 10;
const tickMs = 100;

/** The response of the owner at `path`, empty on timeout; null if there is no owner. */
function request(path: string): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const socket = connect(path);
    socket.on('data', (chunk) => chunks.push(chunk));
    let ticks = 0;
    const timer = setInterval(() => ++ticks === responseTicksMax && socket.destroy(), tickMs);
    socket.on('close', () => {
      clearInterval(timer);
      resolve(Buffer.concat(chunks));
    });
    socket.on('error', () => resolve(null));
  });
}

function unlinkIfThere(path: string): void {
  try {
    unlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}
