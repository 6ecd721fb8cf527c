/** The bytes and requests that a connection has received and not started. */

import { type Frame, FrameReader, FrameSizeError } from '../../protocol';
import { type ClientSession, isAuthenticated } from '../security/listeners/session';
import type { Closure } from '../telemetry/causes';
import type { ServerContext } from './context';
import { describeInvalidFrame } from './foreign-protocol';
import type { MemoryHolder } from './memory-holder';
import type { Reservation } from './receive-budget';
import { type Slot, SlotQueue, slotOf } from './slot';

/** Further frames stay in the read buffer, where they need no objects. */
const WAITING_COUNT_MAX = 512;
/** Above this the socket is not read, so that one blocked connection cannot use up `queued.max.request.bytes`. */
const WAITING_SIZE_BYTES_MAX = 8 * 1024 * 1024;
/** Short reads keep the reader on its smallest buffers. */
const UNAUTHENTICATED_READ_SIZE_BYTES = 8 * 1024;
/** Requests up to this size need no reservation. */
const SMALL_SIZE_BYTES_MAX = 32 * 1024;
/** Bytes of a larger request that are read without a reservation. A size field alone reserves nothing. */
const UNRESERVED_SIZE_BYTES_MAX = 8 * 1024;
/**
 * This much of a request that waits for `RequestMemory` belongs to its connection. Otherwise idle consumers of many
 * partitions would fill `queued.request.bytes`, and producers would not be read.
 */
const UNCOUNTED_SIZE_BYTES_MAX = 64 * 1024;

export interface HelloFilter {
  /** While this is true, `divert` sees each frame first. */
  readonly mayBeBroker: boolean;
  /** Returns true if it has taken the frame and closed the inbox. */
  divert(frame: Frame): boolean;
}

export class Inbox {
  /** Number of waiting requests. */
  count = 0;
  /** Bytes of the requests that have no response yet, started or not. */
  heldSizeBytes = 0;
  /** Why the data after the waiting requests is not a frame; null while all data is valid. */
  invalidFrame: Closure | null = null;
  /** The reader may hold more complete frames. True only while requests are waiting. */
  hasBacklog = false;
  /** The broker was crowded when the connection arrived. */
  readonly savesMemory: boolean;
  readonly #reader: FrameReader;
  readonly #waiting = new SlotQueue();
  #waitingSizeBytes = 0;
  /** Of the first waiting request. */
  #uncountedSizeBytes = 0;
  /** For the next frame of the reader. */
  #reservation: Reservation | null = null;

  constructor(
    private readonly context: ServerContext,
    private readonly session: ClientSession,
    private readonly filter: HelloFilter,
  ) {
    this.savesMemory = context.isCrowded();
    this.#reader = new FrameReader(context.framePool, this);
  }

  /** Grows when the client has authenticated. */
  get frameSizeBytesMax(): number {
    return Math.min(this.context.requestSizeBytesMax, this.session.requestSizeBytesMax);
  }

  get first(): Slot | null {
    return this.#waiting.first;
  }

  /** Bytes after the waiting requests. */
  get pendingSizeBytes(): number {
    return this.#reader.pendingSizeBytes;
  }

  get memorySizeBytes(): number {
    return this.#reader.memorySizeBytes + this.#waitingSizeBytes;
  }

  /** The socket should not be read. */
  get isFull(): boolean {
    return this.count > 0 && this.#exceeds(1);
  }

  get isHalfFull(): boolean {
    return this.#exceeds(0.5);
  }

  /** The rest of the next request may only be read with a reservation. */
  get needsReservation(): boolean {
    return (
      this.#reader.pendingSizeBytes > UNRESERVED_SIZE_BYTES_MAX &&
      this.#reader.incompleteSizeBytes > SMALL_SIZE_BYTES_MAX
    );
  }

  /** Reserves the size of the next request. May be repeated. */
  reserve(holder: MemoryHolder): Pick<Reservation, 'isGranted' | 'sizeBytes'> {
    this.#reservation ??= this.context.receiveBudget.reserve(holder, this.#reader.incompleteSizeBytes);
    return this.#reservation;
  }

