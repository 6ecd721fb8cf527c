import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { linkLogin } from '../../../../src/security/sasl/link-login';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { PLAIN } from '../../../support/secured-listener';

const { host } = new SimulatedMachine(createWorld(1));

/** The user with whom a broker logs in to the others, or why it does not start. */
function userOf(settings: Record<string, string>): string | null {
  const config = defaultBrokerConfig({
    listeners: 'SASL_SSL://:9092',
    'controller.quorum.voters': '1@one:9092,2@two:9092',
    'security.inter.broker.protocol': 'SASL_SSL',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.sasl_ssl.plain.sasl.jaas.config': `${PLAIN} username="one" password="secret";`,
    ...settings,
  });
  try {
    return linkLogin({ config, host })?.user ?? null;
  } catch (error) {
    return (error as Error).message;
  }
}

const ofControllers = {
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'security.inter.broker.protocol': 'PLAINTEXT',
  'controller.listener.names': 'CONTROLLER',
  'listener.security.protocol.map': 'CONTROLLER:SASL_SSL,PLAINTEXT:PLAINTEXT',
  'sasl.mechanism.controller.protocol': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'GSSAPI',
  'controller.quorum.voters': '1@one:9093,2@two:9093',
};

test('a broker logs in with the user that the listener of the others names', () => {
  expect(userOf({})).toBe('one');
  expect(userOf({ 'controller.quorum.voters': '1@one:9092' })).toBeNull();
  expect(
    userOf({
      ...ofControllers,
      'listener.name.controller.plain.sasl.jaas.config': `${PLAIN} username="two" password="secret";`,
    }),
  ).toBe('two');
});

test.each([
  [
    { 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512' },
    'sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512: brokers log in to each other with PLAIN alone',
  ],
  [
    { 'sasl.enabled.mechanisms': 'SCRAM-SHA-512' },
    'Listener SASL_SSL: sasl.enabled.mechanisms lacks PLAIN, which sasl.mechanism.inter.broker.protocol names',
  ],
  [
    { 'listener.name.sasl_ssl.plain.sasl.jaas.config': `${PLAIN} user_one="secret";` },
    'listener.name.sasl_ssl.plain.sasl.jaas.config needs username and password: this broker logs in to the others with them',
  ],
])('without such a user it does not start: %#', (settings, words) => {
  expect(userOf(settings)).toBe(words);
});
