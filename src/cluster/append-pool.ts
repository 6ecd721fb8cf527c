/**
 * The memory of the appends that a follower receives. The pool does not track what it has handed out, so memory whose
 * release is forgotten is ordinary garbage.
 */
import { assert } from '../base/assert';
import { discard } from '../base/discard';
import type { Lease } from '../base/lease';
import { markReleased } from '../base/released';

/** Node cuts smaller buffers out of shared ones, which costs less than this pool. */
const SIZE_BYTES_MIN = 2 * 1024;
const SIZE_BYTES_MAX = 2 * 1024 * 1024;
/** A free buffer that no append needs is freed after one to two times this. */
const SWEEP_MS = 1_000;

/** It begins with one owner. */
export class AppendMemory implements Lease {
  readonly bytes: Buffer;
  /** null once reuse is prevented. */
  #pool: AppendPool | null;
  #ownerCount = 1;

  constructor(bytes: Buffer, pool: AppendPool) {
    this.bytes = bytes;
    this.#pool = pool;
  }

  retain(): void {
    assert(this.#ownerCount > 0 || this.#pool === null, 'released memory cannot be retained');
    this.#ownerCount++;
  }

  release(): void {
    assert(this.#ownerCount > 0, 'memory is released once per owner');
    if (--this.#ownerCount === 0) this.#pool?.giveBack(this.bytes);
  }

  preventReuse(): void {
    assert(this.#ownerCount > 0, 'released memory may be reused already');
    this.#pool = null;
  }
}

export class AppendPool {
  readonly #freeSizeBytesMax: number;
  #freeSizeBytes = 0;
  /** The free buffers by their size: those that came back since the last sweep, and those that came back before it. */
  #recent = new Map<number, Buffer[]>();
  #old = new Map<number, Buffer[]>();
  #sweepAtMs = Number.NEGATIVE_INFINITY;

  constructor(freeSizeBytesMax: number) {
    this.#freeSizeBytesMax = freeSizeBytesMax;
  }

  get freeSizeBytes(): number {
    return this.#freeSizeBytes;
  }

  /** At least `sizeBytes`, not zeroed; null for a size that is not pooled. */
  take(sizeBytes: number): AppendMemory | null {
    if (sizeBytes < SIZE_BYTES_MIN || sizeBytes > SIZE_BYTES_MAX) return null;
    // Limits count only the bytes of the entries, so at most an eighth is added to them.
    const step = 2 ** (28 - Math.clz32(sizeBytes));
    const classSizeBytes = Math.ceil(sizeBytes / step) * step;
    const free = this.#recent.get(classSizeBytes)?.pop() ?? this.#old.get(classSizeBytes)?.pop();
    if (free !== undefined) this.#freeSizeBytes -= classSizeBytes;
    return new AppendMemory(free ?? Buffer.allocUnsafeSlow(classSizeBytes), this);
  }

  /** Only for `AppendMemory`. */
  giveBack(bytes: Buffer): void {
    markReleased(bytes);
    if (this.#freeSizeBytes + bytes.length > this.#freeSizeBytesMax) return discard(bytes);
    this.#freeSizeBytes += bytes.length;
    const buffers = this.#recent.get(bytes.length);
    if (buffers === undefined) this.#recent.set(bytes.length, [bytes]);
    else buffers.push(bytes);
  }

  /** Frees the buffers that are no longer needed. Call it several times a second. */
  tick(nowMs: number): void {
    if (this.#freeSizeBytes === 0 || nowMs < this.#sweepAtMs) return;
    this.#sweepAtMs = nowMs + SWEEP_MS;
    for (const bytes of [...this.#old.values()].flat()) {
      this.#freeSizeBytes -= bytes.length;
      discard(bytes);
    }
    this.#old = this.#recent;
    this.#recent = new Map();
  }
}
