import { X509Certificate } from 'node:crypto';
import { makeAuthority, sign } from '../../../../src/security/tls/authority';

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
