/** The broker's side of one authentication with one mechanism. */

export type Step =
  /** The client has to respond to `token`. */
  | {
      readonly kind: 'goes-on';
      readonly token: Buffer;
      /** For the broker's log, if `token` reports an error. The client may disconnect instead of responding. */
      readonly rejection?: string;
    }
  | {
      readonly kind: 'done';
      readonly token: Buffer;
      readonly user: string;
      /** When the credential expires, in Unix milliseconds; null: never. */
      readonly endsMs: number | null;
      /** True if the credential is a delegation token. */
      readonly isByToken?: boolean;
    }
  | {
      readonly kind: 'failed';
      /** For the client. null: a generic message. */
      readonly message: string | null;
      /** For the broker's log. */
      readonly reason: string;
    }
  /**
   * The credential is not accepted, but may be valid: the broker lacks the keys or users to tell. Clients give up after a
   * failed authentication, so they must get something that they retry.
   */
  | { readonly kind: 'undecided'; readonly reason: string };

/** A result that is not ready yet. Call it once; it calls `done` once, later. */
export type Deferred<T> = (done: (value: T) => void) => void;

/** Applies `convert` now, or when a deferred value is ready. */
export function mapResult<T extends object, U>(
  result: T | Deferred<T>,
  convert: (value: T) => U,
): U | Deferred<U> {
  if (typeof result !== 'function') return convert(result);
  return (done: (value: U) => void) => result((value: T) => done(convert(value)));
}

export interface Exchange {
  /** Takes the client's next message. Not called while a step is deferred, nor after `done` or `failed`. */
  take(token: Buffer): Step | Deferred<Step>;
}

/** An exchange that never defers a step. */
export interface SyncExchange extends Exchange {
  take(token: Buffer): Step;
}

export const failed = (reason: string, message: string | null = null): Step => ({
  kind: 'failed',
  message,
  reason,
});

export const nothing = Buffer.alloc(0);

const SHOWN_LENGTH_MAX = 200;

/** A client's text for a log line or an error message: bounded, and without control characters. */
export function shown(text: string): string {
  const cut = text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text;
  return cut.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, '?');
}
