import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brokerAccess } from '../../../../src/cli/commands/broker-settings';
import { parseBootstrap } from '../../../../src/client/cluster';

const folder = mkdtempSync(join(tmpdir(), 'broker-settings-'));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name).replaceAll('\\', '/');
}

function accessOf(protocol: string, lines: readonly string[], bootstrap = 'service:9092') {
  const file = [
    'listeners=CLIENT://:9092,CONTROLLER://:9093',
    'advertised.listeners=CLIENT://service:9092,CONTROLLER://pod:9093',
    `listener.security.protocol.map=CLIENT:${protocol},CONTROLLER:SASL_SSL`,
    'controller.listener.names=CONTROLLER',
    'controller.quorum.voters=1@voter:9093',
    ...lines,
  ];
  const access = brokerAccess(write('broker.properties', file.join('\n')), parseBootstrap(bootstrap)!);
  return access && { ...Object.fromEntries(access.settings), ...access.account };
}

const jaas = (module: 'plain.Plain' | 'scram.Scram', user: string): string =>
  `org.apache.kafka.common.security.${module}LoginModule required username=${user} password=secret;`;

test.each([
  ['service:9092,pod:9092,voter:9092,localhost:9092', true],
  ['other:9092', false],
  ['service:9092,other:9092', false],
  ['service:9093', false],
])('the settings apply to %s: %s', (bootstrap, applies) => {
  expect(accessOf('SSL', [], bootstrap)).toEqual(applies ? { 'security.protocol': 'SSL' } : null);
});

test.each([
  ['PLAINTEXT', 'ssl.client.auth=required', undefined, undefined],
  ['SSL', 'ssl.client.auth=requested', 'own-ca', undefined],
  ['SSL', 'ssl.client.auth=required', 'own-ca', 'key'],
  ['SASL_SSL', 'ssl.client.auth=required', 'own-ca', undefined],
  ['SASL_SSL', 'listener.name.client.ssl.client.auth=required', 'own-ca', 'key'],
])('the stores for %s with %s', (protocol, line, trusted, key) => {
  const stores = [
    'ssl.truststore.location=ca',
    'listener.name.client.ssl.truststore.location=own-ca',
    'ssl.keystore.location=key',
  ];
  expect(accessOf(protocol, [...stores, line])).toEqual({
    'security.protocol': protocol,
    'ssl.truststore.location': trusted,
    'ssl.keystore.location': key,
  });
});

test("the listener's own user comes first, then that of the JAAS file, and then that of the controllers", () => {
  const sections = `KafkaServer { ${jaas('plain.Plain', 'any')} }; client.KafkaServer { ${jaas('scram.Scram', 'file')} };`;
  const lines = ['sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512'];
  for (const [line, user, mechanism] of [
    [`listener.name.client.scram-sha-256.sasl.jaas.config=${jaas('scram.Scram', 'disabled')}`],
    [`listener.name.controller.plain.sasl.jaas.config=${jaas('plain.Plain', 'peer')}`, 'peer', 'PLAIN'],
    [`java.security.auth.login.config=${write('jaas.conf', sections)}`, 'file', 'SCRAM-SHA-512'],
    [
      `listener.name.client.scram-sha-512.sasl.jaas.config=${jaas('scram.Scram', 'own')}`,
      'own',
      'SCRAM-SHA-512',
    ],
  ]) {
    lines.push(line!);
    expect(accessOf('SASL_SSL', lines)).toEqual({
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': mechanism,
      user,
      password: user && 'secret',
    });
  }
});

test.each([
  ['PLAIN', 'plain.Plain', undefined],
  ['SCRAM-SHA-512', 'scram.Scram', 'peer'],
] as const)("the controllers' password does not lose its encryption with %s", (mechanism, module, user) => {
  const lines = [
    `sasl.enabled.mechanisms=${mechanism}`,
    `listener.name.controller.${mechanism.toLowerCase()}.sasl.jaas.config=${jaas(module, 'peer')}`,
  ];
  expect(accessOf('SASL_PLAINTEXT', lines)?.user).toBe(user);
});

test('another port of an advertised host may belong to another cluster', () => {
  expect(accessOf('SSL', ['advertised.listeners=CLIENT://gateway:31090'], 'gateway:9092')).toBeNull();
});

test('variables are resolved, or else named', () => {
  const linesWith = (name: string) => [
    'config.providers=env',
    'config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider',
    `ssl.truststore.location=\${env:${name}}`,
  ];
  expect(accessOf('SSL', linesWith('PATH'))).toMatchObject({ 'ssl.truststore.location': process.env.PATH });
  expect(() => accessOf('SSL', linesWith('NO_SUCH_VARIABLE'))).toThrow('env has no NO_SUCH_VARIABLE');
});
