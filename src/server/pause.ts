import type { MonotonicClock, Timer } from '../host/host';

/** The time in which a client that is above its quota is not served. */
export class Pause {
  #timer: Timer | null = null;
  #untilMs = 0;
  readonly #clock: MonotonicClock;
  readonly #onOver: () => void;

  constructor(clock: MonotonicClock, onOver: () => void) {
    this.#clock = clock;
    this.#onOver = onOver;
  }

  get isOn(): boolean {
    return this.#timer !== null;
  }

  /** Responses to requests that came together may each ask for a pause: the longest counts. */
  extend(waitMs: number, nowMs: number): void {
    if (nowMs + waitMs <= this.#untilMs) return;
    this.#untilMs = nowMs + waitMs;
    this.#timer?.cancel();
    this.#timer = this.#clock.after(waitMs, () => {
      this.#timer = null;
      this.#onOver();
    });
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
