/** The timers of one mirror, which end with it. */
import type { MonotonicClock, Timer } from '../../../host/host';

export class Timers implements MonotonicClock {
  readonly #pending = new Set<Timer>();
  #isClosed = false;

  constructor(private readonly clock: MonotonicClock) {}

  get isClosed(): boolean {
    return this.#isClosed;
  }

  nowMs(): number {
    return this.clock.nowMs();
  }

  after(delayMs: number, run: () => void): Timer {
    if (this.#isClosed) return { cancel() {} };
    const timer = this.clock.after(delayMs, () => {
      this.#pending.delete(timer);
      run();
    });
    this.#pending.add(timer);
    return {
      cancel: () => {
        this.#pending.delete(timer);
        timer.cancel();
      },
    };
  }

  /** Never resolves after `close`, which so ends the loops that pause. */
  pause(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.after(durationMs, resolve));
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#pending) timer.cancel();
    this.#pending.clear();
  }
}
