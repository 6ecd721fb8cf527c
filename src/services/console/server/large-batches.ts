/** Limits how many requests hold a large batch in memory at one time. */
import { ConsoleError } from './errors';

/** Smaller batches are bounded well enough by the number of connections. */
export const LARGE_BATCH_SIZE_BYTES = 4 * 1024 * 1024;
const HOLDERS_MAX = 4;

export class LargeBatches {
  readonly #holders = new Set<object>();

  /** A request needs only one slot, however many batches it reads. @throws ConsoleError */
  reserve(request: object): void {
    if (this.#holders.size >= HOLDERS_MAX && !this.#holders.has(request))
      throw new ConsoleError(
        'busy',
        `${HOLDERS_MAX} requests are already reading batches of more than ${LARGE_BATCH_SIZE_BYTES} bytes; retry later`,
      );
    this.#holders.add(request);
  }

  release(request: object): void {
    this.#holders.delete(request);
  }
}
