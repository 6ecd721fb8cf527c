/** Lets a loop over many records give way to the broker's other work. */

const SLICE_MS = 4;

export class Pacer {
  #dueMs = performance.now() + SLICE_MS;

  get isDue(): boolean {
    return performance.now() >= this.#dueMs;
  }

  async pause(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    this.#dueMs = performance.now() + SLICE_MS;
  }
}
