import { loadBrokerConfig } from '../../../src/config/broker-config';

const base = {
  listeners: 'SASL_SSL://:9092,Ext-1://:9093,PLAINTEXT://:9094',
  'listener.security.protocol.map': 'SASL_SSL:SASL_SSL,EXT-1:SSL,PLAINTEXT:PLAINTEXT,OTHER:SSL',
};

function messages(line: string, more = {}): readonly string[] {
  const overrides = new Map([...Object.entries({ ...base, ...more }), line.split('=') as [string, string]]);
  const { errors, warnings } = loadBrokerConfig({ file: null, overrides });
  return [...(errors ?? []), ...warnings.map((warning) => `warning: ${warning}`)];
}

test.each([
  ['EXT-1.ssl.client.auth=required', 'listener.name.ext-1.ssl.client.auth'],
  ['ext_1.ssl.client.auth=required', 'listener.name.ext-1.ssl.client.auth'],
  ['sasl.ssl.ssl.enabled.protocols=TLSv1.3', 'listener.name.sasl_ssl.ssl.enabled.protocols'],
  ['sasl_ssl.plain.sasl.server.max.receive.size=1000', 'listener.name.sasl_ssl.sasl.server.max.receive.size'],
  ['sasl_ssl.PLAIN.connections.max.reauth.ms=5', 'listener.name.sasl_ssl.plain.connections.max.reauth.ms'],
  ['plaintext.max.connections.per.ip=2', 'max.connections.per.ip'],
  ['plaintext.authorizer.class.name=x', 'authorizer.class.name'],
])('listener.name.%s is refused, and the message names %s', (line, effectiveName) => {
  const name = `listener.name.${line.split('=')[0]}`;
  expect(messages(`listener.name.${line}`)).toEqual([`${name} has no effect: write it as ${effectiveName}.`]);
});

test.each([
  'ext-1.ssl.client.auth=required',
  'sasl_ssl.scram-sha-256.connections.max.reauth.ms=5',
  'sasl_ssl.oauthbearer.sasl.oauthbearer.expected.issuer=me',
  'plaintext.max.connections=2',
  'other.ssl.client.auth=required',
  'EXT-1.ssl.client.auth=none',
])('listener.name.%s is accepted', (line) => {
  expect(messages(`listener.name.${line}`)).toEqual([]);
});

test.each([
  ['listener.name.extern.ssl.client.auth=none', /no such listener/],
  ['listener.name.extern.ssl.keystore.location=broker.pem', /no such listener/],
  ['listener.name.plaintext.ssl.client.auth=requested', /has the protocol PLAINTEXT/],
  [
    'listener.name.SASL_SSL.plain.sasl.jaas.config=SECRET',
    /write it as listener.name.sasl_ssl.plain.sasl.jaas.config.$/,
  ],
  ['ssl.client.auth=required', /does not apply to the SASL listener SASL_SSL/],
])('%s gets a warning', (line, pattern) => {
  expect(messages(line)).toEqual([expect.stringMatching(new RegExp(`^warning: .*${pattern.source}`))]);
});

test.each([
  'sll.ssl.client.auth=required',
  'extern.ssl.truststore.location=ca.pem',
  'sasl_sll.plain.connections.max.reauth.ms=5',
  'plaintex.max.connections=2',
])('listener.name.%s is refused, because no node has that listener', (line) => {
  expect(messages(`listener.name.${line}`)).toEqual([
    expect.stringMatching(
      /^listener\S+ has no effect: there is no such listener. This node has SASL_SSL, EXT-1, /,
    ),
  ]);
});

test('a broker accepts settings for the listener of the controllers', () => {
  const broker = {
    'process.roles': 'broker',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '9@localhost:9099',
    listeners: 'PLAINTEXT://:9092',
  };
  const overrides = new Map(Object.entries({ ...broker, 'listener.name.controller.max.connections': '9' }));
  expect(loadBrokerConfig({ file: null, overrides })).toMatchObject({ errors: null, warnings: [] });
});
