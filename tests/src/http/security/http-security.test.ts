// One broker with four listeners; each test opens an HTTP port with other settings of its own.
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import type { RequestOptions } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type RunningBroker, startBroker } from '../../../../src/broker/broker';
import { removePasswords, setPassword } from '../../../../src/client/admin/passwords';
import type { Cluster } from '../../../../src/client/cluster';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { nodeHost } from '../../../../src/host/node/host';
import { FairQueue } from '../../../../src/http/security/fair-queue';
import { brokerCaller } from '../../../../src/security/principal';
import { httpSecurityOf } from '../../../../src/services/admin/api-security';
import { clientFor } from '../../../../src/services/admin/client';
import { MemoryDisk } from '../../../../storage';
import { certificatePath, certificateText } from '../../../support/certificates';
import { lineLogger } from '../../../support/fixtures';
import { httpRequest } from '../../../support/http-request';
import { jwkOf, signedJwt } from '../../../support/jwt';
import { freePort } from '../../../support/ports';
import { PLAIN } from '../../../support/secured-listener';

const folder = mkdtempSync(join(tmpdir(), 'pyralog-http-security-'));
const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const log: string[] = [];
const servers: Server[] = [];
let broker: RunningBroker;
let admin: Cluster;
let clockAheadMs = 0;

beforeAll(async () => {
  const keys = join(folder, 'keys.json');
  writeFileSync(keys, JSON.stringify({ keys: [{ ...jwkOf(publicKey), kid: 'k' }] }));
  broker = await startBroker({
    host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
    logger: lineLogger(log),
    config: defaultBrokerConfig({
      listeners: 'OPEN://127.0.0.1:0,NO_KEYS://127.0.0.1:0,USERS://127.0.0.1:0,CERTIFICATES://127.0.0.1:0',
      'listener.security.protocol.map':
        'OPEN:PLAINTEXT,NO_KEYS:SASL_PLAINTEXT,USERS:SASL_PLAINTEXT,CERTIFICATES:SSL',
      'inter.broker.listener.name': 'OPEN',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
      'listener.name.users.plain.sasl.jaas.config': `${PLAIN} user_paula="sécret:1";`,
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(keys).href,
      'listener.name.no_keys.sasl.enabled.mechanisms': 'OAUTHBEARER',
      'listener.name.no_keys.sasl.oauthbearer.jwks.endpoint.url': `http://127.0.0.1:${await freePort()}`,
      'sasl.oauthbearer.expected.audience': 'kafka',
      'sasl.oauthbearer.expected.issuer': 'issuer',
      'connection.failed.authentication.delay.ms': '0',
      'ssl.keystore.location': certificatePath('broker'),
      'ssl.truststore.location': certificatePath('ca'),
      'listener.name.certificates.ssl.client.auth': 'required',
      'ssl.principal.mapping.rules': 'RULE:^CN=(alice).*$/$1/U',
      'journal.file.bytes': '1048576',
    }),
  });
  admin = clientFor(broker, brokerCaller, { clientId: 'test', timeoutMs: 20_000 });
});

afterAll(async () => {
  for (const server of servers) server.close().closeAllConnections();
  await admin.close();
  await broker.stop();
  rmSync(folder, { recursive: true });
});

function securityWith(settings: Readonly<Record<string, string>>) {
  const { authorizer, config, host, logLevels, security } = broker.services;
  return httpSecurityOf('registry', {
    authorizer,
    logLevels,
    security,
    host: { ...host, brokerTime: { ...host.brokerTime, nowMs: () => Date.now() + clockAheadMs } },
    config: { ...config, value: (key) => settings[key] ?? config.value(key) },
  });
}

