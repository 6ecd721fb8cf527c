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
/**
 * Partitions are read one after the other, and each read from a file takes a turn of the event loop or more. On a busy
 * broker, a response with a thousand partitions would take longer than its client's request timeout and session.
 */
const READING_MS_MAX = 2_000;
const EVICTION_INTERVAL_MS = 100;
/** Checks are counted instead of time, so that a stall of the broker is not blamed on its clients. */
const IDLE_CHECK_COUNT = 5;

/** Records leave room for other responses, so that they alone never reach the limit at which connections are closed. */
export const fetchMemoryBytes = (config: Pick<BrokerConfig, 'int'>): number =>
  Math.min(config.int('fetch.unsent.bytes'), Math.floor(config.int('socket.unsent.response.bytes') * 0.75));

interface Reservation {
  reservedBytes: number;
}

/** See `EvictableBatch`. */
export interface Evictable {
  readonly sizeBytes: number;
  readonly isEvicted: boolean;
  idleCheckCount: number;
  copy(position: number, into: Buffer): number;
  evict(): void;
  reload(done: () => void): void;
}

interface Waiter {
  readonly sizeBytes: number;
  readonly timer?: Timer;
  readonly granted: () => void;
}

export class FetchMemory {
  /** Called when a fetch has waited in vain, and one response has held the room outside the limit all that time. */
  onStarved: (() => void) | null = null;
  /** By their bytes in a response, until `claim` is called. */
  readonly offered = new Map<Uint8Array, Evictable>();
  /** The claimed batches that are in memory. */
  readonly evictable = new Set<Evictable>();
  /** Bytes of unsent responses that are not in memory. */
  evictedBytes = 0;
  /** Without `#extra`. */
  #countedBytes = 0;
  /** One reservation may lie outside the limit, so that a batch of any size can be read. */
  #extra: Reservation | null = null;
  /** Oldest first. None of them fits. */
  readonly #waiting = new Map<Reservation, Waiter>();
  /** The same for evicted batches. They go first, because their responses cannot end without them. */
  readonly #resuming = new Map<Reservation, Waiter>();
  /** Runs only while reservations wait. */
  #evictionTimer: Timer | null = null;

  constructor(
    readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>,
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
    if (!this.#hasWaiters) return;
    this.#evictionTimer ??= this.host.monotonic.after(EVICTION_INTERVAL_MS, this.#evictIdle);
    this.#grant(this.#resuming);
    this.#grant(this.#waiting);
  }

  /** If `bytes` is an offered batch, returns that batch. The caller must then no longer use `bytes`. */
  claim(bytes: Uint8Array): Evictable | undefined {
    const batch = this.offered.get(bytes);
    if (this.offered.delete(bytes)) this.evictable.add(batch!);
    return batch;
  }

  /** Gives up the reservation, and calls `done` from the event loop once it has `sizeBytes` or the time is over. */
  wait(reservation: Reservation, sizeBytes: number, done: (isGranted: boolean) => void): void {
    const extra = this.#extra;
    const timer = this.host.monotonic.after(WAIT_MS_MAX, () => {
      this.stopWaiting(reservation);
      if (this.#extra === extra) this.onStarved?.();
      done(false);
    });
    this.#waiting.set(reservation, { sizeBytes, timer, granted: () => done(true) });
    this.settle(reservation, 0);
  }

  /** Like `wait`, but without a time limit. */
  waitToResume(reservation: Reservation, sizeBytes: number, granted: () => void): void {
    this.#resuming.set(reservation, { sizeBytes, granted });
    this.settle(reservation, 0);
  }

  stopWaiting(reservation: Reservation): void {
    this.#waiting.get(reservation)?.timer?.cancel();
    this.#waiting.delete(reservation);
    this.#resuming.delete(reservation);
    if (this.#hasWaiters) return;
    this.#evictionTimer?.cancel();
    this.#evictionTimer = null;
  }

  get #hasWaiters(): boolean {
    return this.#waiting.size + this.#resuming.size > 0;
  }

  #grant(waiters: ReadonlyMap<Reservation, Waiter>): void {
    for (const [reservation, waiter] of waiters) {
      if (!this.maybeReserve(reservation, waiter.sizeBytes)) continue;
      this.stopWaiting(reservation);
      this.host.endOfTurn(waiter.granted);
    }
  }

  readonly #evictIdle = (): void => {
    this.#evictionTimer = this.host.monotonic.after(EVICTION_INTERVAL_MS, this.#evictIdle);
    for (const batch of this.evictable) if (++batch.idleCheckCount >= IDLE_CHECK_COUNT) batch.evict();
  };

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
  #shareBytes = 0;
  #readBytes = 0;
  /** When the first records were read. */
  #firstReadMs = 0;
  /** The reservation that was denied since `begin`, or 0. */
  #deniedBytes = 0;
  #hasWaitedInVain = false;

  constructor(private readonly memory: FetchMemory) {}

  /** The next read should return a batch even if that exceeds its limit. */
  get needsFirstBatch(): boolean {
    return this.#readBytes === 0 && this.#deniedBytes === 0;
  }

  /** Only a first batch can exceed the share, and nothing is read after it. */
  get exceedsShare(): boolean {
    return this.#readBytes > this.#shareBytes;
  }

  /** Nothing was read for lack of memory. */
  get isDenied(): boolean {
    return this.#readBytes === 0 && this.#deniedBytes > 0;
  }

  /** If there are records, the fetch should `wait` and read again. */
  get shouldWait(): boolean {
    return this.isDenied && !this.#hasWaitedInVain;
  }

  /** Whether memory or time limits the next read more than the client's `sizeBytesMax` does. */
  isBelow(sizeBytesMax: number): boolean {
    return this.leftBytes < sizeBytesMax || this.#deniedBytes > 0;
  }

  /** Decides the size of the response. `wantedBytes` is the most that the client's limits allow. */
  begin(wantedBytes: number): void {
    this.#readBytes = 0;
    this.#deniedBytes = 0;
    this.#shareBytes = this.memory.shareBytes;
    this.leftBytes = this.#shareBytes;
    this.admitsBatch(Math.max(Math.min(this.leftBytes, wantedBytes), READING_BYTES));
  }

  /** See `FetchRequest.admitsBatch`. After a denial nothing more is read. */
  readonly admitsBatch = (sizeBytes: number): boolean => {
    if (this.memory.maybeReserve(this, this.#readBytes + sizeBytes)) return true;
    this.#deniedBytes = sizeBytes;
    this.leftBytes = 0;
    return false;
  };

  /** Also for an empty read, which may have taken as long. */
  add(sizeBytes: number): void {
    if (this.#readBytes + sizeBytes === 0) return;
    const nowMs = this.memory.host.monotonic.nowMs();
    if (this.#readBytes === 0) this.#firstReadMs = nowMs;
    this.#readBytes += sizeBytes;
    const isLate = nowMs - this.#firstReadMs >= READING_MS_MAX;
    this.leftBytes = isLate ? 0 : Math.max(0, this.leftBytes - sizeBytes);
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