  readBuffer(): Uint8Array {
    const buffer = this.#reader.readBuffer();
    return isAuthenticated(this.session) ? buffer : buffer.subarray(0, UNAUTHENTICATED_READ_SIZE_BYTES);
  }

  /** The first `sizeBytes` of the last `readBuffer()` are filled. */
  advance(sizeBytes: number): void {
    this.#reader.advance(sizeBytes);
    if (this.#reservation !== null) this.#reservation.progressSizeBytes += sizeBytes;
  }

  /** Turns received bytes into waiting requests. */
  fill(nowMs: number): void {
    const countMax = isAuthenticated(this.session) ? WAITING_COUNT_MAX : 1;
    this.hasBacklog = false;
    try {
      while (this.count < countMax) {
        const frame = this.#reader.next();
        if (frame === null || (this.filter.mayBeBroker && this.filter.divert(frame))) return;
        this.#addInFlight(frame, frame.buffer.length);
        this.heldSizeBytes += frame.buffer.length;
        this.#waitingSizeBytes += frame.buffer.length;
        this.#waiting.push(slotOf(frame, nowMs));
        this.count++;
        this.context.counters.requestsWaiting++;
        if (this.#reservation !== null) this.#releaseReservation();
      }
      this.hasBacklog = true;
    } catch (error) {
      if (!(error instanceof FrameSizeError)) throw error;
      this.invalidFrame = describeInvalidFrame(error);
    }
  }

  /** Removes the first request. The caller must `release` its frame. */
  take(): Slot {
    const slot = this.#waiting.first!;
    this.#waiting.removeThrough(slot);
    this.count--;
    this.#waitingSizeBytes -= slot.frame!.buffer.length;
    this.context.counters.requestsWaiting--;
    if (this.#uncountedSizeBytes > 0) this.#addInFlight(slot.frame!, this.#uncountedSizeBytes);
    this.#uncountedSizeBytes = 0;
    return slot;
  }

  /** Undoes `take` for a request that has to wait for `RequestMemory`. */
  putBack(slot: Slot): void {
    this.#waiting.unshift(slot);
    this.count++;
    this.#waitingSizeBytes += slot.frame!.buffer.length;
    this.context.counters.requestsWaiting++;
    this.#uncountedSizeBytes = Math.min(slot.frame!.buffer.length, UNCOUNTED_SIZE_BYTES_MAX);
    this.#removeInFlight(slot.frame!, this.#uncountedSizeBytes);
  }

  /** Releases the frame of a request. May be repeated. */
  release(slot: Slot): void {
    const { frame } = slot;
    if (frame === null) return;
    slot.frame = null;
    this.heldSizeBytes -= frame.buffer.length;
    this.#removeInFlight(frame, frame.buffer.length);
    frame.release();
  }

  /** Drops the waiting requests. */
  clear(): void {
    this.hasBacklog = false;
    while (this.count > 0) this.release(this.take());
  }

  /** Call this when the stream no longer uses the last `readBuffer()`. */
  close(): void {
    this.#reader.close();
    this.#releaseReservation();
    this.clear();
  }

  #addInFlight(frame: Frame, sizeBytes: number): void {
    this.context.inFlight.account.add(sizeBytes);
    if (frame.buffer.length > SMALL_SIZE_BYTES_MAX) this.context.inFlight.large.add(sizeBytes);
  }

  #removeInFlight(frame: Frame, sizeBytes: number): void {
    this.context.inFlight.account.remove(sizeBytes);
    if (frame.buffer.length > SMALL_SIZE_BYTES_MAX) this.context.inFlight.large.remove(sizeBytes);
  }

  #releaseReservation(): void {
    const reservation = this.#reservation;
    if (reservation === null) return;
    this.#reservation = null;
    this.context.receiveBudget.release(reservation);
  }

  #exceeds(fraction: number): boolean {
    return (
      this.hasBacklog ||
      this.count >= fraction * this.context.requestsPerConnectionMax ||
      this.#waitingSizeBytes >= fraction * WAITING_SIZE_BYTES_MAX
    );
  }
}
