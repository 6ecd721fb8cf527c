/**
 * Decides which log is next to be written from memory to its segments. Normally it is one log at a time that
 * has much to write. When memory gets short, it is the oldest ones, a few at a time. A checkpoint writes and
 * syncs all logs. The gate decides when their operations reach the disk.
 */

import { withoutRecursion } from '../../src/base/without-recursion';
import type { DiskGate } from '../disk/gate';
import type { Log } from '../log/log';
import type { Segment } from '../log/segment';
import type { LazyMemory } from './lazy-memory';
import { PIECE_BUFFERS_MAX, type SegmentWriter } from './segment-writer';

const PIECE_SIZE_BYTES_MIN = 1 << 20;
/** Number of logs that keep the gate supplied. A checkpoint writes this many at once, and as many may be written beside it. */
const AT_ONCE_MAX = 4;
/** The same while the journal waits for memory. */
const URGENT_AT_ONCE_MAX = 32;
/** A log takes up to ten operations, one in each turn of the event loop, and only some of them pass the gate. */
const LOGS_PER_EXTRA_WRITE = 2;
/** No extra log starts while this many entries are being written. Each takes CPU time, which makes the turns longer still. */
const WRITING_ENTRIES_MAX = 8192;
const BACKLOG_SLOTS_MAX = 256;
/**
 * Unsynced bytes that cause a sync. A sync of 4 MiB delays journal writes by 6 to 9 ms; each takes CPU time.
 */
const UNSYNCED_SIZE_BYTES_MAX = 1 << 20;

interface LogSync {
  readonly logCount: number;
  /** The logs that are not started yet. */
  readonly logs: Log[];
  readonly active: Set<Log>;
  readonly done: () => void;
}

export class LazyWriter {
  readonly #writer: SegmentWriter;
  readonly #memory: LazyMemory;
  readonly #written: () => void;
  readonly #gate: DiskGate;
  /** Logs with entries in memory, in the order of their first such entry. */
  #queue: Log[] = [];
  #queueHead = 0;
  /** Number of deleted logs in the queue. */
  #deletedCount = 0;
  readonly #large: Log[] = [];
  #logSync: LogSync | null = null;
  /**
   * The logs that are being written. Outside a checkpoint these are several only if each has little to write.
   */
  readonly #active = new Set<Log>();
  /** For the active logs that still write entries: how many at a time, and the sum. */
  readonly #entryCounts = new Map<Log, number>();
  #entryCount = 0;
  #isStopped = false;
  #whenStopped: (() => void) | null = null;

  /** @param written  Called after a write, which has freed memory. */
  constructor(writer: SegmentWriter, memory: LazyMemory, gate: DiskGate, written: () => void) {
    this.#gate = gate;
    this.#writer = writer;
    this.#memory = memory;
    this.#written = written;
  }

  /** Called when the log has new entries that are in the journal and not in its segments. */
  add(log: Log): void {
    if (!log.files.isInLazyQueue) {
      log.files.isInLazyQueue = true;
      this.#queue.push(log);
    }
    if (log.files.lazySizeBytes >= PIECE_SIZE_BYTES_MIN && !log.files.isInLargeQueue) {
      log.files.isInLargeQueue = true;
      this.#large.push(log);
    }
  }

  /** Called when the log was deleted. The queue moves only under memory pressure and would keep the log. */
  forget(log: Log): void {
    if (!log.files.isInLazyQueue) return;
    this.#deletedCount++;
    this.#shorten();
  }

  /** Copies the queue without its unused places when these are more than half of it. */
  #shorten(): void {
    const unneeded = this.#queueHead + this.#deletedCount;
    if (unneeded <= 64 || unneeded * 2 <= this.#queue.length) return;
    this.#queue = this.#queue.slice(this.#queueHead).filter((log) => !log.isDeleted);
    this.#queueHead = this.#deletedCount = 0;
  }

  /**
   * Writes all durable entries of `logs` to the segments, with their rows, and syncs them. `done` is not
   * called if one of them fails.
   */
  sync(logs: readonly Log[], done: () => void): void {
    this.#logSync = { logCount: logs.length, logs: [...logs], active: new Set(), done };
    this.kick();
  }

