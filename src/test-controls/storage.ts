/** The storage of brokers under test, and its snapshots. */

import { constants } from 'node:fs';
import { link, mkdir, open, readdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isStoreName, type MemoryDisk, ROW_SIZE_BYTES, rowIndex } from '../../storage';
import { DIRECTORY_MODE } from '../base/file-modes';
import type { RunningBroker } from '../broker/broker';
import { STATES_FOLDER } from '../data-dir/location';
import { saveIdFloors } from '../data-dir/rewind';
import { publish, resetDirectory, syncTree } from '../data-dir/staging';
import type { IdFloors } from '../host/id-floors';
import { isLockName } from '../host/node/directory-lock';
import { copyFile, rm } from '../host/node/held-files';
import type { Reseeding } from './common/reseeding';

export interface NodeStorage {
  names(): Promise<readonly string[]>;
  /** Saves the current data; nothing may write meanwhile. Replaces a snapshot with the same name. */
  save(name: string): Promise<void>;
  /** Replaces the data while no broker uses it. null empties the storage. */
  put(name: string | null): Promise<void>;
  /** Keeps the floors for later processes. Absent if the data ends with this one. */
  saveFloors?(floors: IdFloors): Promise<void>;
}

/** The brokers of this process, which can be restarted on different data. */
export interface TestWorld {
  readonly brokers: readonly RunningBroker[];
  /** One for each broker. */
  readonly storages: readonly NodeStorage[];
  readonly seeds?: Reseeding | null;
  /**
   * Stops all brokers, waits for `change`, and restarts them on the same ports.
   *
   * @param needsSeeds  Whether to seed again. A snapshot already has its seed data, or lost it on purpose.
   */
  restart(change: () => Promise<void>, needsSeeds: boolean): Promise<void>;
  /** Replaces the stopped `brokers[index]` with a new one on the same port and data. See `BrokerOptions.abandoned`. */
  startNode(index: number, abandoned: Promise<never>): Promise<void>;
}

/** Snapshots and live data share the memory of unchanged content. */
export class MemoryStorage implements NodeStorage {
  readonly #newDisk: () => MemoryDisk;
  readonly #states = new Map<string, MemoryDisk>();
  #disk: MemoryDisk;

  constructor(newDisk: () => MemoryDisk) {
    this.#newDisk = newDisk;
    this.#disk = newDisk();
  }

  get disk(): MemoryDisk {
    return this.#disk;
  }

  async names(): Promise<readonly string[]> {
    return [...this.#states.keys()];
  }

  async save(name: string): Promise<void> {
    this.#states.set(name, this.#disk.copy());
  }

  async put(name: string | null): Promise<void> {
    this.#disk = name === null ? this.#newDisk() : this.#states.get(name)!.copy();
  }

  /** Keeps the data, and restores the size limit that the stop of its broker has lifted. */
  reopen(): void {
    this.#disk = this.#disk.copy();
  }
}

const LOGS = 'logs';
/** Not worth saving: preallocated space and unfinished files. */
const transient = /^(reserve|spare-.*|.*\.new)$/;
const logDirectory = /^[\w-]{22,36}-\d+$/;
const segmentFile = /^(\d{10})\.(?:data|rows)$/;

/**
 * Snapshots are kept inside the data directory, so that they move with it. The directory may also hold the
 * user's files, which are neither copied nor removed.
 */
export class DirectoryStorage implements NodeStorage {
  constructor(readonly directory: string) {}

  async names(): Promise<readonly string[]> {
    const states = join(this.directory, STATES_FOLDER);
    const names = (await namesIn(states)).filter((name) => !name.startsWith('.'));
    const contents = await Promise.all(names.map((name) => namesIn(join(states, name))));
    return names.filter((_, index) => contents[index]!.includes('identity'));
  }

