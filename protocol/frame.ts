/**
 * Splits a byte stream into frames: int32 size, then that many bytes. The stream reads directly into the
 * reader's memory (`StreamHandler.readBuffer`), so most frames are never copied.
 */
import { assert } from '../src/base/assert';
import { BufferView } from '../src/base/buffer-internals';
import { FrameSizeError } from './errors';
import type { FramePool, Memory } from './frame-pool';
import { FRAME_MEMORY } from './frame-pool';
import { readInt32 } from './types';

const LENGTH_PREFIX_BYTES = 4;
/** Smallest buffer for an incomplete frame. Busy connections use larger ones. */
const SLAB_SIZE_BYTES_IDLE = 16 * 1024;
/**
 * The claimed size of a frame gets little memory: its buffer grows by this factor as bytes arrive. Only if
 * the last read left bytes in the stream is the whole frame, up to `OWN_MEMORY_SIZE_BYTES_TRUSTED`, allocated
 * at once.
 */
const OWN_MEMORY_GROWTH = 4;
const OWN_MEMORY_SIZE_BYTES_FIRST = 64 * 1024;
const OWN_MEMORY_SIZE_BYTES_TRUSTED = 2 * 1024 * 1024;
/** Beyond this size the next buffer takes the whole frame: more copies would delay other connections. */
const OWN_MEMORY_SIZE_BYTES_MOVED = 8 * 1024 * 1024;
/** A buffer with less than 1/8 of its size free is left to its frames. */
const SLAB_ROOM_PART_MIN = 8;
/**
 * A frame keeps its whole buffer in use, but limits count only its own bytes. So under memory pressure, a frame
 * below 1/4 of its buffer is copied out.
 */
const SHARED_PART_MIN = 4;

/**
 * One frame, without its size field. It begins with one owner; after the last `release` the memory is reused,
 * and views of `buffer` must not be used.
 */
export class Frame {
  private owners = 1;

  constructor(
    readonly buffer: Buffer,
    /** null: `buffer` is never reused. */
    private memory: Memory | null,
  ) {}

  retain(): void {
    assert(this.owners > 0 || this.memory === null, 'a released frame cannot be retained');
    this.owners += 1;
  }

  release(): void {
    assert(this.owners > 0, 'a frame is released once per owner');
    this.owners -= 1;
    if (this.owners === 0) this.memory?.release();
  }

  /** Keeps views of `buffer` valid after the last `release`, by leaving the memory to the garbage collector. */
  preventReuse(): void {
    assert(this.owners > 0, 'a released frame may be reused already');
    this.memory?.preventReuse();
    this.memory?.release();
    this.memory = null;
  }
}

function copiedFrame(bytes: Buffer): Frame {
  // Buffer.from would share a buffer again.
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return new Frame(copy, null);
}

export interface FrameReaderOptions {
  /** `socket.request.max.bytes`; a longer frame is refused as soon as its size is known. */
  readonly frameSizeBytesMax: number;
  /** The first read after a pause is short, so that little is held if the rest of its frame has to wait. */
  readonly savesMemory?: boolean;
}

/**
 * One per connection:
 *
 *     readBuffer()   the stream reads into this
 *     advance(n)     n bytes of it are filled
 *     next()         returns the next whole frame, or null; to be called until null, at once or later
 *     close()        ends reading; frames already returned stay with their owners
 *
 * An idle connection holds no memory: it reads into a buffer that all idle connections share
 * (`FramePool.landing`), and `advance` moves the bytes out. So bytes may be written to `readBuffer()` only
 * right before `advance`.
 */
export class FrameReader {
  /** null while the connection is idle. */
  private memory: Memory | null = null;
  /** `memory` is shared with other connections: bytes after `filled` may be theirs. */
  private isGathered = false;
  /** First byte not yet returned in a frame, and first byte not yet filled. */
  private start = 0;
  private filled = 0;
  /** Payload size when `memory` belongs to a single frame (and begins with its payload), else -1. */
  private ownSizeBytes = -1;
  private lentSizeBytes = 0;
  /** The last read filled its buffer, so more is waiting. If not, the connection may stay idle for long. */
  private isBusy = false;
  /** Index into the slab sizes, while busy. */
  private level = 0;
  /** Complete frames with their own memory. They come before those in `memory`. */
  private readonly ready: Frame[] = [];
  private closed = false;

  constructor(
    private readonly pool: FramePool,
    private readonly options: FrameReaderOptions,
  ) {}

  /** Bytes received but not yet returned as frames. */
  get pendingSizeBytes(): number {
    return this.filled - this.start;
  }

