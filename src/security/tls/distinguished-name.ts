/** The subject of a certificate as Java's `X500Principal.getName()` writes it (RFC 2253). Kafka's ACLs name that text. */
import { isUtf8 } from 'node:buffer';
import { type Asn1, childrenOf, contentOf, encodingOf, oidOf, parseAsn1 } from './asn1';

/** The attributes that RFC 2253 has names for. */
const keywords: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};

const Tag = {
  utf8String: 0x0c,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  generalString: 0x1b,
  bmpString: 0x1e,
  version: 0xa0,
} as const;

/**
 * @param certificate  DER.
 * @returns null if the certificate is malformed.
 */
export function distinguishedName(certificate: Buffer): string | null {
  try {
    const fields = childrenOf(childrenOf(parseAsn1(certificate))[0]);
    // A version 1 certificate has no version field.
    const subject = fields[encodingOf(fields[0]!)[0] === Tag.version ? 5 : 4];
    return childrenOf(subject)
      .map((names) => childrenOf(names).map(formatAttribute).join('+'))
      .reverse()
      .join(',');
  } catch {
    return null;
  }
}

function formatAttribute(attribute: Asn1): string {
  const [type, value] = childrenOf(attribute) as [Asn1, Asn1];
  const oid = oidOf(type);
  const keyword = keywords[oid];
  const text = keyword === undefined ? null : decodeString(value);
  return `${keyword ?? oid}=${text === null ? `#${encodingOf(value).toString('hex')}` : escapeValue(text)}`;
}

/** null for the types that Java prints in hexadecimal, such as UniversalString and NumericString. */
function decodeString(value: Asn1): string | null {
  switch (encodingOf(value)[0]) {
    case Tag.utf8String:
      return contentOf(value).toString('utf8');
    case Tag.printableString:
    case Tag.ia5String:
    case Tag.generalString:
    case Tag.teletexString: {
      // Java 17 reads UTF-8 here, newer versions Latin-1. Certificates with either encoding exist.
      const bytes = contentOf(value);
      return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
    }
    case Tag.bmpString:
      // Java 17 misreads UTF-16 as UTF-8 and prints `\00a\00n`; newer versions print the letters.
      return Buffer.from(contentOf(value)).swap16().toString('utf16le');
    default:
      return null;
  }
}

function escapeValue(text: string): string {
  const escaped = text.replace(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00');
  const isBlank = (at: number): boolean => escaped[at] === ' ' || escaped[at] === '\r';
  let [start, end] = [0, escaped.length];
  while (isBlank(start)) start++;
  while (end > start && isBlank(end - 1)) end--;
  const escapeAll = (blanks: string): string => blanks.replace(/./gs, '\\$&');
  return escapeAll(escaped.slice(0, start)) + escaped.slice(start, end) + escapeAll(escaped.slice(end));
}
