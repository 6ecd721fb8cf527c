import { generateKeyPairSync, sign } from 'node:crypto';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { mechanismsOf } from '../../../../src/security/sasl/mechanisms';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { lineLogger } from '../../../support/fixtures';
import { jwkOf } from '../../../support/jwt';

const signer = generateKeyPairSync('ed25519');

const files: Readonly<Record<string, string>> = {
  '/jaas': 'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b"; };',
  '/keys': '{"keys":[]}',
  'C:/keys': '{"keys":[]}',
  '/signer': JSON.stringify({ keys: [jwkOf(signer.publicKey)] }),
};
const host = {
  ...new SimulatedMachine(createWorld(1)).host,
  files: {
    read(path: string) {
      if (files[path] === undefined) throw new Error('no such file');
      return Buffer.from(files[path]);
    },
    watch: () => () => {},
  },
};

/** The enabled mechanisms, or why the broker does not start. */
function enabled(settings: Record<string, string>, lines: string[] = []): string {
  const config = defaultBrokerConfig({ listeners: 'SASL_SSL://:9092', ...settings });
  try {
    const options = { config, host, logger: lineLogger(lines), credentialOf: () => undefined };
    const mechanisms = mechanismsOf('SASL_SSL', options);
    mechanisms.close();
    return [...mechanisms.byName].map(([name, { sessionMsMax }]) => `${name} ${sessionMsMax}`).join();
  } catch (error) {
    return (error as Error).message;
  }
}

const own = (key: string): string => `listener.name.sasl_ssl.${key}`;
const bearer = { 'sasl.enabled.mechanisms': 'OAUTHBEARER' };
const handler = own('oauthbearer.sasl.server.callback.handler.class');
const known = {
  'sasl.oauthbearer.expected.audience': 'kafka',
  'sasl.oauthbearer.expected.issuer': 'https://issuer',
};

test('reads settings of a mechanism, of a listener, and of all', () => {
  expect(
    enabled({
      'sasl.enabled.mechanisms': 'GSSAPI',
      [own('sasl.enabled.mechanisms')]: 'SCRAM-SHA-512,PLAIN,SCRAM-SHA-256',
      'connections.max.reauth.ms': '1000',
      [own('connections.max.reauth.ms')]: '2000',
      [own('plain.connections.max.reauth.ms')]: '3000',
      'java.security.auth.login.config': '/jaas',
    }),
  ).toBe('SCRAM-SHA-512 2000,PLAIN 3000,SCRAM-SHA-256 2000');
  for (const url of ['file:///keys', 'file:///C:/keys'])
    expect(enabled({ ...bearer, ...known, 'sasl.oauthbearer.jwks.endpoint.url': url })).toBe('OAUTHBEARER 0');
});

test('refuses what it would not protect', () => {
  const plain = { 'sasl.enabled.mechanisms': 'PLAIN' };
  expect([
    enabled({}),
    enabled({ 'sasl.enabled.mechanisms': '' }),
    enabled(plain),
    enabled({ ...plain, 'java.security.auth.login.config': '/missing' }),
    enabled({ ...plain, 'java.security.auth.login.config': '/keys' }),
    enabled({ ...plain, [own('plain.sasl.jaas.config')]: 'm required user_a="secret"' }),
    enabled({ ...plain, [own('plain.sasl.server.callback.handler.class')]: 'com.example.Ldap' }),
    enabled(bearer),
    enabled({ ...bearer, ...known }),
    enabled({ ...bearer, ...known, [handler]: 'com.example.Tokens' }),
    enabled({ ...bearer, ...known, 'sasl.oauthbearer.jwks.endpoint.url': 'file:///missing' }),
  ]).toMatchInlineSnapshot(`
[
  "Listener SASL_SSL: GSSAPI is not supported; set sasl.enabled.mechanisms to some of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER",
  "Listener SASL_SSL: no mechanism is enabled; set sasl.enabled.mechanisms to some of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER",
  "Listener SASL_SSL: PLAIN has no users; set listener.name.sasl_ssl.plain.sasl.jaas.config, or java.security.auth.login.config to a JAAS file",
  "java.security.auth.login.config=/missing: no such file",
  "java.security.auth.login.config=/keys: line 1: expected the name of a section at the beginning",
  "listener.name.sasl_ssl.plain.sasl.jaas.config: expected ; at the end of m",
  "sasl.server.callback.handler.class=com.example.Ldap: Java classes cannot be loaded",
  "OAUTHBEARER does not know whose tokens to accept: set sasl.oauthbearer.expected.audience, or sasl.oauthbearer.allow.unverified.audience=true; and sasl.oauthbearer.expected.issuer, or sasl.oauthbearer.allow.unverified.issuer=true",
  "sasl.oauthbearer.jwks.endpoint.url=: OAUTHBEARER needs the https: or file: URL of the keys that sign its tokens",
  "sasl.server.callback.handler.class=com.example.Tokens: Java classes cannot be loaded",
  "sasl.oauthbearer.jwks.endpoint.url=file:///missing: no such file",
]
`);
});

