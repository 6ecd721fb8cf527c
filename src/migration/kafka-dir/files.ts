/** File operations that import and export share. */
import { readFile, statfs } from 'node:fs/promises';
import { KafkaDirectoryError } from './errors';

/** null if the file does not exist. */
export const textIfThere = (path: string): Promise<string | null> =>
  readFile(path, 'latin1').catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? null : Promise.reject(error),
  );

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
