/** JSON Web Key Sets (RFC 7517): the public keys with which an identity provider signs tokens. */
import { createPublicKey, type KeyObject, type webcrypto } from 'node:crypto';
import { shown } from './exchange';

export interface SigningKey {
  readonly id: string | null;
  /** The values of `alg` that tokens may use with this key, so that a token cannot choose a weaker check. */
  readonly algorithms: readonly string[];
  readonly key: KeyObject;
}

export interface KeySet {
  readonly keys: readonly SigningKey[];
  /** For the log: the signing keys that were skipped, and why. */
  readonly skipped: readonly string[];
}

export class KeySetError extends Error {
  override readonly name = 'KeySetError';
}

/** RFC 7518, section 3.3. */
const RSA_BITS_MIN = 2048;
/** OpenSSL's largest modulus. Node takes quadratic time to report an exponent: 22 s for 140 KB. */
const RSA_BITS_MAX = 16_384;
const RSA_NUMBER_LENGTH_MAX = Math.ceil((RSA_BITS_MAX + 8) / 6) + 2;

/** By curve, or by key type where there is none. */
const ALGORITHMS: ReadonlyMap<string | undefined, readonly string[]> = new Map([
  ['rsa', ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512']],
  ['prime256v1', ['ES256']],
  ['secp384r1', ['ES384']],
  ['secp521r1', ['ES512']],
  ['ed25519', ['EdDSA', 'Ed25519']],
]);

/** One unusable key does not spoil the set (RFC 7517, section 5). @throws KeySetError */
export function parseKeySet(text: string): KeySet {
  const keys: SigningKey[] = [];
  const skipped: string[] = [];
  for (const [index, jwk] of membersOf(text).entries()) {
    if (!isForSignatures(jwk)) continue;
    const key = signingKeyOf(jwk);
    if (typeof key !== 'string') keys.push(key);
    else skipped.push(`key ${typeof jwk.kid === 'string' ? shown(jwk.kid) : `at index ${index}`} ${key}`);
  }
  return { keys, skipped };
}

function membersOf(text: string): readonly unknown[] {
  let document: { readonly keys?: unknown } | null;
  try {
    document = JSON.parse(text);
  } catch {
    throw new KeySetError('it is not JSON');
  }
  if (!Array.isArray(document?.keys)) throw new KeySetError('it has no "keys" array');
  return document.keys;
}

type JsonWebKey = webcrypto.JsonWebKey & { readonly kid?: unknown };

function isForSignatures(member: unknown): member is JsonWebKey {
  if (typeof member !== 'object' || member === null) return false;
  const { use = 'sig', key_ops: operations = ['verify'] } = member as JsonWebKey;
  return use === 'sig' && Array.isArray(operations) && operations.includes('verify');
}

/** Returns the key, or why it is unusable. */
function signingKeyOf(jwk: JsonWebKey): SigningKey | string {
  const { alg = null, kid = null } = jwk;
  if (kid !== null && typeof kid !== 'string') return 'has a "kid" that is not a string';
  if ([jwk.n, jwk.e].some((number) => typeof number === 'string' && number.length > RSA_NUMBER_LENGTH_MAX))
    return `has a modulus or exponent of more than ${RSA_BITS_MAX} bits`;
  let key: KeyObject;
  try {
    key = createPublicKey({ key: jwk, format: 'jwk' });
  } catch {
    return 'is not a valid public key';
  }
  const { modulusLength = RSA_BITS_MIN, namedCurve } = key.asymmetricKeyDetails ?? {};
  if (modulusLength < RSA_BITS_MIN) return `has ${modulusLength} bits, and RSA needs ${RSA_BITS_MIN}`;
  const supported = ALGORITHMS.get(namedCurve ?? key.asymmetricKeyType) ?? [];
  const algorithms = supported.filter((algorithm) => alg === null || algorithm === alg);
  return algorithms.length === 0 ? 'has no supported signature algorithm' : { id: kid, algorithms, key };
}
