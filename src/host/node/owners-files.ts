/** Files outside of the data directory. They are looked at by name, since a replaced file is another one. */
import { readFileSync, type StatsListener, statSync, unwatchFile, watchFile } from 'node:fs';
import type { OwnersFiles } from '../host';

const LOOK_MS = 5_000;

export const ownersFiles: OwnersFiles = {
  read(path, sizeBytesMax) {
    if (sizeBytesMax === undefined) return readFileSync(path);
    const stats = statSync(path);
    if (!stats.isFile()) throw new Error('it is not a regular file');
    if (stats.size > sizeBytesMax) throw new Error(`it is larger than ${sizeBytesMax} bytes`);
    return readFileSync(path);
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
