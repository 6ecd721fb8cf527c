/**
 * Where an import writes, and how it becomes visible. Until `commit` no broker starts on its files, and an import that
 * was killed begins again.
 */
import { existsSync } from 'node:fs';
import { readdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isStoreName } from '../../../../storage';
import { syncDirectory } from '../../../data-dir/files';
import { removingIfInterrupted } from '../../../data-dir/interruption';
import {
  IMPORT_FOLDER,
  IMPORT_STAGING,
  importedStore,
  STATES_FOLDER,
  ZOOKEEPER_IMPORT,
} from '../../../data-dir/location';
import {
  claimDirectory,
  modeOfCopy,
  publish,
  removeTree,
  resetDirectory,
  unfinishedPath,
} from '../../../data-dir/staging';
import { rename } from '../../../host/node/held-files';
import { KafkaDirectoryError } from '../errors';
import type { LogDirectory } from '../log-directory';
import { isWithin } from '../paths';
import type { ImportedState } from './imported-state';
import { readReceipt, writeReceipt } from './receipt';

export interface Staging {
  /** An empty directory for the store. */
  readonly path: string;
  /** Called for all nodes before the first `commit`. */
  prepare(importId: string, imported: ImportedState): Promise<void>;
  commit(): Promise<void>;
  /** Removes the files of an import that was not prepared, and releases the lock. */
  close(): Promise<void>;
}

const unfinishedStore = (directory: string): string => unfinishedPath(importedStore(directory));

const commitBeside = (directory: string): Promise<void> =>
  publish(unfinishedStore(directory), importedStore(directory));

/** Kafka's files are out of date once Pyralog has run beside them. @throws KafkaDirectoryError */
export function checkNotImported(directory: string): void {
  if (!existsSync(importedStore(directory))) return;
  throw new KafkaDirectoryError(
    `${directory} is already imported: start Pyralog on it. Its data is in ${importedStore(directory)}, which you can move elsewhere while it is stopped. ` +
      `To import again and lose everything that Pyralog has received, delete ${join(directory, IMPORT_FOLDER)}`,
  );
}

/** Stages inside Kafka's log directory. */
export async function stageBeside(directory: string, sources: readonly LogDirectory[]): Promise<Staging> {
  const source = sources.find(({ path }) => path === directory)!;
  const others = sources.filter((other) => other !== source && other.nodeId === source.nodeId);
  const folder = join(source.path, IMPORT_FOLDER);
  const path = unfinishedStore(source.path);
  const claimed = await claimDirectory(folder, async () => {
    if (existsSync(join(source.path, 'identity')))
      throw new KafkaDirectoryError(`${source.path} already has Pyralog's data. Import with --data-dir`);
    checkNotImported(source.path);
    await resetDirectory(path);
  });
  let isPrepared = false;
  const lock = removingIfInterrupted(claimed, { paths: () => (isPrepared ? [] : [path]), directory: folder });
  return {
    path,
    async prepare(importId, imported) {
      await writeReceipt(source, others, importId, imported);
      await syncDirectory(source.path);
      isPrepared = true;
    },
    commit: () => commitBeside(source.path),
    async close() {
      if (!isPrepared) await removeTree(path).catch(() => {});
      lock.release();
      // Succeeds only if the import has failed, and so leaves the directory as it was.
      await rmdir(folder).catch(() => {});
    },
  };
}

/** Completes an import of several nodes that was killed between their commits. */
export async function maybeResumeCommit(directories: readonly string[]): Promise<boolean> {
  const committed = directories.find((directory) => existsSync(importedStore(directory)));
  const importId = committed === undefined ? undefined : (await readReceipt(committed))?.importId;
  if (importId === undefined) return false;
  let isResumed = false;
  for (const directory of directories) {
    if (!existsSync(unfinishedStore(directory)) || (await readReceipt(directory))?.importId !== importId)
      continue;
    await commitBeside(directory);
    isResumed = true;
  }
  return isResumed;
}

/** Stages in a data directory of its own. It may be a mount point, so the files are moved into it one by one. */
export async function stageIn(directory: string, sources: readonly LogDirectory[]): Promise<Staging> {
  const around = sources.find(({ path }) => isWithin(directory, path));
  if (around !== undefined) {
    throw new KafkaDirectoryError(
      `Kafka would not start with Pyralog's folders in ${around.path}. Choose a directory outside of it, or omit --data-dir`,
    );
  }
  const path = join(directory, IMPORT_STAGING);
  const removeLeftovers = async (names: readonly string[]): Promise<void> => {
    const isInterrupted = names.includes(IMPORT_STAGING) && !names.includes('identity');
    const leftovers = isInterrupted
      ? names.filter((name) => isStoreName(name) || name === ZOOKEEPER_IMPORT || name === STATES_FOLDER)
      : [];
    if (names.length > leftovers.length + Number(isInterrupted))
      throw new KafkaDirectoryError(`${directory} is not empty. An import needs a new data directory`);
    for (const name of leftovers) await removeTree(join(directory, name));
    await resetDirectory(path);
  };
  const isNew = !existsSync(directory);
  const claimed = await claimDirectory(directory, removeLeftovers, await modeOfCopy(sources[0]!.path));
  let isPrepared = false;
  const lock = removingIfInterrupted(claimed, {
    paths: () => (isPrepared ? [] : [path]),
    directory: isNew ? directory : null,
  });
  return {
    path,
    async prepare() {
      isPrepared = true;
      for (const name of await readdir(path))
        if (name !== 'identity') await rename(join(path, name), join(directory, name));
      await syncDirectory(directory);
    },
    async commit() {
      await publish(join(path, 'identity'), join(directory, 'identity'));
      await removeTree(path);
      await syncDirectory(directory);
    },
    async close() {
      if (!isPrepared) await removeTree(path).catch(() => {});
      lock.release();
    },
  };
}
