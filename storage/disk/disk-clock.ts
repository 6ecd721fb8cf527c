/**
 * Measures the time that operations spend in the disk. The monotonic clock would also count the time in which their
 * callbacks wait for a busy event loop. This one advances with a timer, and leaves out how late the timer is.
 */

export interface Timers {
  /** Monotonic. */
  nowMs(): number;
  after(delayMs: number, run: () => void): { cancel(): void };
}

const TICK_MS_MIN = 1;
/** While nothing starts, the ticks grow by this factor, so that a slow operation needs few of them. */
const TICK_GROWTH = 1.5;
const TICK_MS_MAX = 1_000;

export class DiskClock {
  readonly #timers: Timers;
  #runningCount = 0;
  #timer: { cancel(): void } | null = null;
  #countedMs = 0;
  #tickBeganMs = 0;
  #tickMs = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns the time on this clock at which an operation begins. `nowMs` is monotonic. */
  begin(nowMs: number): number {
    if (this.#runningCount++ === 0 || this.#tickMs > TICK_MS_MIN) this.#tick(nowMs, TICK_MS_MIN);
    return this.#read(nowMs);
  }

  end(nowMs: number): number {
    if (--this.#runningCount === 0) this.#timer!.cancel();
    return this.#read(nowMs);
  }

  #read(nowMs: number): number {
    return this.#countedMs + Math.min(nowMs - this.#tickBeganMs, this.#tickMs);
  }

  #tick(nowMs: number, tickMs: number): void {
    this.#timer?.cancel();
    this.#countedMs = this.#read(nowMs);
    this.#tickBeganMs = nowMs;
    this.#tickMs = tickMs;
    this.#timer = this.#timers.after(Math.floor(tickMs), this.#onTick);
  }

  readonly #onTick = (): void =>
    this.#tick(this.#timers.nowMs(), Math.min(this.#tickMs * TICK_GROWTH, TICK_MS_MAX));
}
