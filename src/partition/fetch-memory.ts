/**
 * Applies `fetch.unsent.bytes` to the records of Fetch and ShareFetch responses, from their read until the socket has
 * taken them. Each response gets a share of what is free, so consumers that stop reading leave room for the others.
 * Replication reads the log on another path, and never waits here.
 */
import type { BrokerConfig } from '../config/broker-config';
import { ByteAccount, type Waiter } from '../host/byte-account';
import type { Host } from '../host/host';

const SHARE_OF_FREE = 1 / 8;
/** The buffers of a socket take this much even if its client does not read. */
const SHARE_BYTES_MIN = 64 * 1024;
/** Reserved at least while a fetch reads, because the read of a file may begin before the wanted batch. */
const READING_BYTES = 256 * 1024;
/** What each further read of a fetch may need beyond its batches, for the same reason. */
const OVERLAPPING_READ_BYTES = 128 * 1024;
/** Larger reservations leave the rest of the limit to small ones, which therefore do not wait behind large batches. */
const LARGE_SHARE_MAX = 7 / 8;
/** Well below the request timeouts of clients. */
const WAIT_MS_MAX = 5_000;
/**
 * On a slow disk, a response with a thousand partitions would take longer than its client's request timeout and session.
 */
const READING_MS_MAX = 2_000;
/** The reads that are running at this time may take as long again. */
const OVERLAPPING_MS_MAX = READING_MS_MAX / 2;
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

export class FetchMemory {
  /** Called when a fetch has waited in vain, and one response has held the room outside the limit all that time. */
  onStarved: (() => void) | null = null;
  /** By their bytes in a response, until `claim` is called. */
  readonly offered = new Map<Uint8Array, Evictable>();
  /** The claimed batches that are in memory. */
  readonly evictable = new Set<Evictable>();
  /** Bytes of unsent responses that are not in memory. */
  evictedBytes = 0;
  /** It also counts `#extra`. */
  readonly #account: ByteAccount;
  /** One reservation may lie outside the limit, so that a batch of any size can be read. */
  #extra: Reservation | null = null;

  constructor(
    readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>,
    readonly sizeBytesMax: number,
  ) {
    const relieve = (): void => {
      for (const batch of this.evictable) if (++batch.idleCheckCount >= IDLE_CHECK_COUNT) batch.evict();
    };
    this.#account = new ByteAccount({ clock: host.monotonic, intervalMs: EVICTION_INTERVAL_MS, relieve });
  }

  get usedBytes(): number {
    return this.#account.usedBytes;
  }

  /** The part of `usedBytes` that lies outside the limit. */
  get extraBytes(): number {
    return this.#extra?.reservedBytes ?? 0;
  }

  /** The size of the next response. */
  get shareBytes(): number {
    const freeBytes = this.sizeBytesMax * LARGE_SHARE_MAX - this.#account.usedBytes + this.extraBytes;
    return Math.max(SHARE_BYTES_MIN, Math.floor(freeBytes * SHARE_OF_FREE));
  }

  /** Grows a reservation to at least `sizeBytes`, if there is room. */
  maybeReserve(reservation: Reservation, sizeBytes: number): boolean {
    const { reservedBytes } = reservation;
    if (sizeBytes <= reservedBytes) return true;
    const extra = this.#extra;
    if (reservation !== extra && !this.#fits(sizeBytes, reservedBytes + (extra?.reservedBytes ?? 0))) {
      if (extra !== null) return false;
      this.#extra = reservation;
    }
    this.#account.add(sizeBytes - reservedBytes);
    reservation.reservedBytes = sizeBytes;
    return true;
  }

  /** Like `maybeReserve`, for memory that only saves time: it never lies outside the limit, or passes a response that waits. */
  maybeReserveSpare(reservation: Reservation, sizeBytes: number): boolean {
    if (sizeBytes <= reservation.reservedBytes) return true;
    const isSpare = this.#account.waiters.size === 0 && this.#fits(sizeBytes, reservation.reservedBytes);
    return isSpare && this.maybeReserve(reservation, sizeBytes);
  }

  /** Sets a reservation to the size that is really in use, and passes the rest on to those that wait. */
  settle(reservation: Reservation, sizeBytes: number): void {
    const freedBytes = reservation.reservedBytes - sizeBytes;
    reservation.reservedBytes = sizeBytes;
    const extraBytes = this.#extra?.reservedBytes ?? 0;
    if (extraBytes === 0 || this.#fits(extraBytes, extraBytes + freedBytes)) this.#extra = null;
    this.#account.remove(freedBytes);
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
    const timeout = this.host.monotonic.after(WAIT_MS_MAX, () => {
      this.stopWaiting(reservation);
      if (this.#extra === extra) this.onStarved?.();
      done(false);
    });
    this.#wait(reservation, sizeBytes, () => done(true), { timeout });
  }

  /** For an evicted batch, without which its response cannot end: it goes first, and has no time limit. */
  waitToResume(reservation: Reservation, sizeBytes: number, granted: () => void): void {
    this.#wait(reservation, sizeBytes, granted, { isUrgent: true });
  }

  stopWaiting(reservation: Reservation): void {
    this.#account.stopWaiting(reservation);
  }

  /** Smaller reservations pass larger ones, which get the room outside the limit in their order. */
  #wait(reservation: Reservation, sizeBytes: number, granted: () => void, options: Partial<Waiter>): void {
    this.#account.wait(reservation, {
      ...options,
      rank: sizeBytes,
      maybeTake: () => this.maybeReserve(reservation, sizeBytes),
      granted: () => this.host.endOfTurn(granted),
    });
    this.settle(reservation, 0);
  }

  #fits(sizeBytes: number, uncountedBytes: number): boolean {
    const limitBytes = this.sizeBytesMax * (sizeBytes > READING_BYTES ? LARGE_SHARE_MAX : 1);
    return this.#account.usedBytes - uncountedBytes + sizeBytes <= limitBytes;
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

  /** Whether `count` reads may run at the same time, which return at most `sizeBytes` that have not been added. */
  admitsReads(count: number, sizeBytes: number): boolean {
    if (this.memory.host.monotonic.nowMs() - this.#firstReadMs >= OVERLAPPING_MS_MAX) return false;
    const neededBytes = sizeBytes + count * OVERLAPPING_READ_BYTES;
    return (
      neededBytes <= this.leftBytes && this.memory.maybeReserveSpare(this, this.#readBytes + neededBytes)
    );
  }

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
