/** One request of a public API and its response, within the memory that all requests of the port share. */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { type ApiRequest, type ApiResponse, RejectedRequestError } from './api';

export interface ApiLimits {
  readonly connectionsMax: number;
  /** In progress. A request whose client has disconnected frees its connection at once, but counts here until it ends. */
  readonly requestsMax: number;
  /** For all request bodies that are being read or handled, and again for all responses that wait for their reader. */
  readonly bufferedBytesMax: number;
  /** For receiving a body that is read whole. */
  readonly bodyTimeoutMs: number;
  /** A connection without traffic is closed after this time, also during a request. */
  readonly idleTimeoutMs: number;
}

/** Bodies up to this size need no share of `bufferedBytesMax`, so that large ones cannot starve them. */
export const SMALL_BODY_BYTES = 64 * 1024;
/** Encoding this much as UTF-8 takes about a millisecond. */
const PIECE_LENGTH_MAX = 256 * 1024;
const EMPTY = Buffer.alloc(0);

export const hasBody = (headers: IncomingHttpHeaders): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;

export class ApiMemory {
  requestCount = 0;
  requestBytes = 0;
  #unsentBytes = 0;
  /** Oldest first. */
  readonly #unsent = new Map<Exchange, number>();

  constructor(readonly limits: ApiLimits) {}

  /** Above the limit, disconnects the clients that have left a response unread for the longest time. */
  addUnsent(exchange: Exchange, sizeBytes: number): void {
    this.removeUnsent(exchange);
    this.#unsent.set(exchange, sizeBytes);
    this.#unsentBytes += sizeBytes;
    for (const oldest of this.#unsent.keys()) {
      if (this.#unsentBytes <= this.limits.bufferedBytesMax || oldest === exchange) break;
      this.removeUnsent(oldest);
      oldest.disconnect();
    }
  }

  removeUnsent(exchange: Exchange): void {
    this.#unsentBytes -= this.#unsent.get(exchange) ?? 0;
    this.#unsent.delete(exchange);
  }
}

export class Exchange implements ApiRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #memory: ApiMemory;
  #abort: AbortController | null = null;
  #isClosed = false;
  #reservedBytes = 0;

  constructor(request: IncomingMessage, response: ServerResponse, memory: ApiMemory) {
    this.method = request.method ?? '';
    this.target = request.url ?? '/';
    this.headers = request.headers;
    this.#request = request;
    this.#response = response;
    this.#memory = memory;
    memory.requestCount++;
    response.on('close', () => {
      this.#isClosed = true;
      memory.removeUnsent(this);
      this.#abort?.abort();
    });
  }

