import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { adminHostOf, mayRead } from '../../../src/http/auth';

test.each([
  ['', {}],
  ['localhost', { listeners: 'SSL://:9093' }],
  ['localhost', { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }],
  ['', { listeners: 'SSL://:9093', 'admin.host': '' }],
  ['10.0.0.1', { listeners: 'SSL://:9093', 'admin.host': '10.0.0.1' }],
  ['', { listeners: 'SSL://:9093', 'admin.token': 'secret' }],
])('the admin port is at "%s" with %j', (host, settings) => {
  expect(adminHostOf(defaultBrokerConfig(settings))).toBe(host);
});

test('with a token only probes are answered without it', () => {
  expect(mayRead('/metrics', undefined, null)).toBe(true);
  expect(mayRead('/readyz', undefined, 'secret')).toBe(true);
  expect(mayRead('/metrics', 'Bearer secret', 'secret')).toBe(true);
  for (const header of [undefined, '', 'secret', 'Bearer ', 'Bearer secre', 'Bearer secrets', 'Basic secret'])
    expect(mayRead('/metrics', header, 'secret')).toBe(false);
});
