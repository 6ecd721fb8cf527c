/**
 * Lets the brokers write one after another. Without turns, a busy broker near the leader would win every conditional
 * append. They provide only fairness: a write is safe because of its condition.
 */
import type { MonotonicClock, Timer } from '../../host/host';

/** A broker that fails during its turn delays the others by this time. */
const TURN_MS = 500;

export class Turns {
  readonly #clock: MonotonicClock;
  #current: { readonly nodeId: number; readonly timer: Timer } | null = null;
  /** By node id, in the order of arrival. */
  readonly #waiting = new Map<number, () => void>();

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  /** A broker writes one batch at a time, so its second request replaces the first, which it has given up. */
  take(nodeId: number, begin: () => void): void {
    if (this.#current?.nodeId === nodeId) return begin();
    this.#waiting.set(nodeId, begin);
    if (this.#current === null) this.#next();
  }

  end(nodeId: number): void {
    if (this.#current?.nodeId === nodeId) this.#next();
  }

  close(): void {
    this.#waiting.clear();
    this.#next();
  }

  #next(): void {
    this.#current?.timer.cancel();
    this.#current = null;
    const [first] = this.#waiting;
    if (first === undefined) return;
    const [nodeId, begin] = first;
    this.#waiting.delete(nodeId);
    this.#current = { nodeId, timer: this.#clock.after(TURN_MS, () => this.#next()) };
    begin();
  }
}
