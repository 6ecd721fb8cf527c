/**
 * Splits received bytes into frames and decodes their fields. Lengths are not trusted: memory grows only as
 * bytes arrive.
 */
import type { Lease } from '../base/lease';
import type { AppendPool } from './append-pool';
import { APPEND_KIND } from './link-frames';

/** No version of this broker writes such a frame: the link closes. */
export class LinkFormatError extends Error {
  override readonly name = 'LinkFormatError';
  readonly code = 'LINK_FORMAT';
}

const LENGTH_PREFIX_BYTES = 4;
const SLAB_SIZE_BYTES = 64 * 1024;
/** A larger frame gets its own memory, into which the stream reads directly. */
const OWN_MEMORY_SIZE_BYTES_MIN = 16 * 1024;
/** After a large frame another one is likely: reading only its head first avoids copying most of it. */
const HEAD_SIZE_BYTES = 1024;
const TRUSTED_SIZE_BYTES = 2 * 1024 * 1024;
const GROWTH = 4;
const NAME_SIZE_BYTES_MAX = 64;

export class LinkReader {
  readonly #frameSizeBytesMax: number;
  readonly #pool: AppendPool | null;
  readonly #slab = Buffer.allocUnsafeSlow(SLAB_SIZE_BYTES);
  #start = 0;
  #filled = 0;
  /** Memory of one large frame, allocated as its bytes arrive. */
  #own: Buffer | null = null;
  #ownLease: Lease | null = null;
  #ownSizeBytes = 0;
  #ownFilled = 0;
  #expectsLarge = false;

  /** @param pool  Provides the memory of appends. */
  constructor(frameSizeBytesMax: number, pool: AppendPool | null = null) {
    this.#frameSizeBytesMax = frameSizeBytesMax;
    this.#pool = pool;
  }

  /** Memory of the incomplete frame, if it has its own. */
  get heldSizeBytes(): number {
    return this.#own?.length ?? 0;
  }

