/**
 * Which bytes of a data file need no check before they are served. Bytes that this process wrote or checked a
 * short time ago are in the page cache, where damage of the medium does not reach them. Later, or after a
 * restart, they are checked again (docs/internals/decisions/0010).
 *
 * The file is divided into chunks of 1 MiB. For each chunk that is used, two numbers say how many of its
 * first bytes are good and since when. Most files are small, and thousands are open.
 */

/** How long bytes count as good, in milliseconds of the monotonic clock. */
export const CHECK_AGE_MS_MAX = 600_000;

const CHUNK_SIZE_BYTES = 1 << 20;

export class CheckedRanges {
  /**
   * Two numbers for each chunk: how many of its first bytes are good, and when the oldest of them was written
   * or checked, in whole seconds plus one; 0 for never.
   */
  #chunks: number[] = [];

  /** Whether all of [from, to) was written or checked within the last `CHECK_AGE_MS_MAX`. */
  has(from: number, to: number, nowMs: number): boolean {
    if (to <= from) return true;
    const last = chunkOf(to - 1);
    if (last * 2 >= this.#chunks.length) return false;
    const oldestSeconds = secondsOf(nowMs - CHECK_AGE_MS_MAX);
    for (let chunk = chunkOf(from); chunk <= last; chunk++) {
      const endInChunk = Math.min(to - chunk * CHUNK_SIZE_BYTES, CHUNK_SIZE_BYTES);
      if (this.#chunks[chunk * 2]! < endInChunk || this.#chunks[chunk * 2 + 1]! <= oldestSeconds)
        return false;
    }
    return true;
  }

  /** Notes that [from, to) is good now. Ignored in a chunk whose bytes before `from` may be damaged. */
  add(from: number, to: number, nowMs: number): void {
    if (to <= from) return;
    const last = chunkOf(to - 1);
    const chunks = this.#withRoomFor(last);
    const seconds = secondsOf(nowMs);
    const oldestSeconds = secondsOf(nowMs - CHECK_AGE_MS_MAX);
    for (let chunk = chunkOf(from); chunk <= last; chunk++) {
      const fromInChunk = Math.max(0, from - chunk * CHUNK_SIZE_BYTES);
      const toInChunk = Math.min(to - chunk * CHUNK_SIZE_BYTES, CHUNK_SIZE_BYTES);
      const known = chunks[chunk * 2 + 1]! <= oldestSeconds ? 0 : chunks[chunk * 2]!;
      if (fromInChunk > known) continue;
      if (fromInChunk === 0 && toInChunk >= known) chunks[chunk * 2 + 1] = seconds;
      chunks[chunk * 2] = Math.max(known, toInChunk);
    }
  }

  /** The bytes from `from` on were written with direct I/O, so the next read gets them from the device. */
  cut(from: number): void {
    const first = chunkOf(from);
    for (let chunk = first; chunk * 2 < this.#chunks.length; chunk++) {
      const endInChunk = chunk === first ? from - first * CHUNK_SIZE_BYTES : 0;
      this.#chunks[chunk * 2] = Math.min(this.#chunks[chunk * 2]!, endInChunk);
    }
  }

  /** A sync failed: the system may have lost any of the bytes. */
  forget(): void {
    this.#chunks = [];
  }

  #withRoomFor(chunk: number): number[] {
    if (this.#chunks.length === 0 && chunk === 0) this.#chunks = [0, 0];
    while (chunk * 2 >= this.#chunks.length) this.#chunks.push(0, 0);
    return this.#chunks;
  }
}

const chunkOf = (position: number): number => Math.floor(position / CHUNK_SIZE_BYTES);

/** At least 1, so that 0 means never; times before the clock's start are never. */
const secondsOf = (ms: number): number => (ms < 0 ? 0 : Math.floor(ms / 1000) + 1);
