/**
 * Builds frames for one peer: int32 size, uint8 kind, body. All frames of one turn of the
 * event loop leave in one write.
 */

import { assert } from '../base/assert';
import { abandonAll, type Lease } from '../base/lease';
import { markReleased } from '../base/released';

const CHUNK_SIZE_BYTES = 64 * 1024;
/** Chunks kept for reuse. */
const FREE_CHUNKS_MAX = 16;
/** Smaller byte arrays are copied: another buffer in the write would cost more. */
export const COPIED_SIZE_BYTES_MAX = 4 * 1024;
/** Limit for the fixed fields of a frame or an entry. */
const HEAD_SIZE_BYTES_MAX = 128;
const LENGTH_PREFIX_BYTES = 4;

export class FrameWriter {
  #chunk: Buffer = Buffer.alloc(0);
  /** Full chunks since the last `take`; then those that `take` lent to the stream. */
  #full: Buffer[] = [];
  #leaving: Buffer[] = [];
  readonly #free: Buffer[] = [];
  /** The leases of the bytes that were written since the last `take`; then of those that it lent to the stream. */
  #leases: Lease[] = [];
  #leavingLeases: Lease[] = [];
  #from = 0;
  #at = 0;
  #buffers: Uint8Array[] = [];
  /** Size of everything before `#from` since the last `take`. */
  #sealedSizeBytes = 0;
  #lengthChunk: Buffer = this.#chunk;
  #lengthAt = -1;
  #frameFrom = 0;

  /** Bytes written since the last `take`. */
  get sizeBytes(): number {
    return this.#sealedSizeBytes + this.#at - this.#from;
  }

  begin(kind: number): void {
    assert(this.#lengthAt === -1, 'a frame ends before the next one begins');
    this.makeRoom(HEAD_SIZE_BYTES_MAX);
    this.#lengthChunk = this.#chunk;
    this.#lengthAt = this.#at;
    this.#frameFrom = this.sizeBytes;
    this.#at += LENGTH_PREFIX_BYTES;
    this.#chunk[this.#at++] = kind;
  }

  end(): void {
    this.#lengthChunk.writeInt32BE(this.sizeBytes - this.#frameFrom - LENGTH_PREFIX_BYTES, this.#lengthAt);
    this.#lengthAt = -1;
  }

  byte(value: number): void {
    this.#chunk[this.#at++] = value;
  }

  /** An integer from 0 to 2^53, seven bits to a byte, lowest first. */
  number(value: number): void {
    assert(value >= 0 && value <= Number.MAX_SAFE_INTEGER + 1);
    const chunk = this.#chunk;
    let rest = value;
    for (; rest > 0x7fffffff; rest = Math.floor(rest / 128)) chunk[this.#at++] = (rest % 128) | 128;
    for (; rest > 127; rest >>>= 7) chunk[this.#at++] = (rest & 127) | 128;
    chunk[this.#at++] = rest;
  }

  /** An integer of any sign: clients may send any timestamp. */
  timestamp(value: number): void {
    this.#at = this.#chunk.writeDoubleBE(value, this.#at);
  }

  /** Size and bytes. `value` must not change until `left`. */
  bytes(value: Uint8Array): void {
    this.makeRoom(HEAD_SIZE_BYTES_MAX);
    this.number(value.length);
    if (value.length <= COPIED_SIZE_BYTES_MAX) {
      this.makeRoom(value.length);
      this.#chunk.set(value, this.#at);
      this.#at += value.length;
      return;
    }
    this.#seal();
    this.#buffers.push(value);
    this.#sealedSizeBytes += value.length;
  }

  /** Takes over the leases of bytes that are written already, and releases them when those have `left`. */
  releaseLater(leases: readonly Lease[]): void {
    for (const lease of leases) this.#leases.push(lease);
  }

  /** The stream has ended, but may still read what it was given. */
  abandon(): void {
    abandonAll(this.#leases.splice(0));
    abandonAll(this.#leavingLeases.splice(0));
  }

  /** At most 64 characters of ASCII. */
  name(value: string): void {
    assert(value.length <= 64);
    this.byte(value.length);
    this.#at += this.#chunk.write(value, this.#at, 'latin1');
  }

  /** Reserves space for the next fields. Needed for more than one head of `HEAD_SIZE_BYTES_MAX`. */
  makeRoom(sizeBytes: number): void {
    if (this.#chunk.length - this.#at >= sizeBytes) return;
    this.#seal();
    if (this.#chunk.length > 0) this.#full.push(this.#chunk);
    this.#chunk = this.#free.pop() ?? Buffer.allocUnsafeSlow(CHUNK_SIZE_BYTES);
    this.#from = 0;
    this.#at = 0;
  }

  /** Everything written so far, in order. Valid until `left`. */
  take(): readonly Uint8Array[] {
    assert(this.#lengthAt === -1);
    this.#seal();
    this.#leaving.push(...this.#full);
    this.#full = [];
    if (this.#leases.length > 0) this.#leavingLeases = this.#leavingLeases.concat(this.#leases.splice(0));
    const taken = this.#buffers;
    this.#buffers = [];
    this.#sealedSizeBytes = 0;
    return taken;
  }

  /** The taken buffers have been sent: their memory is reused. */
  left(): void {
    for (const chunk of this.#leaving) {
      markReleased(chunk);
      if (this.#free.length < FREE_CHUNKS_MAX) this.#free.push(chunk);
    }
    this.#leaving = [];
    if (this.#leavingLeases.length > 0) for (const lease of this.#leavingLeases.splice(0)) lease.release();
    if (this.#buffers.length > 0 || this.#at !== this.#from || this.#full.length > 0) return;
    markReleased(this.#chunk, this.#at);
    this.#from = 0;
    this.#at = 0;
  }

  #seal(): void {
    if (this.#at === this.#from) return;
    this.#buffers.push(this.#chunk.subarray(this.#from, this.#at));
    this.#sealedSizeBytes += this.#at - this.#from;
    this.#from = this.#at;
  }
}
