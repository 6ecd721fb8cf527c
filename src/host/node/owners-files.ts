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
import type { OwnersFiles } from '../host';

const LOOK_MS = 5_000;
const CHUNK_BYTES = 1 << 16;

export const ownersFiles: OwnersFiles = {
  read(path, sizeBytesMax) {
    if (sizeBytesMax === undefined) return readFileSync(path);
    if (!statSync(path).isFile()) throw new Error('it is not a regular file');
    return readAtMost(path, sizeBytesMax);
  },
  watch(path, changed) {
    const onLook: StatsListener = (now, before) => {
      const isSame = now.mtimeMs === before.mtimeMs && now.size === before.size && now.ino === before.ino;
      if (!isSame && now.ino !== 0) changed();
    };
    watchFile(path, { interval: LOOK_MS, persistent: false }, onLook);
    return () => unwatchFile(path, onLook);
  },
};

/** Files in /proc are regular and have the size 0, yet some block or yield gigabytes. */
function readAtMost(path: string, sizeBytesMax: number): Buffer {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const chunks: Buffer[] = [];
    for (let sizeBytes = 0; sizeBytes <= sizeBytesMax; ) {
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
