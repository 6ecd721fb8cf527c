/** The started requests of a connection, from their handlers until the socket has taken their responses. */
import type { Stream } from '../host/host';
import type { BrokerCounters } from '../telemetry/counters';
import { PieceWriter } from './piece-writer';
import { elapsedUs, type Slot, SlotQueue } from './slot';
import type { UnsentResponses } from './unsent-responses';

/** The objects that stay in memory with a response until the socket has taken it. */
const RESPONSE_OVERHEAD_BYTES = 1024;
const PRODUCE_KEY = 0;
const FETCH_KEY = 1;

export interface OutboxOwner {
  /** Runs a callback of a handler. Never throws. */
  notify(callback: (() => void) | undefined): void;
  /** Notes that the connection is active, and returns the time. */
  touch(): number;
  /** There may be room for more requests. */
  proceed(): void;
  /** Logs the reason and closes the connection at once. */
  abort(reason: string): void;
}

export class Outbox {
  /** Requests whose responses were not handed to the stream yet. */
  count = 0;
  /** Approximate memory of the responses that are ready or being written. */
  unsentSizeBytes = 0;
  /** Since when it has had unsent responses without completing a write. */
  unsentSinceMs = 0;
  /** `stream.end` was called: no more writes. */
  isEnded = false;
  /** The stream has closed, and the requests that are left run without responses. */
  isClientGone = false;
  /** Oldest first: the order of the responses. */
  readonly #slots = new SlotQueue();
  #pieces: PieceWriter | null = null;
  #isClosed = false;

  constructor(
    private readonly stream: Stream,
    private readonly counters: BrokerCounters,
    private readonly total: UnsentResponses,
    private readonly owner: OutboxOwner,
  ) {}

  /** A Produce or Fetch request is running, whose end depends on the broker alone. */
  get awaitsLog(): boolean {
    return this.#slots
      .toArray()
      .some(({ apiKey, buffers }) => (apiKey === PRODUCE_KEY || apiKey === FETCH_KEY) && buffers === null);
  }

  /** The response to a Fetch request was not handed to the stream yet. */
  get owesFetch(): boolean {
    return this.#slots.toArray().some(({ apiKey }) => apiKey === FETCH_KEY);
  }

  add(slot: Slot): void {
    this.#slots.push(slot);
    this.count++;
  }

  /** @param buffers  Empty if no response is sent. */
  complete(slot: Slot, buffers: readonly Uint8Array[], nowMs: number): void {
    slot.buffers = buffers;
    if (this.#isClosed) return;
    if (this.unsentSizeBytes === 0) this.unsentSinceMs = nowMs;
    const sizeBytes = memoryOf(buffers);
    slot.responseSizeBytes = sizeBytes;
    this.unsentSizeBytes += sizeBytes;
    this.total.add(sizeBytes);
    if (slot.request !== null) this.counters.responsesWaiting++;
  }

  /** Sends the responses that are ready, in order, up to the first one that is not. The caller must `proceed`. */
  flush(nowMs: number): void {
    const { first } = this.#slots;
    if (first === null || first.buffers === null || this.isEnded) return;
    let last = first;
    while (!last.closesAfter && last.next !== null && last.next.buffers !== null) last = last.next;
    this.#slots.removeThrough(last);
    this.isEnded = last.closesAfter;
    const buffers = first === last ? first.buffers : buffersOf(first);
    let sizeBytes = 0;
    for (let slot: Slot | null = first; slot !== null; slot = slot.next) {
      sizeBytes += slot.responseSizeBytes;
      this.#handOver(slot, nowMs);
    }
    if (this.#needsPieces(buffers)) return this.#writePieces(buffers, first, sizeBytes);
    if (buffers.length === 0) this.#notifySent(first);
    else if (this.isClientGone || this.stream.tryWrite?.(buffers)) this.#written(first, sizeBytes);
    else {
      const written = (): void => {
        this.#written(first, sizeBytes);
        this.owner.proceed();
      };
      this.stream.write(buffers, written, this.total.copySizeBytesMax);
    }
    if (this.isEnded) this.stream.end();
  }

  /** The stream has closed, but requests keep running. */
  discardResponses(): void {
    this.isClientGone = true;
  }

  /** Drops the responses that are ready, and cancels the running requests. */
  close(): void {
    this.isEnded = true;
    this.total.account.remove(this.unsentSizeBytes);
    this.unsentSizeBytes = 0;
    this.#isClosed = true;
    const slots = this.#slots.toArray();
    // Unlinked, so that a request that keeps running does not hold the responses behind it.
    for (const slot of slots) this.#slots.removeThrough(slot);
    this.count = 0;
    for (const { buffers, request } of slots) {
      if (buffers === null || request === null) continue;
      this.counters.responsesWaiting--;
      request.releaseMemory?.();
      this.owner.notify(request.sent);
    }
    for (const { buffers, request } of slots) if (buffers === null) this.owner.notify(request?.cancelled);
    this.#pieces?.close();
  }

  #needsPieces(buffers: readonly Uint8Array[]): boolean {
    if (this.isClientGone) return false;
    if (this.#pieces?.isBusy) return true;
    const { offered } = this.total.records;
    if (offered.size > 0) for (const buffer of buffers) if (offered.has(buffer)) return true;
    return false;
  }

  #writePieces(buffers: readonly Uint8Array[], first: Slot, sizeBytes: number): void {
    const { isEnded, owner, stream, total } = this;
    this.#pieces ??= new PieceWriter(stream, total.copySizeBytesMax, owner);
    const parts = buffers.map((buffer) => total.records.claim(buffer) ?? buffer);
    this.#pieces.write(parts, () => {
      this.#written(first, sizeBytes);
      if (isEnded && !this.#isClosed) stream.end();
      owner.proceed();
    });
  }

  #handOver(slot: Slot, nowMs: number): void {
    this.count--;
    if (slot.apiKey < 0) return;
    slot.sentUs = elapsedUs(slot, nowMs);
    this.counters.responsesWaiting--;
    this.counters.answered(slot.apiKey, slot);
    // The slot stays until the socket has taken the response. The memory of the request need not.
    slot.sent = slot.request?.sent;
    slot.request?.releaseMemory?.();
    slot.request = null;
    slot.buffers = null;
  }

  #notifySent(first: Slot): void {
    for (let slot: Slot | null = first; slot !== null; slot = slot.next)
      if (slot.sent !== undefined) this.owner.notify(slot.sent);
  }

  #written(first: Slot, sizeBytes: number): void {
    if (!this.#isClosed) {
      this.unsentSizeBytes -= sizeBytes;
      this.total.account.remove(sizeBytes);
    }
    this.#notifySent(first);
    const nowMs = this.owner.touch();
    this.unsentSinceMs = nowMs;
    for (let slot: Slot | null = first; slot !== null; slot = slot.next) {
      if (slot.apiKey >= 0) this.counters.sent(slot.apiKey, elapsedUs(slot, nowMs) - slot.sentUs);
    }
  }
}

function buffersOf(first: Slot): Uint8Array[] {
  const buffers: Uint8Array[] = [];
  for (let slot: Slot | null = first; slot !== null; slot = slot.next)
    for (const buffer of slot.buffers!) buffers.push(buffer);
  return buffers;
}

function memoryOf(buffers: readonly Uint8Array[]): number {
  if (buffers.length === 0) return 0;
  let sizeBytes = RESPONSE_OVERHEAD_BYTES;
  for (const buffer of buffers) sizeBytes += buffer.length;
  return sizeBytes;
}
