import type { Host } from '../../host/host';

/** Timeout of one request: later results are ignored. */
export class RequestDeadline {
  isOver = false;
  #onTimeout: () => void;
  readonly #clock: Host['monotonic'];
  readonly #endMs: number;
  readonly #timer: { cancel(): void };
  #pause: { cancel(): void } | null = null;
  readonly #running: Set<RequestDeadline>;

  /** Adds itself to `running` until the request is over. */
  constructor(
    host: Pick<Host, 'monotonic'>,
    running: Set<RequestDeadline>,
    timeoutMs: number,
    onTimeout: () => void,
  ) {
    this.#onTimeout = onTimeout;
    this.#clock = host.monotonic;
    this.#running = running;
    running.add(this);
    this.#endMs = host.monotonic.nowMs() + timeoutMs;
    this.#timer = host.monotonic.after(Math.max(timeoutMs, 0), () => {
      this.end();
      this.#onTimeout();
    });
  }

  get remainingMs(): number {
    return Math.max(0, this.#endMs - this.#clock.nowMs());
  }

  /** Runs `run` after a delay, unless the request is over by then. */
  after(delayMs: number, run: () => void): void {
    if (!this.isOver) this.#pause = this.#clock.after(delayMs, run);
  }

  /** Replaces the timeout action; no effect once the timeout has expired. */
  whenOver(onTimeout: () => void): void {
    this.#onTimeout = onTimeout;
  }

  end(): void {
    this.isOver = true;
    this.#running.delete(this);
    this.#timer.cancel();
    this.#pause?.cancel();
  }
}
