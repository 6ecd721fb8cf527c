/** Files outside the data directory. They are watched by path, since replacing a file creates a new one. */
import {
  closeSync,
  constants,
  openSync,
  readFileSync,
  readSync,
  type StatsListener,
  statSync,
  unwatchFile,
  watchFile,
} from 'node:fs';
import { isShortage, SHORTAGE_RETRY_MS } from '../../base/shortage';
import type { OwnersFiles } from '../host';
import { decodeOnThread } from './key-store-worker';

const LOOK_MS = 5_000;
const CHUNK_BYTES = 1 << 16;

export const ownersFiles: OwnersFiles = {
  decodeOnThread,
  read(path, sizeBytesMax) {
    if (sizeBytesMax === undefined) return readFileSync(path);
    if (!statSync(path).isFile()) throw new Error('it is not a regular file');
    return readAtMost(path, sizeBytesMax);
  },
  watch(path, changed) {
    let retry: NodeJS.Timeout | undefined;
    // A change is reported only once, so the report waits until the file can be read.
    const report = (): void => {
      clearTimeout(retry);
      if (isOpeningRefused(path)) retry = setTimeout(report, SHORTAGE_RETRY_MS).unref();
      else changed();
    };
    const onLook: StatsListener = (now, before) => {
      const isSame = now.mtimeMs === before.mtimeMs && now.size === before.size && now.ino === before.ino;
      if (!isSame && now.ino !== 0) report();
    };
    watchFile(path, { interval: LOOK_MS, persistent: false }, onLook);
    return () => {
      clearTimeout(retry);
      unwatchFile(path, onLook);
    };
  },
};

/** Whether the system lacks the descriptor or the memory to open the file. */
function isOpeningRefused(path: string): boolean {
  try {
    closeSync(openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
    return false;
  } catch (error) {
    return isShortage(error);
  }
}

/** Files in /proc are regular and have the size 0, yet some block or yield gigabytes. */
function readAtMost(path: string, sizeBytesMax: number): Buffer {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const chunks: Buffer[] = [];
    for (let sizeBytes = 0; sizeBytes <= sizeBytesMax;) {
      const chunk = Buffer.alloc(CHUNK_BYTES);
      const count = readSync(file, chunk);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, count));
      sizeBytes += count;
    }
    throw new Error(`it is larger than ${sizeBytesMax} bytes`);
  } finally {
    closeSync(file);
  }
}
