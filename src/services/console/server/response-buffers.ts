/**
 * Lets a long scan receive all its responses in the same memory. A new buffer for each costs a page fault every 4 KiB,
 * which took a third of a search's time and delayed producers.
 */
import { HeldRecords } from '../../../../protocol/batch';
import { markReleased } from '../../../base/released';

/** Smaller buffers cost little, and may share their memory with others. */
const SIZE_BYTES_MIN = 64 * 1024;
const SIZE_BYTES_MAX = 2 * 1024 * 1024;

export class ResponseBuffers {
  /** For the decompressed records of lent scans. It outlasts a Fetch, so it is charged as a part of its own, `held`. */
  readonly records = new HeldRecords();
  readonly #inUse = new WeakSet<ArrayBufferLike>();
  #spare: ArrayBufferLike | null = null;

  /** The content is not initialized. */
  allocate(sizeBytes: number): Buffer {
    if (sizeBytes < SIZE_BYTES_MIN || sizeBytes > SIZE_BYTES_MAX) return Buffer.allocUnsafe(sizeBytes);
    const isLargeEnough = this.#spare !== null && this.#spare.byteLength >= sizeBytes;
    const memory = isLargeEnough ? this.#spare! : Buffer.allocUnsafeSlow(sizeBytes).buffer;
    this.#spare = null;
    this.#inUse.add(memory);
    return Buffer.from(memory, 0, sizeBytes);
  }

  /** The next response may overwrite the whole buffer that `part` is a view of. Other memory is left alone. */
  recycle(part: Buffer): void {
    if (!this.#inUse.delete(part.buffer)) return;
    markReleased(part);
    this.#spare = part.buffer;
  }
}
