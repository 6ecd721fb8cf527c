/**
 * Tells sustained codec work from the occasional batch, which is not worth a thread. It counts input bytes: each takes
 * 10 to 40 ns, whatever the codec.
 */

/** Less than this takes no longer than handing it to a thread. */
export const OFFLOADED_SIZE_BYTES_MIN = 2048;
/** About 20 ms of work at once, or 4 % of a core over time. */
const BURST_SIZE_BYTES = 1 << 20;
const BYTES_PER_MS = 2000;

export class CodecLoad {
  #levelBytes = 0;
  #notedMs = 0;

  /** Notes work on `sizeBytes` of input, and returns whether a thread should do it. */
  add(sizeBytes: number, nowMs: number): boolean {
    const leftBytes = Math.max(0, this.#levelBytes - (nowMs - this.#notedMs) * BYTES_PER_MS);
    this.#levelBytes = Math.min(leftBytes + sizeBytes, 2 * BURST_SIZE_BYTES);
    this.#notedMs = nowMs;
    return this.#levelBytes > BURST_SIZE_BYTES && sizeBytes >= OFFLOADED_SIZE_BYTES_MIN;
  }
}
