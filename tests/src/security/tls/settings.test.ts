import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { type BrokerConfig, defaultBrokerConfig } from '../../../../src/config/broker-config';
import { checkTls } from '../../../../src/host/node/secure-server';
import { readTlsSettings, readUsableTlsSettings } from '../../../../src/security/tls/settings';
import { certificatePath, certificateText } from '../../../support/certificates';

const files = { read: (path: string) => readFileSync(path) };

function config(settings: Record<string, string>): BrokerConfig {
  return defaultBrokerConfig({ listeners: 'SSL://:9093', ...settings });
}

const settingsOf = (settings: Record<string, string>) => {
  const found = config(settings);
  return readTlsSettings(found, found.listeners[0]!, files, checkTls);
};
const refused = (settings: Record<string, string>): string => {
  try {
    settingsOf(settings);
    return 'taken';
  } catch (error) {
    return (error as Error).message.replaceAll(certificatePath(''), '<missing>');
  }
};

const stored = { 'ssl.keystore.location': certificatePath('broker') };

test('reads files, and texts as they stand in a properties file', () => {
  const text = certificateText('broker').replaceAll('\n', ' ');
  const [key, chain] = text.split(/(?<=END PRIVATE KEY-----)/);
  const ofFiles = settingsOf({ ...stored, 'ssl.truststore.location': certificatePath('ca') });
  expect(ofFiles).toMatchObject({
    versions: ['TLSv1.2', 'TLSv1.3'],
    ciphers: null,
    clientCertificates: 'none',
    checksHostName: true,
  });
  const ofTexts = settingsOf({
    'ssl.keystore.key': key!,
    'ssl.keystore.certificate.chain': chain!,
    'ssl.truststore.certificates': certificateText('ca').replaceAll('\n', ' '),
  });
  expect(ofTexts).toEqual(ofFiles);
});

test('a listener has its own values', () => {
  const own = (key: string): string => `listener.name.ssl.${key}`;
  expect(
    settingsOf({
      'ssl.keystore.location': '/nowhere',
      [own('ssl.keystore.location')]: certificatePath('broker'),
      'ssl.truststore.location': certificatePath('ca'),
      'ssl.client.auth': 'required',
      [own('ssl.client.auth')]: 'requested',
      [own('ssl.enabled.protocols')]: 'TLSv1.3',
      [own('ssl.endpoint.identification.algorithm')]: '',
    }),
  ).toMatchObject({
    clientCertificates: 'requested',
    versions: ['TLSv1.3', 'TLSv1.3'],
  });
});

test.each(['required', 'requested'])('ssl.client.auth=%s never trusts the public authorities', (mode) => {
  const asking = { ...stored, 'ssl.client.auth': mode };
  expect(refused(asking)).toContain('has no trust store');
  // Altered settings that an earlier release has stored.
  const altered = config(asking);
  expect(readUsableTlsSettings(altered, altered.listeners[0]!, files, settingsOf(stored))).toMatchObject({
    clientCertificates: mode,
    trusted: '',
  });
});

test('names what is missing or wrong', () => {
  const problems = {
    none: refused({}),
    'no file': refused({ 'ssl.keystore.location': '/nowhere.p12' }),
    'no certificate': refused({ 'ssl.keystore.key': certificateText('broker') }),
    'no key': refused({ 'ssl.keystore.location': certificatePath('ca') }),
    both: refused({
      ...stored,
      'ssl.keystore.key': certificateText('broker'),
      'ssl.keystore.certificate.chain': certificateText('broker'),
    }),
    protocol: refused({ ...stored, 'ssl.enabled.protocols': 'TLSv1.2,SSLv3' }),
  };
  expect(
    Object.entries(problems)
      .map(([name, text]) => `${name}: ${text.replace(/=(?:\w:)?\/.*[/\\]/, '=.../')}`)
      .join('\n'),
  ).toMatchInlineSnapshot(`
"none: Listener SSL uses TLS but has no certificate: set ssl.keystore.location, or ssl.keystore.key and ssl.keystore.certificate.chain
no file: ssl.keystore.location=.../nowhere.p12'
no certificate: ssl.keystore.key needs ssl.keystore.certificate.chain
no key: ssl.keystore.location=.../ca.pem: it has no private key
both: ssl.keystore.key and ssl.keystore.location: set one of them
protocol: ssl.enabled.protocols=TLSv1.2,SSLv3: expected some of TLSv1, TLSv1.1, TLSv1.2, TLSv1.3"
`);
  expect(() => config({ 'listener.name.ssl.ssl.client.auth': 'yes' })).toThrow('required, requested, none');
});

// OpenSSL 3.0 rejects such a certificate; 3.5 serves it, as Kafka does.
test('a certificate signed with SHA-1 is served, or rejected with its file and the remedy if OpenSSL rejects it', () => {
  const pem = certificateText('chain/sha1');
  let expected = /^taken$/;
  try {
    createSecureContext({ key: pem, cert: pem });
  } catch {
    expected = /^ssl\.keystore\.location=.*sha1\.pem: .*signed with SHA-1.*reissued with SHA-256$/;
  }
  expect(refused({ 'ssl.keystore.location': certificatePath('chain/sha1') })).toMatch(expected);
});
