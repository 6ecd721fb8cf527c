/** Derives from the durations of one kind of operation how many of them may be in flight, and how long to rest after each. */
import type { JournalLoad } from './gate-journal';

/** Cloud volumes count up to this size as one operation. */
export const PIECE_SIZE_BYTES = 256 << 10;

/** The operations that a lane usually has in flight. This leaves a thread for the journal, even in an embedded broker with Node's default of four. */
export const WIDTH = 3;

/** `DiskClock` may show this much for an operation that was complete by the next turn of the event loop. */
export const PROMPT_MS = 2.5;
/** The disk is slow if pieces take this much longer than that on average. Syncs take a few milliseconds on a busy local disk too. */
const SLOW_MS = { reads: 0.75, writes: 3 } as const;
/** With these, it takes at least two outliers to make a disk count as slow. */
const SAMPLE_FACTOR_MAX = 7;
const PIECE_WEIGHT = 1 / 16;
const WEIGHT_MAX = 1 / 8;
/** Paced operations are fast, so a disk counts as slow for this long after the last sign of it. */
const SLOW_FOR_MS = 15_000;

/** A sync writes the data, and then the file system's journal and its commit block. */
const SYNC_ROUND_TRIPS = 3;
/** An operation has queued in the volume if it took this much longer than its round trips. */
const LATE_FACTOR = 1.25;
const LATE_MS = 1;
/** An operation counts for at most this time or that limit, so that a stall does not prolong its rest. */
const COUNTED_MS_MAX = 10;
/** Read-ahead hides the time of a read, so each piece counts for at least this many round trips, up to a limit. */
const PIECE_ROUND_TRIPS = 1.5;
const PIECE_MS_MAX = 5;
/** The rest is a multiple of that time. It starts high, rises quickly and falls slowly, so that the volume seldom has a queue. */
const REST_FACTOR_MAX = 5;
const REST_FACTOR_STEP = 1.5;
const REST_FACTOR_DECAY = 1 - 1 / 256;
/** The system's count of fetched bytes includes all other reads of the process, so it does not limit a rest. */
const REST_MS_MAX = 250;
/** Rests leave time for this multiple of the bytes that clients write, so that a consumer or a replica can catch up. */
const CATCH_UP_FACTOR = 2;

/** If callbacks wait this long for the event loop, the threads are idle for most of a turn. */
const LAG_MS = 4;
const EXTRA_COUNT_MAX = 64;
const EXTRA_COUNT_DECAY = 0.75;
const EXTRA_FOR_MS = 2_000;
/** On a slow disk the extra operations must fit into one turn, and into this time. Many syncs are fast only because they have nothing to write. */
const EXTRA_MS_MAX = 50;

export interface Completion {
  /** The reads of a group, or 1. */
  readonly count: number;
  /** The bytes that it moved to or from the volume, or null if the page cache served it. */
  readonly sizeBytes: number | null;
  /** The time in the disk, and the time that the callback then waited for the event loop. */
  readonly diskMs: number;
  readonly lagMs: number;
  /** The operations that were in flight once it had begun. */
  readonly inFlightCount: number;
}

export class Pace {
  readonly #journal: JournalLoad;
  readonly #isReading: boolean;
  readonly #slowMs: number;
  #completedMs = 0;
  #meanMs = 0;
  #slowUntilMs = 0;
  #restFactor = REST_FACTOR_MAX;
  #extraCount = 0;
  #extraUntilMs = 0;
  #lagMs = 0;
  /** The disk's time for each of the operations that were not prompt. */
  #costMs = 0;

  constructor(journal: JournalLoad, kind: 'reads' | 'writes') {
    this.#journal = journal;
    this.#isReading = kind === 'reads';
    this.#slowMs = SLOW_MS[kind];
  }

  isSlow(nowMs: number): boolean {
    return nowMs < this.#slowUntilMs;
  }

  /** Further operations that may be in flight. They double while the disk completes all of them within one long turn. */
  extraCount(nowMs: number): number {
    if (nowMs >= this.#extraUntilMs) return 0;
    const countMax = this.isSlow(nowMs)
      ? Math.min(this.#lagMs, EXTRA_MS_MAX) / this.#costMs
      : EXTRA_COUNT_MAX;
    return Math.floor(Math.min(this.#extraCount, countMax));
  }

  /** Returns how long to rest if clients need the disk. */
  completed(completion: Completion, nowMs: number): number {
    const { count, diskMs, inFlightCount, sizeBytes } = completion;
    this.#followTurns(completion, nowMs);
    if (sizeBytes === null) return 0;
    const pieceCount = Math.max(count, sizeBytes / PIECE_SIZE_BYTES);
    // Extra operations wait for each other on any disk.
    const usualMs = diskMs / Math.max(1, inFlightCount / WIDTH);
    const sampleMs = Math.min(
      Math.max(0, usualMs - PROMPT_MS) / pieceCount,
      SAMPLE_FACTOR_MAX * this.#slowMs,
    );
    this.#meanMs += (sampleMs - this.#meanMs) * Math.min(pieceCount * PIECE_WEIGHT, WEIGHT_MAX);
    if (this.#meanMs > this.#slowMs) this.#slowUntilMs = nowMs + SLOW_FOR_MS;
    return Math.min(this.#restMs(diskMs, sizeBytes, nowMs), REST_MS_MAX);
  }

  #followTurns({ diskMs, inFlightCount, lagMs }: Completion, nowMs: number): void {
    if (diskMs > PROMPT_MS)
      this.#costMs += ((diskMs / inFlightCount - this.#costMs) * WEIGHT_MAX) / inFlightCount;
    // The sync of a directory takes three turns, which neither raises nor lowers the count.
    if (lagMs < LAG_MS || diskMs > 3 * PROMPT_MS) this.#extraCount *= EXTRA_COUNT_DECAY;
    else if (diskMs <= PROMPT_MS) {
      this.#extraCount = Math.min(Math.max(this.extraCount(nowMs), 2 * inFlightCount), EXTRA_COUNT_MAX);
      this.#lagMs = lagMs;
      this.#extraUntilMs = nowMs + EXTRA_FOR_MS;
    }
  }

  #restMs(diskMs: number, sizeBytes: number, nowMs: number): number {
    const { bytesPerMs, isHeld, lateAtMs, roundTripMs } = this.#journal;
    const floorMs = this.#isReading ? roundTripMs : SYNC_ROUND_TRIPS * roundTripMs;
    const lateMs = Math.max(PROMPT_MS, floorMs * LATE_FACTOR + LATE_MS);
    if (diskMs <= lateMs && lateAtMs <= this.#completedMs) this.#restFactor *= REST_FACTOR_DECAY;
    else this.#restFactor = Math.min(this.#restFactor + REST_FACTOR_STEP, REST_FACTOR_MAX);
    this.#completedMs = nowMs;
    // Clients wait for bulk writes, which need most of the volume's time.
    if (isHeld && this.#isReading) return REST_FACTOR_MAX * diskMs;
    const pieceMs = this.#isReading ? Math.min(PIECE_ROUND_TRIPS * roundTripMs, PIECE_MS_MAX) : 0;
    const countedMs = Math.max(
      Math.min(diskMs, Math.max(lateMs, COUNTED_MS_MAX)),
      (sizeBytes / PIECE_SIZE_BYTES) * pieceMs,
    );
    const spareMs = Math.max(sizeBytes, PIECE_SIZE_BYTES) / (CATCH_UP_FACTOR * bytesPerMs) - diskMs;
    return Math.max(0, Math.min(this.#restFactor * countedMs, spareMs));
  }
}
