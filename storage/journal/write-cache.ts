/**
 * Write caching: batches count as stored before they are synced. The data that a crash can lose stays within
 * the log's caps; beyond them, nothing more counts as stored until a sync has caught up. Producers are slowed
 * down before they reach the cap on bytes, so that they do not stop and start with every sync.
 */
import { isControl } from '../../protocol/batch';
import type { Log } from '../log/log';
import type { LazyMemory } from '../segments/lazy-memory';
import { EntryKind, type LogEntry, type LogStoreOptions } from '../types';

/** The part of the group commit that the write cache uses. */
export interface WriteCacheOwner {
  readonly failure: object | null;
  /** Queues `log` for the next journal write. */
  queue(log: Log): void;
  flush(): void;
  /** `log.storedIndex` has moved. */
  reportStored(log: Log): void;
}

/** A log's data after its durable index. */
interface AtRisk {
  sizeBytes: number;
  /** Bytes held back to share a journal write with later ones. They start at entry `waitingIndex`. */
  waitingSizeBytes: number;
  waitingIndex: number;
  /** Later entries count as stored only once this one is durable: it must not be lost, or its bytes are borrowed. */
  barrierIndex: number;
}

/** Fraction of a cap that may be held back while the rest is being written. */
const SHARE_WAITING = 0.5;
/**
 * This many entries or bytes of a log batch well enough, however large the caps are. Laying out the entries
 * blocks the event loop, and the disk is idle while bytes are held back.
 */
const WAITING_COUNT_MAX = 256;
const WAITING_SIZE_BYTES_MAX = 1 << 20;
/** Timer resolution. */
const TIMER_GRAIN_MS = 1;
/** The longest delay of an entry, as a fraction of the time by which the disk is behind. */
const SHARE_DELAYED = 1 / 8;

/**
 * How long after its append an entry counts as stored. The delay starts when half of the cap is used, and grows
 * until the producers match the disk. It is proportional to the disk's lag, so it fits slow and fast disks.
 */
const pacingDelayMs = (shareUsed: number, lagMs: number): number =>
  Math.max(0, 2 * shareUsed - 1) * lagMs * SHARE_DELAYED;

/** A coordinator never repeats an acknowledged marker, so without it the producer's next one would decide the transaction. */
const mayBeLost = ({ bytes, kind }: LogEntry): boolean => kind === EntryKind.batch && !isControl(bytes, 0);

export class WriteCache {
  readonly #timers: LogStoreOptions['timers'];
  readonly #memory: LazyMemory;
  readonly #owner: WriteCacheOwner;
  readonly #logs = new Map<Log, AtRisk>();
  /** Logs with entries that were appended since the last flush, or whose delay may have ended. */
  #uncounted: Log[] = [];
  #timer: { cancel(): void } | null = null;
  #timerMs = Number.POSITIVE_INFINITY;

  constructor(timers: LogStoreOptions['timers'], memory: LazyMemory, owner: WriteCacheOwner) {
    this.#timers = timers;
    this.#memory = memory;
    this.#owner = owner;
  }

  /** No log has entries that count as stored before they are synced. */
  get isEmpty(): boolean {
    return this.#logs.size === 0;
  }

  /**
   * Counts the entries appended to `log`. True if they may be held back; otherwise they go into the next
   * journal write.
   */
  mayWait(log: Log, entries: readonly LogEntry[], sizeBytes: number): boolean {
    if (entries.length === 0) return false;
    const caps = log.config.writeCaching ?? null;
    let atRisk = this.#logs.get(log);
    if (caps === null) {
      if (atRisk !== undefined) atRisk.barrierIndex = log.lastIndex;
      return false;
    }
    if (atRisk === undefined) {
      const barrierIndex = entries[0]!.index - 1;
      atRisk = { sizeBytes: 0, waitingSizeBytes: 0, waitingIndex: 0, barrierIndex };
      this.#logs.set(log, atRisk);
    }
    const nowMs = this.#timers.nowMs();
    for (const { index } of entries) log.tailAt(index)!.taken(nowMs);
    this.#uncounted.push(log);
    atRisk.sizeBytes += sizeBytes;
    if (!entries.every(mayBeLost)) {
      atRisk.barrierIndex = log.lastIndex;
      return false;
    }
    if (log.journal.isQueued) return false;
    if (atRisk.waitingSizeBytes === 0) atRisk.waitingIndex = entries[0]!.index;
    atRisk.waitingSizeBytes += sizeBytes;
    if (atRisk.waitingSizeBytes >= caps.sizeBytesMax * SHARE_WAITING) return false;
    const waitingCount = log.lastIndex - atRisk.waitingIndex + 1;
    if (waitingCount >= WAITING_COUNT_MAX || atRisk.waitingSizeBytes >= WAITING_SIZE_BYTES_MAX) return false;
    this.#arm(nowMs + caps.msMax * SHARE_WAITING);
    return true;
  }

