/** Delays the commits of transactions while a backup chooses the end offsets of all partitions. */
import type { MonotonicClock, Timer } from '../../host/host';

/** The pause ends by itself, since the backup may have been killed. */
const PAUSE_MS_MAX = 2_000;

export class CommitPause {
  readonly #clock: MonotonicClock;
  readonly #waiting: (() => void)[] = [];
  #timer: Timer | null = null;

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  get isActive(): boolean {
    return this.#timer !== null;
  }

  /** Does not extend a pause that has begun. */
  begin(): void {
    this.#timer ??= this.#clock.after(PAUSE_MS_MAX, () => this.end());
  }

  afterwards(commit: () => void): void {
    this.#waiting.push(commit);
  }

  end(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const commit of this.#waiting.splice(0)) commit();
  }
}
