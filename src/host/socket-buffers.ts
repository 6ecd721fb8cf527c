/**
 * Divides a part of the memory plan among the kernel's buffers for a set of sockets
 * (docs/internals/decisions/0026-one-memory-budget.md#the-buffers-of-sockets). All sizes include the kernel's bookkeeping.
 *
 * A buffer starts small, and grows with its traffic. It never shrinks: TCP cannot take back a window that it has
 * offered, so the kernel would drop packets, and the sender would pause for longer and longer.
 */

/** Infinity leaves a buffer to the system, which lets it grow with the speed and the delay of its connection. */
export interface BufferSizes {
  readonly receiveBytes: number;
  readonly sendBytes: number;
}

export const SYSTEM_SIZES: BufferSizes = {
  receiveBytes: Number.POSITIVE_INFINITY,
  sendBytes: Number.POSITIVE_INFINITY,
};

/** The size with which a buffer starts. It counts as memory of its connection. */
export const BUFFER_BYTES_MIN = 24 * 1024;

/**
 * A buffer may take a quarter of the total, so a few busy connections keep their speed. That share halves with each twelfth of
 * the total that the others hold, so something is left for late connections even after a thousand busy ones.
 */
const SHARE = { ofTotal: 1 / 4, halvings: 12 } as const;

/**
 * A busy broker reads a socket once in each turn of its event loop, so a large request would take hundreds of turns through the
 * smallest buffer. Its connection gets up to this much from what the shares leave of the total.
 */
const LARGE_REQUEST_BUFFER_BYTES_MAX = 256 * 1024;

/** The longest round trip for which buffers are sized. A connection carries about half of its buffer in each round trip. */
const ROUND_TRIP_MS_MAX = 500;

export class BufferShares {
  /** The sizes of all buffers that have grown. */
  heldBytes = 0;

  constructor(private readonly totalBytes: number) {}

  /** The size that a buffer may take now, if it holds `ownBytes` already. */
  shareBytes(ownBytes: number): number {
    const { totalBytes } = this;
    const othersBytes = this.heldBytes - ownBytes;
    const shareBytes = (totalBytes * SHARE.ofTotal) / 2 ** ((SHARE.halvings * othersBytes) / totalBytes);
    return Math.min(shareBytes, totalBytes - othersBytes);
  }

  /**
   * The size that it may take for a request: as large a part of the request as is free of the total. Requests of all sizes then
   * need about equally many turns, and however many connections send smaller ones, they leave room for a larger one.
   */
  requestShareBytes(ownBytes: number, requestBytes: number): number {
    const freePart = 1 - (this.heldBytes - ownBytes) / this.totalBytes;
    return Math.min(freePart * Math.min(requestBytes, this.totalBytes), LARGE_REQUEST_BUFFER_BYTES_MAX);
  }
}

/** The receive or the send buffer of one socket. */
export class SocketBuffer {
  #heldBytes = 0;
  #isDone = false;
  /** The largest size that can be set. */
  #sizeBytesMax: number;
  /** What it has carried since `#sinceMs`, which is at most one long round trip ago. */
  #carriedBytes = 0;
  #sinceMs = Number.NEGATIVE_INFINITY;

  /**
   * @param sizeBytes       The present size. Infinity: the system chooses.
   * @param wantedBytes     The size up to which it should grow if there is enough memory.
   * @param systemBytesMax  The size up to which the system would let it grow.
   */
  constructor(
    private readonly shares: BufferShares,
    public sizeBytes: number,
    private readonly wantedBytes: number,
    private readonly systemBytesMax: number,
  ) {
    this.#sizeBytesMax = Number.isFinite(wantedBytes) ? wantedBytes : systemBytesMax;
  }

  get hasShare(): boolean {
    return this.#heldBytes > 0;
  }

  /** Counts a read or a write, and returns whether the buffer has grown. */
  carry(bytes: number, nowMs: number): boolean {
    if (this.#isDone || this.sizeBytes >= this.wantedBytes) return false;
    if (nowMs - this.#sinceMs > ROUND_TRIP_MS_MAX) {
      this.#sinceMs = nowMs;
      this.#carriedBytes = 0;
    }
    this.#carriedBytes += bytes;
    if (2 * this.#carriedBytes < this.sizeBytes) return false;
    return this.#growTowards(2 * Math.max(this.sizeBytes, this.#carriedBytes));
  }

  /** A large request is about to be read. Returns whether the buffer has grown. */
  expectLargeRequest(requestBytes: number): boolean {
    return !this.#isDone && this.#growTo(this.shares.requestShareBytes(this.#heldBytes, requestBytes));
  }

  /** Takes the size that the kernel has set. If that is less than it was asked for, the kernel allows no more. */
  onGranted(grantedBytes: number): void {
    if (grantedBytes >= this.sizeBytes) return;
    this.sizeBytes = grantedBytes;
    this.#sizeBytesMax = grantedBytes;
    this.#hold(Math.min(this.#heldBytes, grantedBytes));
  }

  /** Gives its share back for good. May be repeated. */
  release(): void {
    this.#hold(0);
    this.#isDone = true;
  }

  #growTowards(neededBytes: number): boolean {
    const shareBytes = this.shares.shareBytes(this.#heldBytes);
    const maySystemChoose = !Number.isFinite(this.wantedBytes) && this.systemBytesMax <= shareBytes;
    if (maySystemChoose && neededBytes > this.#sizeBytesMax) {
      this.sizeBytes = Number.POSITIVE_INFINITY;
      this.#hold(this.systemBytesMax);
      return true;
    }
    return this.#growTo(Math.min(neededBytes, shareBytes));
  }

  #growTo(allowedBytes: number): boolean {
    // A size is even, because Linux takes half of it.
    const sizeBytes = Math.min(2 * Math.floor(allowedBytes / 2), this.#sizeBytesMax);
    // A smaller step is not worth its system calls, unless it is the last one.
    const stepBytesMin = sizeBytes === this.#sizeBytesMax ? 1 : BUFFER_BYTES_MIN;
    if (sizeBytes - this.sizeBytes < stepBytesMin) return false;
    this.sizeBytes = sizeBytes;
    this.#hold(sizeBytes);
    return true;
  }

  #hold(bytes: number): void {
    this.shares.heldBytes += bytes - this.#heldBytes;
    this.#heldBytes = bytes;
  }
}
