import type { Windows } from './rate';

/**
 * Limits bursty operations, such as partition creation. A burst may use the allowance of all windows
 * together, and is repaid by the time that follows (KIP-599).
 */
export class TokenBucket {
  readonly #windows: Windows;
  #tokens = Number.POSITIVE_INFINITY;
  #filledMs = 0;

  constructor(windows: Windows) {
    this.#windows = windows;
  }

  /** The remaining tokens; negative while the bucket is overdrawn. */
  left(limit: number, nowMs: number): number {
    const { count, lengthMs } = this.#windows;
    const most = (count * lengthMs * limit) / 1000;
    this.#tokens = Math.min(most, this.#tokens + (limit * (nowMs - this.#filledMs)) / 1000);
    this.#filledMs = nowMs;
    return this.#tokens;
  }

  take(amount: number, limit: number, nowMs: number): void {
    this.#tokens = this.left(limit, nowMs) - amount;
  }

  /** The bucket is as full as after being idle for all windows. */
  isFull(nowMs: number): boolean {
    const { count, lengthMs } = this.#windows;
    return nowMs - this.#filledMs >= count * lengthMs && this.#tokens >= 0;
  }

  /** Time until the bucket is no longer overdrawn. */
  excessMs(limit: number, nowMs: number): number {
    return Math.max(0, Math.round((-this.left(limit, nowMs) / limit) * 1000));
  }
}
