import { X509Certificate } from 'node:crypto';
import { makeAuthority, sign } from '../../../../src/security/tls/authority';
import { certificateText } from '../../../support/certificates';

test('signs certificates that are valid for their hosts and their time', () => {
  const from = new Date('2026-05-01T12:00:00Z');
  const authority = makeAuthority('Authority', { from, days: 100 });
  const hosts = ['kafka.example', '10.0.0.5'];
  const broker = sign(authority, { commonName: 'kafka', hosts }, { from, days: 10 });
  const [root, own] = [authority, broker].map(({ certificate }) => new X509Certificate(certificate));
  expect(own!.checkIssued(root!) && own!.verify(root!.publicKey)).toBe(true);
  expect(own!.checkHost('kafka.example')).toBe('kafka.example');
  expect(own!.checkIP('10.0.0.5')).toBe('10.0.0.5');
  expect(own!.checkHost('other.example')).toBeUndefined();
  expect([own!.ca, root!.ca]).toEqual([false, true]);
  expect([own!.validFrom, own!.validTo]).toEqual(['May  1 11:00:00 2026 GMT', 'May 11 12:00:00 2026 GMT']);
});

test('names are UTF8Strings, and certificates name the key of their authority', () => {
  const validity = { from: new Date(), days: 36_500 };
  const authority = { certificate: certificateText('ca'), key: certificateText('alice') };
  const { raw } = new X509Certificate(
    sign(authority, { commonName: 'a_b@c', hosts: [] }, validity).certificate,
  );
  expect(raw.includes('\x0c\x05a_b@c')).toBe(true);
  const subjectKeyIdentifier = /0603551d0e04160414(.{40})/.exec(
    new X509Certificate(authority.certificate).raw.toString('hex'),
  )![1];
  expect(raw.toString('hex')).toContain(`0603551d23041830168014${subjectKeyIdentifier}`);
});
