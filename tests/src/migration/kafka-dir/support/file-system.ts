/** Observes and replaces calls of Node's file system, until the current test ends. */
import { readdirSync } from 'node:fs';
import fs, { type FileHandle } from 'node:fs/promises';
import { isLockName } from '../../../../../src/host/node/directory-lock';

afterEach(() => jest.restoreAllMocks());

export function onOpen(listener: (file: FileHandle, path: string) => void): void {
  const { open } = fs;
  jest.spyOn(fs, 'open').mockImplementation(async (path, ...rest) => {
    const file = await open(path, ...rest);
    listener(file, String(path));
    return file;
  });
}

/** Returns a function that lists the files which were opened since, and are not closed. */
export function watchOpenFiles(): () => string[] {
  const files = new Map<FileHandle, string>();
  onOpen((file, path) => files.set(file, path));
  return () => [...files].filter(([{ fd }]) => fd !== -1).map(([, path]) => path);
}

/** Gets an element for each sync of the directory: the names that it had then. */
export function watchSyncs(directory: string): string[][] {
  const syncs: string[][] = [];
  onOpen((file, path) => {
    if (path !== directory) return;
    file.sync = async () =>
      void syncs.push(
        readdirSync(path)
          .filter((name) => !isLockName(name))
          .sort(),
      );
  });
  return syncs;
}

export function setFreeSpace(bavail: number, bsize = 1, blocks = 2 ** 40): void {
  jest.spyOn(fs, 'statfs').mockResolvedValue({ bavail, bsize, blocks } as never);
}

export const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'accepted',
    (error: Error) => error.message,
  );
