/** The types that all parts of the console's API (api.ts) use. */

export interface Call<Request, Response> {
  request: Request;
  response: Response;
}

export interface Stream<Request, Line> {
  request: Request;
  /** A stream that fails after its start ends with a `Failure`. */
  line: Line | Failure;
}

export type Empty = Record<string, never>;

export interface Failure {
  error: {
    /** In this order, the statuses 400, 401, 403, 403, 404, 409, 429, 503 and 500. */
    code:
      | 'invalid'
      | 'login-required'
      | 'forbidden'
      | 'read-only'
      | 'not-found'
      | 'conflict'
      | 'busy'
      | 'unavailable'
      | 'internal';
    message: string;
  };
}

export interface Change {
  /** The `pyralog` command that has the same effect. */
  command: string;
  /** A sentence about an effect that the user may not expect. */
  note?: string;
}

/** Why the principal may not do something; null if it may. */
export type Denial = string | null;

/** `auto` follows schemas and Connect's envelopes. Numbers are big-endian. */
export type Decoding = 'auto' | 'text' | 'hex' | 'integer' | 'float';

export interface Decodings {
  keyAs?: Decoding;
  valueAs?: Decoding;
}
