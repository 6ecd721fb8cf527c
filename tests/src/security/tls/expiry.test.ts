import { X509Certificate } from 'node:crypto';
import { AsnConvert } from '@peculiar/asn1-schema';
import {
  AttributeTypeAndValue,
  AttributeValue,
  Certificate,
  Name,
  RelativeDistinguishedName,
  Time,
} from '@peculiar/asn1-x509';
import type { TlsSettings } from '../../../../src/host/host';
import { expiriesOf, validityOf } from '../../../../src/security/tls/expiry';
import { certificateText } from '../../../support/certificates';

/** A copy of a test certificate with other common names and another expiry. Nothing here checks its signature. */
function altered(name: string, commonNames: readonly string[], year = 2040): string {
  const certificate = AsnConvert.parse(new X509Certificate(certificateText(name)).raw, Certificate);
  const attributes = commonNames.map(
    (utf8String) => new AttributeTypeAndValue({ type: '2.5.4.3', value: new AttributeValue({ utf8String }) }),
  );
  certificate.tbsCertificate.subject = new Name(
    attributes.map((one) => new RelativeDistinguishedName([one])),
  );
  certificate.tbsCertificate.validity.notAfter = new Time(new Date(Date.UTC(year, 0)));
  return new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString();
}

const settingsOf = (certificates: string | null, trusted: string | null) =>
  ({ own: certificates === null ? null : { key: '', certificates }, trusted }) as TlsSettings;

test('without certificates, nothing expires', () => {
  const settings = settingsOf(null, null);
  expect([expiriesOf(settings), validityOf(settings)]).toEqual([[], null]);
});

test('of one subject, the first expiry counts in a chain, and the last among authorities', () => {
  const pem = [2040, 2042, 2041].map((year) => altered('ca', ['a'], year)).join('');
  expect(expiriesOf(settingsOf(pem, pem))).toEqual([
    { store: 'key', subject: 'CN=a', atMs: Date.UTC(2040, 0) },
    { store: 'trust', subject: 'CN=a', atMs: Date.UTC(2042, 0) },
  ]);
});

test.each<[string, string[], unknown]>([
  ['broker', ['a', 'b'], 'CN=b,CN=a'],
  ['broker', [], expect.stringContaining('DNS:localhost')],
  ['alice', [], ''],
])('the name of the certificate of %s with the common names %j', (name, commonNames, subject) => {
  expect(expiriesOf(settingsOf(altered(name, commonNames), null))).toMatchObject([{ subject }]);
});
