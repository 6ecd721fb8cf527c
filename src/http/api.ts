/** What each HTTP port implements, and api-server.ts serves. */
import type { IncomingHttpHeaders } from 'node:http';
import type { MemoryAccount } from './memory';
import type { RequestError } from './response';

/**
 * `arrived`: the client's machine has acknowledged the response, except perhaps for a part that it may acknowledge a moment later.
 * `overdue`: it has not done so after all, and one of the others follows. `lost`: the client may lack a part of the response. That
 * can follow `arrived`, if the client resets the connection, as it does when it closes with unread data.
 */
export type Delivery = 'arrived' | 'overdue' | 'lost';

export interface ApiRequest {
  readonly method: string;
  /** Path and query, as sent. */
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  /** Aborts when the client disconnects or the response has been sent. */
  readonly signal: AbortSignal;
  /** Closed when the handler has ended and the response has been sent. */
  readonly memory: MemoryAccount;
  /**
   * Reads the whole body, and reserves the memory for its text. A body that is never read is discarded.
   *
   * @param denial  Set if the caller is known to lack a permission. A small body is still read, so that the handler
   *   can name what is denied in the format of its API. A larger one is rejected with this error.
   * @throws RejectedRequestError
   */
  body(sizeBytesMax: number, denial?: Error | null): Promise<Buffer>;
  /** Reads the body as it arrives, also while the response is being sent. The client waits for a slow reader. */
  chunks(): AsyncIterable<Buffer>;
  /** Reports what becomes of the response. The handler calls it before it returns. */
  watchDelivery(listener: (delivery: Delivery) => void): void;
}

export interface ApiResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * The next piece is produced when the client has accepted the previous one, and in another turn of the event loop.
   * With an asynchronous body the headers are sent at once.
   */
  readonly body: Iterable<string> | AsyncIterable<string | Buffer>;
  /** Is not sent. It marks an error that has no code of its own in the format of the API. */
  readonly cause?: 'invalid-schema' | 'topic-exists';
}

/** A response with status 200 that is ready to be sent many times. */
export interface CachedResponse {
  /** Names and values in turn, including `content-length`. */
  readonly headers: string[];
  /** At most `SMALL_BODY_BYTES`, one character for each: Node writes such a string together with the headers. */
  readonly bytes: string;
}

/** `Client` is the result of authentication. */
export interface Api<Client> {
  /** An exception other than RejectedRequestError is logged, and becomes status 500. */
  handle(request: ApiRequest, client: Client): ApiResponse | Promise<ApiResponse>;
  /** Tried first for a GET request without a body. A hit needs no share of the port's limits, and costs half as much. */
  findCached?(target: string, accept: string | undefined, client: Client): CachedResponse | undefined;
  /** Renders the server's own errors in the format of the API. */
  errorResponse(error: RequestError, target?: string): ApiResponse;
}

/** Calls back when the client has disconnected or the response has been sent, which may be at once. */
export function whenEnded({ signal }: Pick<ApiRequest, 'signal'>, callback: () => void): void {
  if (signal.aborted) callback();
  else signal.addEventListener('abort', callback);
}
