/**
 * Keeps the files of thousands of logs within a number of descriptors. While all are in use, further files wait to be
 * opened, so a user must not keep one file while it waits for another.
 */

import { assert } from '../../src/base/assert';
import { type DescriptorShare, fixedShare } from '../../src/base/descriptor-ledger';
import { type Disk, DiskError, type DiskFile, type OpenOptions } from './disk';

interface PooledFile {
  readonly key: string;
  readonly path: string;
  readonly options: OpenOptions;
  file: DiskFile | null;
  users: number;
  waiting: Use[];
  /** Closed as soon as the last user is done. */
  isForgotten: boolean;
  whenClosed: (() => void)[];
}

/** The key of a direct file. No path of a file looks like this. */
const directKey = (path: string): string => `${path}/direct`;

const descriptorsOf = ({ options }: PooledFile): number => (options.direct === true ? 2 : 1);

/** Idle files are closed above this share of the limit, so that an open seldom waits for a close. */
const KEPT_SHARE = 7 / 8;

export type Use = (error: DiskError | null, file: DiskFile) => void;

export class FilePool {
  readonly #disk: Disk;
  readonly #descriptors: DescriptorShare;
  /** Descriptors of the files that are open, or are being opened or closed. */
  #takenCount = 0;
  /** Descriptors that all of `#files` need. */
  #neededCount = 0;
  /** The files that wait for a descriptor, oldest first. */
  readonly #unopened = new Set<PooledFile>();
  /** The open files without a user, longest idle first. */
  readonly #idle = new Set<PooledFile>();
  readonly #files = new Map<string, PooledFile>();
  #closing = 0;
  #whenClosed: (() => void) | null = null;
  /** `closeAll` has finished. */
  #isClosed = false;

  constructor(disk: Disk, descriptors: number | DescriptorShare) {
    this.#disk = disk;
    this.#descriptors = typeof descriptors === 'number' ? fixedShare(descriptors) : descriptors;
    this.#descriptors.track(() => this.#takenCount);
  }

  /**
   * Opens `path`, which `create` may create, and keeps it open until `done(path)`. If the file is already
   * open, `use` is called at once.
   */
  use(path: string, create: boolean, use: Use): void {
    this.#use(path, path, { create: create ? 'if-missing' : 'never' }, use);
  }

  /** Like `use`, for direct writes, until `doneDirect`. The file must exist. */
  useDirect(path: string, use: Use): void {
    this.#use(directKey(path), path, { create: 'never', direct: true }, use);
  }

  #use(key: string, path: string, options: OpenOptions, use: Use): void {
    const known = this.#files.get(key);
    if (known !== undefined) {
      this.#idle.delete(known);
      known.users++;
      if (known.file !== null) use(null, known.file);
      else known.waiting.push(use);
      return;
    }
    // A late operation on a deleted log must not open a file that is never closed.
    if (this.#isClosed)
      return use(new DiskError('EOTHER', 'open', path, 'the store is closed'), undefined as never);
    const isForgotten = this.#whenClosed !== null;
    const pooled: PooledFile = {
      key,
      path,
      options,
      file: null,
      users: 1,
      waiting: [use],
      isForgotten,
      whenClosed: [],
    };
    this.#files.set(key, pooled);
    this.#neededCount += descriptorsOf(pooled);
    this.#unopened.add(pooled);
    this.#openWaiting();
    this.#evict();
  }

  #openWaiting(): void {
    for (const pooled of this.#unopened) {
      if (this.#takenCount + descriptorsOf(pooled) > this.#descriptors.limit()) return;
      this.#unopened.delete(pooled);
      this.#takenCount += descriptorsOf(pooled);
      this.#open(pooled);
    }
  }

  #open(pooled: PooledFile): void {
    this.#disk.open(pooled.path, pooled.options, (error, file) => {
      const waiting = pooled.waiting;
      pooled.waiting = [];
      if (error !== null) {
        this.#remove(pooled);
        this.#release(pooled);
        for (const each of waiting) each(error, file);
        for (const each of pooled.whenClosed) each();
        return this.#checkClosed();
      }
      pooled.file = file;
      for (const each of waiting) each(null, file);
    });
  }

  /** Ends one use. Must not be called after an error. */
  done(path: string): void {
    this.#done(path);
  }

  doneDirect(path: string): void {
    this.#done(directKey(path));
  }

  #done(key: string): void {
    const pooled = this.#files.get(key);
    assert(pooled !== undefined && pooled.users > 0);
    pooled.users--;
    if (pooled.users > 0) return;
    if (pooled.isForgotten) return this.#close(pooled);
    this.#idle.add(pooled);
    this.#evict();
  }

  closeIdle(): void {
    for (const pooled of this.#idle) this.#close(pooled);
  }

  /** Closes `path` as soon as it is unused, then calls `done`. */
  forget(path: string, done: () => void = () => {}): void {
    let left = 2;
    const closed = (): void => {
      left--;
      if (left === 0) done();
    };
    this.#forget(path, closed);
    this.#forget(directKey(path), closed);
  }

  #forget(key: string, done: () => void): void {
    const pooled = this.#files.get(key);
    if (pooled === undefined) return done();
    pooled.isForgotten = true;
    pooled.whenClosed.push(done);
    if (pooled.users === 0) this.#close(pooled);
  }

  /** Closes each file as soon as it is unused. */
  closeAll(done: () => void): void {
    this.#whenClosed = done;
    for (const pooled of [...this.#files.values()]) this.#forget(pooled.key, () => {});
    this.#checkClosed();
  }

  #checkClosed(): void {
    if (this.#closing > 0 || this.#files.size > 0 || this.#whenClosed === null) return;
    this.#isClosed = true;
    const whenClosed = this.#whenClosed;
    this.#whenClosed = null;
    whenClosed();
  }

  #evict(): void {
    while (this.#neededCount > KEPT_SHARE * this.#descriptors.limit() && this.#idle.size > 0) {
      const [oldest] = this.#idle;
      this.#close(oldest!);
    }
  }

  #remove(pooled: PooledFile): void {
    this.#files.delete(pooled.key);
    this.#idle.delete(pooled);
    this.#neededCount -= descriptorsOf(pooled);
  }

  #release(pooled: PooledFile): void {
    this.#takenCount -= descriptorsOf(pooled);
    this.#openWaiting();
    // The limit may have fallen since the last eviction.
    if (this.#unopened.size > 0) this.#evict();
  }

  #close(pooled: PooledFile): void {
    this.#remove(pooled);
    const file = pooled.file;
    if (file === null) return;
    this.#closing++;
    // All data that must be durable is synced already, so an error here does no harm.
    file.close(() => {
      this.#closing--;
      this.#release(pooled);
      for (const each of pooled.whenClosed) each();
      this.#checkClosed();
    });
  }
}
