import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { Web, WebOptions } from '../../../../src/host/host';
import { oauthOptionsOf } from '../../../../src/security/sasl/mechanisms';
import { oauthLogin } from '../../../../src/security/sasl/oauth-login';
import { locate, PACKAGE } from '../../../../src/security/sasl/oauth-settings';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { certificateText } from '../../../support/certificates';
import { lineLogger } from '../../../support/fixtures';
import { jwtPart } from '../../../support/jwt';
import { MovingCluster } from '../../../support/moving-cluster';

const JAAS = 'listener.name.plaintext.oauthbearer.sasl.jaas.config';
const HANDLER = 'sasl.login.callback.handler.class';
const URL_KEY = 'sasl.oauthbearer.token.endpoint.url';

const jaas = (options: string): string => `${PACKAGE}.OAuthBearerLoginModule required ${options};`;
const jwtOf = (claims: object): string => `e30.${jwtPart(claims)}.c2ln`;
const tokenOf = (sub: string): string => jwtOf({ sub, iat: 100, exp: 160 });

function setUp(settings: Record<string, string> = {}, text = '') {
  const world = new MovingCluster();
  const { host } = world.node(1).machine;
  const provider = { text, forms: [] as WebOptions['form'][] };
  const web: Web = {
    get(_url, { form }, done) {
      provider.forms.push(form);
      host.monotonic.after(1, () =>
        provider.text === '' ? done(new Error('refused'), null) : done(null, provider.text),
      );
    },
  };
  const files = { ...host.files, read: () => Buffer.from(provider.text) };
  const config = defaultBrokerConfig({
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT',
    [JAAS]: jaas('clientId="a" clientSecret="b" scope="x y"'),
    [HANDLER]: `${PACKAGE}.OAuthBearerLoginCallbackHandler`,
    [URL_KEY]: 'https://idp.test/token',
    ...settings,
  });
  const lines: string[] = [];
  const options = { config, host: { ...host, web, files }, logger: lineLogger(lines) };
  return { world, provider, lines, source: oauthLogin(oauthOptionsOf('PLAINTEXT', options)) };
}

test('a token is requested until it arrives, renewed in time, and kept while the provider fails', async () => {
  const { lines, provider, source, world } = setUp({}, 'secret');
  const after = async (text: string, durationMs: number) => {
    provider.text = text;
    await world.pass(durationMs);
    return source.current();
  };
  const response = (sub: string): string => JSON.stringify({ access_token: tokenOf(sub) });
  source.start!();
  expect(String(await after('secret', 1_000))).toMatch(/idp.test.token: the response is not JSON$/);
  expect(provider.forms[0]).toEqual({
    body: 'grant_type=client_credentials&scope=x%20y',
    authorization: 'Basic YTpi',
  });
  expect(await after(response('one'), 1_000)).toMatchObject({ user: 'one', password: tokenOf('one') });
  expect(await after(response('two'), 25_000)).toMatchObject({ user: 'one' });
  expect(await after('{}', 10_000)).toMatchObject({ user: 'one' });
  expect(await after(response('two'), 10_000)).toMatchObject({ user: 'two' });
  expect(lines).toHaveLength(2);
  source.close!();
  expect(await after(response('three'), 60_000)).toMatchObject({ user: 'two' });
});

test.each([
  ['', 'refused'],
  ['{}', 'no access_token'],
  [JSON.stringify({ access_token: jwtOf({ sub: 'a', exp: 1 }) }), 'lacks'],
  [JSON.stringify({ access_token: jwtOf({ sub: 'a', iat: 1 }) }), 'lacks'],
  [JSON.stringify({ access_token: jwtOf({ iat: 1, exp: 2 }) }), 'no "sub" claim'],
  ['{"id_token":"e30.e30.c2ln"}', 'lacks "exp"'],
])('the response %j is reported, and requested again with growing pauses', async (text, reason) => {
  const { provider, source, world } = setUp({}, text);
  source.start!();
  await world.pass(1_000);
  expect([String(source.current()), provider.forms.length]).toEqual([expect.stringContaining(reason), 4]);
});

test('a file is read for each login', () => {
  const { provider, source } = setUp({ [URL_KEY]: 'file:/token' }, tokenOf('one'));
  provider.text = `${tokenOf('two')}\n`;
  expect(source.current()).toMatchObject({ user: 'two', password: tokenOf('two') });
  provider.text = '';
  expect(source.current()).toBeInstanceOf(Error);
});

