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
/** Limits the search for a read. */
const COUNT_MAX = 64;

export interface AheadBytes {
  /** From `ReadBuffers`; the reader that takes the bytes gives it back. */
  readonly buffer: Buffer;
  readonly sizeBytes: number;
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
  readonly #reads: Ahead[] = [];
  #sizeBytes = 0;
  #timer: { cancel(): void } | null = null;
  #isStopped = false;

  constructor(buffers: ReadBuffers, sizeBytesMax: number, timers: LogStoreOptions['timers']) {
    this.#buffers = buffers;
    this.#sizeBytesMax = sizeBytesMax;
    this.#timers = timers;
  }

  /** Does nothing when memory is short: responses have priority. */
  begin(segment: Segment, position: number, sizeBytes: number, fill: Fill): void {
    const isFull =
      this.#reads.length === COUNT_MAX ||
      this.#sizeBytes + bufferSizeBytesFor(sizeBytes) > this.#sizeBytesMax;
    if (isFull || this.#buffers.isFull || this.#isStopped) return;
    const buffer = this.#buffers.take(sizeBytes);
    const read: Ahead = {
      segment,
      position,
      buffer,
      sizeBytes,
      isChecked: false,
      isRead: false,
      isOld: false,
      taker: null,
    };
    this.#reads.push(read);
    this.#sizeBytes += buffer.length;
    if (this.#timer === null) this.#watch();
    fill(buffer.subarray(0, sizeBytes), (isChecked) => {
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

  /**
   * Hands over the bytes read ahead at `position` as soon as they are available. `taker` gets null if there
   * are none or the read failed; the caller then does its own read, which reports the error.
   */
  take(segment: Segment, position: number, taker: (bytes: AheadBytes | null) => void): void {
    const read = this.#reads.find((each) => each.segment === segment && each.position === position);
    if (read === undefined) return taker(null);
    this.#remove(read);
    if (read.isRead) taker(read);
    else read.taker = taker;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = null;
    for (const read of this.#reads.filter(({ isRead }) => isRead)) this.#giveUp(read);
  }

  #watch(): void {
    this.#timer = this.#timers.after(KEPT_MS, () => {
      this.#timer = null;
      for (const read of this.#reads.filter(({ isOld, isRead }) => isOld && isRead)) this.#giveUp(read);
      for (const read of this.#reads) read.isOld = true;
      if (this.#reads.length > 0) this.#watch();
    });
  }

  #giveUp(read: Ahead): void {
    this.#remove(read);
    this.#buffers.give(read.buffer);
  }

  #remove(read: Ahead): void {
    this.#reads.splice(this.#reads.indexOf(read), 1);
    this.#sizeBytes -= read.buffer.length;
  }
}