  /** Created on first use, because most requests need none and it is costly. */
  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#isClosed) this.#abort.abort();
    return this.#abort.signal;
  }

  async body(sizeBytesMax: number): Promise<Buffer> {
    const declared = Number(this.headers['content-length'] ?? 0);
    if (declared === 0 && this.headers['transfer-encoding'] === undefined) return EMPTY;
    const tooLarge = (): Error =>
      new RejectedRequestError(413, `The request body exceeds the limit of ${sizeBytesMax} bytes`);
    if (declared > sizeBytesMax) throw tooLarge();
    const { bodyTimeoutMs } = this.#memory.limits;
    const request = this.#request;
    return new Promise((resolve, reject) => {
      let body = EMPTY;
      let sizeBytes = 0;
      const settle = (error: Error | null): void => {
        clearTimeout(timer);
        request.off('data', onData).off('end', onEnd).off('close', onClose);
        if (error === null) resolve(body.subarray(0, sizeBytes));
        else reject(error);
      };
      const onData = (chunk: Buffer): void => {
        const end = sizeBytes + chunk.length;
        if (end > sizeBytesMax) return settle(tooLarge());
        // One growing buffer: a list of one-byte chunks would take a hundred times the body's size.
        if (end > body.length) {
          const capacity = Math.min(Math.max(end, 2 * body.length), declared || sizeBytesMax);
          if (!this.#maybeReserve(capacity)) return settle(this.#overloaded());
          body = Buffer.concat([body.subarray(0, sizeBytes)], capacity);
        }
        sizeBytes += chunk.copy(body, sizeBytes);
      };
      const onEnd = (): void => settle(null);
      const onClose = (): void => settle(incomplete());
      // Otherwise a client that sends slowly would keep its share of the memory.
      const timer = setTimeout(() => {
        settle(new RejectedRequestError(408, `The request body did not arrive within ${bodyTimeoutMs} ms`));
      }, bodyTimeoutMs);
      if (request.destroyed) onClose();
      else request.on('data', onData).on('end', onEnd).on('close', onClose);
    });
  }

  async *chunks(): AsyncIterable<Buffer> {
    try {
      yield* this.#request.iterator({ destroyOnReturn: false });
    } catch {
      throw incomplete();
    }
  }

  reserve(sizeBytes: number): void {
    if (!this.#maybeReserve(sizeBytes)) throw this.#overloaded();
  }

  /** @throws RejectedRequestError */
  checkRequestCount(): void {
    const { limits, requestCount } = this.#memory;
    if (requestCount <= limits.requestsMax) return;
    const message = `The limit of ${limits.requestsMax} requests in progress is reached; retry later`;
    throw new RejectedRequestError(503, message);
  }

  /** Returns the request's memory. Called once. */
  release(): void {
    this.#memory.requestCount--;
    this.#maybeReserve(0);
  }

  disconnect(): void {
    this.#response.destroy();
  }

  async send({ status, headers, body }: ApiResponse): Promise<void> {
    const response = this.#response;
    const text: string | null = Array.isArray(body) && body.length <= 1 ? (body[0] ?? '') : null;
    if (text !== null && text.length <= 4 * PIECE_LENGTH_MAX) {
      const length = status === 204 ? {} : { 'content-length': Buffer.byteLength(text) };
      response.writeHead(status, { ...headers, ...length });
      return this.#end(text);
    }
    response.writeHead(status, headers);
    if (this.method !== 'HEAD') {
      if (Symbol.asyncIterator in body) response.flushHeaders();
      for await (const piece of body) {
        await this.#write(piece);
        if (this.#isClosed) return;
      }
    }
    this.#end('');
  }

  /** Takes a turn of the event loop for each slice of a long text. */
  async #write(piece: string | Buffer): Promise<void> {
    let start = 0;
    do {
      const end = typeof piece === 'string' ? sliceEnd(piece, start) : piece.length;
      const slice = typeof piece === 'string' ? piece.slice(start, end) : piece;
      // All of a text stays in memory until its last slice is sent.
      if (!this.#isClosed && !this.#response.write(slice)) await this.#drained(piece.length - slice.length);
      // The socket may drain within the same turn.
      await new Promise((resolve) => setImmediate(resolve));
      start = end;
    } while (start < piece.length && !this.#isClosed);
  }

  #end(text: string): void {
    const request = this.#request;
    const response = this.#response;
    request.resume();
    if (request.complete || !hasBody(this.headers)) response.end(text);
    else {
      // Ending the response may close the connection, and a client that is still sending would see only a reset.
      response.write(text);
      // Bounds the time for which an unwanted body is discarded.
      const timer = setTimeout(() => this.disconnect(), this.#memory.limits.bodyTimeoutMs).unref();
      request.once('end', () => response.end());
      response.once('close', () => clearTimeout(timer));
    }
    const unsentBytes = this.#isClosed ? 0 : response.writableLength;
    if (unsentBytes > SMALL_BODY_BYTES) this.#memory.addUnsent(this, unsentBytes);
  }

  #drained(heldBytes: number): Promise<void> {
    const response = this.#response;
    this.#memory.addUnsent(this, response.writableLength + heldBytes);
    return new Promise((resolve) => {
      const settle = (): void => {
        response.off('drain', settle).off('close', settle);
        this.#memory.removeUnsent(this);
        resolve();
      };
      response.on('drain', settle).on('close', settle);
    });
  }

  #maybeReserve(sizeBytes: number): boolean {
    const memory = this.#memory;
    const added = Math.max(sizeBytes - SMALL_BODY_BYTES, 0) - this.#reservedBytes;
    if (added > 0 && memory.requestBytes + added > memory.limits.bufferedBytesMax) return false;
    memory.requestBytes += added;
    this.#reservedBytes += added;
    return true;
  }

  #overloaded(): Error {
    const { bufferedBytesMax } = this.#memory.limits;
    return new RejectedRequestError(
      503,
      `The bodies of concurrent requests exceed the limit of ${bufferedBytesMax} bytes; retry later`,
    );
  }
}

/** Never splits a surrogate pair. */
function sliceEnd(text: string, start: number): number {
  const end = Math.min(start + PIECE_LENGTH_MAX, text.length);
  return end < text.length && text.codePointAt(end - 1)! > 0xffff ? end + 1 : end;
}

const incomplete = (): Error =>
  new RejectedRequestError(400, 'The connection closed before the body was complete');
