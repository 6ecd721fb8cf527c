import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { LoginSource, SaslLogin } from '../../../../src/security/sasl/client';
import { linkLogins } from '../../../../src/security/sasl/link-login';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { lineLogger } from '../../../support/fixtures';
import { PLAIN } from '../../../support/secured-listener';

const { host } = new SimulatedMachine(createWorld(1));

const nameOf = (source?: LoginSource | null) => (source?.current() as SaslLogin | undefined)?.user;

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
    return nameOf(linkLogins({ config, host, logger: lineLogger([]) }).links) ?? null;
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
  // A sole voter needs no credentials, but uses them for brokers that join it.
  const alone = { 'controller.quorum.voters': '1@one:9092' };
  expect(userOf({ ...alone, 'sasl.mechanism.inter.broker.protocol': 'GSSAPI' })).toBeNull();
  expect(userOf(alone)).toBe('one');
  expect(
    userOf({
      ...ofControllers,
      'listener.name.controller.plain.sasl.jaas.config': `${PLAIN} username="two" password="secret";`,
    }),
  ).toBe('two');
});

test.each([
  [
    { 'sasl.mechanism.inter.broker.protocol': 'GSSAPI' },
    'sasl.mechanism.inter.broker.protocol=GSSAPI: brokers log in to each other with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER',
  ],
  [
    { 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512', 'sasl.enabled.mechanisms': 'SCRAM-SHA-512' },
    'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config needs username and password: this broker logs in to the others with them',
  ],
  [
    { 'sasl.enabled.mechanisms': 'SCRAM-SHA-512' },
    'Listener SASL_SSL: sasl.enabled.mechanisms lacks PLAIN, which sasl.mechanism.inter.broker.protocol names',
  ],
  [
    { 'listener.name.sasl_ssl.plain.sasl.jaas.config': `${PLAIN} user_one="secret";` },
    'listener.name.sasl_ssl.plain.sasl.jaas.config needs username and password: this broker logs in to the others with them',
  ],
])('without such a user it does not start: %#', (settings, message) => {
  expect(userOf(settings)).toBe(message);
});

test.each([
  ['SSL', 'PLAINTEXT', true],
  ['SSL', 'SSL', false],
  ['PLAINTEXT', 'SSL', false],
])('controller listeners with %s and then %s cause a warning: %s', (first, second, warns) => {
  const lines: string[] = [];
  const config = defaultBrokerConfig({
    listeners: 'PLAINTEXT://:9092,FIRST://:9093,SECOND://:9094',
    'controller.listener.names': 'FIRST,SECOND',
    'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,FIRST:${first},SECOND:${second}`,
    'controller.quorum.voters': '1@one:9093,2@two:9093',
  });
  linkLogins({ config, host, logger: lineLogger(lines) });
  expect(lines).toEqual(warns ? [expect.stringContaining('SECOND (PLAINTEXT) is less protected')] : []);
});

describe('beside a PLAINTEXT controller listener', () => {
  function outcomeOf(protocol: string, settings: Record<string, string>): string[] {
    const lines: string[] = [];
    const config = defaultBrokerConfig({
      listeners: 'INTERNAL://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'listener.security.protocol.map': `INTERNAL:${protocol},CONTROLLER:PLAINTEXT`,
      'controller.quorum.voters': '1@one:9093,2@two:9093',
      ...settings,
    });
    const { interBroker } = linkLogins({ config, host, logger: lineLogger(lines) });
    return [interBroker === null ? 'stays' : 'moves', ...lines];
  }
  const selected = { 'inter.broker.listener.name': 'INTERNAL' };
  const warning = expect.stringContaining('Records between brokers travel over CONTROLLER (PLAINTEXT)');

  test('links move to a protected inter-broker listener that a setting selects', () => {
    expect(outcomeOf('SSL', selected)).toEqual(['moves']);
    expect(outcomeOf('PLAINTEXT', selected)).toEqual(['stays']);
    expect(outcomeOf('SSL', {})).toEqual(['stays', warning]);
  });

  test('missing credentials are an error if records would lose their encryption, and a warning otherwise', () => {
    expect(() => outcomeOf('SASL_SSL', selected)).toThrow('sasl.mechanism.inter.broker.protocol=GSSAPI');
    expect(outcomeOf('SASL_PLAINTEXT', selected)).toEqual(['stays', warning]);
  });
});
