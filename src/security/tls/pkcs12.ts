/** Unpacks a PKCS12 store (RFC 7292). Keys and certificates keep the bytes that the store has. */
import { type Asn1, childrenOf, contentOf, encodingOf, oidOf, parseAsn1 } from './asn1';
import { decrypt, hasValidMac } from './password-encryption';

export interface Pkcs12Contents {
  /** PKCS8. */
  readonly keys: { readonly der: Buffer; readonly isEncrypted: boolean }[];
  readonly certificates: { readonly der: Buffer; readonly isMarkedTrusted: boolean }[];
}

const Oid = {
  data: '1.2.840.113549.1.7.1',
  keyBag: '1.2.840.113549.1.12.10.1.1',
  shroudedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certificateBag: '1.2.840.113549.1.12.10.1.3',
  safeContentsBag: '1.2.840.113549.1.12.10.1.6',
  /** The attribute with which Java marks trusted certificates. */
  trusted: '2.16.840.1.113894.746875.1.1',
} as const;

/** The value of a `SEQUENCE { OID, [0] EXPLICIT value }`. */
const taggedValue = (element: Asn1 | undefined): Asn1 => childrenOf(childrenOf(element)[1])[0]!;

/**
 * Secret keys and revocation lists are skipped.
 *
 * @param password  null: as in Java, the integrity of the store is not checked.
 * @throws
 */
export function readPkcs12(store: Asn1, password: string | null): Pkcs12Contents {
  const [, authenticatedSafe, macData] = childrenOf(store);
  const content = contentOf(taggedValue(authenticatedSafe));
  if (password !== null && macData !== undefined && !hasValidMac(macData, password, content))
    throw new Error('wrong MAC');
  const contents: Pkcs12Contents = { keys: [], certificates: [] };
  for (const part of childrenOf(parseAsn1(content)))
    addBags(parseAsn1(plainTextOf(part, password ?? '')), contents);
  return contents;
}

function plainTextOf(contentInfo: Asn1, password: string): Buffer {
  const value = taggedValue(contentInfo);
  if (oidOf(childrenOf(contentInfo)[0]) === Oid.data) return contentOf(value);
  const [, algorithm, encrypted] = childrenOf(childrenOf(value)[1]);
  return decrypt(algorithm, password, contentOf(encrypted));
}

function addBags(bags: Asn1, contents: Pkcs12Contents): void {
  for (const bag of childrenOf(bags)) {
    const [type, , attributes] = childrenOf(bag);
    const oid = oidOf(type);
    const value = taggedValue(bag);
    if (oid === Oid.safeContentsBag) addBags(value, contents);
    else if (oid === Oid.keyBag || oid === Oid.shroudedKeyBag)
      contents.keys.push({ der: encodingOf(value), isEncrypted: oid === Oid.shroudedKeyBag });
    else if (oid === Oid.certificateBag) {
      const names =
        attributes === undefined ? [] : childrenOf(attributes).map((one) => oidOf(childrenOf(one)[0]));
      contents.certificates.push({
        der: contentOf(taggedValue(value)),
        isMarkedTrusted: names.includes(Oid.trusted),
      });
    }
  }
}
