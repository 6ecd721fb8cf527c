/**
 * Applies `socket.unsent.response.bytes`. `FetchMemory` keeps records below it. The size of other responses is not known
 * before they are built, so waiting cannot enforce the limit: above it, the connections that have not taken a response
 * for the longest time are closed.
 */

import type { BrokerServices } from '../handlers/handler';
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
/** Responses up to this size always get the grace. */
const ORDINARY_SIZE_BYTES_MAX = 2 * 1024 * 1024;
/** The default `request.timeout.ms` of clients: after it, they give up the response themselves. */
export const ABANDONED_MS = 30_000;
const TLS_RECORD_SIZE_BYTES = 16 * 1024;
/** The encrypted copies of this many connections together are as large as the limit. */
const COPY_COUNT = 512;

export class UnsentResponses {
  /** See `Stream.write`. */
  readonly copySizeBytesMax: number;
  usedBytes = 0;
  /** Runs only above the limit. */
  #timer: Timer | null = null;

  constructor(
    private readonly clock: MonotonicClock,
    private readonly sizeBytesMax: number,
    private readonly holders: Iterable<ResponseHolder>,
    readonly records: BrokerServices['fetchMemory'],
  ) {
    const recordCount = Math.floor(sizeBytesMax / COPY_COUNT / TLS_RECORD_SIZE_BYTES);
    this.copySizeBytesMax = Math.max(1, recordCount) * TLS_RECORD_SIZE_BYTES;
    records.onStarved = () => this.#closeAbandoned();
  }

  /** A connection that has unsent responses should start no further request. */
  get isScarce(): boolean {
    return this.usedBytes - this.records.evictedBytes > this.sizeBytesMax / 2;
  }

  add(sizeBytes: number): void {
    this.usedBytes += sizeBytes;
    if (this.usedBytes > this.sizeBytesMax)
      this.#timer ??= this.clock.after(CHECK_INTERVAL_MS, this.#closeStalled);
  }

  remove(sizeBytes: number): void {
    this.usedBytes -= sizeBytes;
    if (this.#timer === null || this.usedBytes > this.sizeBytesMax) return;
    this.#timer.cancel();
    this.#timer = null;
  }

  /** Called after a write. Above twice the limit, other connections with large responses get no grace. */
  makeRoomFor(writer: ResponseHolder): void {
    const ceilingBytes = 2 * this.sizeBytesMax;
    if (this.usedBytes <= ceilingBytes || writer.unsentSizeBytes <= ORDINARY_SIZE_BYTES_MAX) return;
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

  #closeAbandoned(): void {
    const dueMs = this.clock.nowMs() - ABANDONED_MS;
    for (const holder of this.holders) {
      if (holder.unsentSizeBytes === 0 || holder.unsentSinceMs > dueMs) continue;
      holder.abort(
        `it has not read ${holder.unsentSizeBytes} bytes of responses for ${ABANDONED_MS} ms, while other consumers wait for fetch.unsent.bytes=${this.records.sizeBytesMax}`,
      );
    }
  }

  #close(targetBytes: number, mayClose: (holder: ResponseHolder) => boolean): void {
    const oldestFirst = [...this.holders].filter(mayClose).sort((a, b) => a.unsentSinceMs - b.unsentSinceMs);
    for (const holder of oldestFirst) {
      if (this.usedBytes - this.records.evictedBytes - this.records.extraBytes <= targetBytes) return;
      holder.abort(
        `it has not read ${holder.unsentSizeBytes} bytes of responses, and all connections together exceed socket.unsent.response.bytes=${this.sizeBytesMax}`,
      );
    }
  }
}
