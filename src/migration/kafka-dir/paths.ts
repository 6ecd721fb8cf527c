/** Explains what is wrong with the directories that a user has named. */
import { existsSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, resolve, sep } from 'node:path';
import { storeDirectory } from '../../data-dir/location';
import { KafkaDirectoryError } from './errors';
import { META_PROPERTIES } from './log-directory';

const isOfKafka = (path: string): boolean => existsSync(join(path, META_PROPERTIES));
const isOfPyralog = (path: string): boolean => existsSync(join(storeDirectory(path), 'identity'));

export const isWithin = (path: string, directory: string): boolean =>
  `${resolve(path)}${sep}`.startsWith(`${resolve(directory)}${sep}`);

/** Checks that `path` has the data which the command reads. @throws KafkaDirectoryError */
export async function checkSource(command: 'import' | 'export', path: string): Promise<void> {
  const [isWanted, wanted, isOther, other] =
    command === 'import'
      ? [isOfKafka, `log directory of Kafka: it has no ${META_PROPERTIES}`, isOfPyralog, "Pyralog's"]
      : [isOfPyralog, 'data directory of Pyralog', isOfKafka, "Kafka's"];
  if (isWanted(path)) return;
  // Reports a lack of permission as such.
  const names = await readdir(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOTDIR') throw new KafkaDirectoryError(`${path} is a file; name a directory`);
    if (error.code !== 'ENOENT') throw error;
    const advice = path.includes(',') ? '. Separate directories with spaces' : '';
    throw new KafkaDirectoryError(`${path} does not exist${advice}`);
  });
  const children = names.map((name) => join(path, name));
  const below = [...children, ...children.map((child) => join(child, 'data'))].filter(isWanted).sort();
  const advice = isOther(path)
    ? `. It has ${other} data`
    : below.length > 0
      ? `. Did you mean: pyralog ${command} ${below.join(' ')}`
      : '';
  throw new KafkaDirectoryError(`${path} is not a ${wanted}${advice}`);
}

/** @throws KafkaDirectoryError */
export async function checkTarget(path: string): Promise<void> {
  if ((await stat(path).catch(() => null))?.isDirectory() === false)
    throw new KafkaDirectoryError(`${path} is a file; name a new directory`);
}
