import type { MonotonicClock, Timer } from '../host/host';

/** The period during which a throttled client is not served. */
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

  /** Responses to pipelined requests may each require a pause: the longest wins. */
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
