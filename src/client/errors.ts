/** Errors of the client side; every message names its subject. */
import { ErrorCode, errorName, errorOf } from '../../protocol';

/** A broker responded with an error. `errorCode` is Kafka's number, `code` its name. */
export class ResponseError extends Error {
  override readonly name = 'RefusedError';
  readonly code: string;

  constructor(
    readonly errorCode: number,
    about: string,
    /** The broker's error message, if any. */
    readonly words: string | null = null,
  ) {
    const code = errorName(errorCode);
    super(`${about}: ${words ?? errorOf(errorCode)?.description ?? 'rejected'} (${code})`);
    this.code = code;
  }

  /** A retry may succeed. */
  get isRetriable(): boolean {
    return errorOf(this.errorCode)?.retriable === true;
  }
}

/** A broker is unreachable, closed the connection, timed out, or lacks a required API version. */
export class BrokerConnectionError extends Error {
  override readonly name = 'BrokerConnectionError';

  constructor(
    readonly code: 'UNKNOWN_HOST' | 'UNREACHABLE' | 'CLOSED' | 'TIMED_OUT' | 'UNSUPPORTED',
    message: string,
  ) {
    super(message);
  }
}

/** The broker rejected the client's identity, or the client rejected the broker's. Not retriable. */
export class AuthenticationError extends Error {
  override readonly name = 'AuthenticationError';

  constructor(
    readonly code: 'SASL' | 'TLS',
    at: string,
    readonly words: string,
  ) {
    super(`${at}: ${words}`);
  }
}

/** @throws ResponseError  unless the code is NONE. */
export function check(errorCode: number, about: string, message: string | null = null): void {
  if (errorCode !== ErrorCode.NONE) throw new ResponseError(errorCode, about, message);
}