// With such a token a client may be any user: only a broker for tests may take them.
test('unsecured tokens are accepted only if they are configured explicitly', () => {
  const lines: string[] = [];
  const name = 'org.apache.kafka.common.security.oauthbearer.internals.unsecured';
  const jaas = { [own('oauthbearer.sasl.jaas.config')]: 'm required;' };
  const named = { ...bearer, ...jaas, [handler]: `${name}.OAuthBearerUnsecuredValidatorCallbackHandler` };
  expect(enabled(named, lines)).toBe('OAUTHBEARER 0');
  expect(lines).toEqual([
    'warn Listener SASL_SSL: OAUTHBEARER accepts unsecured tokens, with which a client can claim any identity',
  ]);
});

test('an audience that is set is demanded also where others are allowed', async () => {
  const config = defaultBrokerConfig({
    listeners: 'SASL_SSL://:9092',
    ...bearer,
    ...known,
    'sasl.oauthbearer.jwks.endpoint.url': 'file:///signer',
    'sasl.oauthbearer.allow.unverified.audience': 'true',
  });
  const options = { config, host, logger: lineLogger(), credentialOf: () => undefined };
  const { byName, close } = mechanismsOf('SASL_SSL', options);
  const nowSeconds = host.brokerTime.nowMs() / 1000;
  const tokenFor = (aud: string): string => {
    const claims = { aud, iss: 'https://issuer', sub: 'alice', iat: nowSeconds, exp: nowSeconds + 60 };
    const text = [{ alg: 'EdDSA' }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    return `${text}.${sign(null, Buffer.from(text), signer.privateKey).toString('base64url')}`;
  };
  const outcomeFor = async (aud: string): Promise<string> => {
    const message = Buffer.from(`n,,\x01auth=Bearer ${tokenFor(aud)}\x01\x01`);
    const step = byName.get('OAUTHBEARER')!.begin().take(message);
    return (typeof step === 'function' ? await new Promise(step) : step).kind;
  };
  expect([await outcomeFor('kafka'), await outcomeFor('other')]).toEqual(['done', 'goes-on']);
  close();
});

const URL_KEY = 'sasl.oauthbearer.jwks.endpoint.url';
const ALLOWED = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';
const jwks = { ...bearer, ...known, [URL_KEY]: 'file:///keys' };

test.each(['', own(''), own('oauthbearer.')])(
  'a custom %ssasl.oauthbearer.jwt.validator.class is refused',
  (prefix) => {
    const key = `${prefix}sasl.oauthbearer.jwt.validator.class`;
    expect(enabled({ ...jwks, [key]: 'com.example.Stricter' })).toMatch(
      /Stricter: Java classes cannot be loaded/,
    );
    const builtIn = 'org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator';
    expect(enabled({ ...jwks, [key]: builtIn })).toBe('OAUTHBEARER 0');
  },
);

test.each([
  ['http://idp.test/keys', '', /without TLS.*list the URL in/, 0],
  ['http://127.0.0.1.test/keys', '', /without TLS/, 0],
  ['http://idp.test/keys', 'file:///a,http://idp.test/keys', /^OAUTHBEARER 0$/, 1],
  ['http://localhost:8080/keys', '', /^OAUTHBEARER 0$/, 1],
  ['https://idp.test/keys', '', /^OAUTHBEARER 0$/, 0],
  ['https://idp.test/keys', 'https://other.test/keys', /it is not listed in/, 0],
])('the JWKS URL %s with the allow list %j', (url, allowed, expected, warnings) => {
  const lines: string[] = [];
  expect(enabled({ ...jwks, [URL_KEY]: url, [ALLOWED]: allowed }, lines)).toMatch(expected);
  expect(lines.filter((line) => /^warn .* has no TLS/.test(line))).toHaveLength(warnings);
});

test.each(['http://me:SECRET@idp.test', 'http://me:SECRET@localhost', 'https://me:a/SECRET@idp.test'])(
  'messages about the JWKS URL %s hide its password',
  (url) => {
    const lines: string[] = [];
    const text = [enabled({ ...jwks, [URL_KEY]: url }, lines), ...lines].join();
    expect(text).toContain('://[hidden]@');
    expect(text).not.toContain('SECRET');
  },
);
