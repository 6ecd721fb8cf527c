/** Deletes the files of dropped segments, after the journal has durably recorded that they are dropped. */
import type { Disk } from '../disk/disk';
import type { FilePool } from '../disk/file-pool';
import type { Log } from '../log/log';
import type { Segment } from '../log/segment';
import type { RecycledFiles } from './recycled-files';

/** Files to delete at once. More would block the event loop and the threads that writes need. */
const AT_ONCE_MAX = 2;

interface Removal {
  readonly log: Log;
  readonly segment: Segment;
}

export class Removals {
  readonly #disk: Disk;
  readonly #files: FilePool;
  readonly #recycled: RecycledFiles;
  /** The journal does not record yet that they are dropped. */
  #waiting: Removal[] = [];
  /** The journal writes in flight record it. */
  #recorded: Removal[] = [];
  /** The record is durable: the files can be deleted. */
  readonly #due: Segment[] = [];
  #runningCount = 0;
  #isStopped = false;
  #whenStopped: (() => void) | null = null;

  constructor(disk: Disk, files: FilePool, recycled: RecycledFiles) {
    this.#disk = disk;
    this.#files = files;
    this.#recycled = recycled;
  }

  /** The next journal write must record dropped segments. */
  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  add(log: Log, segment: Segment): void {
    // Batches that bypass the journal create the files before the journal names the segment.
    const wasSubmitted = segment.isCreated || segment.submittedIndex >= segment.firstIndex;
    const hasFiles = wasSubmitted || (segment.isRecorded && !segment.isNew);
    if (hasFiles) this.#waiting.push({ log, segment });
  }

  /**
   * Called when a journal write has been formed. On a full disk it may lack the truncation or new start of a
   * log whose batches wait for space. Then the files must stay, because the log still needs them after a
   * crash.
   */
  formed(): void {
    if (this.#waiting.length === 0) return;
    for (const removal of this.#waiting.splice(0)) {
      const { log } = removal;
      if (log.isDeleted) this.#recorded.push(removal);
      // The journal records nothing more of a failed log, so its files stay.
      else if (log.failure === null)
        (log.journal.isQueued && log.hasChanges ? this.#waiting : this.#recorded).push(removal);
    }
  }

  /** Called when the journal writes in flight are durable. */
  stored(): void {
    if (this.#recorded.length === 0) return;
    for (const { log, segment } of this.#recorded.splice(0)) {
      // A late write to the segment would create its files again, so it must end first.
      if (log.files.isBusy && !segment.isCreated) log.files.after(() => this.#add(segment));
      else this.#add(segment);
    }
  }

  /** Deletes all remaining files at once, then calls `done`. */
  stop(done: () => void): void {
    this.#isStopped = true;
    this.#whenStopped = done;
    this.#begin();
  }

  #add(segment: Segment): void {
    if (this.#isStopped) return;
    this.#due.push(segment);
    this.#begin();
  }

  #begin(): void {
    const countMax = this.#isStopped ? Number.POSITIVE_INFINITY : AT_ONCE_MAX;
    while (this.#runningCount < countMax && this.#due.length > 0) {
      this.#runningCount++;
      this.#remove(this.#due.pop()!, () => {
        this.#runningCount--;
        this.#begin();
      });
    }
    if (this.#runningCount > 0) return;
    const whenStopped = this.#whenStopped;
    this.#whenStopped = null;
    whenStopped?.();
  }

  /** If this fails, a later start removes the file as an orphan. */
  #remove(segment: Segment, done: () => void): void {
    this.#recycled.remove(segment, () => {
      this.#files.forget(segment.rowsPath);
      this.#disk.remove(segment.rowsPath, done);
    });
  }
}
