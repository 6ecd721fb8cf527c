/** Where the brokers of a test keep their data, and the states of it that the test saved. */
import { constants } from 'node:fs';
import { copyFile, link, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemoryDisk } from '../../storage';
import type { RunningBroker } from '../broker/broker';

export interface Place {
  names(): Promise<readonly string[]>;
  /** Saves what there is now, while nothing writes. Replaces a state with the same name. */
  save(name: string): Promise<void>;
  /** Exchanges the data while no broker uses it. null: there is none, as before the first start. */
  put(name: string | null): Promise<void>;
}

/** The brokers of this process, which can start again on other data. */
export interface TestWorld {
  readonly brokers: readonly RunningBroker[];
  /** One for each broker. */
  readonly places: readonly Place[];
  /**
   * Stops all, waits for `change`, and starts them on the same ports.
   *
   * @param needsSeeds  A state that was saved has its seeds, or lost them on purpose.
   */
  restart(change: () => Promise<void>, needsSeeds: boolean): Promise<void>;
}

/** States and data share the memory of what is the same in both. */
export class MemoryPlace implements Place {
  readonly #newDisk: () => MemoryDisk;
  readonly #states = new Map<string, MemoryDisk>();
  /** A disk with the seeds alone, once there was one. */
  #seeded: MemoryDisk | null = null;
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

  /** Without a name: the seeds that were kept, or an empty disk. */
  async put(name: string | null): Promise<void> {
    const state = name === null ? this.#seeded : this.#states.get(name)!;
    this.#disk = state?.copy() ?? this.#newDisk();
  }

  get hasSeeds(): boolean {
    return this.#seeded !== null;
  }

  /** The disk has the seeds and nothing else. */
  keepSeeds(): void {
    this.#seeded = this.#disk.copy();
  }
}

const STATES = 'states';
/** Not of the data: the lock, space that is made again, what was never finished, and the states. */
const left = /^(states|lock|reserve|spare-.*|.*\.new)$/;
const segmentFile = /^(\d{10})\.(?:data|rows)$/;

/** States lie in the directory itself, so that they go with it. */
export class DirectoryPlace implements Place {
  constructor(readonly directory: string) {}

  async names(): Promise<readonly string[]> {
    const names = await readdir(join(this.directory, STATES)).catch(() => []);
    return names.filter((name) => !name.startsWith('.'));
  }

  async save(name: string): Promise<void> {
    const unfinished = join(this.directory, STATES, '.new');
    const finished = join(this.directory, STATES, name);
    await rm(unfinished, { recursive: true, force: true });
    await copyData(this.directory, unfinished);
    await rm(finished, { recursive: true, force: true });
    await rename(unfinished, finished);
  }

  async put(name: string | null): Promise<void> {
    const entries = await readdir(this.directory);
    for (const entry of entries)
      if (entry !== STATES && entry !== 'lock')
        await rm(join(this.directory, entry), { recursive: true, force: true });
    if (name !== null) await copyData(join(this.directory, STATES, name), this.directory);
  }
}

/**
 * The files of all segments but the newest get a second name instead of a copy: a log never changes what it
 * has written there, see docs/storage-format.md.
 */
async function copyData(from: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true });
  const entries = (await readdir(from, { withFileTypes: true })).filter(({ name }) => !left.test(name));
  const newest = entries.map(({ name }) => segmentFile.exec(name)?.[1] ?? '').reduce(larger, '');
  for (const entry of entries) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) await copyData(source, target);
    else if ((segmentFile.exec(entry.name)?.[1] ?? newest) !== newest) await link(source, target);
    else await copyFile(source, target, constants.COPYFILE_FICLONE);
  }
}

const larger = (one: string, other: string): string => (one > other ? one : other);
