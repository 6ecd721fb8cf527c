import { createSign, generateKeyPairSync, sign } from 'node:crypto';
import { parseKeySet } from '../../../../src/security/sasl/json-web-token';
import { OAuthBearerExchange } from '../../../../src/security/sasl/oauth-bearer';
import { judgeToken, judgeUnsecuredToken, type TokenRules } from '../../../../src/security/sasl/token-rules';

const NOW_MS = 1_700_000_000_000;
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });

const keys = parseKeySet(
  JSON.stringify({
    keys: [
      { ...rsa.publicKey.export({ format: 'jwk' }), kid: 'one', use: 'sig' },
      { ...ec.publicKey.export({ format: 'jwk' }), kid: 'two', alg: 'ES256' },
      { ...rsa.publicKey.export({ format: 'jwk' }), kid: 'three', use: 'enc' },
      { kty: 'oct', k: 'c2VjcmV0', kid: 'four' },
    ],
  }),
);

const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const claims = {
  sub: 'alice',
  iss: 'https://issuer',
  aud: ['kafka', 'x'],
  iat: NOW_MS / 1000 - 10,
  exp: NOW_MS / 1000 + 60,
};

function signed(changes: object = {}, header: object = {}): string {
  const text = `${part({ alg: 'RS256', kid: 'one', ...header })}.${part({ ...claims, ...changes })}`;
  return `${text}.${createSign('sha256').update(text).sign(rsa.privateKey, 'base64url')}`;
}

const rules: TokenRules = {
  subjectClaim: 'sub',
  audiences: ['kafka'],
  issuer: 'https://issuer',
  clockSkewMs: 30_000,
};
const judged = (token: string, changes: Partial<TokenRules> = {}): unknown => {
  const verdict = judgeToken(token, keys, { ...rules, ...changes }, NOW_MS);
  return 'reason' in verdict ? verdict.reason : verdict;
};

test('accepts what a known key has signed', () => {
  const accepted = { user: 'alice', endsMs: NOW_MS + 60_000 };
  expect(judged(signed())).toEqual(accepted);
  expect(judged(signed({}, { kid: undefined }))).toEqual(accepted);
  expect(judged(signed({ email: ' bob ' }), { subjectClaim: 'email' })).toMatchObject({ user: 'bob' });
  const text = `${part({ alg: 'ES256', kid: 'two' })}.${part(claims)}`;
  const signature = sign('sha256', Buffer.from(text), { key: ec.privateKey, dsaEncoding: 'ieee-p1363' });
  expect(judged(`${text}.${signature.toString('base64url')}`)).toEqual(accepted);
});

test('says why it refuses a token', () => {
  const seconds = NOW_MS / 1000;
  const [head, , signature] = signed().split('.');
  const forged = `${head}.${part({ ...claims, sub: 'admin' })}.${signature}`;
  // The public key as a shared secret, and no signature at all: the two old tricks.
  const unsigned = `${part({ alg: 'none' })}.${part(claims)}.`;
  expect([
    judged('a.b'),
    judged(forged),
    judged(unsigned),
    judged(signed({}, { alg: 'HS256' })),
    judged(signed({}, { alg: 'ES256' })),
    judged(signed({}, { kid: 'two' })),
    judged(signed({}, { kid: 'three' })),
    judged(signed({}, { crit: ['exp'] })),
    judged(signed({ aud: 'other' })),
    judged(signed({ aud: undefined })),
    judged(signed({ iss: 'https://issuer/' })),
    judged(signed({ exp: seconds - 30 })),
    judged(signed({ exp: undefined })),
    judged(signed({ iat: undefined })),
    judged(signed({ nbf: seconds + 31 })),
    judged(signed({ sub: ' ' })),
  ]).toMatchInlineSnapshot(`
[
  "its token is no JSON web token",
  "the signature of its token is wrong",
  "no key is known for its token (kid undefined, alg none)",
  "no key is known for its token (kid one, alg HS256)",
  "no key is known for its token (kid one, alg ES256)",
  "no key is known for its token (kid two, alg RS256)",
  "no key is known for its token (kid three, alg RS256)",
  "the signature of its token is wrong",
  "its token is for other",
  "its token is for undefined",
  "its token is from https://issuer/",
  "its token has expired",
  "its token has no end",
  "its token does not say when it was issued",
  "its token is not valid yet",
  "its token has no sub",
]
`);
  expect(judged(signed({ aud: 'other', iss: 'x' }), { audiences: null, issuer: null })).toMatchObject({
    user: 'alice',
  });
});

test('unsecured tokens need a subject and an end, and the scopes that are asked for', () => {
  const options = { subjectClaim: 'sub', scopeClaim: 'scope', requiredScopes: ['a'], clockSkewMs: 0 };
  const judge = (changes: object, header = { alg: 'none' }): unknown => {
    const token = `${part(header)}.${part({ ...claims, scope: ['a', 'b'], ...changes })}.`;
    const verdict = judgeUnsecuredToken(token, options, NOW_MS);
    return 'reason' in verdict ? verdict.reason : verdict.user;
  };
  expect([
    judge({}),
    judge({ scope: 'b a' }),
    judge({ scope: 'b' }),
    judge({ exp: NOW_MS / 1000 }),
    judge({ iat: NOW_MS / 1000 + 1 }),
    judge({ sub: 1 }),
    judge({}, { alg: 'RS256' }),
  ]).toMatchInlineSnapshot(`
[
  "alice",
  "alice",
  "its token lacks a scope",
  "its token has expired",
  "its token is from the future",
  "its token has no sub",
  "its token is no unsecured JSON web token",
]
`);
});

test('a client reads why its token is refused before it fails', () => {
  const first = (fields: string): Buffer => Buffer.from(`n,a=alice,\x01${fields}\x01\x01`);
  const refusing = new OAuthBearerExchange(() => ({ reason: 'old' }));
  const told = refusing.take(first('auth=Bearer abc'));
  expect(told).toMatchObject({ kind: 'goes-on' });
  expect('token' in told && told.token.toString()).toBe('{"status":"invalid_token"}');
  expect(refusing.take(Buffer.from([1]))).toMatchObject({
    kind: 'failed',
    message: '{"status":"invalid_token"}',
    reason: 'old',
  });
  const accepting = () => new OAuthBearerExchange((token) => ({ user: token, endsMs: 5 }));
  expect(accepting().take(first('auth=bearer alice\x01more=x y'))).toMatchObject({
    user: 'alice',
    endsMs: 5,
  });
  expect(accepting().take(first('auth=Bearer bob'))).toMatchObject({ kind: 'failed' });
  expect(accepting().take(Buffer.from('n,,\x01auth=Bearer x'))).toMatchObject({ kind: 'failed' });
  expect(accepting().take(first('auth=Basic x'))).toMatchObject({ kind: 'failed' });
});
