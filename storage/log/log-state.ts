/**
 * Per-log state of other parts of the store. Each record is owned by the part named above it: only that part
 * writes it.
 */

import { type GrowingList, NOTHING } from '../../src/base/lists';
import type { TermId } from '../../src/base/term-ids';
import type { ListEncoder } from '../format/chunks';
import type { LeaderEpoch } from './leader-epochs';
import type { Segment, TimeRange } from './segment';
import type { TailEntry } from './tail-entry';

/** Belongs to the group commit. */
export interface JournalState {
  /** The log waits for the next journal write. */
  isQueued: boolean;
  /** A journal write or a manifest records the log, so its existence survives a crash. */
  isRecorded: boolean;
  /** The last journal write with a record of this log other than entries. */
  controlSequence: number;
}

/** Belongs to the bypass. */
export class BypassState {
  /** Entries that bypass the journal, ascending. They stay here until their segments are synced. */
  entries: GrowingList<TailEntry> = NOTHING;
  /** The last entry that bypassed the journal. */
  lastIndex = 0;
  isRunning = false;
  /** The journal write in flight completes once this entry is synced in its segment. */
  awaited: { readonly entry: TailEntry; readonly done: () => void } | null = null;

  /** Entries up to `index` bypass the journal. */
  claimed(index: number): void {
    this.lastIndex = index;
  }

  cut(index: number): void {
    this.lastIndex = Math.min(this.lastIndex, index - 1);
  }
}

/** Most logs never have an entry that bypasses the journal: they share this. */
export const NO_BYPASS: Readonly<BypassState> = new BypassState();

/** The state of a log's files, and a queue that allows one write to them at a time. */
export class LogFiles {
  hasDirectory = false;
  /** The entry of that directory in `logs` is known to be durable. */
  isDirectoryDurable = false;
  /** When a fetch last needed a data file, on the monotonic clock; -1 for never. */
  readMs = -1;
  /** Memory of journal writes that holds entries of the log until its files have them. */
  lazySizeBytes = 0;
  /** The lazy writer has the log in its queues. */
  isInLazyQueue = false;
  isInLargeQueue = false;
  /** Segments of the checked list that begin before this index are saved. A segment that changes lowers it. */
  unsavedFromIndex = 0;
  /** Belongs to lookups by timestamp. Its key is the list of segments, which is replaced whenever it changes. */
  timeLevels: WeakMap<readonly Segment[], readonly (readonly TimeRange[])[]> | null = null;
  #checkedSegments: readonly Segment[] = NOTHING;
  #isBusy = false;
  #waiting: readonly (() => void)[] = NOTHING;

  /** The segments whose files lack rows or a sync, ascending. */
  unsavedOf(segments: readonly Segment[]): Segment[] {
    if (segments !== this.#checkedSegments) this.unsavedFromIndex = 0;
    this.#checkedSegments = segments;
    const from = segments.findLastIndex(({ firstIndex }) => firstIndex < this.unsavedFromIndex) + 1;
    const unsaved = segments.slice(from).filter((segment) => segment.isUnsaved);
    this.unsavedFromIndex = (unsaved[0] ?? segments.at(-1))?.firstIndex ?? 0;
    return unsaved;
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  begin(): void {
    this.#isBusy = true;
  }

  /** Runs `next` when the writes before it have ended. */
  after(next: () => void): void {
    this.#waiting = this.#waiting.concat(next);
  }

  end(): void {
    this.#isBusy = false;
    // The next waiter may find nothing left to write.
    while (!this.#isBusy && this.#waiting.length > 0) {
      const [next, ...others] = this.#waiting;
      this.#waiting = others.length === 0 ? NOTHING : others;
      next!();
    }
  }

  /** Called when the log has failed: wakes all waiters so that they see the failure. */
  endAll(): void {
    do this.end();
    while (this.#waiting.length > 0);
  }
}

/** Per-log checkpoint state. Owned by the checkpoints; the log itself reports truncations. */
export class CheckpointState<Log> {
  /** The running snapshot, if it has not reached this log yet; otherwise null. */
  snapshot: { take(log: Log): void } | null = null;
  /** Index of the newest state in the manifest on disk, 0 for none. Entries above it must not be removed. */
  savedIndex = 0;
  /** The same for the manifest being built. */
  capturedIndex = 0;
  /** These remember the encoded epochs, term ids and segments of a long log. */
  epochEncoder: ListEncoder<LeaderEpoch> | null = null;
  termIdEncoder: ListEncoder<TermId> | null = null;
  segmentEncoder: ListEncoder<Segment> | null = null;

  /** A segment before the last one was replaced or may have changed. */
  segmentsChanged(): void {
    this.segmentEncoder = null;
  }

  /** The manifest on disk has a state at `index`. */
  restore(index: number): void {
    this.savedIndex = index;
  }

  /** The manifest being built has a state at `index`. */
  captured(index: number): void {
    this.capturedIndex = index;
  }

  /** The manifest that was being built is now on disk. */
  written(): void {
    this.savedIndex = Math.max(this.savedIndex, this.capturedIndex);
  }

  /** A truncation left no state above `stateIndex`. */
  cut(stateIndex: number): void {
    this.savedIndex = Math.min(this.savedIndex, stateIndex);
    this.capturedIndex = 0;
    this.segmentsChanged();
  }
}
