/** JSON Web Tokens made without the library that verifies them, so that they can be malformed. */
import { type KeyObject, sign } from 'node:crypto';

export const jwkOf = (publicKey: KeyObject) => publicKey.export({ format: 'jwk' });

export const jwtPart = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** Appends the signature for RS256, ES256 or EdDSA, depending on the key. */
export function withSignature(headerAndClaims: string, key: KeyObject): string {
  const digest = key.asymmetricKeyType === 'ed25519' ? null : 'sha256';
  const signature = sign(digest, Buffer.from(headerAndClaims), { key, dsaEncoding: 'ieee-p1363' });
  return `${headerAndClaims}.${signature.toString('base64url')}`;
}

export const signedJwt = (header: object, claims: object, key: KeyObject): string =>
  withSignature(`${jwtPart(header)}.${jwtPart(claims)}`, key);

/** The first message of OAUTHBEARER. */
export const bearerMessage = (token: string, authorizationId = ''): Buffer =>
  Buffer.from(`n,${authorizationId && `a=${authorizationId}`},\x01auth=Bearer ${token}\x01\x01`);
