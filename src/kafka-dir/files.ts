/** File operations that import and export share. */
import { open, readFile, statfs } from 'node:fs/promises';
import { KafkaDirectoryError } from './errors';

/** null if the file does not exist. */
export const textIfThere = (path: string): Promise<string | null> =>
  readFile(path, 'latin1').catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? null : Promise.reject(error),
  );

export async function syncDirectory(path: string): Promise<void> {
  // Windows cannot open a directory.
  if (process.platform === 'win32') return;
  const directory = await open(path, 'r');
  await directory.sync().finally(() => directory.close());
}

/** The contents are durable when this resolves; the name only after `syncDirectory`. */
export async function writeDurably(path: string, contents: string | Buffer): Promise<void> {
  const file = await open(path, 'w');
  try {
    await file.writeFile(contents);
    await file.sync();
  } finally {
    await file.close();
  }
}

export function sizeText(sizeBytes: number): string {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, sizeBytes)) / 3));
  if (power === 0) return `${sizeBytes} B`;
  return `${(sizeBytes / 1000 ** power).toFixed(1)} ${'kMGT'[power - 1]}B`;
}

/** @throws KafkaDirectoryError */
export async function checkSpace(directory: string, neededSizeBytes: number): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(directory);
  // Some network file systems report no sizes.
  if (blocks === 0 || bavail * bsize >= neededSizeBytes) return;
  throw new KafkaDirectoryError(
    `the copy needs ${sizeText(neededSizeBytes)}, and the volume of ${directory} has ${sizeText(bavail * bsize)} free`,
  );
}

/** Runs up to `count` at a time. After a failure it starts no more, and rejects when the running ones have ended. */
export async function inParallel<T>(
  items: readonly T[],
  count: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = [];
  let next = 0;
  const run = async (): Promise<void> => {
    while (next < items.length && errors.length === 0)
      await work(items[next++]!).catch((error) => errors.push(error));
  };
  await Promise.all(Array.from({ length: count }, run));
  if (errors.length > 0) throw errors[0];
}
