/** Who may use the console: the rules about addresses, proxies and kinds of authentication. */

import { generateKeyPairSync } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { setPassword } from '../../../../../src/client/admin/passwords';
import { Cluster, parseBootstrap } from '../../../../../src/client/cluster';
import { Broker } from '../../../../../src/embedded';
import { certificatePath } from '../../../../support/certificates';
import { ConsoleClient } from '../../../../support/console-client';
import { jwkOf } from '../../../../support/jwt';
import { securedListener } from '../../../../support/secured-listener';

type Config = Readonly<Record<string, string>>;

const [BRIDGE, CONTAINER, PROXY] = ['172.17.0.1', '172.17.0.2', '10.0.0.9'];

async function withBroker(
  config: Config,
  use: (api: ConsoleClient, broker: Broker) => Promise<void>,
): Promise<void> {
  const broker = await Broker.start({ adminPort: 0, config });
  await use(new ConsoleClient(broker.adminPort!), broker).finally(() => broker.stop());
}

/** The request goes over loopback, but the socket that the admin port accepts reports these addresses. */
async function requestFrom(
  api: ConsoleClient,
  remoteAddress: string,
  localAddress: string,
  headers = {},
): Promise<string> {
  const relabel = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    Object.defineProperties(socket, {
      remoteAddress: { value: remoteAddress },
      localAddress: { value: localAddress },
    });
  };
  subscribe('net.server.socket', relabel);
  const { status, text } = await api
    .send('/console/api/session', {}, { host: 'localhost:9644', ...headers })
    .finally(() => unsubscribe('net.server.socket', relabel));
  return status === 200 ? 'accepted' : `${status} ${JSON.parse(text).error.message}`;
}

test("with a listener on all addresses, a container's published port works", () =>
  withBroker({ listeners: 'PLAINTEXT://:0' }, async (api) => {
    expect(await requestFrom(api, `::ffff:${BRIDGE}`, `::ffff:${CONTAINER}`)).toBe('accepted');
    expect(await requestFrom(api, BRIDGE, CONTAINER, { host: 'rebound.example' })).toMatch(/^403 .*Host/);
  }));

test('with listeners on loopback, Host: localhost does not admit another machine, and the error names it', () =>
  withBroker({}, async (api) => {
    expect(await requestFrom(api, BRIDGE, CONTAINER, { 'x-forwarded-for': '127.0.0.1' })).toMatch(
      /^403 .*only from its own machine.*console.trusted.proxies; this request came from 172.17.0.1$/,
    );
    expect(await requestFrom(api, '::1', '::1')).toBe('accepted');
  }));

test('with SASL, only the own machine and trusted proxies are accepted', () =>
  withBroker(
    { ...securedListener, 'console.trusted.proxies': '10.0.0.0/24', 'admin.allowed.hosts': 'kafka.example' },
    async (api) => {
      const forwarded = (name: string) => ({ 'x-forwarded-host': name, origin: `https://${name}` });
      expect(await requestFrom(api, BRIDGE, CONTAINER)).toMatch(/^403 The broker uses TLS or SASL/);
      expect(await requestFrom(api, '10.0.1.9', CONTAINER, forwarded('kafka.example'))).toMatch(
        /^403 .*10.0.1.9/,
      );
      expect(await requestFrom(api, `::ffff:${PROXY}`, CONTAINER, forwarded('kafka.example'))).toBe(
        'accepted',
      );
      expect(await requestFrom(api, PROXY, CONTAINER, forwarded('other.example'))).toMatch(
        /^403 .*X-Forwarded-Host/,
      );
      await expect(api.call('topics', {})).rejects.toThrow('login-required');
    },
  ));

test('with a listener on one host, other machines are accepted only at its address or through a proxy', async () => {
  // The system reads this name as 127.0.0.1, but it is not one of the names that the console knows as loopback.
  const config = { listeners: 'PLAINTEXT://0x7f000001:0', 'console.trusted.proxies': PROXY };
  await withBroker(config, async (api) => {
    expect(await requestFrom(api, BRIDGE, '127.0.0.1')).toBe('accepted');
    expect(await requestFrom(api, BRIDGE, CONTAINER)).toMatch(
      /^403 No Kafka listener is bound to 172.17.0.2/,
    );
    expect(await requestFrom(api, PROXY, CONTAINER)).toBe('accepted');
  });
});

const folder = mkdtempSync(join(tmpdir(), 'pyralog-console-'));
afterAll(() => rmSync(folder, { recursive: true }));
const keys = join(folder, 'keys.json');
const key = jwkOf(generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey);
writeFileSync(keys, JSON.stringify({ keys: [{ ...key, kid: 'k' }] }));

const mutualTls = {
  listeners: 'SSL://127.0.0.1:0',
  'ssl.keystore.location': certificatePath('broker'),
  'ssl.truststore.location': certificatePath('ca'),
  'ssl.client.auth': 'required',
};

test.each<[string, Config]>([
  ['client certificates', mutualTls],
  [
    'OAuth',
    {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.expected.audience': 'kafka',
      'sasl.oauthbearer.expected.issuer': 'issuer',
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(keys).href,
    },
  ],
  [
    'passwords and client certificates',
    { ...mutualTls, ...securedListener, 'listener.name.sasl_ssl.ssl.client.auth': 'required' },
  ],
])('with %s the console is off', (_, config) =>
  withBroker(config, async (api) => {
    await expect(api.call('topics', {})).rejects.toThrow(
      'The console is off: clients need a certificate or a token',
    );
    expect((await api.send('/', undefined, { accept: 'text/html' })).text).not.toContain('<html');
  }),
);

test('with client certificates and console.mode=read-only, visitors are anonymous', () =>
  withBroker({ ...mutualTls, 'console.mode': 'read-only' }, async (api) => {
    expect(await api.call('session', {})).toMatchObject({ principal: 'User:ANONYMOUS', isReadOnly: true });
  }));

test('a SCRAM user logs in, and a new password ends the login', () =>
  withBroker(
    {
      listeners: 'PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
      'connection.failed.authentication.delay.ms': '0',
    },
    async (api, { listeners }) => {
      const bootstrap = parseBootstrap(`127.0.0.1:${listeners[0]!.port}`)!;
      const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 30_000 });
      try {
        await setPassword(cluster, 'carol', 'first', ['SCRAM-SHA-256']);
        await expect(api.logIn('carol', 'wrong')).rejects.toThrow('The user or the password is wrong');
        await expect(api.logIn('nobody', 'first')).rejects.toThrow('The user or the password is wrong');
        expect((await (await api.logIn('carol', 'first')).call('session', {})).principal).toBe('User:carol');
        await setPassword(cluster, 'carol', 'second', ['SCRAM-SHA-256']);
        await expect(api.call('topics', {})).rejects.toThrow('login-required');
        expect((await (await api.logIn('carol', 'second')).call('topics', {})).topics).toEqual([]);
      } finally {
        await cluster.close();
      }
    },
  ));
