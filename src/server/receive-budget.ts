/**
 * Applies `socket.incomplete.request.bytes`. A large request reserves its whole size before the rest of it is read, so
 * every request that has a reservation can be completed. The others wait in the order of their arrival.
 */
import type { MonotonicClock, Timer } from '../host/host';

export interface Receiver {
  /** The broker does not read it, for a reason that is not its client's fault. */
  readonly isHeldBack: boolean;
  resumeIfRoom(): void;
  /** Logs the reason and closes the connection at once, which releases its reservation. */
  abort(reason: string): void;
}

export interface Reservation {
  readonly receiver: Receiver;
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
  readonly #ordinary: Lane;
  readonly #large: Lane;

  constructor(clock: MonotonicClock, sizeBytesMax: number) {
    const reason = `its request arrives too slowly while others wait for socket.incomplete.request.bytes=${sizeBytesMax}`;
    this.#ordinary = new Lane(clock, sizeBytesMax / 2, reason);
    this.#large = new Lane(clock, sizeBytesMax / 2, reason);
  }

  get usedBytes(): number {
    return this.#ordinary.usedBytes + this.#large.usedBytes;
  }

  /** If it is not granted at once, `receiver.resumeIfRoom` is called when it is. */
  reserve(receiver: Receiver, sizeBytes: number): Reservation {
    const reservation = { receiver, sizeBytes, isGranted: false, progressSizeBytes: 0, checkCount: 0 };
    this.#laneOf(reservation).add(reservation);
    return reservation;
  }

  release(reservation: Reservation): void {
    this.#laneOf(reservation).remove(reservation);
  }

  #laneOf({ sizeBytes }: Reservation): Lane {
    return sizeBytes > ORDINARY_SIZE_BYTES_MAX ? this.#large : this.#ordinary;
  }
}

class Lane {
  readonly #granted = new Set<Reservation>();
  /** Oldest first. */
  readonly #waiting = new Set<Reservation>();
  usedBytes = 0;
  /** Runs only while reservations wait. */
  #timer: Timer | null = null;

  constructor(
    private readonly clock: MonotonicClock,
    private readonly sizeBytesMax: number,
    private readonly slowReason: string,
  ) {}

  add(reservation: Reservation): void {
    if (this.#waiting.size === 0 && this.#fits(reservation)) return this.#grant(reservation);
    this.#waiting.add(reservation);
    this.#timer ??= this.clock.after(CHECK_INTERVAL_MS, this.#closeSlow);
  }

  remove(reservation: Reservation): void {
    if (this.#granted.delete(reservation)) this.usedBytes -= reservation.sizeBytes;
    else this.#waiting.delete(reservation);
    for (const next of this.#waiting) {
      if (!this.#fits(next)) return;
      this.#waiting.delete(next);
      this.#grant(next);
      next.receiver.resumeIfRoom();
    }
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** One request always fits, whatever its size. */
  #fits({ sizeBytes }: Reservation): boolean {
    return this.#granted.size === 0 || this.usedBytes + sizeBytes <= this.sizeBytesMax;
  }

  #grant(reservation: Reservation): void {
    reservation.isGranted = true;
    this.#granted.add(reservation);
    this.usedBytes += reservation.sizeBytes;
  }

  readonly #closeSlow = (): void => {
    this.#timer = this.clock.after(CHECK_INTERVAL_MS, this.#closeSlow);
    for (const reservation of [...this.#granted]) {
      if (reservation.receiver.isHeldBack || reservation.progressSizeBytes >= requiredProgress(reservation)) {
        reservation.progressSizeBytes = 0;
        reservation.checkCount = 0;
      } else if (++reservation.checkCount >= SLOW_CHECK_COUNT && this.#waiting.size > 0)
        reservation.receiver.abort(this.slowReason);
    }
  };
}
