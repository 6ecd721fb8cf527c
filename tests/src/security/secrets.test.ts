// Passwords, keys and tokens of a broker: nothing that it prints or answers has them.
import { readFileSync } from 'node:fs';
import { alterConfigs, describeConfigs, ResourceType } from '../../../src/client/admin/configs';
import { passwordMechanisms, setPassword } from '../../../src/client/admin/passwords';
import { describeCredentials } from '../../../src/client/admin/quotas';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { clientSecurity } from '../../../src/client/security';
import { Broker } from '../../../src/embedded';
import { certificatePath, certificateText } from '../../support/certificates';
import { PLAIN } from '../../support/secured-listener';

/** Each one is told in another way. */
const secrets = {
  plain: 'plain-5c1d',
  ofUser: 'scram-5c1d',
  wrong: 'wrong-5c1d',
  ofKey: 'key-5c1d',
  ofStore: 'store-5c1d',
  token: 'token-5c1d',
  dynamic: 'dynamic-5c1d',
};
const key = certificateText('broker');
/** A line in the middle of the private key. */
const keyLine = key.split('\n')[5]!;

const settings = {
  listeners: 'SASL_SSL://127.0.0.1:0',
  'ssl.keystore.key': key.slice(0, key.indexOf('-----BEGIN CERTIFICATE')),
  'ssl.keystore.certificate.chain': key.slice(key.indexOf('-----BEGIN CERTIFICATE')),
  'ssl.key.password': secrets.ofKey,
  'ssl.truststore.password': secrets.ofStore,
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  'listener.name.sasl_ssl.plain.sasl.jaas.config': `${PLAIN} user_alice="${secrets.plain}";`,
  'admin.token': secrets.token,
};

const seen: string[] = [];
const note = (response: unknown): void =>
  void seen.push(JSON.stringify(response, (_, value) => (typeof value === 'bigint' ? String(value) : value)));

/** In the forms in which a secret could stand in an answer. */
function foundIn(text: string): readonly string[] {
  const all = [...Object.values(secrets), keyLine];
  return all.filter((secret) =>
    [secret, Buffer.from(secret).toString('base64').slice(0, -4), Buffer.from(secret).toString('hex')].some(
      (form) => text.includes(form),
    ),
  );
}

async function as(broker: Broker, user: string, password: string, mechanism: string): Promise<Cluster> {
  const options = new Map([
    ['security.protocol', 'SASL_SSL'],
    ['ssl.truststore.location', certificatePath('ca')],
    ['sasl.mechanism', mechanism],
  ]);
  const security = await clientSecurity(options, null, { user, password });
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  return new Cluster({ ...security, bootstrap, clientId: 'test', timeoutMs: 5_000 });
}

// A failed test must not keep the process alive.
let broker: Broker;
afterAll(() => broker.stop());

test('no secret is in the log, in answers, in metrics or in explanations', async () => {
  broker = await Broker.start({
    config: settings,
    log: (entry) => note(entry),
    adminPort: 0,
    testControls: true,
  });
  const alice = await as(broker, 'alice', secrets.plain, 'PLAIN');
  await setPassword(alice, 'bob', secrets.ofUser, passwordMechanisms);
  const bob = await as(broker, 'bob', secrets.ofUser, 'SCRAM-SHA-512');
  note((await bob.describe(null)).clusterId);
  for (const mechanism of ['PLAIN', 'SCRAM-SHA-256']) {
    const wrong = await as(broker, 'bob', secrets.wrong, mechanism);
    note(String(await wrong.describe(null).catch((error: unknown) => error)));
    await wrong.close();
  }
  const own = { type: ResourceType.broker, name: '1' } as const;
  const change = {
    operation: 'set',
    key: 'listener.name.sasl_ssl.ssl.key.password',
    value: secrets.dynamic,
  } as const;
  note(String(await alterConfigs(alice, own, [change]).catch((error: unknown) => error)));
  const described = await describeConfigs(alice, [own, { ...own, name: '' }]);
  expect(described[0]!.find(({ name }) => name === 'ssl.key.password')).toMatchObject({ isSensitive: true });
  note(described);
  note(await describeCredentials(alice, []));
  const { adminPort } = broker;
  for (const path of ['/metrics', '/version', '/readyz', '/x']) {
    const requested = { headers: { authorization: `Bearer ${secrets.token}` } };
    note(await (await fetch(`http://127.0.0.1:${adminPort}${path}`, requested)).text());
    note(await (await fetch(`http://127.0.0.1:${adminPort}${path}`)).text());
  }
  note(await broker.test.explain({ disk: true }));
  note(await broker.test.explain({ topic: 'missing' }).catch(String));
  await Promise.all([alice.close(), bob.close()]);
  await broker.stop();
  expect(seen.join()).toContain('has failed');
  expect(foundIn(seen.join('\n'))).toEqual([]);
});

test.each([
  ['listener.name.sasl_ssl.plain.sasl.jaas.config', `${PLAIN} user_alice="${secrets.plain}"`],
  ['listener.name.sasl_ssl.plain.sasl.jaas.config', `${PLAIN} user_alice=\${${secrets.plain}}";`],
  ['ssl.keystore.key', readFileSync(certificatePath('broker'), 'utf8').replace('PRIVATE', 'PUBLIC')],
  ['ssl.keystore.certificate.chain', `-----BEGIN CERTIFICATE-----\n${keyLine}\n-----END CERTIFICATE-----`],
])('a setting that cannot be read is refused without its value: %s', async (name, value) => {
  const refusal = await Broker.start({ config: { ...settings, [name]: value }, log: 'silent' }).then(
    () => 'started',
    (error: Error) => `${error.message}\n${error.stack}\n${JSON.stringify(error)}`,
  );
  expect(refusal).not.toBe('started');
  expect(foundIn(refusal)).toEqual([]);
});
