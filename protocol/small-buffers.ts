import { BufferView } from '../src/base/buffer-internals';

/** As in Node's own pool: one buffer that stays in use holds no more than this. */
const SLAB_SIZE_BYTES = 8192;

/** `Buffer.allocUnsafe` in a quarter of the time. Buffers are not aligned, and their memory must not be transferred. */
export class SmallBuffers {
  #slab = Buffer.allocUnsafeSlow(SLAB_SIZE_BYTES).buffer;
  #at = 0;

  allocUnsafe(sizeBytes: number): Buffer {
    if (sizeBytes > SLAB_SIZE_BYTES / 2) return Buffer.allocUnsafe(sizeBytes);
    if (this.#at + sizeBytes > SLAB_SIZE_BYTES) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_SIZE_BYTES).buffer;
      this.#at = 0;
    }
    const buffer = new BufferView(this.#slab, this.#at, sizeBytes);
    this.#at += buffer.length;
    return buffer;
  }
}