  /**
   * Entries that were appended since the last flush count as stored from now on, as far as the caps allow it.
   */
  countAppended(): void {
    if (this.#uncounted.length === 0) return;
    for (const log of this.#uncounted.splice(0)) if (this.#count(log)) this.#owner.reportStored(log);
  }

  /** Called when all of `log` goes into the next journal write. */
  handedOver(log: Log): void {
    const atRisk = this.#logs.get(log);
    if (atRisk !== undefined) atRisk.waitingSizeBytes = 0;
  }

  /** Stops holding anything back, because a snapshot of memory is needed. */
  handOverAll(): void {
    for (const [log, { waitingSizeBytes }] of this.#logs) if (waitingSizeBytes > 0) this.#owner.queue(log);
  }

  /**
   * Called when the durable index of `log` has advanced from `fromIndex`. Returns whether more entries now
   * count as stored.
   */
  synced(log: Log, fromIndex: number): boolean {
    const atRisk = this.#logs.get(log);
    if (atRisk === undefined) return false;
    if (log.durableIndex === log.lastIndex) {
      this.#logs.delete(log);
      return false;
    }
    for (let index = fromIndex + 1; index <= log.durableIndex; index++) {
      atRisk.sizeBytes -= log.tailAt(index)!.length;
    }
    return this.#count(log);
  }

  /** Entries that were not durable yet left the log. */
  dropped(log: Log, sizeBytes: number): void {
    const atRisk = this.#logs.get(log);
    if (atRisk !== undefined) atRisk.sizeBytes -= sizeBytes;
  }

  forget(log: Log): void {
    this.#logs.delete(log);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** True when more of the log counts as stored than before. */
  #count(log: Log): boolean {
    const atRisk = this.#logs.get(log);
    const caps = log.config.writeCaching ?? null;
    if (atRisk === undefined || caps === null || this.#owner.failure !== null) return false;
    // A crash must not lose a vote, a truncation or the log itself once later entries count as stored.
    const isPlain =
      !log.hasChanges &&
      log.journal.isRecorded &&
      log.journal.controlSequence <= this.#memory.durableSequence;
    if (!isPlain || atRisk.barrierIndex > log.durableIndex || atRisk.sizeBytes > caps.sizeBytesMax)
      return false;
    const oldest = log.tailAt(log.durableIndex + 1);
    const nowMs = this.#timers.nowMs();
    if (oldest === undefined || nowMs - oldest.takenMs > caps.msMax) return false;
    const delayMs = pacingDelayMs(atRisk.sizeBytes / caps.sizeBytesMax, nowMs - oldest.takenMs);
    const { storedIndex } = log;
    for (let index = storedIndex + 1; index <= log.lastIndex; index++) {
      const dueMs = log.tailAt(index)!.takenMs + delayMs;
      if (dueMs >= nowMs + TIMER_GRAIN_MS) {
        this.#arm(dueMs);
        break;
      }
      log.countCached(index);
    }
    return log.storedIndex > storedIndex;
  }

  #arm(atMs: number): void {
    if (atMs >= this.#timerMs) return;
    this.#timer?.cancel();
    this.#timerMs = atMs;
    this.#timer = this.#timers.after(Math.max(0, atMs - this.#timers.nowMs()), () => this.#onTime());
  }

  #onTime(): void {
    this.#timer = null;
    this.#timerMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#timers.nowMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [log, { waitingSizeBytes, waitingIndex }] of this.#logs) {
      if (log.storedIndex < log.lastIndex) this.#uncounted.push(log);
      if (waitingSizeBytes === 0) continue;
      const waitMs = (log.config.writeCaching?.msMax ?? 0) * SHARE_WAITING;
      const dueMs = (log.tailAt(waitingIndex)?.takenMs ?? nowMs) + waitMs;
      if (dueMs < nowMs + TIMER_GRAIN_MS) this.#owner.queue(log);
      else nextMs = Math.min(nextMs, dueMs);
    }
    if (nextMs < Number.POSITIVE_INFINITY) this.#arm(nextMs);
    this.#owner.flush();
  }
}
