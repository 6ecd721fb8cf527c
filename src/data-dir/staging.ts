/**
 * Writes new directories so that neither a failure nor a power loss leaves one that looks complete: the files are written
 * under another name, synced, and then renamed.
 */

import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rmdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { DIRECTORY_MODE } from '../base/file-modes';
import {
  type DirectoryLock,
  DirectoryLockedError,
  isLockName,
  lockDirectory,
} from '../host/node/directory-lock';
import { rename, rm } from '../host/node/held-files';
import { nodeRandom } from '../host/node/host';
import { RescueError } from './errors';
import { inParallel, syncDirectory, syncFile } from './files';
import { removingIfInterrupted } from './interruption';

const SYNCS_AT_ONCE = 4;
/** The folder inside `TARGET.unfinished` that becomes the target. The lock is beside it, and so is not renamed. */
const COPY = 'copy';

export const unfinishedPath = (target: string): string => `${resolve(target)}.unfinished`;

/** Distinguishes a run from all others, on any machine. */
export const newRunId = (): string => Buffer.from(nodeRandom().bytes(16)).toString('hex');

export const removeTree = (path: string): Promise<void> => rm(path, { recursive: true, force: true });

/** A data directory holds credentials, so its copy is no more accessible than the original. */
export const modeOfCopy = async (original: string): Promise<number> =>
  ((await stat(original)).mode & DIRECTORY_MODE) | 0o700;

/** False for the names of a directory's lock and of the file system. */
export const isContent = (name: string): boolean => !isLockName(name) && name !== 'lost+found';

export const contentsOf = async (directory: string): Promise<string[]> =>
  (await readdir(directory)).filter(isContent);

/** Creates a directory and its missing parents, durably. Only the directory itself gets `mode`. */
async function createDirectory(directory: string, mode?: number): Promise<void> {
  const parent = dirname(resolve(directory));
  if (parent !== resolve(directory) && !existsSync(parent)) await createDirectory(parent);
  if ((await mkdir(directory, { recursive: true, mode })) !== undefined) await syncDirectory(parent);
}

/** Replaces whatever an interrupted command left at `path` with an empty directory. */
export async function resetDirectory(path: string, mode = DIRECTORY_MODE): Promise<void> {
  await removeTree(path);
  await createDirectory(path, mode);
}

/**
 * Creates a directory if it is missing, and locks it. The lock distinguishes a running command from an interrupted one.
 *
 * @param prepare  Checks or removes the contents. If it rejects, the lock is released.
 */
export async function claimDirectory(
  directory: string,
  prepare: (names: readonly string[]) => Promise<void>,
  mode = DIRECTORY_MODE,
): Promise<DirectoryLock> {
  await createDirectory(directory, mode);
  const lock = await lockDirectory(directory);
  try {
    await prepare(await contentsOf(directory));
    return lock;
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** Makes a directory and everything below it durable. */
export async function syncTree(directory: string): Promise<void> {
  const paths = (await readdir(directory, { recursive: true })).map((name) => join(directory, name));
  await inParallel([...paths, directory], SYNCS_AT_ONCE, async (path) =>
    (await stat(path)).isDirectory() ? syncDirectory(path) : syncFile(path),
  );
}

/** Gives a synced file or directory its final name, durably. */
export async function publish(staged: string, target: string): Promise<void> {
  await rename(staged, target);
  await syncDirectory(dirname(resolve(target)));
}

/** Gives `work` an unused path in a private folder below `parent`, and removes that folder afterwards. */
export async function withScratchPath<T>(parent: string, work: (path: string) => Promise<T>): Promise<T> {
  const scratch = await mkdtemp(join(parent, 'pyralog-backup-'));
  const removal = removingIfInterrupted({ release() {} }, { paths: () => [scratch], directory: null });
  return work(join(scratch, COPY)).finally(() => removeTree(scratch).finally(() => removal.release()));
}

function isDiskFull(error: unknown): boolean {
  const { cause, code } = (error ?? {}) as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT' || (cause !== undefined && isDiskFull(cause));
}

export interface BuildOptions {
  /** Names the command in errors, such as `backup`. */
  readonly command: string;
  readonly mode?: number;
}

/**
 * `target` appears once `write` has filled a directory and that is synced. Replaces what an interrupted run has left.
 *
 * @throws RescueError, and the errors of `write` and of the file system
 */
export async function buildDirectory<T>(
  target: string,
  { command, mode = DIRECTORY_MODE }: BuildOptions,
  write: (directory: string) => Promise<T>,
): Promise<T> {
  if (existsSync(target)) throw new RescueError(`${target} already exists`);
  const unfinished = unfinishedPath(target);
  const claimed = await claimDirectory(unfinished, async (names) => {
    const foreign = names.find((name) => name !== COPY);
    if (foreign !== undefined)
      throw new RescueError(
        `${unfinished} already exists and contains ${foreign}, which no ${command} has written: move it away first`,
      );
    for (const name of names) await removeTree(join(unfinished, name));
  }).catch((error: unknown) => {
    throw error instanceof DirectoryLockedError
      ? new RescueError(`Another ${command} is writing ${unfinished}`)
      : error;
  });
  const staged = join(unfinished, COPY);
  const lock = removingIfInterrupted(claimed, { paths: () => [staged], directory: unfinished });
  try {
    await mkdir(staged, { mode });
    const result = await write(staged);
    await syncTree(staged);
    await publish(staged, target);
    return result;
  } catch (error) {
    throw isDiskFull(error)
      ? new RescueError(
          `Cannot write ${target}: its disk is full. Free some space, or choose another disk (${(error as Error).message})`,
          { cause: error },
        )
      : error;
  } finally {
    await removeTree(staged).finally(() => lock.release());
    // This fails if another run has claimed the directory meanwhile.
    await rmdir(unfinished).catch(() => {});
  }
}
