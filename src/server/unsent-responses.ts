/**
 * Applies `socket.unsent.response.bytes`. The size of a response is not known before it is built, so waiting cannot
 * enforce the limit: above it, the connections that have not taken a response for the longest time are closed.
 */
import type { MonotonicClock, Timer } from '../host/host';

export interface ResponseHolder {
  readonly unsentSizeBytes: number;
  /** Since when it has had unsent responses without completing a write. */
  readonly unsentSinceMs: number;
  /** Logs the reason and closes the connection at once, which removes its bytes. */
  abort(reason: string): void;
}

/** Time that a client gets to read a response while the total is above the limit. */
const GRACE_MS = 3_000;
const CHECK_INTERVAL_MS = 500;
/** One append can complete the fetches of a thousand consumers at once: a batch of the default size always gets the grace. */
const ORDINARY_SIZE_BYTES_MAX = 2 * 1024 * 1024;

export class UnsentResponses {
  #sizeBytes = 0;
  /** Runs only above the limit. */
  #timer: Timer | null = null;

  constructor(
    private readonly clock: MonotonicClock,
    private readonly sizeBytesMax: number,
    private readonly holders: Iterable<ResponseHolder>,
  ) {}

  /** A connection that has unsent responses should start no further request. */
  get isScarce(): boolean {
    return this.#sizeBytes > this.sizeBytesMax / 2;
  }

  add(sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes > this.sizeBytesMax)
      this.#timer ??= this.clock.after(CHECK_INTERVAL_MS, this.#closeStalled);
  }

  remove(sizeBytes: number): void {
    this.#sizeBytes -= sizeBytes;
    if (this.#timer === null || this.#sizeBytes > this.sizeBytesMax) return;
    this.#timer.cancel();
    this.#timer = null;
  }

  /** Called after a write. Above twice the limit, other connections with large responses get no grace. */
  makeRoomFor(writer: ResponseHolder): void {
    const ceilingBytes = 2 * this.sizeBytesMax;
    if (this.#sizeBytes <= ceilingBytes || writer.unsentSizeBytes <= ORDINARY_SIZE_BYTES_MAX) return;
    this.#close(
      ceilingBytes,
      (holder) => holder !== writer && holder.unsentSizeBytes > ORDINARY_SIZE_BYTES_MAX,
    );
  }

  readonly #closeStalled = (): void => {
    this.#timer = this.clock.after(CHECK_INTERVAL_MS, this.#closeStalled);
    const dueMs = this.clock.nowMs() - GRACE_MS;
    this.#close(this.sizeBytesMax, (holder) => holder.unsentSizeBytes > 0 && holder.unsentSinceMs <= dueMs);
  };

  #close(targetBytes: number, mayClose: (holder: ResponseHolder) => boolean): void {
    const oldestFirst = [...this.holders].filter(mayClose).sort((a, b) => a.unsentSinceMs - b.unsentSinceMs);
    for (const holder of oldestFirst) {
      if (this.#sizeBytes <= targetBytes) return;
      holder.abort(
        `it has not read ${holder.unsentSizeBytes} bytes of responses, and all connections together exceed socket.unsent.response.bytes=${this.sizeBytesMax}`,
      );
    }
  }
}
