/**
 * Applies `queued.request.bytes` to the requests without a response on all connections. Above the limit sockets are not
 * read, and TCP slows the clients down. Reading resumes at three quarters of the limit, to avoid switching too often.
 */
import type { MonotonicClock, Timer } from '../host/host';

export interface RequestHolder {
  /** Bytes of its requests that wait for its own client: behind a quota, an unread response or a rebalance. */
  readonly blockedSizeBytes: number;
  /** Ends a long poll that other requests wait behind. */
  unblock(): void;
  /** Logs the reason and closes the connection at once. */
  abort(reason: string): void;
}

/** How long connections wait for room before blocked requests must give way. */
const STALL_MS = 3_000;

export class FramesInFlight {
  usedBytes = 0;
  readonly #waiting = new Set<() => void>();
  /** Runs only while connections wait. */
  #timer: Timer | null = null;

  constructor(
    private readonly clock: MonotonicClock,
    private readonly sizeBytesMax: number,
    private readonly holders: Iterable<RequestHolder>,
  ) {}

  get isFull(): boolean {
    return this.usedBytes >= this.sizeBytesMax;
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  add(sizeBytes: number): void {
    this.usedBytes += sizeBytes;
  }

  remove(sizeBytes: number): void {
    this.usedBytes -= sizeBytes;
    if (this.#waiting.size === 0 || this.usedBytes > this.sizeBytesMax * 0.75) return;
    for (const resume of [...this.#waiting]) {
      this.stopWaiting(resume);
      resume();
    }
  }

  /** Calls `resume` once, when reading may resume. */
  waitForRoom(resume: () => void): void {
    this.#waiting.add(resume);
    this.#timer ??= this.clock.after(STALL_MS, this.#closeBlocked);
  }

  stopWaiting(resume: () => void): void {
    if (!this.#waiting.delete(resume) || this.#waiting.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Leaves half of the limit to blocked requests. The rest waits for the log, and drains by itself. */
  readonly #closeBlocked = (): void => {
    this.#timer = this.clock.after(STALL_MS, this.#closeBlocked);
    const largestFirst = Array.from(this.holders, (holder) => ({
      holder,
      sizeBytes: holder.blockedSizeBytes,
    })).sort((a, b) => b.sizeBytes - a.sizeBytes);
    for (const { holder } of largestFirst) holder.unblock();
    let blockedSizeBytes = largestFirst.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    for (const { holder, sizeBytes } of largestFirst) {
      if (blockedSizeBytes <= this.sizeBytesMax / 2) return;
      blockedSizeBytes -= sizeBytes;
      holder.abort(
        `its blocked requests hold ${sizeBytes} bytes while others wait for queued.request.bytes=${this.sizeBytesMax}`,
      );
    }
  };
}
