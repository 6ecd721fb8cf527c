/**
 * Applies `socket.incomplete.request.bytes`. A large request reserves its whole size before the rest of it is read, so
 * every request that has a reservation can be completed. The others wait in the order of their arrival.
 */

import { ByteAccount, type Stalled } from '../host/byte-account';
import type { MonotonicClock } from '../host/host';
import type { MemoryHolder } from './memory-holder';

export interface Reservation {
  readonly holder: MemoryHolder;
  readonly account: ByteAccount;
  readonly sizeBytes: number;
  isGranted: boolean;
  /** Bytes received, and checks passed, since it last made enough progress. */
  progressSizeBytes: number;
  checkCount: number;
}

/** Larger requests have their own half of the budget, so that a few of them cannot block ordinary producers. */
const ORDINARY_SIZE_BYTES_MAX = 2 * 1024 * 1024;
const CHECK_INTERVAL_MS = 1_000;
/** Checks are counted instead of time, so that a stall of the broker is not blamed on its clients. */
const SLOW_CHECK_COUNT = 3;
/** A tenth in three seconds completes a request within the clients' default `request.timeout.ms`. */
const requiredProgress = ({ sizeBytes }: Reservation): number => Math.min(sizeBytes / 10, 1024 * 1024);

export class ReceiveBudget {
  readonly #ordinary: ByteAccount;
  readonly #large: ByteAccount;
  readonly #granted = new Set<Reservation>();

  constructor(
    clock: MonotonicClock,
    private readonly sizeBytesMax: number,
  ) {
    const intervalMs = CHECK_INTERVAL_MS;
    this.#ordinary = new ByteAccount({ clock, intervalMs, stalled: () => this.#slow(this.#ordinary) });
    this.#large = new ByteAccount({ clock, intervalMs, stalled: () => this.#slow(this.#large) });
  }

  get usedBytes(): number {
    return this.#ordinary.usedBytes + this.#large.usedBytes;
  }

  get hasWaiters(): boolean {
    return this.#ordinary.waiters.size + this.#large.waiters.size > 0;
  }

  /** If it is not granted at once, `holder.resumeIfRoom` is called when it is. */
  reserve(holder: MemoryHolder, sizeBytes: number): Reservation {
    const account = sizeBytes > ORDINARY_SIZE_BYTES_MAX ? this.#large : this.#ordinary;
    const reservation = { holder, account, sizeBytes, isGranted: false, progressSizeBytes: 0, checkCount: 0 };
    const maybeTake = (): boolean => {
      if (!account.fits(sizeBytes, this.sizeBytesMax / 2)) return false;
      account.add(sizeBytes);
      this.#granted.add(reservation);
      reservation.isGranted = true;
      return true;
    };
    if (account.waiters.size > 0 || !maybeTake())
      account.wait(reservation, { maybeTake, granted: () => holder.resumeIfRoom() });
    return reservation;
  }

  release(reservation: Reservation): void {
    if (this.#granted.delete(reservation)) reservation.account.remove(reservation.sizeBytes);
    else reservation.account.stopWaiting(reservation);
  }

  #slow(account: ByteAccount): Stalled[] {
    const reason = `its request arrives too slowly while others wait for socket.incomplete.request.bytes=${this.sizeBytesMax}`;
    const slow: Stalled[] = [];
    for (const reservation of this.#granted) {
      if (reservation.account !== account) continue;
      if (reservation.holder.isHeldBack || reservation.progressSizeBytes >= requiredProgress(reservation)) {
        reservation.progressSizeBytes = 0;
        reservation.checkCount = 0;
      } else if (++reservation.checkCount >= SLOW_CHECK_COUNT) slow.push([reservation.holder, reason]);
    }
    return slow;
  }
}
