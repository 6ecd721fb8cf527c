/**
 * Removes the files that no log uses: those of a journal write that was cut, or that was dropped just before
 * a crash. Also removes the directories of deleted logs, which earlier releases kept. This runs while the store is
 * already in use. New files have higher generations and are not touched.
 */
import type { Disk } from '../disk/disk';
import { isRecycledByOther } from '../segments/recycled-files';
import type { Store } from '../store/store';

export function removeOrphans(disk: Disk, store: Store, boot: number): void {
  disk.list('', (error, names) => {
    if (error !== null || store.isClosing) return;
    for (const name of names) if (isRecycledByOther(name, boot)) disk.remove(name, () => {});
  });
  const limit = store.numbers.nextSegmentGeneration;
  const live = new Set<string>();
  // An orderly close leaves no orphans, so then only empty directories are removed.
  for (const log of store.wasClean ? [] : store.liveLogs()) {
    for (const segment of log.segments) live.add(segment.dataPath).add(segment.rowsPath);
  }
  const isOrphan = (path: string, name: string): boolean => {
    const generation = /^(\d{10})\.(data|rows)$/.exec(name)?.[1];
    return !store.wasClean && generation !== undefined && Number(generation) < limit && !live.has(path);
  };
  disk.list('logs', (error, all) => {
    if (error !== null) return;
    const directories = store.wasClean
      ? all.filter((name) => !store.directories.isUsed(`logs/${name}`))
      : all;
    const nextDirectory = (number: number): void => {
      const directory = directories[number];
      if (directory === undefined || store.isClosing) return;
      disk.list(`logs/${directory}`, (listError, names) => {
        const next = (): void => nextDirectory(number + 1);
        if (listError !== null) return next();
        const paths = names.filter((name) => isOrphan(`logs/${directory}/${name}`, name));
        const isRemovable = paths.length === names.length && /-\d+$/.test(directory);
        const nextFile = (at: number): void => {
          const name = paths[at];
          if (store.isClosing) return;
          if (name === undefined)
            return isRemovable ? store.directories.removeIfUnused(`logs/${directory}`, next) : next();
          disk.remove(`logs/${directory}/${name}`, () => nextFile(at + 1));
        };
        nextFile(0);
      });
    };
    nextDirectory(0);
  });
}
