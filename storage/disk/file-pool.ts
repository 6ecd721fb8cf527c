/**
 * Keeps the files of thousands of logs within a number of descriptors. While all are in use, further files wait to be
 * opened, so a user must not keep one file while it waits for another.
 *
 * A file with unsynced writes is synced before it is closed. The system reports a failed write reliably only to a descriptor
 * that has stayed open, so a sync of the reopened file could succeed although the bytes are lost.
 */

import { assert } from '../../src/base/assert';
import { type DescriptorShare, fixedShare } from '../../src/base/descriptor-ledger';
import { type Disk, DiskError, type DiskFile, type OpenOptions } from './disk';
import type { DiskGate } from './gate';
import { TrackedFile } from './tracked-file';

interface PooledFile {
  readonly key: string;
  readonly path: string;
  readonly options: OpenOptions;
  file: DiskFile | null;
  users: number;
  waiting: Use[];
  /** Closed as soon as the last user is done. */
  isUnwanted: boolean;
  /** It is being deleted, so its unsynced writes do not matter. */
  isForgotten: boolean;
  /** The sync before its close is running. New users wait for the result. */
  isSyncing: boolean;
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
  readonly #gate: Pick<DiskGate, 'reconsider' | 'sync'>;
  readonly #onSyncFailed: () => void;
  readonly #descriptors: DescriptorShare;
  /** Descriptors of the files that are open, or are being opened or closed. */
  #takenCount = 0;
  /** Descriptors that all of `#files` need, except those that are about to be closed. */
  #neededCount = 0;
  /** The files that wait for a descriptor, oldest first. */
  readonly #unopened = new Set<PooledFile>();
  /** The open files without a user, longest idle first. */
  readonly #idle = new Set<PooledFile>();
  readonly #files = new Map<string, PooledFile>();
  /** By path: the files that may have lost writes. Every use fails until the file is forgotten. */
  readonly #failures = new Map<string, DiskError>();
  #syncingCount = 0;
  #closing = 0;
  #whenClosed: (() => void) | null = null;
  /** `closeAll` has finished. */
  #isClosed = false;

  /** @param onSyncFailed  The sync before a close has failed. The writer of that file gets the error with its next use. */
  constructor(
    disk: Disk,
    descriptors: number | DescriptorShare,
    gate: Pick<DiskGate, 'reconsider' | 'sync'>,
    onSyncFailed: () => void,
  ) {
    this.#disk = disk;
    this.#gate = gate;
    this.#onSyncFailed = onSyncFailed;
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
    const failure = this.#failures.size === 0 ? undefined : this.#failures.get(path);
    if (failure !== undefined) return use(failure, undefined as never);
    const known = this.#files.get(key);
    if (known !== undefined) {
      this.#idle.delete(known);
      known.users++;
      if (known.file !== null && !known.isSyncing) return use(null, known.file);
      known.waiting.push(use);
      if (known.isSyncing) this.#gate.reconsider();
      return;
    }
    // A late operation on a deleted log must not open a file that is never closed.
    if (this.#isClosed)
      return use(new DiskError('EOTHER', 'open', path, 'the store is closed'), undefined as never);
    const pooled: PooledFile = {
      key,
      path,
      options,
      file: null,
      users: 1,
      waiting: [use],
      isUnwanted: this.#whenClosed !== null,
      isForgotten: false,
      isSyncing: false,
      whenClosed: [],
    };
    this.#files.set(key, pooled);
    this.#neededCount += descriptorsOf(pooled);
    this.#unopened.add(pooled);
    this.#openWaiting();
    this.#evict();
    if (this.#unopened.size > 0 && this.#syncingCount > 0) this.#gate.reconsider();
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
      const opened = pooled.options.direct === true ? file : new TrackedFile(file);
      pooled.file = opened;
      for (const each of waiting) each(null, opened);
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
    if (pooled.isUnwanted) return this.#syncAndClose(pooled);
    this.#idle.add(pooled);
    this.#evict();
  }

  closeIdle(): void {
    for (const pooled of this.#idle) this.#syncAndClose(pooled);
  }

  /** Closes `path` as soon as it is unused. */
  close(path: string): void {
    this.#closeUnused(this.#files.get(path));
    this.#closeUnused(this.#files.get(directKey(path)));
  }

  /** Like `close`, for a file that is being deleted: it is not synced. Then calls `done`. */
  forget(path: string, done: () => void = () => {}): void {
    this.#failures.delete(path);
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
    this.#closeUnused(pooled);
  }

  #closeUnused(pooled: PooledFile | undefined): void {
    if (pooled === undefined) return;
    pooled.isUnwanted = true;
    if (pooled.users === 0 && !pooled.isSyncing) this.#syncAndClose(pooled);
  }

  /** Closes each file as soon as it is unused, without a sync: the journal keeps what no checkpoint has covered. */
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
      this.#syncAndClose(oldest!);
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

  #syncAndClose(pooled: PooledFile): void {
    const { file } = pooled;
    const sizeBytes = file instanceof TrackedFile ? file.unsyncedSizeBytes : 0;
    if (sizeBytes === 0 || pooled.isForgotten || this.#whenClosed !== null) return this.#close(pooled);
    this.#idle.delete(pooled);
    pooled.isSyncing = true;
    this.#syncingCount++;
    this.#neededCount -= descriptorsOf(pooled);
    const isUrgent = (): boolean => pooled.users > 0 || this.#unopened.size > 0;
    this.#gate.sync(file!.sync.bind(file), { sizeBytes, isUrgent }, (error) => this.#synced(pooled, error));
  }

  #synced(pooled: PooledFile, error: DiskError | null): void {
    pooled.isSyncing = false;
    this.#syncingCount--;
    this.#neededCount += descriptorsOf(pooled);
    const waiting = pooled.waiting.splice(0);
    if (error === null) {
      if (waiting.length === 0) this.#close(pooled);
      for (const each of waiting) each(null, pooled.file!);
      return this.#evict();
    }
    // With the code of the system, users would wait for space, or take the file for missing or damaged.
    const failure = new DiskError('EOTHER', 'sync', pooled.path, `${error.code} before the file was closed`);
    if (!pooled.isForgotten) this.#failures.set(pooled.path, failure);
    this.#close(pooled);
    for (const each of waiting) each(failure, undefined as never);
    if (!pooled.isForgotten) this.#onSyncFailed();
  }

  #close(pooled: PooledFile): void {
    this.#remove(pooled);
    const file = pooled.file;
    if (file === null) return;
    this.#closing++;
    // An error can concern only unsynced writes, and nothing relies on those any more.
    file.close(() => {
      this.#closing--;
      this.#release(pooled);
      for (const each of pooled.whenClosed) each();
      this.#checkClosed();
    });
  }
}
