/** Limits the number of open files, so that thousands of logs do not use up the descriptors. */
import { assert } from '../../src/base/assert';
import { type Disk, DiskError, type DiskFile, type OpenOptions } from './disk';

interface PooledFile {
  readonly key: string;
  file: DiskFile | null;
  users: number;
  waiting: Use[];
  /** Closed as soon as the last user is done. */
  isForgotten: boolean;
  whenClosed: (() => void)[];
}

/** The key of a direct file. No path of a file looks like this. */
const directKey = (path: string): string => `${path}/direct`;

export type Use = (error: DiskError | null, file: DiskFile) => void;

export class FilePool {
  readonly #disk: Disk;
  readonly #openCountMax: number;
  /** In order of last use, the oldest first. */
  readonly #files = new Map<string, PooledFile>();
  #closing = 0;
  #whenClosed: (() => void) | null = null;
  /** `closeAll` has finished. */
  #isClosed = false;

  constructor(disk: Disk, openCountMax: number) {
    this.#disk = disk;
    this.#openCountMax = openCountMax;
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
      this.#files.delete(key);
      this.#files.set(key, known);
      known.users++;
      if (known.file !== null) use(null, known.file);
      else known.waiting.push(use);
      return;
    }
    // A late operation on a deleted log must not open a file that is never closed.
    if (this.#isClosed)
      return use(new DiskError('EOTHER', 'open', path, 'the store is closed'), undefined as never);
    const isForgotten = this.#whenClosed !== null;
    const pooled: PooledFile = { key, file: null, users: 1, waiting: [use], isForgotten, whenClosed: [] };
    this.#files.set(key, pooled);
    this.#disk.open(path, options, (error, file) => {
      const waiting = pooled.waiting;
      pooled.waiting = [];
      if (error !== null) {
        if (this.#files.get(key) === pooled) this.#files.delete(key);
        for (const each of waiting) each(error, file);
        for (const each of pooled.whenClosed) each();
        return this.#checkClosed();
      }
      pooled.file = file;
      for (const each of waiting) each(null, file);
    });
    this.#evict();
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
    if (pooled.isForgotten) this.#close(pooled);
    else if (this.#files.size > this.#openCountMax) this.#evict();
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
    if (this.#files.size <= this.#openCountMax) return;
    for (const pooled of this.#files.values()) {
      if (pooled.users > 0 || pooled.file === null) continue;
      this.#close(pooled);
      if (this.#files.size <= this.#openCountMax) return;
    }
  }

  #close(pooled: PooledFile): void {
    this.#files.delete(pooled.key);
    const file = pooled.file;
    if (file === null) return;
    this.#closing++;
    // All data that must be durable is synced already, so an error here does no harm.
    file.close(() => {
      this.#closing--;
      for (const each of pooled.whenClosed) each();
      this.#checkClosed();
    });
  }
}
