// Clients of a broker with TLS and SASL, with settings as Java's clients have them.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { alterCredentials } from '../../../src/client/admin/quotas';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { clientSecurity } from '../../../src/client/security';
import { Broker } from '../../../src/embedded';
import { saltedPassword } from '../../../src/security/sasl/scram';
import { certificatePath } from '../../support/certificates';
import { PLAIN, securedListener } from '../../support/secured-listener';

let broker: Broker;
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-security-'));
  broker = await Broker.start({ config: securedListener });
});
afterAll(async () => {
  await broker.stop();
  rmSync(folder, { recursive: true });
});

const trusting = {
  'security.protocol': 'SASL_SSL',
  'ssl.truststore.location': certificatePath('ca'),
  'sasl.mechanism': 'PLAIN',
};

type Settings = Readonly<Record<string, string>>;

async function connected(settings: Settings, jaasFile: string | null = null): Promise<Cluster> {
  const security = await clientSecurity(new Map(Object.entries(settings)), jaasFile);
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  return new Cluster({ ...security, bootstrap, clientId: 'test', timeoutMs: 5_000 });
}

async function clusterIdWith(settings: Settings, jaasFile: string | null = null): Promise<string | null> {
  const cluster = await connected(settings, jaasFile);
  try {
    return (await cluster.describe([])).clusterId;
  } finally {
    await cluster.close();
  }
}

const plain = (user: string, password: string) => ({
  ...trusting,
  'sasl.jaas.config': `${PLAIN} username="${user}" password="${password}";`,
});

test('a user logs in with a password that stands in the settings, or in the file that Java reads', async () => {
  const clusterId = await clusterIdWith(plain('alice', 'secret'));
  const file = join(folder, 'jaas.conf');
  writeFileSync(file, `KafkaClient { ${PLAIN} username="alice" password="secret"; };`);
  expect(await clusterIdWith(trusting, file)).toBe(clusterId);
});

test('SCRAM proves the password without sending it', async () => {
  const connection = await connected(plain('alice', 'secret'));
  const salt = Buffer.from('a salt of the test');
  const salted = { salt, saltedPassword: saltedPassword('SCRAM-SHA-512', 'hidden', salt, 4096) };
  await alterCredentials(connection, {
    deletions: [],
    upsertions: [{ name: 'bob', mechanism: 2, iterations: 4096, ...salted }],
  });
  await connection.close();
  const scram = { ...plain('bob', 'hidden'), 'sasl.mechanism': 'SCRAM-SHA-512' };
  expect(await clusterIdWith(scram)).toMatch(/^[\w-]{22}$/);
  await expect(
    clusterIdWith({ ...scram, ...plain('bob', 'x'), 'sasl.mechanism': 'SCRAM-SHA-512' }),
  ).rejects.toMatchObject({
    code: 'SASL',
  });
});

test.each([
  ['a wrong password', plain('alice', 'x'), 'SASL', 'Authentication failed: Invalid username or password'],
  [
    'a mechanism that the broker lacks',
    { ...plain('alice', 'secret'), 'sasl.mechanism': 'SCRAM-SHA-256' },
    'SASL',
    "Client SASL mechanism 'SCRAM-SHA-256' not enabled in the server, enabled mechanisms are [PLAIN, SCRAM-SHA-512]",
  ],
  [
    'a certificate of another authority',
    { ...plain('alice', 'secret'), 'ssl.truststore.location': certificatePath('other/ca') },
    'TLS',
    expect.stringContaining('the TLS handshake failed: '),
  ],
])('%s ends the connection at once', async (_, settings, code, words) => {
  await expect(clusterIdWith(settings)).rejects.toMatchObject({ name: 'AuthenticationError', code, words });
});

test.each([
  ['Invalid value TLS for configuration security.protocol', { 'security.protocol': 'TLS' }],
  ['sasl.mechanism is not set, and its default GSSAPI is not supported', { 'security.protocol': 'SASL_SSL' }],
  ['sasl.jaas.config is missing', trusting],
  ['needs username and password', { ...trusting, 'sasl.jaas.config': `${PLAIN} username="alice";` }],
  ['expected ; at the end', { ...trusting, 'sasl.jaas.config': `${PLAIN} password="hidden"` }],
  ['ssl.truststore.location=/none: ', { 'security.protocol': 'SSL', 'ssl.truststore.location': '/none' }],
])('wrong settings are told: %s', async (message, settings) => {
  const refusal = clientSecurity(new Map(Object.entries(settings)), null);
  await expect(refusal).rejects.toMatchObject({
    code: 'CLIENT_SECURITY',
    message: expect.stringContaining(message),
  });
  await expect(refusal).rejects.not.toThrow('hidden');
});

test.each([
  ['SASL_SSL', {}, 'TLS', 'this listener requires TLS'],
  [
    'SASL_SSL',
    { ...trusting, 'security.protocol': 'SSL' },
    'SASL',
    'requires authentication with PLAIN, SCRAM-SHA-512',
  ],
  ['PLAINTEXT', { ...trusting, 'security.protocol': 'SSL' }, 'TLS', 'this listener does not use TLS'],
  [
    'PLAINTEXT',
    { ...plain('alice', 'secret'), 'security.protocol': 'SASL_PLAINTEXT' },
    'SASL',
    'does not use SASL',
  ],
])(
  'a client that differs from the listener %s is told how: %#',
  async (listener, settings, code, message) => {
    const server = listener === 'PLAINTEXT' ? await Broker.start() : broker;
    const security = await clientSecurity(new Map(Object.entries(settings)), null);
    const bootstrap = parseBootstrap(server.bootstrapServers)!;
    const cluster = new Cluster({ ...security, bootstrap, clientId: 'test', timeoutMs: 5_000 });
    const refusal = expect.objectContaining({ code, words: expect.stringContaining(message) });
    await expect(cluster.describe([])).rejects.toEqual(refusal);
    await cluster.close();
    if (server !== broker) await server.stop();
  },
);