  async save(name: string): Promise<void> {
    const unfinished = join(this.directory, STATES_FOLDER, '.new');
    const finished = join(this.directory, STATES_FOLDER, name);
    await resetDirectory(unfinished);
    await copyData(this.directory, unfinished);
    await syncTree(unfinished);
    if ((await this.names()).includes(name)) await rm(finished, { recursive: true });
    // Fails if the user has other files under that name.
    await publish(unfinished, finished);
  }

  saveFloors(floors: IdFloors): Promise<void> {
    return saveIdFloors(this.directory, floors);
  }

  async put(name: string | null): Promise<void> {
    const { directory } = this;
    const { files, logs } = await ownFiles(directory);
    for (const file of files) await rm(join(directory, file), { force: true });
    for (const [log, segments] of logs) {
      for (const segment of segments) await rm(join(directory, log, segment), { force: true });
      // Stays if the user has put a file there.
      await rmdir(join(directory, log)).catch(() => {});
    }
    if (name !== null) await copyData(join(directory, STATES_FOLDER, name), directory);
  }
}

/** Empty if the path is not a directory. */
const namesIn = (path: string): Promise<readonly string[]> =>
  readdir(path).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' || error.code === 'ENOTDIR' ? [] : Promise.reject(error),
  );

/** The broker's files at the top of the directory, and the segment files of each log directory. */
async function ownFiles(directory: string) {
  const files = (await namesIn(directory)).filter(
    (name) => name === 'meta.properties' || (isStoreName(name) && name !== LOGS && !isLockName(name)),
  );
  const logs = new Map<string, readonly string[]>();
  for (const name of await namesIn(join(directory, LOGS))) {
    if (!logDirectory.test(name)) continue;
    const names = await namesIn(join(directory, LOGS, name));
    logs.set(
      join(LOGS, name),
      names.filter((file) => segmentFile.test(file)),
    );
  }
  return { files, logs };
}

/**
 * The files of segments that have ended are hard-linked instead of copied: a log never changes what it
 * has written there, see docs/internals/storage-format.md.
 */
async function copyData(from: string, to: string): Promise<void> {
  const copy = (path: string): Promise<void> =>
    copyFile(join(from, path), join(to, path), constants.COPYFILE_FICLONE);
  const { files, logs } = await ownFiles(from);
  await mkdir(join(to, LOGS), { recursive: true, mode: DIRECTORY_MODE });
  for (const file of files) if (!transient.test(file)) await copy(file);
  for (const [log, segments] of logs) {
    await mkdir(join(to, log), { recursive: true });
    const ended = await endedGenerations(join(from, log), segments);
    for (const segment of segments) {
      const path = join(log, segment);
      if (!ended.has(generationOf(segment))) await copy(path);
      // Some file systems, such as exFAT, have no hard links.
      else await link(join(from, path), join(to, path)).catch(() => copy(path));
    }
  }
}

const generationOf = (segment: string): string => segmentFile.exec(segment)![1]!;

/**
 * A segment has ended if a newer one begins at a later index. Its age alone proves nothing, because compaction writes
 * the beginning of a log under the newest generation.
 */
async function endedGenerations(folder: string, files: readonly string[]): Promise<ReadonlySet<string>> {
  const rowFiles = files.filter((file) => file.endsWith('.rows')).sort();
  const ended = new Set<string>();
  if (rowFiles.length === 1) return ended;
  let highestIndex = 0;
  for (const file of rowFiles.reverse()) {
    const index = await firstIndexIn(join(folder, file));
    if (index > 0 && index < highestIndex) ended.add(generationOf(file));
    highestIndex = Math.max(highestIndex, index);
  }
  return ended;
}

/** 0 if the file has no row yet. */
async function firstIndexIn(path: string): Promise<number> {
  const file = await open(path);
  const { buffer } = await file
    .read(Buffer.alloc(ROW_SIZE_BYTES), 0, ROW_SIZE_BYTES, 0)
    .finally(() => file.close());
  return rowIndex(buffer, 0);
}
