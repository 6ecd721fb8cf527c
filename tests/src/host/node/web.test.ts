import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TlsSettings } from '../../../../src/host/host';
import { web } from '../../../../src/host/node/web';
import { readClientTls } from '../../../../src/security/tls/client-settings';
import { certificateText } from '../../../support/certificates';

const serve: RequestListener = (request, response) => {
  const { headers, method, url = '' } = request;
  const [, path, argument = ''] = url.split('/');
  if (path === 'to') response.writeHead(302, { location: decodeURIComponent(argument) }).end();
  else if (path === 'loop') response.writeHead(307, { location: url }).end();
  else if (path === 'nowhere') response.writeHead(302).end();
  else if (path === 'echo')
    void request
      .toArray()
      .then((body) => response.end(`${method} ${headers.authorization} ${body.join('')}`));
  else if (path === 'large') response.end(Buffer.alloc(4 * 1024 * 1024 + 1));
  else if (path === 'stalled') response.write('{');
  else response.writeHead(path === 'keys' ? 200 : 404).end('body');
};

const pem = certificateText('broker');
const [plain, secure] = [createServer(serve), createSecureServer({ key: pem, cert: pem }, serve)];
const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const http = (path: string): string => `http://127.0.0.1:${portOf(plain)}${path}`;
const https = (path: string): string => `https://127.0.0.1:${portOf(secure)}${path}`;
const to = (location: string): string => `/to/${encodeURIComponent(location)}`;

const trusting = readClientTls(new Map([['ssl.truststore.location', 'ca']]), {
  read: (name) => Buffer.from(certificateText(name)),
});

const get = (url: string, tls: TlsSettings | null = trusting, timeoutMs = 60_000): Promise<string> =>
  new Promise((resolve) =>
    web.get(url, { timeoutMs, tls }, (error, text) => resolve(error?.message ?? text!)),
  );

beforeAll(() =>
  Promise.all(
    [plain, secure].map((server) => new Promise<void>((done) => server.listen(0, '127.0.0.1', done))),
  ),
);

afterAll(() => {
  for (const server of [plain, secure]) server.close().closeAllConnections();
});

test('a private CA is trusted only if it is configured', async () => {
  expect(await get(https('/keys'))).toBe('body');
  expect(await get(https('/keys'), null)).toMatch(/certificate/);
});

test('follows redirects that keep or add TLS', async () => {
  for (const url of [http(to('/keys')), https(to('/keys')), http(to(https('/keys')))])
    expect(await get(url)).toBe('body');
});

test('rejects redirects that drop TLS, leave a plaintext host, or loop', async () => {
  expect(await get(https(to(http('/keys'))))).toMatch(/not followed/);
  expect(await get(http(to(`http://localhost:${portOf(plain)}/keys`)))).toMatch(/not followed/);
  expect(await get(http(to('file:///keys')))).toMatch(/not followed/);
  expect(await get(http(to('http://[')))).toBe('a redirect has an invalid location');
  expect(await get(http('/loop'))).toBe('more than 5 redirects');
});

test('bounds the size and duration of a response, and requires status 200', async () => {
  expect(await get(http('/large'))).toBe('the response exceeds 4194304 bytes');
  expect(await get(http('/stalled'), null, 50)).toBe('no complete response within 50 ms');
  expect(await get(http('/missing'))).toBe('the response has status 404');
});

test('a form with credentials is not sent on to another location', async () => {
  const options = { timeoutMs: 60_000, tls: null, form: { body: 'a=b', authorization: 'Basic YTpi' } };
  const error = await new Promise<Error | null>((resolve) => web.get(http(to('/keys')), options, resolve));
  expect(error?.message).toBe('the response has status 302');
});

test('a redirect without a location is an error', async () => {
  expect(await get(http('/nowhere'))).toBe('the response has status 302');
});

test('only a form is sent with POST, and with its credentials', async () => {
  const options = { timeoutMs: 60_000, tls: null, form: { body: 'a=b', authorization: 'Basic YTpi' } };
  const posted = await new Promise((resolve) => web.get(http('/echo'), options, (_, text) => resolve(text)));
  expect([posted, await get(http('/echo'))]).toEqual(['POST Basic YTpi a=b', 'GET undefined ']);
});
