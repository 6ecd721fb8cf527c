/**
 * Applies `max.request.memory.bytes`. The size of a frame says little about the cost of its request: four bytes that
 * name a partition become objects of a hundred times that size.
 */
import { decode, type Message } from '../../protocol';
import type { MemoryTable } from '../config/memory-limits';
import type { BrokerServices, ConnectionInfo } from '../handlers/handler';
import type { MonotonicClock } from '../host/host';

/** An array element: decoded, in the handler's maps, and in the response. */
const ELEMENT_BYTES = 400;
/** Requests with no more elements always pass, so that large ones cannot lock ordinary clients out. */
const FREE_ELEMENTS = 256;
/** Longer than any topic name. Shorter strings are part of `ELEMENT_BYTES`. */
const LONG_STRING_LENGTH = 256;

/** After this time a request in progress is a long poll, or its client does not read the response. */
const STALL_MS = 3_000;

export type AbortConnection = (connection: ConnectionInfo, reason: string) => void;

interface Holder {
  readonly bytes: number;
  readonly connection: ConnectionInfo;
  readonly sinceMs: number;
}

export class RequestMemoryError extends Error {
  override readonly name = 'RequestMemoryError';
  readonly code = 'REQUEST_MEMORY';
}

export class RequestMemory {
  readonly #limit: MemoryTable;
  readonly #clock: MonotonicClock;
  readonly #abort: AbortConnection;
  readonly #holders = new Set<Holder>();
  #usedBytes = 0;
  #elementCount = 0;
  /** Cost of the last decoded request; 0 for nearly all requests. */
  costBytes = 0;

  constructor(options: Pick<BrokerServices, 'host' | 'memory'>, abort: AbortConnection) {
    this.#clock = options.host.monotonic;
    this.#abort = abort;
    this.#limit = options.memory.table('max.request.memory.bytes', () => this.#usedBytes);
  }

  /** @throws DecodeError, RequestMemoryError */
  decode(message: Message, version: number, buffer: Buffer, position: number): unknown {
    this.#elementCount = 0;
    this.costBytes = 0;
    const body = decode(message, version, buffer, position, this.#beforeDecoding);
    if (this.#elementCount > FREE_ELEMENTS) this.#add(2 * repeatedLength(body as object, 0));
    return body;
  }

  /** Counts a request as in progress. Returns `sent` extended by the release of its memory. */
  hold(bytes: number, connection: ConnectionInfo, sent: (() => void) | undefined): (() => void) | undefined {
    this.#usedBytes += bytes;
    const holder = { bytes, connection, sinceMs: this.#clock.nowMs() };
    this.#holders.add(holder);
    return () => {
      this.#holders.delete(holder);
      this.#usedBytes -= bytes;
      sent?.();
    };
  }

  readonly #beforeDecoding = (elementCount: number): void => {
    this.#elementCount = elementCount;
    if (elementCount > FREE_ELEMENTS) this.#add(elementCount * ELEMENT_BYTES);
  };

  #add(bytes: number): void {
    this.costBytes += bytes;
    const message = this.#limit.check(this.costBytes);
    if (message === null) return;
    this.#closeLargestStalled();
    throw new RequestMemoryError(message);
  }

  /** Makes room for the retry of a rejected request. Only a larger request gives way to it. */
  #closeLargestStalled(): void {
    const dueMs = this.#clock.nowMs() - STALL_MS;
    let largest: Holder | undefined;
    for (const holder of this.#holders)
      if (holder.sinceMs <= dueMs && holder.bytes > (largest?.bytes ?? this.costBytes)) largest = holder;
    if (largest === undefined) return;
    this.#holders.delete(largest);
    this.#abort(
      largest.connection,
      `its request holds about ${largest.bytes} bytes of max.request.memory.bytes, which others need`,
    );
  }
}

/**
 * Handlers copy a group id or topic name into a record, key or error message for each partition below it. Returns
 * the total length of such copies for the long strings of a structure.
 */
function repeatedLength(struct: object, inheritedLength: number): number {
  const values: readonly unknown[] = Object.values(struct);
  let length = inheritedLength;
  for (const value of values)
    if (typeof value === 'string' && value.length >= LONG_STRING_LENGTH) length += value.length;
  let total = 0;
  for (const value of values) {
    if (isStruct(value)) total += repeatedLength(value, length);
    if (!Array.isArray(value)) continue;
    total += value.length * length;
    if (isStruct(value[0]) && Object.values(value[0]).some((field) => Array.isArray(field) || field === null))
      for (const element of value) total += repeatedLength(element, length);
  }
  return total;
}

const isStruct = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);
