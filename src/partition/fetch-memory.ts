/**
 * Applies `fetch.unsent.bytes` to the records of Fetch and ShareFetch responses, from their read until the socket has
 * taken them. Each response gets a share of what is free, so consumers that stop reading leave room for the others.
 * Replication reads the log on another path, and never waits here.
 */
import type { BrokerConfig } from '../config/broker-config';
import type { Host, Timer } from '../host/host';

const SHARE_OF_FREE = 1 / 8;
/** The buffers of a socket take this much even if its client does not read. */
const SHARE_BYTES_MIN = 64 * 1024;
/** Reserved at least while a fetch reads, because the read of a file may begin before the wanted batch. */
const READING_BYTES = 256 * 1024;
/** Larger reservations leave the rest of the limit to small ones, which therefore do not wait behind large batches. */
const LARGE_SHARE_MAX = 7 / 8;
/** Well below the request timeouts of clients. */
const WAIT_MS_MAX = 5_000;

/** Records leave room for other responses, so that they alone never reach the limit at which connections are closed. */
export const fetchMemoryBytes = (config: Pick<BrokerConfig, 'int'>): number =>
  Math.min(config.int('fetch.unsent.bytes'), Math.floor(config.int('socket.unsent.response.bytes') * 0.75));

interface Reservation {
  reservedBytes: number;
}

interface Waiter {
  readonly sizeBytes: number;
  readonly timer: Timer;
  readonly granted: () => void;
}

export class FetchMemory {
  /** Called when a fetch has waited in vain. */
  onStarved: (() => void) | null = null;
  /** Without `#extra`. */
  #countedBytes = 0;
  /** One reservation may lie outside the limit, so that a batch of any size can be read. */
  #extra: Reservation | null = null;
  /** Oldest first. None of them fits. */
  readonly #waiting = new Map<Reservation, Waiter>();

  constructor(
    private readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>,
    readonly sizeBytesMax: number,
  ) {}

  get usedBytes(): number {
    return this.#countedBytes + this.extraBytes;
  }

  /** The part of `usedBytes` that lies outside the limit. */
  get extraBytes(): number {
    return this.#extra?.reservedBytes ?? 0;
  }

  /** The size of the next response. */
  get shareBytes(): number {
    const freeBytes = this.sizeBytesMax * LARGE_SHARE_MAX - this.#countedBytes;
    return Math.max(SHARE_BYTES_MIN, Math.floor(freeBytes * SHARE_OF_FREE));
  }

  /** Grows a reservation to at least `sizeBytes`, if there is room. */
  maybeReserve(reservation: Reservation, sizeBytes: number): boolean {
    const { reservedBytes } = reservation;
    if (sizeBytes <= reservedBytes) return true;
    if (reservation !== this.#extra) {
      if (this.#fits(sizeBytes, reservedBytes)) this.#countedBytes += sizeBytes - reservedBytes;
      else if (this.#extra !== null) return false;
      else {
        this.#extra = reservation;
        this.#countedBytes -= reservedBytes;
      }
    }
    reservation.reservedBytes = sizeBytes;
    return true;
  }

  /** Sets a reservation to the size that is really in use, and passes the rest on to those that wait. */
  settle(reservation: Reservation, sizeBytes: number): void {
    if (reservation !== this.#extra) this.#countedBytes += sizeBytes - reservation.reservedBytes;
    reservation.reservedBytes = sizeBytes;
    if (this.#extra !== null && (this.extraBytes === 0 || this.#fits(this.extraBytes, 0))) {
      this.#countedBytes += this.extraBytes;
      this.#extra = null;
    }
    if (this.#waiting.size === 0) return;
    for (const [waiting, waiter] of this.#waiting) {
      if (!this.maybeReserve(waiting, waiter.sizeBytes)) continue;
      this.stopWaiting(waiting);
      this.host.endOfTurn(waiter.granted);
    }
  }

  /** Gives up the reservation, and calls `done` from the event loop once it has `sizeBytes` or the time is over. */
  wait(reservation: Reservation, sizeBytes: number, done: (isGranted: boolean) => void): void {
    const timer = this.host.monotonic.after(WAIT_MS_MAX, () => {
      this.#waiting.delete(reservation);
      this.onStarved?.();
      done(false);
    });
    this.#waiting.set(reservation, { sizeBytes, timer, granted: () => done(true) });
    this.settle(reservation, 0);
  }

  stopWaiting(reservation: Reservation): void {
    this.#waiting.get(reservation)?.timer.cancel();
    this.#waiting.delete(reservation);
  }

  #fits(sizeBytes: number, ownBytes: number): boolean {
    const limitBytes = this.sizeBytesMax * (sizeBytes > READING_BYTES ? LARGE_SHARE_MAX : 1);
    return this.#countedBytes - ownBytes + sizeBytes <= limitBytes;
  }
}

/** The memory of one response: `begin`, `add` for each read, `end`, and `release` once the response is sent. */
export class ResponseBudget implements Reservation {
  /** Belongs to `FetchMemory`. */
  reservedBytes = 0;
  /** Limit of the next read. */
  leftBytes = 0;
  #readBytes = 0;
  /** The reservation that was denied since `begin`, or 0. */
  #deniedBytes = 0;
  #hasWaitedInVain = false;

  constructor(private readonly memory: FetchMemory) {}

  /** The next read should return a batch even if that exceeds its limit. */
  get needsFirstBatch(): boolean {
    return this.#readBytes === 0 && this.#deniedBytes === 0;
  }

  /** Nothing was read for lack of memory. */
  get isDenied(): boolean {
    return this.#readBytes === 0 && this.#deniedBytes > 0;
  }

  /** If there are records, the fetch should `wait` and read again. */
  get shouldWait(): boolean {
    return this.isDenied && !this.#hasWaitedInVain;
  }

  /** Whether memory limits the next read more than the client's `sizeBytesMax` does. */
  isBelow(sizeBytesMax: number): boolean {
    return this.leftBytes < sizeBytesMax || this.#deniedBytes > 0;
  }

  /** Decides the size of the response. `wantedBytes` is the most that the client's limits allow. */
  begin(wantedBytes: number): void {
    this.#readBytes = 0;
    this.#deniedBytes = 0;
    this.leftBytes = this.memory.shareBytes;
    this.admitsBatch(Math.max(Math.min(this.leftBytes, wantedBytes), READING_BYTES));
  }

  /** See `FetchRequest.admitsBatch`. After a denial nothing more is read. */
  readonly admitsBatch = (sizeBytes: number): boolean => {
    if (this.memory.maybeReserve(this, this.#readBytes + sizeBytes)) return true;
    this.#deniedBytes = sizeBytes;
    this.leftBytes = 0;
    return false;
  };

  add(sizeBytes: number): void {
    this.#readBytes += sizeBytes;
    this.leftBytes = Math.max(0, this.leftBytes - sizeBytes);
  }

  end(): void {
    this.memory.settle(this, this.#readBytes);
  }

  wait(read: () => void): { cancel(): void } {
    let isCancelled = false;
    this.memory.wait(this, this.#deniedBytes, (isGranted) => {
      this.#hasWaitedInVain = !isGranted;
      if (!isCancelled) read();
    });
    return {
      cancel: () => {
        isCancelled = true;
        this.memory.stopWaiting(this);
      },
    };
  }

  /** May be repeated. */
  release(): void {
    if (this.reservedBytes > 0) this.memory.settle(this, 0);
  }
}
