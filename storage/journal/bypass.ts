/**
 * Large batches bypass the journal: they are written straight to their segment as soon as they are appended,
 * and the journal holds only their rows. A journal write with such a row is complete once the batch is synced
 * in its segment. Earlier entries that are not in a file yet are written to the segment first.
 */
import { added, NOTHING } from '../../src/base/lists';
import type { DiskGate } from '../disk/gate';
import type { Log } from '../log/log';
import type { Segment } from '../log/segment';
import type { TailEntry } from '../log/tail-entry';
import type { SegmentWriter } from '../segments/segment-writer';
import { EntryKind } from '../types';

export interface BypassOptions {
  /** A log's entries bypass the journal when this many of its bytes are waiting for a journal write. */
  readonly bypassSizeBytesMin: number;
  /** They also bypass it when one of them is larger than this, because it would not fit in a journal write. */
  readonly inlineSizeBytesMax: number;
}

/**
 * A log with write caching syncs its backlog in this many steps. Its producers wait while the backlog is at its cap, so
 * with one step they would stop until all of it is written. More steps lower the throughput.
 */
const BACKLOG_STEPS = 4;
/** The smallest step, as a multiple of `bypassSizeBytesMin`. */
const STEP_FACTOR_MIN = 8;

export class Bypass {
  /** Appends below this size never bypass the journal. */
  readonly sizeBytesMin: number;
  readonly #writer: SegmentWriter;
  readonly #gate: DiskGate;
  readonly #options: BypassOptions;
  readonly #synced: (log: Log) => void;
  #runningCount = 0;

  /**
   * @param synced  Called when entries of the log are synced, perhaps before a journal write has their rows.
   */
  constructor(writer: SegmentWriter, gate: DiskGate, options: BypassOptions, synced: (log: Log) => void) {
    this.#writer = writer;
    this.#gate = gate;
    this.#options = options;
    this.#synced = synced;
    this.sizeBytesMin = Math.min(options.bypassSizeBytesMin, options.inlineSizeBytesMax);
  }

  /** Whether a write is in flight. */
  get isBusy(): boolean {
    return this.#runningCount > 0;
  }

  /** Starts writing the entries appended to `log` since the last call, if they are large enough. */
  claim(log: Log): void {
    if (unclaimedSizeBytes(log) < this.sizeBytesMin) return;
    const from = unclaimedIndex(log);
    if (log.failure !== null || !this.#isLarge(log, from)) return;
    const state = log.ownBypass();
    for (let index = from; index <= log.lastIndex; index++) {
      const entry = log.tailAt(index)!;
      entry.bypass();
      entry.segment.submit(index);
      state.entries = added(state.entries, entry);
    }
    state.claimed(log.lastIndex);
    this.#schedule(log);
  }

  /**
   * Calls `done` when `entry` is synced in its segment, never after a failure. One call at a time for a log.
   */
  whenSynced(log: Log, entry: TailEntry, done: () => void): void {
    if (entry.isSynced) return done();
    log.ownBypass().awaited = { entry, done };
    if (log.isBackground) this.#gate.reconsider();
  }

  /** Stops all writes of the log. Returns whether the journal write in flight was waiting for them. */
  abandon(log: Log): boolean {
    const state = log.ownBypass();
    const { awaited } = state;
    if (state.isRunning) this.#runningCount--;
    state.isRunning = false;
    state.entries = NOTHING;
    state.awaited = null;
    return awaited !== null;
  }

  /** Last entry of `log` that a journal write can include, and wait only for the next sync of a segment. */
  nextSyncedIndex(log: Log): number {
    const last = this.#nextStep(log).at(-1);
    const isPartial = last !== undefined && last !== log.bypass.entries.at(-1) && !last.isDropped;
    return isPartial && last.index > log.formedIndex ? last.index : log.lastIndex;
  }

  #nextStep(log: Log): TailEntry[] {
    const entries = log.bypass.entries.filter(isWanted);
    // A background log takes the smallest steps, so that its leader sees progress while the writes yield.
    const capBytes = log.isBackground
      ? 0
      : (log.config.writeCaching?.sizeBytesMax ?? Number.POSITIVE_INFINITY);
    let leftBytes = Math.max(capBytes / BACKLOG_STEPS, STEP_FACTOR_MIN * this.sizeBytesMin);
    let count = 0;
    while (count < entries.length && leftBytes > 0) leftBytes -= entries[count++]!.length;
    entries.length = count;
    return entries;
  }