test.each<[Record<string, string>, string]>([
  [{ [URL_KEY]: 'http://idp.test/token' }, 'read the client secret'],
  [{ [URL_KEY]: 'file:/empty' }, 'Invalid JWT'],
  [{ 'org.apache.kafka.sasl.oauthbearer.allowed.urls': 'https://idp.test/keys' }, 'not listed'],
  [{ [JAAS]: jaas('clientId="a"') }, 'needs clientId and clientSecret'],
  [{ [HANDLER]: 'com.example.Handler' }, 'Java classes'],
  [{ 'sasl.oauthbearer.jwt.retriever.class': 'com.example.Retriever' }, 'Java classes'],
  [{ [JAAS]: jaas('clientId=" " clientSecret="b"') }, 'needs clientId and clientSecret'],
  [
    { [HANDLER]: '', [JAAS]: jaas('unsecuredLoginStringClaim_sub="unused"') },
    'no token that the others accept',
  ],
])('%j is rejected', (settings, message) => {
  expect(() => setUp(settings)).toThrow(message);
});

test('brokers link with tokens, and again after the first ones have expired', async () => {
  const prefix = 'listener.name.controller.';
  const cluster = await MovingCluster.with([[1, 2, 3]], {
    nodeIds: [1, 2, 3],
    config: {
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
      'sasl.mechanism.controller.protocol': 'OAUTHBEARER',
      [`${prefix}sasl.enabled.mechanisms`]: 'OAUTHBEARER',
      [`${prefix}oauthbearer.sasl.server.callback.handler.class`]: `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`,
      [`${prefix}oauthbearer.sasl.jaas.config`]: jaas(
        'unsecuredLoginStringClaim_sub="broker" unsecuredLoginLifetimeSeconds="2" unsecuredLoginListClaim_scope="|a|b" unsecuredValidatorRequiredScope="b"',
      ),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:broker;User:ANONYMOUS',
    },
  });
  await cluster.pass(4_000);
  cluster.crash(3);
  await cluster.until(cluster.launch(3));
  await cluster.eventually(() => cluster.holders.length === 3);
});

test.each([
  [60, 10, 5_000],
  [60, 600, 30_000],
  [1, 1, 1_000],
  [86_400, 86_400, 3_600_000],
])('a token for %d s that expires in %d s is renewed after %d ms', (lifeSeconds, leftSeconds, afterMs) => {
  const token = jwtOf({ sub: ' a ', iat: 100, exp: 100 + lifeSeconds });
  const { provider, source, world } = setUp(
    {},
    JSON.stringify({ access_token: token, expires_in: leftSeconds }),
  );
  source.start!();
  const counts = [afterMs - 10, 20].map((durationMs) => {
    world.world.scheduler.advance(durationMs);
    return provider.forms.length;
  });
  expect([counts, source.current()]).toMatchObject([[1, 2], { user: 'a' }]);
});

test('a request that fails after the close is neither logged nor repeated', async () => {
  const { lines, provider, source, world } = setUp({ [JAAS]: jaas('clientId="a" clientSecret="b"') });
  source.start!();
  source.close!();
  await world.pass(1_000);
  expect([lines, provider.forms]).toMatchObject([[], [{ body: 'grant_type=client_credentials' }]]);
});

test('an unsecured token has the claims of the JAAS line, and lasts an hour', () => {
  const withOptions = (options: string) =>
    setUp({
      [HANDLER]: '',
      'listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class': `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`,
      [JAAS]: jaas(`unsecuredLoginStringClaim_name="7" ${options}`),
    });
  expect(() => withOptions('')).toThrow('no token that the others accept');
  const { source, world } = withOptions(
    'unsecuredLoginPrincipalClaimName=" name " unsecuredLoginNumberClaim_level="7" unsecuredLoginListClaim_scope="|a|b"',
  );
  const { password } = source.current() as { password: string };
  expect(JSON.parse(Buffer.from(password.split('.')[1]!, 'base64url').toString())).toEqual({
    name: '7',
    level: 7,
    scope: ['a', 'b'],
    exp: world.node(1).machine.host.brokerTime.nowMs() / 1_000 + 3_600,
  });
});

describe('the endpoint', () => {
  function optionsWith(settings: Record<string, string>) {
    const { host } = new SimulatedMachine(createWorld(1));
    const files = { ...host.files, read: () => Buffer.from(certificateText('ca')) };
    const config = defaultBrokerConfig({
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT',
      [HANDLER]: `${PACKAGE}.OAuthBearerLoginCallbackHandler`,
      ...settings,
    });
    return oauthOptionsOf('PLAINTEXT', { config, host: { ...host, files }, logger: lineLogger() });
  }
  const TRUST = 'clientId="a" ssl.truststore.type="PEM" ssl.truststore.location="ca.pem"';

  test('is required', () => {
    expect(() => oauthLogin(optionsWith({ [JAAS]: jaas('') }))).toThrow(
      `${URL_KEY}=: OAUTHBEARER needs the https: or file: URL of the token`,
    );
  });

  test.each([
    ['https://idp.test', TRUST, true],
    ['https://idp.test', 'clientId="a"', false],
    ['file:/token', TRUST, false],
  ])('%s with %s has its own TLS settings: %s', (url, options, expected) => {
    const { tls } = locate(
      { key: URL_KEY, purpose: '', attack: '' },
      optionsWith({ [URL_KEY]: url, [JAAS]: jaas(options) }),
    );
    expect(tls !== null).toBe(expected);
  });
});
