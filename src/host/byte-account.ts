/**
 * Counts the bytes that connections hold of one limit (docs/internals/decisions/0033-one-kind-of-byte-account.md).
 *
 * **Waiting.** Free bytes go to the waiters in the order of their arrival. One that does not fit is passed only by those
 * of a lower rank.
 *
 * **Stalled clients.** Holders are checked only while something waits. They first give back what they can without harm.
 * Then the stalled ones are closed, one after the other, until nothing waits.
 */
import { assert } from '../base/assert';
import type { MonotonicClock, Timer } from './host';

export interface Waiter {
  /** The default is 0, which nothing passes. */
  readonly rank?: number;
  /** It joins the queue ahead of all that are not urgent. */
  readonly isUrgent?: boolean;
  /** The account cancels it when the wait ends. */
  readonly timeout?: Timer;
  /** If there is room, adds what the waiter needs to the account and returns true. It must not remove bytes. */
  maybeTake(): boolean;
  granted?(): void;
}

export type Stalled = readonly [holder: { abort(reason: string): void }, reason: string];

export interface StallCheck {
  readonly clock: MonotonicClock;
  readonly intervalMs: number;
  /** Returns the holders that wait for their own clients, in the order in which they may be closed. */
  stalled?(): Iterable<Stalled>;
  /** Frees bytes without closing a connection, for instance by ending long polls. */
  relieve?(): void;
}

export class ByteAccount {
  /** Only the account writes this and `waiters`. They are fields, because every request reads them. */
  usedBytes = 0;
  /** The key of a waiter is any object of its owner's choice. */
  readonly waiters = new Map<object, Waiter & { checkCount?: number }>();
  #timer: Timer | null = null;

  constructor(private readonly check?: StallCheck) {}

  /** The number of checks for which the first waiter has waited. */
  get waitedCheckCount(): number {
    return this.waiters.values().next().value?.checkCount ?? 0;
  }

  /** An empty account has room for any size, which could otherwise never be served. */
  fits(sizeBytes: number, limitBytes: number): boolean {
    return this.usedBytes === 0 || this.usedBytes + sizeBytes <= limitBytes;
  }

  add(sizeBytes: number): void {
    this.usedBytes += sizeBytes;
  }

  /**
   * @param sizeBytes  It is negative if a holder has used more than it had reserved.
   * @param passesOn   It is false if the caller is about to add the bytes again, so that no waiter may take them.
   */
  remove(sizeBytes: number, passesOn = true): void {
    if (!(sizeBytes <= this.usedBytes))
      assert(false, `${sizeBytes} bytes are released, but ${this.usedBytes} are held`);
    this.usedBytes -= sizeBytes;
    if (passesOn && this.waiters.size > 0) this.#grant();
  }

  /** A key that waits already keeps its position. */
  wait(key: object, waiter: Waiter): void {
    const { check, waiters } = this;
    const passed = waiter.isUrgent ? [...waiters].filter(([, { isUrgent }]) => !isUrgent) : [];
    waiters.set(key, waiter);
    for (const [otherKey, other] of passed) if (waiters.delete(otherKey)) waiters.set(otherKey, other);
    this.#timer ??= check?.clock.after(check.intervalMs, this.#checkHolders) ?? null;
  }

  stopWaiting(key: object): void {
    if (this.#maybeDequeue(key)) this.#grant();
  }

  #maybeDequeue(key: object): boolean {
    this.waiters.get(key)?.timeout?.cancel();
    return this.waiters.delete(key);
  }

  #grant(): void {
    const served: Waiter[] = [];
    let blockedRank = Number.POSITIVE_INFINITY;
    for (const [key, waiter] of this.waiters) {
      const { rank = 0 } = waiter;
      if (rank >= blockedRank) continue;
      if (waiter.maybeTake()) {
        this.#maybeDequeue(key);
        served.push(waiter);
      } else if (rank === 0) break;
      else blockedRank = rank;
    }
    if (this.waiters.size === 0) {
      this.#timer?.cancel();
      this.#timer = null;
    }
    // The callbacks run last, because they may use the account.
    for (const waiter of served) waiter.granted?.();
  }

  readonly #checkHolders = (): void => {
    const check = this.check!;
    this.#timer = check.clock.after(check.intervalMs, this.#checkHolders);
    for (const waiter of this.waiters.values()) waiter.checkCount = (waiter.checkCount ?? 0) + 1;
    // A long poll that has just been ended still holds its bytes, and would look stalled.
    const stalled = check.stalled?.() ?? [];
    check.relieve?.();
    this.#grant();
    for (const [holder, reason] of stalled) {
      if (this.waiters.size === 0) return;
      holder.abort(reason);
    }
  };
}