  readBuffer(): Uint8Array {
    if (this.#own !== null) {
      if (this.#ownFilled === this.#own.length) this.#growOwn(this.#own);
      return this.#own.subarray(this.#ownFilled);
    }
    if (this.#start > 0) {
      this.#slab.copyWithin(0, this.#start, this.#filled);
      this.#filled -= this.#start;
      this.#start = 0;
    }
    const end = this.#expectsLarge && this.#filled < HEAD_SIZE_BYTES ? HEAD_SIZE_BYTES : SLAB_SIZE_BYTES;
    return this.#slab.subarray(this.#filled, end);
  }

  advance(sizeBytes: number): void {
    if (this.#own !== null) this.#ownFilled += sizeBytes;
    else this.#filled += sizeBytes;
  }

  /**
   * The next whole frame without its length prefix, or null. Call it until null after each `advance`.
   * @throws LinkFormatError
   */
  next(): ReceivedFrame | null {
    if (this.#own !== null) {
      if (this.#ownFilled < this.#ownSizeBytes) return null;
      const frame = new ReceivedFrame(this.#own, 0, this.#own.length, true);
      frame.lease = this.#ownLease;
      this.#own = this.#ownLease = null;
      this.#expectsLarge = true;
      return frame;
    }
    const pending = this.#filled - this.#start;
    if (pending < LENGTH_PREFIX_BYTES) return null;
    const sizeBytes = this.#slab.readInt32BE(this.#start);
    if (sizeBytes < 1 || sizeBytes > this.#frameSizeBytesMax)
      throw new LinkFormatError(`a frame of ${sizeBytes} bytes; the limit is ${this.#frameSizeBytesMax}`);
    const from = this.#start + LENGTH_PREFIX_BYTES;
    if (pending - LENGTH_PREFIX_BYTES >= sizeBytes) {
      this.#start = from + sizeBytes;
      this.#expectsLarge = false;
      return new ReceivedFrame(this.#slab, from, this.#start, false, this.#pool);
    }
    if (sizeBytes > OWN_MEMORY_SIZE_BYTES_MIN) this.#beginOwn(sizeBytes, from);
    return null;
  }

  #beginOwn(sizeBytes: number, from: number): void {
    const isAppend = from < this.#filled && this.#slab[from] === APPEND_KIND;
    const pooled = isAppend && sizeBytes <= TRUSTED_SIZE_BYTES ? this.#pool?.take(sizeBytes) : null;
    this.#ownLease = pooled ?? null;
    this.#own =
      pooled?.bytes.subarray(0, sizeBytes) ?? Buffer.allocUnsafeSlow(Math.min(sizeBytes, TRUSTED_SIZE_BYTES));
    this.#ownSizeBytes = sizeBytes;
    this.#ownFilled = this.#slab.copy(this.#own, 0, from, this.#filled);
    this.#start = 0;
    this.#filled = 0;
  }

  #growOwn(own: Buffer): void {
    this.#own = Buffer.allocUnsafeSlow(Math.min(this.#ownSizeBytes, own.length * GROWTH));
    own.copy(this.#own);
  }
}

/** One frame and the position of the next field. */
export class ReceivedFrame {
  readonly kind: number;
  /** Set if the frame's own memory is from the pool. The decoder is its first owner. */
  lease: Lease | null = null;
  readonly #pool: AppendPool | null;
  #memory: Buffer;
  #at: number;
  #end: number;
  /** Whether this frame owns its memory; otherwise it is valid until the next read. */
  #isOwned: boolean;

  constructor(memory: Buffer, from: number, end: number, isOwned: boolean, pool: AppendPool | null = null) {
    this.#pool = pool;
    this.#memory = memory;
    this.#at = from + 1;
    this.#end = end;
    this.#isOwned = isOwned;
    this.kind = memory[from]!;
  }

  /**
   * Copies borrowed memory, so that the caller owns the results of `bytes`. Call it before the first of them.
   */
  own(): void {
    if (this.#isOwned) return;
    const rest = this.#memory.subarray(this.#at, this.#end);
    const pooled = this.kind === APPEND_KIND ? this.#pool?.take(rest.length) : null;
    pooled?.bytes.set(rest);
    this.lease = pooled ?? null;
    this.#memory = pooled?.bytes ?? Buffer.from(rest);
    this.#at = 0;
    this.#end = rest.length;
    this.#isOwned = true;
  }

  get restSizeBytes(): number {
    return this.#end - this.#at;
  }

  byte(): number {
    if (this.#at >= this.#end) throw new LinkFormatError(`frame of kind ${this.kind} ends too early`);
    return this.#memory[this.#at++]!;
  }

  number(): number {
    // Fast path: most numbers are below 128.
    const first = this.#memory[this.#at]!;
    if (first < 128 && this.#at < this.#end) {
      this.#at++;
      return first;
    }
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.byte();
      value += (byte & 127) * factor;
      if (value > Number.MAX_SAFE_INTEGER + 1 || factor > 2 ** 49)
        throw new LinkFormatError(`frame of kind ${this.kind} has a number above 2^53`);
      if (byte < 128) return value;
    }
  }

  timestamp(): number {
    if (this.restSizeBytes < 8) throw new LinkFormatError(`frame of kind ${this.kind} ends too early`);
    this.#at += 8;
    const value = this.#memory.readDoubleBE(this.#at - 8);
    if (!Number.isInteger(value)) throw new LinkFormatError(`frame of kind ${this.kind} has no timestamp`);
    return value;
  }

  bytes(): Buffer {
    const sizeBytes = this.number();
    if (sizeBytes > this.restSizeBytes)
      throw new LinkFormatError(
        `frame of kind ${this.kind} has ${this.restSizeBytes} bytes left, not ${sizeBytes}`,
      );
    this.#at += sizeBytes;
    return this.#memory.subarray(this.#at - sizeBytes, this.#at);
  }

  name(): string {
    const sizeBytes = this.byte();
    if (sizeBytes > NAME_SIZE_BYTES_MAX)
      throw new LinkFormatError(`frame of kind ${this.kind} has a name of ${sizeBytes} bytes`);
    if (sizeBytes > this.restSizeBytes)
      throw new LinkFormatError(`frame of kind ${this.kind} ends too early`);
    this.#at += sizeBytes;
    return this.#memory.toString('latin1', this.#at - sizeBytes, this.#at);
  }

  /** @throws LinkFormatError  The frame has more bytes. */
  end(): void {
    if (this.#at !== this.#end)
      throw new LinkFormatError(`frame of kind ${this.kind} has ${this.restSizeBytes} bytes too many`);
  }
}