  #isLarge(log: Log, from: number): boolean {
    let sizeBytes = 0;
    for (let index = from; index <= log.lastIndex; index++) {
      const entry = log.tailAt(index)!;
      if (entry.kind !== EntryKind.batch) continue;
      sizeBytes += entry.length;
      if (entry.length > this.#options.inlineSizeBytesMax) return true;
    }
    return sizeBytes >= this.#options.bypassSizeBytesMin;
  }

  #schedule(log: Log): void {
    const state = log.ownBypass();
    if (state.isRunning) return;
    state.isRunning = true;
    this.#runningCount++;
    const run = (): void => this.#run(log);
    if (!log.files.isBusy) return run();
    log.files.after(run);
    this.#gate.reconsider();
  }

  #run(log: Log): void {
    // The log has failed, and `abandon` has done the rest.
    if (!log.bypass.isRunning) return;
    const entries = this.#nextStep(log);
    if (entries.length === 0) return this.#ran(log);
    log.files.begin();
    const batches = entries.filter((entry) => entry.isBypassed);
    // Entries appended between two claims went into journal writes.
    const all = [...this.#writer.unwrittenBefore(log, entries[entries.length - 1]!.index), ...batches];
    all.sort((left, right) => left.index - right.index);
    const segments = new Set([...all, ...entries].map((entry) => entry.segment));
    this.#writer.writeEntries(log, all, () => {
      this.#sync(log, [...segments], () => {
        // Entries of other kinds have no bytes there.
        for (const entry of entries) entry.synced();
        this.#ran(log);
        log.files.end();
      });
    });
  }

  /** Makes the written data durable. A segment without batches needs its files too, for its rows. */
  #sync(log: Log, segments: Segment[], done: () => void): void {
    const segment = segments.pop();
    if (segment === undefined) return done();
    const next = (): void => this.#sync(log, segments, done);
    this.#writer.createDurably(log, segment, () => this.#writer.syncData(log, segment, next));
  }

  #ran(log: Log): void {
    const state = log.ownBypass();
    state.isRunning = false;
    this.#runningCount--;
    state.entries = state.entries.filter(isWanted);
    const { awaited } = state;
    if (awaited?.entry.isSynced === true) {
      state.awaited = null;
      awaited.done();
    }
    if (state.entries.length > 0 && !state.isRunning) this.#schedule(log);
    this.#synced(log);
  }
}

/** A truncated entry must still be written if a journal write refers to it. */
const isWanted = (entry: TailEntry): boolean => !entry.isSynced && !(entry.isDropped && entry.sequence === 0);

/** First entry that is neither in a journal write nor claimed by the bypass. */
const unclaimedIndex = (log: Log): number => Math.max(log.formedIndex, log.bypass.lastIndex) + 1;

/** Total size of the batches from that entry on. */
export function unclaimedSizeBytes(log: Log): number {
  const first = log.tailAt(unclaimedIndex(log));
  if (first === undefined) return 0;
  let sizeBytes = -first.position;
  for (let at = log.segments.length - 1; at >= 0; at--) {
    const segment = log.segments[at]!;
    sizeBytes += segment.sizeBytes;
    if (segment === first.segment) break;
  }
  return sizeBytes;
}

/** Last entry of `log` that a journal write can include without waiting for a segment. */
export function readyIndex(log: Log): number {
  for (const entry of log.bypass.entries) {
    if (entry.index > log.formedIndex && isWanted(entry) && !entry.isDropped) return entry.index - 1;
  }
  return log.lastIndex;
}
