import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { distinguishedName } from '../../../../src/security/tls/distinguished-name';
import { certificateWithSubject } from '../../../support/der';

// The file has pairs of lines: the name that X500Principal.getName() of Java 17 gives, and the certificate.
test('writes the names of owners as Java does', () => {
  const lines = readFileSync(join(__dirname, 'testdata/names.txt'), 'utf8').trimEnd().split('\n');
  const names = lines.filter((_, at) => at % 2 === 0);
  const certificates = lines.filter((_, at) => at % 2 === 1);
  expect(names).toHaveLength(7);
  expect(certificates.map((text) => distinguishedName(Buffer.from(text, 'base64')))).toEqual(names);
});

const CN = '550403';

test.each([
  ['BMPString of odd length', CN, 0x1e, '0061006c006900630065', 'CN=alice'],
  ['BMPString', CN, 0x1e, '00fc002c4e2d', 'CN=ü\\,中'],
  ['TeletexString in Latin-1', CN, 0x14, '6afc', 'CN=jü'],
  ['TeletexString in UTF-8', CN, 0x14, '6ac3bc', 'CN=jü'],
  ['IA5String', CN, 0x16, '20612020', 'CN=\\ a\\ \\ '],
  ['UniversalString', CN, 0x1c, '00000061', 'CN=#1c0400000061'],
  ['NumericString', CN, 0x12, '3132', 'CN=#12023132'],
  ['value that is no string', CN, 0x30, '020101', 'CN=#3003020101'],
  ['OID with a large arc', '6982808080808080808000', 0x0c, '61', '2.25.18446744073709551616=#0c0161'],
])('formats a %s', (_title, oid, tag, value, expected) => {
  const attribute = { oid: Buffer.from(oid, 'hex'), tag, value: Buffer.from(value, 'hex') };
  expect(distinguishedName(certificateWithSubject([[attribute]]))).toBe(expected);
});

test.each(['', '3000', '30033001', '0400'])('returns null for the malformed certificate "%s"', (hex) => {
  expect(distinguishedName(Buffer.from(hex, 'hex'))).toBeNull();
});
