/** Turns the `Authorization` header of a request into a user, and remembers the result. */
import { createHash } from 'node:crypto';

export type Verification =
  /** @param endsMs  When the credential expires, in Unix milliseconds; null: never. */
  | { readonly user: string; readonly endsMs: number | null }
  /** @param failure  For the log. It never contains a password or a token. */
  | { readonly failure: string }
  /** The credential may be valid, but this server cannot tell now. The text is for the log. */
  | { readonly undecided: string }
  /** The password is right, but its user may not use this port. */
  | { readonly forbidden: string }
  /** Too many passwords are waiting to be hashed. */
  | { readonly isBusy: true };

/** A source of users. A scheme whose method is absent is rejected. */
export interface UserSource {
  /** @param clientAddress  Clients share the capacity for hashing by address. */
  verifyPassword?(user: string, password: string, clientAddress: string): Promise<Verification>;
  verifyToken?(token: string): Promise<Verification>;
  /** Another value whenever a password has changed or a user has been removed. */
  version(): unknown;
}

const CACHED_MAX = 10_000;
/** Bounds how long a token is accepted after its signing key has been withdrawn. */
const TOKEN_CACHE_MS = 60_000;

const HEADER = /^(basic|bearer) +([-_~+/.a-z0-9]+=*) *$/i;

export class Authenticator {
  /** The values of `WWW-Authenticate`. */
  readonly challenges: readonly string[];
  readonly #source: UserSource;
  readonly #nowMs: () => number;
  /** Successes only, by a digest of the header, so that no password is kept. */
  readonly #cached = new Map<string, { readonly user: string; readonly endsMs: number | null }>();
  /** Concurrent requests with one header share one verification. */
  readonly #pending = new Map<string, Promise<Verification>>();
  #version: unknown;

  constructor(source: UserSource, realm: string, nowMs: () => number) {
    this.#source = source;
    this.#nowMs = nowMs;
    const quoted = `realm="${realm.replace(/[^ -~]|["\\]/g, '_')}"`;
    this.challenges = [
      ...(source.verifyPassword ? [`Basic ${quoted}, charset="UTF-8"`] : []),
      ...(source.verifyToken ? [`Bearer ${quoted}`] : []),
    ];
  }

  /** Synchronous for a header that has been accepted before. */
  authenticate(authorization: string, clientAddress: string): Verification | Promise<Verification> {
    this.#dropOutdated();
    const key = createHash('sha256').update(authorization).digest('base64');
    const cached = this.#cached.get(key);
    if (cached !== undefined && (cached.endsMs === null || this.#nowMs() < cached.endsMs)) return cached;
    this.#cached.delete(key);
    let pending = this.#pending.get(key);
    if (pending === undefined) {
      pending = this.#verifyAndCache(key, authorization, clientAddress).finally(() =>
        this.#pending.delete(key),
      );
      this.#pending.set(key, pending);
    }
    return pending;
  }

  #dropOutdated(): unknown {
    const version = this.#source.version();
    if (version !== this.#version) this.#cached.clear();
    this.#version = version;
    return version;
  }

  async #verifyAndCache(key: string, authorization: string, clientAddress: string): Promise<Verification> {
    for (;;) {
      const version = this.#dropOutdated();
      const result = await this.#verify(authorization, clientAddress);
      if (!('user' in result)) return result;
      // The password may have been changed while it was being hashed.
      if (this.#dropOutdated() !== version) continue;
      if (this.#cached.size >= CACHED_MAX) this.#cached.delete(this.#cached.keys().next().value!);
      const endsMs = result.endsMs === null ? null : Math.min(result.endsMs, this.#nowMs() + TOKEN_CACHE_MS);
      this.#cached.set(key, { user: result.user, endsMs });
      return result;
    }
  }

  async #verify(authorization: string, clientAddress: string): Promise<Verification> {
    const source = this.#source;
    const [, scheme, credentials] = HEADER.exec(authorization) ?? [];
    if (credentials === undefined) return { failure: 'the Authorization header is neither Basic nor Bearer' };
    if (scheme!.toLowerCase() === 'bearer')
      return source.verifyToken?.(credentials) ?? { failure: 'bearer tokens are not enabled' };
    const text = decodeBasic(Buffer.from(credentials, 'base64'));
    const colon = text.indexOf(':');
    if (colon < 1 || colon === text.length - 1 || text.includes('\0'))
      return { failure: 'the Basic credentials are not of the form user:password' };
    return (
      source.verifyPassword?.(text.slice(0, colon), text.slice(colon + 1), clientAddress) ?? {
        failure: 'passwords are not enabled',
      }
    );
  }
}

/** RFC 7617 recommends UTF-8, but Python's `requests` and older Java clients send Latin-1. */
function decodeBasic(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  return Buffer.from(text).equals(bytes) ? text : bytes.toString('latin1');
}
