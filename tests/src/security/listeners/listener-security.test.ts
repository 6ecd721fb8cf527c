import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { Stream } from '../../../../src/host/host';
import { ListenerSecurity } from '../../../../src/security/listeners/listener-security';
import type { ClientSession } from '../../../../src/security/listeners/session';
import { principalText } from '../../../../src/security/principal';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { certificatePath, certificateText } from '../../../support/certificates';
import { lineLogger } from '../../../support/fixtures';

/** The session of a client that has shown the certificate `shown`. */
function sessionOf(shown: string | null, settings: Record<string, string>): ClientSession {
  const config = defaultBrokerConfig({
    listeners: 'SSL://:9093',
    'ssl.keystore.location': certificatePath('broker'),
    'ssl.truststore.location': certificatePath('ca'),
    ...settings,
  });
  const files = { read: (path: string) => readFileSync(path), watch: () => () => {} };
  const { host } = new SimulatedMachine(createWorld(1));
  const security = new ListenerSecurity({
    config,
    host: { ...host, files },
    logger: lineLogger(),
    credentialOf: () => undefined,
  });
  const peerCertificate = shown === null ? null : new X509Certificate(certificateText(shown)).raw;
  return security.sessionsOf(config.listeners[0]!)({ peerCertificate } as Stream);
}

test('where TLS is optional among brokers, clients need it', () => {
  const config = defaultBrokerConfig({
    listeners: 'SSL://:9093',
    'controller.quorum.voters': '1@localhost:9093',
    'cluster.tls.optional': 'true',
    'ssl.keystore.location': certificatePath('broker'),
  });
  const lines: string[] = [];
  const files = { read: (path: string) => readFileSync(path), watch: () => () => {} };
  const { host } = new SimulatedMachine(createWorld(1));
  const security = new ListenerSecurity({
    config,
    host: { ...host, files },
    logger: lineLogger(lines),
    credentialOf: () => undefined,
  });
  const [listener] = config.listeners;
  const checkApi = (hasTls: boolean, apiKey: number): string | undefined =>
    security
      .sessionsOf(listener!)({ hasTls } as Stream)
      .checkApi(apiKey)?.reason;
  const refusal = 'a client without TLS, which is optional only for brokers';
  expect([checkApi(true, 3), checkApi(false, 3), checkApi(false, 18), checkApi(false, 10_000)]).toEqual([
    undefined,
    refusal,
    refusal,
    undefined,
  ]);
  expect(lines.join()).toContain('cluster.tls.optional');
});

const who = (session: ClientSession): string =>
  session.checkApi(3)?.reason ?? principalText(session.principal);

test('the principal comes from the client certificate if the listener requests one', () => {
  const requested = { 'ssl.client.auth': 'requested' };
  const rules = { ...requested, 'ssl.principal.mapping.rules': 'RULE:^CN=(a.*)$/$1/U' };
  expect(who(sessionOf('alice', {}))).toBe('User:ANONYMOUS');
  expect(who(sessionOf(null, requested))).toBe('User:ANONYMOUS');
  expect(who(sessionOf('alice', requested))).toBe('User:CN=alice');
  expect(who(sessionOf('alice', rules))).toBe('User:ALICE');
  expect(who(sessionOf('bob', rules))).toBe('no rule of ssl.principal.mapping.rules applies to CN=bob');
  expect(() => sessionOf('bob', { ...requested, 'ssl.principal.mapping.rules': 'upper' })).toThrow(
    'upper is not a rule',
  );
});
