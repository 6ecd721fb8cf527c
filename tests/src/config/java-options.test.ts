import { loadBrokerConfig } from '../../../src/config/broker-config';
import { javaProperty } from '../../../src/config/java-options';
import { ALLOWED_URLS } from '../../../src/config/own-keys';

test.each([
  ['-Xmx1g -Da.b=1 -Da.bc=3\n-Da.b=2', '2'],
  ['-Da.b="with space" -Dc=d', 'with space'],
  ['-Dx=-Da.b=1', ''],
  [undefined, ''],
])('a.b in the JVM options %j is %j', (options, expected) => {
  expect(javaProperty(options, 'a.b')).toBe(expected);
});

test('the allow list of JWKS URLs comes from KAFKA_OPTS unless a setting has it', () => {
  const sources = { variable: () => `-D${ALLOWED_URLS}=http://a`, file: () => '' };
  const allowed = (overrides: ReadonlyMap<string, string>) =>
    loadBrokerConfig({ file: null, overrides, sources }).config!.value(ALLOWED_URLS);
  expect(allowed(new Map())).toBe('http://a');
  expect(allowed(new Map([[ALLOWED_URLS, 'http://b']]))).toBe('http://b');
});
