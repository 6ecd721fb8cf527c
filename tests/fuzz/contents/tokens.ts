/** What the targets for JWTs and key sets share. */
import assert from 'node:assert';
import { createECDH, createPrivateKey, type KeyObject } from 'node:crypto';
import { MALFORMED, type TokenRules, verifyToken } from '../../../src/security/sasl/jwt';
import type { SigningKey } from '../../../src/security/sasl/key-set';
import type { TokenResult } from '../../../src/security/sasl/oauth-bearer';
import type { SeededRandom } from '../../sim/random';
import { mutatedJson } from './json';
import type { Outcome } from './target';

const NOW = 1_700_000_000;
export const NOW_MS = NOW * 1000;
export const RULES: TokenRules = {
  subjectClaim: 'sub',
  audiences: ['kafka'],
  issuer: 'idp',
  clockSkewMs: 30_000,
};
export const CLAIMS = { sub: 'alice', aud: 'kafka', iss: 'idp', iat: NOW - 5, exp: NOW + 60, scope: 'a b' };

const TIMES = [0, NOW - 31, NOW - 1, NOW, NOW + 0.5, NOW + 30, NOW + 31, NOW_MS, `${NOW}`];
const CLAIM_CHOICES = {
  sub: ['bob', ' '],
  aud: [['x', 'kafka'], ['x'], 'kafka2'],
  iss: ['idp/', ['idp']],
  scope: [['a'], 'b'],
  exp: TIMES,
  iat: TIMES,
  nbf: TIMES,
};
export const ALGORITHMS = [
  'none',
  'HS256',
  'RS256',
  'PS512',
  'ES256',
  'ES384',
  'EdDSA',
  'Ed25519',
  'constructor',
];
const HEADER_CHOICES = {
  alg: ALGORITHMS,
  kid: ['one', 'two'],
  crit: [['b64'], ['exp'], ['alg', 'alg']],
  b64: [true, false],
  typ: ['JWT'],
  jwk: [{ kty: 'oct', k: 'AA' }],
};

/** A P-256 key that is the same in every run. */
export function fixedKey(fill: number): KeyObject {
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(Buffer.alloc(32, fill));
  const point = curve.getPublicKey();
  const [x, y] = [1, 33].map((at) => point.toString('base64url', at, at + 32)) as [string, string];
  const d = curve.getPrivateKey('base64url');
  return createPrivateKey({ key: { kty: 'EC', crv: 'P-256', x, y, d }, format: 'jwk' });
}

export interface TokenTexts {
  readonly header: string;
  readonly claims: string;
}

export const mutatedToken = (random: SeededRandom, header: object): TokenTexts => ({
  header: mutatedJson(random, header, HEADER_CHOICES, random.chance(0.5) ? 0 : random.between(1, 2)),
  claims: mutatedJson(random, CLAIMS, CLAIM_CHOICES, random.below(3)),
});

export const encoded = ({ header, claims }: TokenTexts): string =>
  [header, claims].map((text) => Buffer.from(text).toString('base64url')).join('.');

/** Fails if the validator met an exception that is not one of its rejections. */
export async function verified(token: string, keys: readonly SigningKey[]): Promise<TokenResult> {
  const result = await new Promise<TokenResult>((resolve) =>
    verifyToken(token, keys, RULES, NOW_MS, resolve),
  );
  if ('isUndecided' in result) assert.fail(result.reason);
  return result;
}

/** Also checks that a reason fits in one log line, and that an accepted token has a user and has not expired. */
export function outcomeOf(result: TokenResult): Outcome {
  if ('reason' in result) {
    assert.match(result.reason, /^.{1,600}$/);
    return result.reason.startsWith(MALFORMED) ? 'malformed' : 'rejected';
  }
  assert(result.user !== '' && Number.isFinite(result.endsMs) && result.endsMs > NOW_MS);
  return 'accepted';
}
