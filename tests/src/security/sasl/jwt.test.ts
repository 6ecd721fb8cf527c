import { generateKeyPairSync } from 'node:crypto';
import { checkUnsecuredToken, type TokenRules, verifyToken } from '../../../../src/security/sasl/jwt';
import { parseKeySet } from '../../../../src/security/sasl/key-set';
import type { TokenResult } from '../../../../src/security/sasl/oauth-bearer';
import { jwkOf, jwtPart, signedJwt } from '../../../support/jwt';

const NOW_MS = 1_700_000_000_000;
const NOW = NOW_MS / 1000;
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const weak = generateKeyPairSync('rsa', { modulusLength: 1024 });
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const otherEc = generateKeyPairSync('ec', { namedCurve: 'P-256' });

const { keys, skipped } = parseKeySet(
  JSON.stringify({
    keys: [
      { ...jwkOf(rsa.publicKey), kid: 'one', use: 'sig' },
      jwkOf(otherEc.publicKey),
      { ...jwkOf(ec.publicKey), kid: 'two', alg: 'ES256' },
      { ...jwkOf(rsa.publicKey), kid: 'three', use: 'enc' },
      { ...jwkOf(rsa.publicKey), kid: 'three', key_ops: ['encrypt'] },
      { kty: 'oct', k: 'c2VjcmV0', kid: 'four' },
      { ...jwkOf(weak.publicKey), kid: 'weak' },
      { ...jwkOf(ec.publicKey), kid: { toString: 0 } },
      null,
    ],
  }),
);

const claims = { sub: 'alice', iss: 'https://issuer', aud: ['kafka', 'x'], iat: NOW - 10, exp: NOW + 60 };
const rules: TokenRules = {
  subjectClaim: 'sub',
  audiences: ['kafka'],
  issuer: 'https://issuer',
  clockSkewMs: 30_000,
};

const signed = (changes: object = {}, header: object = {}, key = rsa.privateKey): string =>
  signedJwt({ alg: 'RS256', kid: 'one', ...header }, { ...claims, ...changes }, key);

const verified = (token: string, changes: Partial<TokenRules> = {}): Promise<TokenResult> =>
  new Promise((resolve) => verifyToken(token, keys, { ...rules, ...changes }, NOW_MS, resolve));

test('a key set reports the signing keys that it skips', () => {
  expect(skipped).toEqual([
    'key four is not a valid public key',
    'key weak has 1024 bits, and RSA needs 2048',
    'key at index 7 has a "kid" that is not a string',
  ]);
});

test.each(['', 'null', '[]', '{"keys":{}}'])('%j is not a key set', (text) => {
  expect(() => parseKeySet(text)).toThrow(/^it (is not JSON|has no "keys" array)$/);
});

test.each([
  ['signed with RSA', signed()],
  ['signed with ECDSA', signed({}, { alg: 'ES256', kid: 'two' }, ec.privateKey)],
  [
    'without a kid, signed with the second of two keys',
    signed({}, { alg: 'ES256', kid: undefined }, ec.privateKey),
  ],
  ['with iat and nbf within the clock skew', signed({ iat: NOW + 30, nbf: NOW + 30 })],
])('accepts a token %s', async (_, token) => {
  expect(await verified(token)).toEqual({ user: 'alice', endsMs: NOW_MS + 60_000 });
});

test('the rules name the subject claim, and can allow any audience and issuer', async () => {
  const token = signed({ email: ' bob ', aud: 'other', iss: 'x' });
  const changes = { subjectClaim: 'email', audiences: null, issuer: null };
  expect(await verified(token, changes)).toMatchObject({ user: 'bob' });
});

const MALFORMED = 'the token is not a well-formed JWT';
const [head, , signature] = signed().split('.');

test.each(
  [
    ['a.b', MALFORMED],
    [signed({}, { kid: { toString: 0 } }), MALFORMED],
    [signed({}, { alg: ['RS256'] }), MALFORMED],
    [signed({}, { crit: ['exp'] }), MALFORMED],
    [`${head}.${jwtPart({ ...claims, sub: 'admin' })}.${signature}`, 'the signature of the token is wrong'],
    [`${jwtPart({ alg: 'none' })}.${jwtPart(claims)}.`, 'no key matches the token (kid none, alg none)'],
    [signed({}, { alg: 'HS256' }), 'no key matches the token (kid one, alg HS256)'],
    [signed({}, { alg: 'ES256' }), 'no key matches the token (kid one, alg ES256)'],
    [signed({}, { kid: 'two' }), 'no key matches the token (kid two, alg RS256)'],
    [signed({}, { kid: 'three' }), 'no key matches the token (kid three, alg RS256)'],
    [signed({}, { kid: 'weak' }, weak.privateKey), 'no key matches the token (kid weak, alg RS256)'],
    [signed({}, { kid: 'a\nb' }), 'no key matches the token (kid a?b, alg RS256)'],
    [signed({ aud: 'other' }), 'the "aud" claim is not the expected one: other'],
    [signed({ aud: { toString: 0 } }), 'the "aud" claim is not the expected one'],
    [signed({ aud: undefined }), 'the token has no "aud" claim'],
    [signed({ iss: 'https://issuer/' }), 'the "iss" claim is not the expected one: https://issuer/'],
    [signed({ iss: { toString: 0 } }), 'the "iss" claim is not the expected one'],
    [signed({ exp: NOW - 30 }), 'the token has expired'],
    [signed({ exp: NOW - 5 }), 'the token has expired'],
    [signed({ exp: 1e17 }), 'the "exp" claim is out of range'],
    [signed({ exp: undefined }), 'the token has no "exp" claim'],
    [signed({ iat: undefined }), 'the token has no "iat" claim'],
    [signed({ iat: NOW + 31 }), 'the token was issued in the future'],
    [signed({ nbf: NOW + 31 }), 'the token is not valid yet'],
    [signed({ nbf: `${NOW + 999}` }), 'the "nbf" claim is not a number'],
    [signed({ sub: ' ' }), 'the "sub" claim is not a name'],
  ].map(([token, reason]) => [reason!, token!]),
)('rejects a token (%#): %s', async (reason, token) => {
  expect(await verified(token)).toMatchObject({ reason: expect.stringContaining(reason) });
});

test('an unsecured token needs a subject, an expiry and the required scopes', () => {
  const options = { subjectClaim: 'sub', scopeClaim: 'scope', requiredScopes: ['a'], clockSkewMs: 0 };
  const check = (changes: object, header = { alg: 'none' }): unknown => {
    const token = `${jwtPart(header)}.${jwtPart({ ...claims, scope: ['a', 'b'], ...changes })}.`;
    const result = checkUnsecuredToken(token, options, NOW_MS);
    return 'reason' in result ? result.reason : result.user;
  };
  expect([
    check({}),
    check({ scope: 'b a', iat: undefined }),
    check({ scope: 'b' }),
    check({ exp: NOW }),
    check({ iat: NOW + 1 }),
    check({ sub: 1 }),
    check({}, { alg: 'RS256' }),
  ]).toEqual([
    'alice',
    'alice',
    'the token lacks a required scope',
    'the token has expired',
    'the token was issued in the future',
    'the "sub" claim is not a name',
    `${MALFORMED}: Invalid Unsecured JWT`,
  ]);
});
