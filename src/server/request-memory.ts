/**
 * Applies `max.request.memory.bytes`. The size of a frame says little about the cost of its request: four bytes that
 * name a partition become objects of a hundred times that size. A request that does not fit waits undecoded, and long
 * polls end early to make room for it.
 */
import { decode, FetchRequest, type Message } from '../../protocol';
import type { MemoryTable } from '../config/memory-limits';
import type { BrokerServices, ConnectionInfo } from '../handlers/handler';
import type { Host, Timer } from '../host/host';
import { ABANDONED_MS } from './unsent-responses';

/** An array element: decoded, in the handler's maps, and in the response. */
const ELEMENT_BYTES = 400;
/** Requests with no more elements always pass, so that large ones cannot lock ordinary clients out. */
const FREE_ELEMENTS = 256;
/** Longer than any topic name. Shorter strings are part of `ELEMENT_BYTES`. */
const LONG_STRING_LENGTH = 256;

/** Fetches leave the rest of the limit to requests that end soon. */
const FETCH_SHARE_MAX = 0.75;
/**
 * How long requests wait before long polls end for them. This is the default `fetch.max.wait.ms`: without a delay, idle
 * consumers would displace each other in a busy loop.
 */
const WAIT_MS = 500;
/** After this many waits, requests that their clients have given up must give way too. */
const STARVED_ROUND_COUNT = 10;

export type AbortConnection = (connection: ConnectionInfo, reason: string) => void;

interface Holder {
  readonly bytes: number;
  readonly connection: ConnectionInfo;
  readonly sinceMs: number;
}

interface Waiter {
  readonly bytes: number;
  readonly isFetch: boolean;
  readonly resume: () => void;
  /** How often long polls were ended for it. */
  roundCount: number;
}

export class RequestMemoryError extends Error {
  override readonly name = 'RequestMemoryError';
  readonly code = 'REQUEST_MEMORY';
}

/** Thrown to leave the decoder. */
const NO_ROOM = Symbol('no room');

export class RequestMemory {
  readonly #limit: MemoryTable;
  readonly #host: Host;
  readonly #abort: AbortConnection;
  readonly #holders = new Set<Holder>();
  /** Oldest first. */
  readonly #waiting = new Map<ConnectionInfo, Waiter>();
  /** Bytes that are set aside for connections whose wait is over. */
  readonly #granted = new Map<ConnectionInfo, number>();
  /** Runs only while requests wait. */
  #timer: Timer | null = null;
  usedBytes = 0;
  /** These three describe the last decoded request. */
  #elementCount = 0;
  #isFetch = false;
  #grantedBytes = 0;
  /** Cost of the last decoded request; 0 for nearly all requests. */
  costBytes = 0;

  constructor(options: Pick<BrokerServices, 'host' | 'memory'>, abort: AbortConnection) {
    this.#host = options.host;
    this.#abort = abort;
    this.#limit = options.memory.table('max.request.memory.bytes', () => this.usedBytes);
  }

  /**
   * @returns undefined if the request has to `wait`.
   * @throws DecodeError; RequestMemoryError if the request alone exceeds the limit.
   */
  decode(
    message: Message,
    version: number,
    buffer: Buffer,
    position: number,
    connection: ConnectionInfo,
  ): unknown {
    this.#elementCount = 0;
    this.#isFetch = message === FetchRequest;
    this.#grantedBytes = this.#takeGrant(connection);
    this.costBytes = 0;
    try {
      const body = decode(message, version, buffer, position, this.#beforeDecoding);
      if (this.#elementCount > FREE_ELEMENTS) this.#add(2 * repeatedLength(body as object, 0));
      return body;
    } catch (error) {
      if (error === NO_ROOM) return undefined;
      throw error;
    }
  }

  /** Calls `resume` from the event loop when there is room for the request that `decode` has just put off. */
  wait(connection: ConnectionInfo, resume: () => void): void {
    this.#waiting.set(connection, { bytes: this.costBytes, isFetch: this.#isFetch, resume, roundCount: 0 });
    this.#timer ??= this.#host.monotonic.after(WAIT_MS, this.#makeRoom);
  }

  /** The connection has closed, or cannot start its request for another reason. */
  forget(connection: ConnectionInfo): void {
    if (this.#waiting.delete(connection) || this.#takeGrant(connection) > 0) this.#grant();
  }

  /** Counts a request that has started. Returns the function that releases its memory. */
  hold(bytes: number, connection: ConnectionInfo): () => void {
    this.usedBytes += bytes;
    const holder = { bytes, connection, sinceMs: this.#host.monotonic.nowMs() };
    this.#holders.add(holder);
    const [first] = this.#waiting.values();
    if (first !== undefined && first.roundCount > 0) connection.endLongPoll?.();
    return () => {
      this.#holders.delete(holder);
      this.usedBytes -= bytes;
      this.#grant();
    };
  }

  readonly #beforeDecoding = (elementCount: number): void => {
    this.#elementCount = elementCount;
    if (elementCount > FREE_ELEMENTS) this.#add(elementCount * ELEMENT_BYTES);
  };

  #add(bytes: number): void {
    this.costBytes += bytes;
    if (this.costBytes > this.#limit.bytes) throw new RequestMemoryError(this.#limit.check(this.costBytes)!);
    if (this.costBytes <= this.#grantedBytes) return;
    const mustQueue = this.#isFetch && this.#waiting.size > 0;
    if (mustQueue || !this.#fits(this.costBytes, this.#isFetch)) throw NO_ROOM;
  }

  /** One request always fits, whatever the other users of the table hold. */
  #fits(bytes: number, isFetch: boolean): boolean {
    const limitBytes = this.#limit.bytes * (isFetch ? FETCH_SHARE_MAX : 1);
    return this.usedBytes === 0 || this.#limit.usedBytes + bytes <= limitBytes;
  }

  #takeGrant(connection: ConnectionInfo): number {
    if (this.#granted.size === 0) return 0;
    const bytes = this.#granted.get(connection) ?? 0;
    this.#granted.delete(connection);
    this.usedBytes -= bytes;
    return bytes;
  }

  #grant(): void {
    let isFetchWaiting = false;
    for (const [connection, { bytes, isFetch, resume }] of this.#waiting) {
      isFetchWaiting ||= isFetch && !this.#fits(bytes, true);
      if (isFetch && isFetchWaiting) continue;
      if (!this.#fits(bytes, isFetch)) return;
      this.#waiting.delete(connection);
      this.#granted.set(connection, bytes);
      this.usedBytes += bytes;
      this.#host.endOfTurn(resume);
    }
    if (isFetchWaiting) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  readonly #makeRoom = (): void => {
    this.#timer = this.#host.monotonic.after(WAIT_MS, this.#makeRoom);
    let isStarved = false;
    for (const waiter of this.#waiting.values())
      if (++waiter.roundCount >= STARVED_ROUND_COUNT) isStarved = true;
    const dueMs = this.#host.monotonic.nowMs() - ABANDONED_MS;
    for (const { bytes, connection, sinceMs } of [...this.#holders]) {
      if (connection.endLongPoll !== undefined) connection.endLongPoll();
      else if (isStarved && sinceMs <= dueMs)
        this.#abort(
          connection,
          `its request has held about ${bytes} bytes of max.request.memory.bytes for ${ABANDONED_MS} ms, while others wait`,
        );
    }
    this.#grant();
  };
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