  /** Size of the next frame if only a part of it has arrived, else 0. */
  get incompleteSizeBytes(): number {
    if (this.ready.length > 0) return 0;
    if (this.ownSizeBytes >= 0) return this.ownSizeBytes;
    const pending = this.filled - this.start;
    if (pending < LENGTH_PREFIX_BYTES) return 0;
    const sizeBytes = readInt32(this.memory!.bytes, this.start);
    return this.isAllowed(sizeBytes) && sizeBytes > pending - LENGTH_PREFIX_BYTES ? sizeBytes : 0;
  }

  /** Size of the buffer that the reader holds, which it may share with other readers. */
  get memorySizeBytes(): number {
    return this.memory?.bytes.length ?? 0;
  }

  readBuffer(): Uint8Array {
    assert(!this.closed);
    const pending = this.filled - this.start;
    if (this.ownSizeBytes >= 0) this.growOwnMemory();
    else if (pending === 0) this.prepareEmpty();
    else this.preparePartial(pending);
    if (this.memory === null) {
      const landing = this.options.savesMemory === true ? this.pool.shortLanding : this.pool.landing;
      this.lentSizeBytes = landing.length;
      return landing;
    }
    const { bytes } = this.memory;
    const end = this.ownSizeBytes >= 0 ? Math.min(bytes.length, this.ownSizeBytes) : bytes.length;
    this.lentSizeBytes = end - this.filled;
    return bytes.subarray(this.filled, end);
  }

  advance(sizeBytes: number): void {
    assert(sizeBytes >= 0 && sizeBytes <= this.lentSizeBytes);
    if (this.memory === null) {
      this.adaptToRead(sizeBytes);
      if (sizeBytes > 0) this.leaveLanding(new BufferView(this.pool.landingMemory, 0, sizeBytes));
    } else {
      this.filled += sizeBytes;
      // These bytes fill the frame's own memory by design: it does not follow that more are waiting.
      if (this.filled === this.ownSizeBytes) this.finishOwnMemory();
      else this.adaptToRead(sizeBytes);
    }
    this.lentSizeBytes = 0;
  }

  /** @throws FrameSizeError  after all frames before the invalid one were returned. */
  next(): Frame | null {
    if (this.closed) return null;
    if (this.ready.length > 0) return this.ready.shift()!;
    const pending = this.filled - this.start;
    if (this.ownSizeBytes >= 0 || pending < LENGTH_PREFIX_BYTES) return null;
    const memory = this.memory!;
    const sizeBytes = readInt32(memory.bytes, this.start);
    if (!this.isAllowed(sizeBytes)) throw new FrameSizeError(sizeBytes, this.options.frameSizeBytesMax);
    if (pending - LENGTH_PREFIX_BYTES < sizeBytes) return null;
    const from = this.start + LENGTH_PREFIX_BYTES;
    this.start = from + sizeBytes;
    const bytes = new BufferView(memory.arrayBuffer, from, sizeBytes);
    if (this.pool.isHalfUsed && sizeBytes < memory.bytes.length / SHARED_PART_MIN) return copiedFrame(bytes);
    memory.retain();
    return new Frame(bytes, memory);
  }

  /** Call this when the stream no longer uses the last `readBuffer()`. Drops frames not yet returned. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.memory?.release();
    for (const frame of this.ready) frame.release();
  }

  private adaptToRead(sizeBytes: number): void {
    this.isBusy = sizeBytes === this.lentSizeBytes && !this.pool.isScarce;
    if (!this.isBusy && this.level === 0) return;
    const { busySizeBytes } = this;
    if (this.isBusy && sizeBytes >= busySizeBytes / 4) {
      this.level = Math.min(this.level + 1, FRAME_MEMORY.slabSizesBytes.length - 1);
    } else if (!this.isBusy && sizeBytes < busySizeBytes / 16) {
      this.level = Math.max(this.level - 1, 0);
    }
  }

  private get busySizeBytes(): number {
    return FRAME_MEMORY.slabSizesBytes[this.level]!;
  }

  private isAllowed(sizeBytes: number): boolean {
    return sizeBytes >= 0 && sizeBytes <= this.options.frameSizeBytesMax;
  }

  private finishOwnMemory(): void {
    const memory = this.memory!;
    this.ready.push(new Frame(memory.bytes.subarray(0, this.ownSizeBytes), memory));
    this.ownSizeBytes = -1;
    this.isBusy &&= !this.pool.isScarce;
    this.replaceMemory(null, 0);
  }

  private replaceMemory(memory: Memory | null, filled: number): void {
    this.memory = memory;
    this.isGathered = false;
    this.start = 0;
    this.filled = filled;
  }

  /** No bytes are pending: keeps the buffer if it has room and suits the traffic, else replaces it. */
  private prepareEmpty(): void {
    const { memory } = this;
    if (memory !== null && this.isBusy && !this.isGathered && memory.bytes.length === this.busySizeBytes) {
      if (memory.isSoleOwner()) {
        this.start = 0;
        this.filled = 0;
        return;
      }
      if (memory.bytes.length - this.filled >= memory.bytes.length / SLAB_ROOM_PART_MIN) return;
    }
    memory?.release();
    this.replaceMemory(this.isBusy ? this.pool.take(this.busySizeBytes) : null, 0);
  }

