/** An OAuth 2 provider on loopback, which accepts and rejects the token requests that test 0126 expects it to. */
import { generateKeyPairSync, type KeyObject, sign, verify } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { jwkOf } from '../../../tests/support/jwt';

export const CLAIMS = { iss: 'tests', aud: 'brokers', sub: 'alice', client_id: 'alice' };
export const SCOPE = 'test';
const LIFETIME_SECONDS = 60;
const JWT_BEARER = 'urn:ietf:params:oauth:grant-type:jwt-bearer';

export interface IdentityProvider {
  /** Has the paths `/keys`, `/token`, `/expired` and `/corrupt`. */
  readonly url: string;
  close(): void;
}

/** @param clientKey  Verifies the assertions of RFC 7523. */
export async function startIdentityProvider(clientKey: KeyObject): Promise<IdentityProvider> {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const token = (lifetimeSeconds: number): string => {
    const iat = Math.floor(Date.now() / 1000);
    const signed = [
      { alg: 'RS256', kid: 'one' },
      { ...CLAIMS, iat, exp: iat + lifetimeSeconds },
    ]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
  };
  const respond = async (request: IncomingMessage): Promise<object | null> => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1');
    const form = new URLSearchParams(await text(request));
    if (pathname === '/keys') return { keys: [{ ...jwkOf(publicKey), kid: 'one' }] };
    if (pathname === '/expired') return { access_token: token(-1) };
    if (pathname === '/corrupt') return { access_token: `${token(LIFETIME_SECONDS)}invalid` };
    const isGranted =
      request.method === 'GET'
        ? ['api-version', 'client_id', 'resource'].every((name) => searchParams.has(name))
        : form.get('scope') === SCOPE &&
          (form.get('grant_type') !== JWT_BEARER || isSignedBy(clientKey, form.get('assertion') ?? ''));
    return isGranted ? { access_token: token(LIFETIME_SECONDS) } : null;
  };
  const server = createServer((request, response) => {
    respond(request).then(
      (body) =>
        response
          .writeHead(body === null ? 400 : 200, { 'content-type': 'application/json' })
          .end(JSON.stringify(body ?? { error: 'invalid_request' })),
      () => response.destroy(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => server.close() };
}

function isSignedBy(key: KeyObject, jwt: string): boolean {
  const [header = '', payload = '', signature = ''] = jwt.split('.');
  return (
    JSON.parse(Buffer.from(header, 'base64url').toString()).alg === 'RS256' &&
    verify('sha256', Buffer.from(`${header}.${payload}`), key, Buffer.from(signature, 'base64url'))
  );
}