  /** The share of its logs that the running `sync` has not finished. */
  get unsyncedShare(): number {
    if (this.#logSync === null) return 0;
    const { active, logCount, logs } = this.#logSync;
    return (logs.length + active.size) / Math.max(1, logCount);
  }

  abandonSync(): void {
    this.#logSync = null;
  }

  /** Calls `done` when the writes in flight have ended. The journal still has all other entries. */
  stop(done: () => void): void {
    this.#logSync = null;
    this.#isStopped = true;
    this.#whenStopped = done;
    this.kick();
  }

  kick(): void {
    const isRequested = this.#logSync !== null || this.#isStopped || this.#large.length > 0;
    if (isRequested || this.#memory.isPressed) this.#begin();
  }

  /** Starts the next log, if possible. Thousands of logs may have nothing left to write and end at once. */
  readonly #begin = withoutRecursion(() => {
    if (this.#isStopped) {
      if (this.#active.size > 0) return;
      const whenStopped = this.#whenStopped;
      this.#whenStopped = null;
      whenStopped?.();
      return;
    }
    const logSync = this.#logSync;
    const toSync = logSync === null ? null : this.#nextToSync(logSync);
    const log = toSync ?? this.#next();
    if (log === null) return;
    this.#active.add(log);
    if (toSync !== null) logSync!.active.add(log);
    const process = (): void => this.#process(log, toSync === null ? null : logSync);
    // The log may be busy with batches that bypass the journal. Then it is next.
    if (log.files.isBusy) log.files.after(process);
    else process();
    this.kick();
  });

  /** How many more logs may be written at once. */
  get #extraCount(): number {
    if (this.#entryCount >= WRITING_ENTRIES_MAX) return 0;
    return LOGS_PER_EXTRA_WRITE * this.#gate.extraWriteCount;
  }

  #nextToSync(logSync: LogSync): Log | null {
    const { logs, active } = logSync;
    if (active.size >= AT_ONCE_MAX + this.#extraCount) return null;
    for (let at = logs.length - 1; at >= 0; at--) {
      const log = logs[at]!;
      if (this.#active.has(log)) continue;
      logs[at] = logs[logs.length - 1]!;
      logs.pop();
      return log;
    }
    if (logs.length > 0 || active.size > 0) return null;
    this.#logSync = null;
    logSync.done();
    return null;
  }

  #next(): Log | null {
    const { isPressed } = this.#memory;
    const otherCount = this.#active.size - (this.#logSync?.active.size ?? 0);
    // Under pressure other logs must be written too, or appends would wait for the end of the sync.
    if (this.#logSync !== null && !isPressed) return null;
    if (otherCount > this.#extraCount && this.#large.length > 0) return null;
    for (let large = this.#large.shift(); large !== undefined; large = this.#large.shift()) {
      large.files.isInLargeQueue = false;
      if (isWritable(large) && !this.#active.has(large)) return large;
    }
    const countMax = this.#memory.isFull ? URGENT_AT_ONCE_MAX : AT_ONCE_MAX;
    if (!isPressed || otherCount >= countMax + this.#extraCount) return null;
    while (this.#queueHead < this.#queue.length) {
      const log = this.#queue[this.#queueHead]!;
      // It is being written, and `#finish` will call this again.
      if (this.#active.has(log)) return null;
      this.#queueHead++;
      log.files.isInLazyQueue = false;
      if (log.isDeleted) this.#deletedCount--;
      this.#shorten();
      if (isWritable(log)) return log;
    }
    return null;
  }

  /** @param logSync  The sync that this log is written for, or null. */
  #process(log: Log, logSync: LogSync | null): void {
    if (log.failure !== null || log.isDeleted || this.#isStopped) return this.#finish(log, false);
    const isForSync = logSync !== null && this.#logSync === logSync;
    log.files.begin();
    const entryCount = Math.min(log.tail.length - log.tailHead, PIECE_BUFFERS_MAX);
    this.#entryCounts.set(log, entryCount);
    this.#entryCount += entryCount;
    this.#writer.write(log, this.#memory.durableSequence, () => {
      this.#uncountEntries(log);
      this.#written();
      const segments = log.files.unsavedOf(log.segments).filter((each) => isForSync || isDue(each));
      this.#finishSegments(log, segments, isForSync, () => this.#finish(log, true));
    });
  }

  #uncountEntries(log: Log): void {
    this.#entryCount -= this.#entryCounts.get(log) ?? 0;
    this.#entryCounts.delete(log);
  }

  /**
   * Writes rows and syncs segments. A checkpoint syncs both files of each. Other syncs only keep that one short, and
   * each delays journal writes, so they are limited to data files with enough new bytes.
   */
  #finishSegments(log: Log, segments: Segment[], isForSync: boolean, done: () => void): void {
    const segment = segments.pop();
    if (segment === undefined) return done();
    const next = (): void => this.#finishSegments(log, segments, isForSync, done);
    if (!isForSync && segment.backlogSlots < BACKLOG_SLOTS_MAX)
      return this.#writer.syncData(log, segment, next);
    this.#writer.writeRows(log, segment, () => {
      if (isForSync) return this.#writer.sync(log, segment, next);
      if (segment.unsyncedSizeBytes < UNSYNCED_SIZE_BYTES_MAX) return next();
      this.#writer.syncData(log, segment, next);
    });
  }

  #finish(log: Log, wasWriting: boolean): void {
    this.#active.delete(log);
    this.#logSync?.active.delete(log);
    if (wasWriting) log.files.end();
    this.kick();
  }

  /** Gives up on this log and continues with the others. */
  abandon(log: Log): void {
    this.#uncountEntries(log);
    this.#logSync?.active.delete(log);
    if (this.#active.delete(log)) this.kick();
  }
}

const isWritable = (log: Log): boolean =>
  log.failure === null && !log.isDeleted && log.files.lazySizeBytes > 0;

const isDue = (segment: Segment): boolean =>
  segment.unsyncedSizeBytes >= UNSYNCED_SIZE_BYTES_MAX || segment.backlogSlots >= BACKLOG_SLOTS_MAX;
