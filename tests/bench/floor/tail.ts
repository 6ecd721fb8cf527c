/** The latest batches of all partitions in one ring of memory, from which the floor serves tailing consumers. */
import assert from 'node:assert/strict';

const RING_SIZE_BYTES = 256 << 20;

export interface TailBatch {
  readonly baseOffset: number;
  /** Counts all bytes since the start, so it does not wrap around. */
  readonly position: number;
  readonly sizeBytes: number;
}

export class FloorTail {
  readonly #ring = Buffer.alloc(RING_SIZE_BYTES, 1);
  #position = 0;

  keep(batch: Buffer, baseOffset: number): TailBatch {
    const freeBytes = RING_SIZE_BYTES - (this.#position % RING_SIZE_BYTES);
    const position = this.#position + (batch.length > freeBytes ? freeBytes : 0);
    this.#ring.set(batch, position % RING_SIZE_BYTES);
    this.#position = position + batch.length;
    return { baseOffset, position, sizeBytes: batch.length };
  }

  /** Returns views of a partition's batches from `offset` on. The last one may exceed the limit. */
  read(batches: readonly TailBatch[], offset: number, sizeBytesMax: number): Buffer[] {
    let at = batches.length;
    while (at > 0 && batches[at - 1]!.baseOffset >= offset) at--;
    const views: Buffer[] = [];
    for (let readBytes = 0; at < batches.length && readBytes < sizeBytesMax; at++) {
      const { position, sizeBytes } = batches[at]!;
      assert(
        this.#position - position <= RING_SIZE_BYTES,
        `A consumer lags by over ${RING_SIZE_BYTES} bytes`,
      );
      const start = position % RING_SIZE_BYTES;
      views.push(this.#ring.subarray(start, start + sizeBytes));
      readBytes += sizeBytes;
    }
    return views;
  }
}
