import { unappliedSettings } from '../../../src/client/unapplied-settings';

const secured = { 'ssl.truststore.location': 'ca.pem', 'sasl.mechanism': 'PLAIN' };

test.each([
  [{ 'security.protocol': 'SASL_SSL', ...secured }, []],
  [{ 'security.protocol': 'SSL', ...secured }, ['sasl.mechanism']],
  [secured, ['ssl.truststore.location', 'sasl.mechanism']],
  [
    { 'security.protocol': 'SSL', 'ssl.provider': 'BC', 'ssl.protocol': 'TLSv1.2' },
    ['ssl.provider', 'ssl.protocol'],
  ],
  [{ 'ssl.keystore.type': 'PKCS12', 'client.dns.lookup': 'use_all_dns_ips' }, []],
  [{ acks: '1', retries: '3', 'acks.typo': '' }, ['retries', 'acks.typo']],
  [{ hunter: '', 'MIIEvQIBADANBg+k': '=' }, ['(a line that is not a setting)']],
])('of %j, a command that applies acks warns about %j', (settings, expected) => {
  expect(unappliedSettings(new Map(Object.entries(settings)), ['acks'])).toEqual(expected);
});
