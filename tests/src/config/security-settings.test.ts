import { defaultBrokerConfig, loadBrokerConfig } from '../../../src/config/broker-config';
import { checkDynamicSettings } from '../../../src/config/dynamic-broker-keys';
import { readProperties } from '../../../src/config/properties';

const load = (settings: Record<string, string>) =>
  loadBrokerConfig({
    file: null,
    overrides: new Map(Object.entries(settings)),
    sources: { variable: () => undefined, file: () => '' },
  });

test.each([
  ['security.providers', 'com.example.Fips', false],
  ['ssl.provider', 'BCJSSE', false],
  ['listener.name.plaintext.ssl.trustmanager.algorithm', 'Spiffe', false],
  ['ssl.trustmanager.algorithm', 'SunX509', true],
  ['ssl.keymanager.algorithm', 'PKIX', true],
])('%s=%s is accepted: %s', (key, value, isAccepted) => {
  expect(load({ 'ssl.keystore.location': 'broker.pem', [key]: value }).errors).toEqual(
    isAccepted ? null : [expect.stringContaining(`${key}=${value}: `)],
  );
});

test.each([
  'listener.name.a.plain.sasl.jaas.config',
  'listener.name.a.sasl.enabled.mechanisms',
  'listener.name.a.principal.builder.class',
  'sasl.enabled.mechanisms',
  'sasl.mechanism.inter.broker.protocol',
  'listener.name.a.oauthbearer.sasl.oauthbearer.sub.claim.name',
])('altering %s is refused, but a stored value blocks nothing', (name) => {
  const config = defaultBrokerConfig();
  const none = { broker: new Map(), cluster: new Map() };
  const stored = { ...none, broker: new Map([[name, 'PLAIN']]) };
  expect(checkDynamicSettings(stored, 'broker', config, none)).toMatch(
    /read only from the configuration file/,
  );
  expect(checkDynamicSettings(stored, 'broker', config, stored)).toBeNull();
});

describe('messages about a setting quote no secret', () => {
  test('beside a missing variable', () => {
    const { errors } = load({
      'config.providers': 'env',
      'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
      'sasl.jaas.config': `m required user_a="SECRET" user_b="\${env:B}";`,
    });
    expect(errors).toEqual([`sasl.jaas.config: cannot resolve \${env:B}: env has no B`]);
  });

  test('with a backslash', () => {
    const read = (text: string) => readProperties(Buffer.from(text));
    expect(() => read('ssl.key.password=SECRET\\user')).toThrow(/^ssl.key.password: \\u needs/);
    expect(read('ssl.key.password=a\\Q').warnings).toEqual([expect.not.stringContaining('Q')]);
  });

  test('in a PEM key that lacks its line continuations', () => {
    const line = 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASC';
    expect(load({ [line]: '' }).warnings).toEqual([expect.not.stringContaining(line)]);
  });
});

test('a broker without TLS starts with a leftover Java security provider', () => {
  expect(load({ 'ssl.provider': 'Conscrypt', 'security.providers': 'com.example.Fips' }).errors).toBeNull();
});
