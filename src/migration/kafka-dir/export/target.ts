/** The directory that an export fills, and what an export may delete there. */
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { syncDirectory, writeDurably } from '../../../data-dir/files';
import { removingIfInterrupted } from '../../../data-dir/interruption';
import { claimDirectory, removeTree } from '../../../data-dir/staging';
import { rm } from '../../../host/node/held-files';
import { KafkaDirectoryError } from '../errors';
import { META_PROPERTIES, PARTITION_METADATA, START_OFFSETS } from '../log-directory';

export const GROUP_OFFSETS = 'group-offsets.csv';
/** Marks the directory of a running or interrupted export, and lists its folders. */
const UNFINISHED = 'export.unfinished';

const isPartitionFile = (name: string): boolean => name === PARTITION_METADATA || /^\d{20}\.log$/.test(name);

/** Whether an export of these folders has written the entry, with all that is in it. */
function isExported(directory: string, name: string, folders: ReadonlySet<string>): boolean {
  const path = join(directory, name);
  return lstatSync(path).isDirectory()
    ? folders.has(name) && readdirSync(path).every(isPartitionFile)
    : name === START_OFFSETS || name === GROUP_OFFSETS;
}

/**
 * The directory may be a mount point, so it is filled in place. A failure removes what `work` has written.
 *
 * @param folders  The folders that `work` creates.
 * @throws KafkaDirectoryError, and the errors of `work` and of the file system
 */
export async function inNewDirectory(
  directory: string,
  folders: readonly string[],
  mode: number,
  work: () => Promise<void>,
): Promise<void> {
  const mark = join(directory, UNFINISHED);
  const prepare = async (names: readonly string[]): Promise<void> => {
    const isMarked = names.includes(UNFINISHED);
    const known = new Set([...folders, ...(isMarked ? readFileSync(mark, 'utf8').split('\n') : [])]);
    const leftovers = names.filter((name) => name !== UNFINISHED);
    // `meta.properties` is never a leftover, because Kafka may have used a directory with that file.
    if (!leftovers.every((name) => isMarked && isExported(directory, name, known)))
      throw new KafkaDirectoryError(`${directory} is not empty. An export needs a new directory`);
    for (const name of leftovers) await removeTree(join(directory, name));
    await writeDurably(mark, folders.join('\n'));
  };
  const own = new Set(folders);
  const written = (): string[] =>
    readdirSync(directory)
      .filter((name) => name === META_PROPERTIES || isExported(directory, name, own))
      .map((name) => join(directory, name));
  const isNew = !existsSync(directory);
  const lock = removingIfInterrupted(await claimDirectory(directory, prepare, mode), {
    paths: () => [...written(), mark],
    directory: isNew ? directory : null,
  });
  try {
    try {
      await work();
    } catch (error) {
      for (const path of written()) await removeTree(path);
      throw error;
    } finally {
      await rm(mark);
    }
    await syncDirectory(directory);
  } finally {
    lock.release();
  }
}
