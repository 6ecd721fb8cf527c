// The credentials with which a broker logs in to the others.
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { Web } from '../../../../src/host/host';
import {
  ListenerSecurity,
  type ListenerSecurityOptions,
} from '../../../../src/security/listeners/listener-security';
import { ownPrincipal } from '../../../../src/security/listeners/own-principal';
import { anonymous } from '../../../../src/security/principal';
import { withOwnUsers } from '../../../../src/security/sasl/link-login';
import { PACKAGE } from '../../../../src/security/sasl/oauth-settings';
import { credentialOf, type ScramCredential, saltedPassword } from '../../../../src/security/sasl/scram';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { lineLogger } from '../../../support/fixtures';
import { jwtPart } from '../../../support/jwt';
import { PLAIN } from '../../../support/secured-listener';

const SCRAM = 'SCRAM-SHA-256';
const PREFIX = 'listener.name.sasl_plaintext';
const MODULES = {
  PLAIN: `${PLAIN} username="one" password="secret" user_one="secret";`,
  [SCRAM]:
    'org.apache.kafka.common.security.scram.ScramLoginModule required username="one" password="secret";',
  OAUTHBEARER: `${PACKAGE}.OAuthBearerLoginModule required clientId="a" clientSecret="b";`,
};
const OAUTH = {
  'sasl.login.callback.handler.class': `${PACKAGE}.OAuthBearerLoginCallbackHandler`,
  'sasl.oauthbearer.token.endpoint.url': 'https://idp.test/token',
  [`${PREFIX}.oauthbearer.sasl.server.callback.handler.class`]: `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`,
};

const saslSettings = (mechanism: keyof typeof MODULES) => ({
  listeners: 'SASL_PLAINTEXT://:9092',
  'security.inter.broker.protocol': 'SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': mechanism,
  'sasl.mechanism.inter.broker.protocol': mechanism,
  [`${PREFIX}.${mechanism.toLowerCase()}.sasl.jaas.config`]: MODULES[mechanism],
});

function stored(password: string): ScramCredential {
  const salt = Buffer.alloc(16);
  return credentialOf(SCRAM, saltedPassword(SCRAM, password, salt, 1), salt, 1);
}

function started(settings: Record<string, string>) {
  const world = createWorld(1);
  const { host } = new SimulatedMachine(world);
  const config = defaultBrokerConfig({ 'controller.quorum.voters': '1@one:9092,2@two:9092', ...settings });
  const token = `e30.${jwtPart({ sub: 'one', iat: 0, exp: 60 })}.c2ln`;
  const web: Web = {
    get: (_url, _options, done) =>
      void host.monotonic.after(1, () => done(null, JSON.stringify({ access_token: token }))),
  };
  const lines: string[] = [];
  const users = new Map<string, ScramCredential>();
  const options: ListenerSecurityOptions = {
    config,
    host: { ...host, web },
    logger: lineLogger(lines),
    credentialOf: (_mechanism, user) => users.get(user),
  };
  const security = new ListenerSecurity(options);
  security.warnings.start();
  return { config, lines, options, scheduler: world.scheduler, security, users };
}

test('without SASL or TLS, a broker is anonymous and has nothing to load or check', () => {
  const { config, scheduler, security } = started({});
  scheduler.advance(60_000);
  expect([ownPrincipal(config, security), security.needsStoredSettings, scheduler.eventCount]).toEqual([
    anonymous,
    false,
    0,
  ]);
});

test('a broker has a principal once its token has arrived, and requests no token after the close', () => {
  const { config, scheduler, security } = started({ ...saslSettings('OAUTHBEARER'), ...OAUTH });
  expect([ownPrincipal(config, security), security.needsStoredSettings]).toEqual([null, true]);
  scheduler.advance(10_000);
  expect(ownPrincipal(config, security)).toEqual({ type: 'User', name: 'one' });
  security.close();
  scheduler.advance(60_000);
  expect(scheduler.eventCount).toBe(1);
});

test.each<[keyof typeof MODULES, number[]]>([
  [SCRAM, [0, 1, 0, 0, 1]],
  ['PLAIN', [0, 0, 0, 0, 0]],
])('with %s, a stored password that changes back and forth causes %j warnings', (mechanism, expected) => {
  const { lines, scheduler, users } = started(saslSettings(mechanism));
  const counts = ['secret', 'other', 'other', 'secret', 'other'].map((password) => {
    users.set('one', stored(password));
    scheduler.advance(10_000);
    return lines.splice(0).filter((line) => line.includes('The stored password of user "one" differs'))
      .length;
  });
  expect(counts).toEqual(expected);
});

test('a listener for links prefers a stored user to its own, and that to one from the start', () => {
  const { config, options, security, users } = started(saslSettings(SCRAM));
  const atStart = stored('start');
  const own = withOwnUsers(config.listeners[0]!, security.logins, options, () => atStart);
  expect(own.credentialOf(SCRAM, 'two')).toBe(atStart);
  expect(own.credentialOf(SCRAM, 'one')?.iterations).toBe(4096);
  users.set('one', stored('other'));
  expect(own.credentialOf(SCRAM, 'one')).toBe(users.get('one'));
});