  /** Bytes are pending, normally the beginning of a frame: makes sure that the rest has room. */
  private preparePartial(pending: number): void {
    const memory = this.memory!;
    const received = memory.bytes.subarray(this.start, this.filled);
    const room = this.isGathered ? pending : memory.bytes.length - this.start;
    const wholeSizeBytes = this.wholeSizeBytes(received);
    if (wholeSizeBytes <= pending) {
      // The caller has not called `next` yet, which returns a frame or throws.
      if (room === pending) this.moveTo(this.pool.take(2 * pending), received);
      return;
    }
    const isTooLarge = memory.bytes.length > this.slabSizeBytes && wholeSizeBytes <= this.slabSizeBytes;
    if (wholeSizeBytes <= room && !isTooLarge) return;
    this.makeRoom(received, wholeSizeBytes);
  }

  /** Size of the first frame with its size field; 4 if its size is invalid, since `next` then throws. */
  private wholeSizeBytes(received: Buffer): number {
    if (received.length < LENGTH_PREFIX_BYTES) return LENGTH_PREFIX_BYTES;
    const sizeBytes = readInt32(received, 0);
    return this.isAllowed(sizeBytes) ? LENGTH_PREFIX_BYTES + sizeBytes : LENGTH_PREFIX_BYTES;
  }

  /** Moves the bytes of an idle connection out of the shared landing buffer. */
  private leaveLanding(received: Buffer): void {
    const payloadSizeBytes = received.length - LENGTH_PREFIX_BYTES;
    if (payloadSizeBytes < 0 || readInt32(received, 0) > payloadSizeBytes) {
      const wholeSizeBytes = this.wholeSizeBytes(received);
      if (wholeSizeBytes > received.length) return this.makeRoom(received, wholeSizeBytes);
    }
    if (received.length > FRAME_MEMORY.gatheredSizeBytes) {
      return this.moveTo(this.pool.take(received.length), received);
    }
    const { memory, at } = this.pool.gather(received);
    this.memory = memory;
    this.isGathered = true;
    this.start = at;
    this.filled = at + received.length;
  }

  /** Buffer size for an incomplete frame that does not get its own memory. */
  private get slabSizeBytes(): number {
    return this.isBusy ? this.busySizeBytes : SLAB_SIZE_BYTES_IDLE;
  }

  /** Moves the beginning of a frame to a buffer that has room for the rest. */
  private makeRoom(received: Buffer, wholeSizeBytes: number): void {
    const { slabSizeBytes } = this;
    // Common buffer sizes are more likely to be in the pool.
    if (wholeSizeBytes <= Math.max(SLAB_SIZE_BYTES_IDLE, slabSizeBytes / 2)) {
      return this.moveTo(this.pool.take(slabSizeBytes), received);
    }
    const sizeBytes = wholeSizeBytes - LENGTH_PREFIX_BYTES;
    const payload = received.subarray(LENGTH_PREFIX_BYTES);
    const trusted = this.isBusy ? OWN_MEMORY_SIZE_BYTES_TRUSTED : OWN_MEMORY_SIZE_BYTES_FIRST;
    const ample = Math.max(trusted, payload.length * OWN_MEMORY_GROWTH);
    // Under pressure the rest of the frame may not be read for a long time, on any number of connections.
    const first = Math.min(sizeBytes, this.pool.isScarce ? payload.length + 1 : ample);
    this.moveTo(this.pool.take(first), payload);
    this.ownSizeBytes = sizeBytes;
  }

  private growOwnMemory(): void {
    const { bytes } = this.memory!;
    const capacity = bytes.length;
    if (this.filled < capacity || capacity >= this.ownSizeBytes) return;
    const isLastMove = capacity * OWN_MEMORY_GROWTH > OWN_MEMORY_SIZE_BYTES_MOVED;
    const larger = isLastMove ? this.ownSizeBytes : Math.min(this.ownSizeBytes, capacity * OWN_MEMORY_GROWTH);
    this.moveTo(this.pool.take(larger), bytes.subarray(0, this.filled));
  }

  /** Copies `received` to the beginning of `memory` and continues there. */
  private moveTo(memory: Memory, received: Buffer): void {
    memory.bytes.set(received, 0);
    this.memory?.release();
    this.replaceMemory(memory, received.length);
  }
}
