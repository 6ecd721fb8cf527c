/** Validates the JSON Web Tokens (RFC 7519) of OAUTHBEARER. The cryptography of `jose` is asynchronous. */
import type { JWTClaimVerificationOptions, JWTPayload } from 'jose';
import { shown } from './exchange';
import type { SigningKey } from './key-set';
import type { TokenResult } from './oauth-bearer';

export interface TokenRules {
  readonly subjectClaim: string;
  /** null: any. */
  readonly audiences: readonly string[] | null;
  /** null: any. */
  readonly issuer: string | null;
  readonly clockSkewMs: number;
}

export interface UnsecuredRules {
  readonly subjectClaim: string;
  readonly scopeClaim: string;
  readonly requiredScopes: readonly string[];
  readonly clockSkewMs: number;
}

/** The last time that a `Date` can hold. */
const TIME_MS_MAX = 8.64e15;

export const MALFORMED = 'the token is not a well-formed JWT';

/** The build bundles only these exports. */
type Bundled = 'decodeJwt' | 'decodeProtectedHeader' | 'errors' | 'jwtVerify' | 'UnsecuredJWT';

export const jose = (): Pick<typeof import('jose'), Bundled> => require('jose');

/**
 * Calls `done` once, later. An unexpected error, such as a shortage of memory, leaves the token undecided.
 *
 * @param nowMs  Wall clock.
 */
export function verifyToken(
  token: string,
  keys: readonly SigningKey[],
  rules: TokenRules,
  nowMs: number,
  done: (result: TokenResult) => void,
): void {
  verify(token, keys, rules, nowMs).then(done, (error: Error) =>
    done({ reason: `the token cannot be verified: ${shown(error.message)}`, isUndecided: true }),
  );
}

async function verify(
  token: string,
  keys: readonly SigningKey[],
  rules: TokenRules,
  nowMs: number,
): Promise<TokenResult> {
  const header = headerOf(token);
  if (header === null) return { reason: MALFORMED };
  const { alg, kid } = header;
  const candidates = keys.filter(
    ({ algorithms, id }) => algorithms.includes(alg) && (kid === undefined || kid === id),
  );
  if (candidates.length === 0) {
    const reason = `no key matches the token (kid ${shown(kid ?? 'none')}, alg ${shown(alg)})`;
    return { reason, isKeyMissing: true };
  }
  const { errors, jwtVerify } = jose();
  const { audiences, issuer } = rules;
  const options = {
    ...timeOptions(rules, nowMs),
    requiredClaims: ['exp', 'iat'],
    ...(audiences === null ? {} : { audience: [...audiences] }),
    ...(issuer === null ? {} : { issuer }),
  };
  for (const { key } of candidates) {
    try {
      const { payload } = await jwtVerify(token, key, options);
      // The session ends when the token expires, so the clock skew must not admit an expired one.
      return payload.exp! * 1000 <= nowMs ? { reason: EXPIRED } : checkClaims(payload, rules, nowMs);
    } catch (error) {
      if (!(error instanceof errors.JWSSignatureVerificationFailed)) return { reason: reasonOf(error) };
    }
  }
  // Some providers give a new key no id, or that of the old one.
  return { reason: 'the signature of the token is wrong', isKeyMissing: true };
}

/** For tokens without a signature, which clients make themselves. */
export function checkUnsecuredToken(token: string, rules: UnsecuredRules, nowMs: number): TokenResult {
  let claims: JWTPayload;
  try {
    claims = jose().UnsecuredJWT.decode(token, {
      ...timeOptions(rules, nowMs),
      requiredClaims: ['exp'],
    }).payload;
  } catch (error) {
    return { reason: reasonOf(error) };
  }
  const result = checkClaims(claims, rules, nowMs);
  if ('reason' in result) return result;
  if (claims.iat !== undefined && claims.exp! <= claims.iat)
    return { reason: 'the token expires before it was issued' };
  const { requiredScopes, scopeClaim } = rules;
  const scopes = scopesIn(claims[scopeClaim]);
  if (requiredScopes.every((scope) => scopes.includes(scope))) return result;
  return { reason: 'the token lacks a required scope', missingScope: `[${requiredScopes.join(', ')}]` };
}

const EXPIRED = 'the token has expired';

/** null: malformed. */
function headerOf(token: string): { readonly alg: string; readonly kid: string | undefined } | null {
  const { decodeProtectedHeader } = jose();
  try {
    const { alg, kid } = decodeProtectedHeader(token);
    return typeof alg === 'string' && (kid === undefined || typeof kid === 'string') ? { alg, kid } : null;
  } catch {
    return null;
  }
}

const timeOptions = ({ clockSkewMs }: { readonly clockSkewMs: number }, nowMs: number) =>
  ({
    currentDate: new Date(nowMs),
    clockTolerance: clockSkewMs / 1000,
  }) satisfies JWTClaimVerificationOptions;

/** The checks that `jose` leaves to its caller. It has checked that the times are numbers. */
function checkClaims(
  claims: JWTPayload,
  { clockSkewMs, subjectClaim }: Pick<TokenRules, 'clockSkewMs' | 'subjectClaim'>,
  nowMs: number,
): TokenResult {
  const endsMs = claims.exp! * 1000;
  const issuedMs = (claims.iat ?? 0) * 1000;
  if (endsMs > TIME_MS_MAX) return { reason: 'the "exp" claim is out of range' };
  if (issuedMs < 0) return { reason: 'the "iat" claim is out of range' };
  if (issuedMs > nowMs + clockSkewMs) return { reason: 'the token was issued in the future' };
  const subject = claims[subjectClaim];
  const user = typeof subject === 'string' ? subject.trim() : '';
  return user === '' ? { reason: `the "${subjectClaim}" claim is not a name` } : { user, endsMs };
}

/** @throws the error if it is not one with which `jose` rejects a token. */
function reasonOf(error: unknown): string {
  const { errors } = jose();
  if (error instanceof errors.JWTExpired) return EXPIRED;
  if (error instanceof errors.JWTClaimValidationFailed) {
    const { claim, payload, reason } = error;
    if (reason === 'missing') return `the token has no "${claim}" claim`;
    if (reason === 'invalid') return `the "${claim}" claim is not a number`;
    if (claim === 'nbf') return 'the token is not valid yet';
    const texts = [payload[claim]].flat().filter((value) => typeof value === 'string');
    return `the "${claim}" claim is not the expected one: ${shown(texts.join(', '))}`;
  }
  if (error instanceof errors.JOSEError) return `${MALFORMED}: ${shown(error.message)}`;
  throw error;
}

function scopesIn(claim: unknown): readonly unknown[] {
  return typeof claim === 'string' ? claim.split(' ') : Array.isArray(claim) ? claim : [];
}