/** The port responds with the name of the principal. */
async function openPort(settings: Readonly<Record<string, string>>) {
  const security = securityWith(settings);
  const server = security.createServer((_, response, { caller }) =>
    response.end(JSON.stringify(caller.principal.name)),
  );
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `${security.scheme}://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return (options: RequestOptions = {}) => httpRequest(url, { ca: certificateText('ca'), ...options });
}

const USERS = { 'registry.security.listener': 'users' };
const OPEN = { 'registry.security.listener': 'OPEN' };
const certificateOf = (name: string) => ({ key: certificateText(name), cert: certificateText(name) });
const bearer = (claims: object) => {
  const all = {
    sub: 'olga',
    aud: 'kafka',
    iss: 'issuer',
    iat: Math.floor(Date.now() / 1000),
    exp: Math.ceil(Date.now() / 1000) + 600,
    ...claims,
  };
  return `Bearer ${signedJwt({ alg: 'ES256', kid: 'k' }, all, privateKey)}`;
};

test('by default a port takes the best protected listener, and maps certificates by its rules', async () => {
  const send = await openPort({});
  expect((await send(certificateOf('alice'))).body).toBe('ALICE');
  expect(await send(certificateOf('bob'))).toMatchObject({ status: 401, body: { error_code: 40101 } });
  await expect(send()).rejects.toThrow(/certificate required/);
  await expect(send(certificateOf('other/alice'))).rejects.toThrow(/unknown ca/);
});

test('closing a port drops a connection that has not completed its handshake', async () => {
  await openPort({});
  const server = servers.pop()!;
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').resume();
  await once(server, 'connection');
  server.close().closeAllConnections();
  await once(socket, 'close');
  expect(socket.bytesRead).toBe(0);
});

test('while the identity provider is down, a token gets a status that clients retry', async () => {
  const send = await openPort({ 'registry.security.listener': 'NO_KEYS' });
  expect(await send({ headers: { authorization: bearer({}) } })).toMatchObject({
    status: 503,
    headers: { 'retry-after': '1' },
  });
});

test('a port is anonymous only on request, with a warning', async () => {
  const send = await openPort({ 'registry.security.protocol': 'PLAINTEXT' });
  expect((await send()).body).toBe('ANONYMOUS');
  expect(log.join('\n')).toContain('The registry port accepts anonymous clients');
});

test('Basic accepts PLAIN users in UTF-8 and Latin-1, also with TLS added to the listener', async () => {
  const send = await openPort({ ...USERS, 'registry.security.protocol': 'SASL_SSL' });
  for (const encoding of ['utf8', 'latin1'] as const) {
    const authorization = `basic ${Buffer.from('paula:sécret:1', encoding).toString('base64')}`;
    expect((await send({ headers: { authorization } })).body).toBe('paula');
  }
  const { headers, status } = await send(certificateOf('alice'));
  expect([status, headers['www-authenticate']]).toEqual([
    401,
    'Basic realm="pyralog", charset="UTF-8", Bearer realm="pyralog"',
  ]);
});

test('a cached SCRAM password stops working when it is changed or its user is removed', async () => {
  const send = await openPort(USERS);
  const statusOf = async (password: string) => (await send({ auth: `s,a=m:${password}` })).status;
  await setPassword(admin, 's,a=m', 'first', ['SCRAM-SHA-512']);
  expect((await send({ auth: 's,a=m:first' })).body).toBe('s,a=m');
  await setPassword(admin, 's,a=m', 'second', ['SCRAM-SHA-512']);
  expect([await statusOf('first'), await statusOf('second')]).toEqual([401, 200]);
  await removePasswords(admin, 's,a=m', [2]);
  expect(await statusOf('second')).toBe(401);
});

test('all bad credentials get the same response, and none is logged', async () => {
  const send = await openPort(USERS);
  const basic = (text: string) => `Basic ${Buffer.from(text).toString('base64')}`;
  const token = bearer({ aud: 'other' });
  const bad = [
    ...['paula:hunter2', 'nobody:hunter2', 'hunter2', 'paula:', 'paula\0paula:sécret:1'].map(basic),
  ];
  for (const authorization of [...bad, token, 'Bearer hunter2', 'Digest hunter2', '']) {
    const { body, status } = await send({ headers: { authorization } });
    expect([status, body]).toEqual([401, { error_code: 40101, message: 'Authentication failed' }]);
  }
  expect(log.join('\n')).toContain('on the registry port: user nobody or the password is wrong');
  for (const secret of ['hunter2', 'sécret', token.slice(-20)]) expect(log.join('\n')).not.toContain(secret);
});

test('a bearer token is cached for a minute at most', async () => {
  const { authenticator } = securityWith(USERS);
  const authorization = bearer({});
  const authenticate = () => authenticator!.authenticate(authorization, '127.0.0.1');
  expect(await authenticate()).toMatchObject({ user: 'olga' });
  expect(authenticate()).toMatchObject({ user: 'olga' });
  clockAheadMs = 61_000;
  const again = authenticate();
  clockAheadMs = 0;
  expect(again).toBeInstanceOf(Promise);
  await again;
});

const PAGE = 'https://app.example.com';
const BROWSER = { 'user-agent': 'Mozilla/5.0', host: 'kafka:8081' };
const PROXIED = { ...BROWSER, 'sec-fetch-site': 'same-origin', referer: 'http://localhost:8000/' };
const ANY_ORIGIN = { 'http.cors.allowed.origins': '*' };
test.each<[string, Record<string, string>, string, Record<string, string>, number, string?]>([
  ['a rebound domain', {}, 'GET', { host: 'page.example' }, 403],
  ['a listed host', { 'http.allowed.hosts': '*.example' }, 'GET', { host: 'page.example' }, 200],
  ['the proxy of a page on localhost', {}, 'GET', PROXIED, 200],
  ['a change through that proxy', {}, 'POST', { ...PROXIED, origin: 'http://localhost:8000' }, 200],
  ['a proxy that names a public domain', {}, 'GET', { ...PROXIED, host: 'page.example' }, 403],
  ['a proxy with a name that is not listed', { 'http.allowed.hosts': 'other' }, 'GET', PROXIED, 403],
  ['a page under the private name itself', {}, 'GET', { ...PROXIED, referer: 'http://kafka:8081/' }, 403],
  [
    'a rebound private name with the headers that a page can obtain',
    {},
    'GET',
    {
      ...BROWSER,
      referer: 'http://10.0.0.7/',
      'x-forwarded-for': '127.0.0.1',
      'x-forwarded-host': 'localhost',
    },
    403,
  ],
  ['a private name if all pages may read', ANY_ORIGIN, 'GET', BROWSER, 200],
  ['a rebound domain if all pages may read', ANY_ORIGIN, 'GET', { ...BROWSER, host: 'page.example' }, 403],
  [
    'a private name with a method that pages lack',
    { ...ANY_ORIGIN, 'http.cors.allowed.methods': 'GET' },
    'DELETE',
    BROWSER,
    403,
  ],
  [
    'a private name with a body that pages cannot send',
    { ...ANY_ORIGIN, 'http.cors.allowed.headers': 'Accept' },
    'POST',
    { ...BROWSER, 'content-type': 'application/json' },
    403,
  ],
  ['another origin', {}, 'POST', { origin: PAGE }, 403],
  ['a sandboxed page', {}, 'POST', { origin: 'null' }, 403],
  ['its own origin', {}, 'POST', { origin: 'http://registry:8081', host: 'registry:8081' }, 200],
  ['its own origin behind a proxy', {}, 'POST', { origin: PAGE, 'sec-fetch-site': 'same-origin' }, 200],
  [
    'a listed origin',
    { 'http.cors.allowed.origins': 'https://*.example.com' },
    'PUT',
    { origin: PAGE },
    200,
    PAGE,
  ],
  ['a similar origin', { 'http.cors.allowed.origins': 'https://*.ample.com' }, 'PUT', { origin: PAGE }, 403],
  ['any origin', { 'http.cors.allowed.origins': '*' }, 'GET', { origin: PAGE }, 200, '*'],
  [
    'a method that is not listed',
    { 'http.cors.allowed.origins': '*', 'http.cors.allowed.methods': 'get' },
    'POST',
    { origin: PAGE },
    403,
  ],
  [
    'a preflight request without credentials',
    { ...USERS, 'http.cors.allowed.origins': PAGE },
    'OPTIONS',
    { origin: PAGE, 'access-control-request-method': 'DELETE' },
    204,
    PAGE,
  ],
])('browser checks: %s', async (...row) => {
  const [, settings, method, headers, status, allowedOrigin] = row;
  const response = await (await openPort({ ...OPEN, ...settings }))({ method, headers });
  expect([response.status, response.headers['access-control-allow-origin']]).toEqual([status, allowedOrigin]);
});

test.each([
  [{ 'registry.security.listener': 'NONE' }, 'there is no such listener for clients'],
  [{ 'http.security.listener': 'NONE' }, 'http.security.listener=NONE: there is no such listener'],
  [{ ...USERS, 'registry.security.protocol': 'SSL' }, 'would drop the authentication'],
  [{ ...OPEN, 'registry.security.protocol': 'SASL_PLAINTEXT' }, 'PLAIN has no users'],
  [{ 'http.cors.allowed.origins': 'example.com' }, 'http.cors.allowed.origins: example.com is not'],
])('%j is refused', (settings, message) => {
  expect(() => securityWith(settings)).toThrow(message);
});

test.each([
  [{}, 'CERTIFICATES'],
  [{ 'http.security.listener': 'users' }, 'USERS'],
  [{ 'http.security.listener': 'users', 'registry.security.listener': 'certificates' }, 'CERTIFICATES'],
])('with %j, the port uses the listener %s', (settings, name) => {
  expect(securityWith(settings).description).toContain(`of listener ${name}`);
});

test('the hashing queue takes turns between clients and bounds their backlogs', async () => {
  const queue = new FairQueue(4, 3);
  const order: string[] = [];
  const names = ['a1', 'a2', 'a3', 'a4', 'a5', 'b1', 'c1'];
  const results = await Promise.all(names.map((name) => queue.run(name[0]!, async () => order.push(name))));
  expect(order).toEqual(['a1', 'a2', 'b1', 'a3', 'a4']);
  expect(names.filter((_, index) => results[index] === null)).toEqual(['a5', 'c1']);
});
