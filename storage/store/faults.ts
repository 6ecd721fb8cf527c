/** Handles a failed write or fsync of segment files: that log rejects all appends, and the others continue. */
import type { DiskError } from '../disk/disk';
import type { GroupCommit } from '../journal/group-commit';
import type { Journal } from '../journal/journal';
import type { Log } from '../log/log';
import type { LazyWriter } from '../segments/lazy-writer';
import type { WriteFaults } from '../segments/segment-writer';
import type { LogStoreOptions } from '../types';
import type { Checkpointer } from './checkpoint';

export interface FaultsParts {
  readonly checkpointer: Checkpointer;
  readonly commit: GroupCommit;
  readonly journal: Journal;
  readonly lazyWriter: LazyWriter;
}

export class Faults implements Omit<WriteFaults, 'damaged'> {
  readonly #parts: FaultsParts;
  readonly #options: LogStoreOptions;
  readonly #liveLogs: () => readonly Log[];

  constructor(parts: FaultsParts, options: LogStoreOptions, liveLogs: () => readonly Log[]) {
    this.#parts = parts;
    this.#options = options;
    this.#liveLogs = liveLogs;
  }

  logFailed(log: Log, error: DiskError): void {
    const isFirst = log.failure === null;
    log.fail(error);
    this.#parts.checkpointer.abort();
    this.#parts.commit.logFailed(log);
    if (isFirst) this.#options.onStorageFailed(log, error);
    this.#endWriting(log);
    this.#failIfStuck();
  }

  droppedFailed(log: Log, error: DiskError, done: () => void): void {
    if (!log.isAwaited) return done();
    log.fail(error);
    this.#endWriting(log);
  }

  /** Called when the journal has no file for the next write. Returns whether a running checkpoint will free one. */
  isRoomComing(): boolean {
    this.#failIfStuck();
    // A snapshot is taken when a write is formed: a write that waits for a file cannot wait for the next
    // snapshot too.
    return this.#parts.commit.failure !== null || this.#parts.checkpointer.isEnding;
  }

  /** A failed write never completes, so resume whatever started it or is waiting for it. */
  #endWriting(log: Log): void {
    this.#parts.commit.abandon(log);
    log.files.endAll();
    this.#parts.lazyWriter.abandon(log);
  }

  /** A failed log prevents checkpoints, and without them a full journal is never freed. Then the store fails. */
  #failIfStuck(): void {
    const failed = this.#liveLogs().find((log) => log.failure !== null);
    if (failed !== undefined && this.#parts.journal.isStuck) this.#parts.commit.fail(failed.failure!);
  }
}
