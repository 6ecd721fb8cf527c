/**
 * Reads ahead for a lagging consumer while its last response is being sent. Otherwise the file, the socket
 * and the client would take turns, and a fetch of many partitions would wait for one read after another.
 *
 * The bytes cannot become stale: a position in a data file is never written twice with different bytes.
 */
import type { Segment } from '../log/segment';
import type { LogStoreOptions } from '../types';
import { bufferSizeBytesFor, type ReadBuffers } from './read-buffers';

/** Unclaimed bytes are dropped after this time, or at most twice as long. */
const KEPT_MS = 2_000;
/** Other reads queue behind those that are running. */
export const RUNNING_COUNT_MAX = 64;
/** Limits the search for a read. */
const SEGMENT_COUNT_MAX = 64;
/** A smaller read costs more than its bytes, so a consumer that takes little at a time gets several fetches from one. */
const AHEAD_SIZE_BYTES_MIN = 131_072;

export interface AheadBytes {
  /** From `ReadBuffers`; the reader that takes the bytes gives it back. */
  readonly buffer: Buffer;
  /** A part of `buffer`. */
  readonly bytes: Buffer;
  /** They were read from a range that needs no check. That holds only if it still needs none. */
  readonly isChecked: boolean;
}

/** Fills `into`. `done` gets null after a failure, else whether the bytes need no check. */
export type Fill = (into: Buffer, done: (isChecked: boolean | null) => void) => void;

interface Ahead extends AheadBytes {
  readonly segment: Segment;
  readonly position: number;
  isChecked: boolean;
  isRead: boolean;
  isOld: boolean;
  taker: ((bytes: AheadBytes | null) => void) | null;
}

export class ReadAhead {
  readonly #buffers: ReadBuffers;
  readonly #sizeBytesMax: number;
  readonly #timers: LogStoreOptions['timers'];
  /** Reads that no reader has taken. */
  readonly #reads = new Map<Segment, Ahead[]>();
  #sizeBytes = 0;
  #runningCount = 0;
  #timer: { cancel(): void } | null = null;
  #isStopped = false;

  constructor(buffers: ReadBuffers, sizeBytesMax: number, timers: LogStoreOptions['timers']) {
    this.#buffers = buffers;
    this.#sizeBytesMax = sizeBytesMax;
    this.#timers = timers;
  }

  /** How much to read for a consumer that wants `sizeBytes` next. The last quarter of the memory is not spent on more. */
  sizeBytesFor(sizeBytes: number): number {
    const hasRoom = this.#sizeBytes + AHEAD_SIZE_BYTES_MIN <= 0.75 * this.#sizeBytesMax;
    return hasRoom ? Math.max(sizeBytes, AHEAD_SIZE_BYTES_MIN) : sizeBytes;
  }

  /** Does nothing when memory is short: responses have priority. */
  begin(segment: Segment, position: number, sizeBytes: number, fill: Fill): void {
    if (this.#runningCount === RUNNING_COUNT_MAX || !this.#admits(segment, bufferSizeBytesFor(sizeBytes)))
      return;
    const buffer = this.#buffers.take(sizeBytes);
    const read = this.#add(segment, position, {
      buffer,
      bytes: buffer.subarray(0, sizeBytes),
      isChecked: false,
    });
    this.#runningCount++;
    fill(read.bytes, (isChecked) => {
      this.#runningCount--;
      read.isRead = true;
      read.isChecked = isChecked === true;
      if (read.taker === null) {
        if (isChecked === null || this.#isStopped) this.#giveUp(read);
      } else if (isChecked !== null) read.taker(read);
      else {
        this.#buffers.give(buffer);
        read.taker(null);
      }
    });
  }

  /** Keeps the bytes at `position` that a reader has taken and not used. The reader still gives the buffer back. */
  keep(segment: Segment, position: number, rest: AheadBytes): void {
    if (!this.#admits(segment, rest.buffer.length)) return;
    this.#buffers.share(rest.buffer);
    this.#add(segment, position, rest).isRead = true;
  }

  /**
   * Hands over the bytes read ahead at `position` as soon as they are available. `taker` gets null if there
   * are none or the read failed; the caller then does its own read, which reports the error.
   */
  take(segment: Segment, position: number, taker: (bytes: AheadBytes | null) => void): void {
    const read = this.#reads.get(segment)?.find((each) => each.position === position);
    if (read === undefined) return taker(null);
    this.#remove(read);
    if (read.isRead) taker(read);
    else read.taker = taker;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = null;
    for (const read of this.#all()) if (read.isRead) this.#giveUp(read);
  }

  #admits(segment: Segment, bufferSizeBytes: number): boolean {
    if (this.#buffers.isFull || this.#isStopped) return false;
    const count = this.#reads.get(segment)?.length ?? 0;
    return count < SEGMENT_COUNT_MAX && this.#sizeBytes + bufferSizeBytes <= this.#sizeBytesMax;
  }

  #add(segment: Segment, position: number, { buffer, bytes, isChecked }: AheadBytes): Ahead {
    const read = { segment, position, buffer, bytes, isChecked, isRead: false, isOld: false, taker: null };
    const others = this.#reads.get(segment);
    if (others === undefined) this.#reads.set(segment, [read]);
    else others.push(read);
    this.#sizeBytes += buffer.length;
    if (this.#timer === null) this.#watch();
    return read;
  }

  #all(): readonly Ahead[] {
    return [...this.#reads.values()].flat();
  }

  #watch(): void {
    this.#timer = this.#timers.after(KEPT_MS, () => {
      this.#timer = null;
      for (const read of this.#all()) {
        if (read.isOld && read.isRead) this.#giveUp(read);
        read.isOld = true;
      }
      if (this.#reads.size > 0) this.#watch();
    });
  }

  #giveUp(read: Ahead): void {
    this.#remove(read);
    this.#buffers.give(read.buffer);
  }

  #remove(read: Ahead): void {
    const reads = this.#reads.get(read.segment)!;
    if (reads.length === 1) this.#reads.delete(read.segment);
    else reads.splice(reads.indexOf(read), 1);
    this.#sizeBytes -= read.buffer.length;
  }
}
