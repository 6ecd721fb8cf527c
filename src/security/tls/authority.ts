/** A certificate authority for tests and small clusters, and the certificates that it signs. */
import { createHash, createPrivateKey, createSign, generateKeyPairSync, X509Certificate } from 'node:crypto';
import type { Extension } from '@peculiar/asn1-x509';
import { pemText } from './pem';

/** PEM. */
export interface Certified {
  readonly certificate: string;
  readonly key: string;
}

export interface Validity {
  readonly from: Date;
  readonly days: number;
}

export interface Subject {
  readonly commonName: string;
  /** Names and addresses at which clients reach it; empty for a client. */
  readonly hosts: readonly string[];
}

const KEY_BITS = 2048;
const DAY_MS = 86_400_000;
/** The CA must be valid before the certificates that it signs, even on a machine whose clock is behind. */
const CLOCK_TOLERANCE_MS = 3_600_000;

/** By the type of the authority's key, which may be one that the user has supplied. */
const signatureAlgorithms: Readonly<Record<string, { algorithm: string; parameters?: null }>> = {
  rsa: { algorithm: '1.2.840.113549.1.1.11', parameters: null },
  ec: { algorithm: '1.2.840.10045.4.3.2' },
};
const COMMON_NAME = '2.5.4.3';

const x509 = () => require('@peculiar/asn1-x509') as typeof import('@peculiar/asn1-x509');
const schema = () => require('@peculiar/asn1-schema') as typeof import('@peculiar/asn1-schema');

export const isAddress = (host: string): boolean => /^[\d.]+$|:/.test(host);

/** Deno cannot select a block of a store by its type. */
const blockIn = (store: string, type: string): string =>
  new RegExp(`-----BEGIN [A-Z ]*${type}-----[^]*?${type}-----`).exec(store)?.[0] ?? '';

const certificateIn = (store: string): X509Certificate => new X509Certificate(blockIn(store, 'CERTIFICATE'));

export function makeAuthority(commonName: string, validity: Validity): Certified {
  const { BasicConstraints, id_ce_basicConstraints, id_ce_keyUsage, KeyUsage, KeyUsageFlags } = x509();
  const extensions = [
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: true }), true),
    extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign), true),
  ];
  return certify(commonName, extensions, null, validity);
}

/** A certificate with hosts is valid for a server and for a client: brokers are both. */
export function sign(authority: Certified, { commonName, hosts }: Subject, validity: Validity): Certified {
  const lib = x509();
  const usage = lib.KeyUsageFlags.digitalSignature | lib.KeyUsageFlags.keyEncipherment;
  const purposes = [...(hosts.length === 0 ? [] : [lib.id_kp_serverAuth]), lib.id_kp_clientAuth];
  const extensions = [
    extension(lib.id_ce_basicConstraints, new lib.BasicConstraints({ cA: false })),
    extension(lib.id_ce_keyUsage, new lib.KeyUsage(usage), true),
    extension(lib.id_ce_extKeyUsage, new lib.ExtendedKeyUsage(purposes)),
  ];
  const names = hosts.map(
    (host) => new lib.GeneralName(isAddress(host) ? { iPAddress: host } : { dNSName: host }),
  );
  if (names.length > 0)
    extensions.push(extension(lib.id_ce_subjectAltName, new lib.SubjectAlternativeName(names)));
  return certify(commonName, extensions, authority, validity);
}

/** Whether the certificate is that of an authority, and the key belongs to it. */
export function isAuthority({ certificate, key }: Certified): boolean {
  try {
    const parsed = new X509Certificate(certificate);
    return parsed.ca && parsed.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

/**
 * Whether `store` has a key with an unexpired certificate of this authority.
 *
 * @param subject  The names that it must have; null: any.
 */
export function isIssuedBy(authority: Certified, store: string, subject: Subject | null, now: Date): boolean {
  try {
    const own = certificateIn(store);
    const covers = (host: string): boolean =>
      (isAddress(host) ? own.checkIP(host) : own.checkHost(host)) !== undefined;
    return (
      own.verify(new X509Certificate(authority.certificate).publicKey) &&
      own.checkPrivateKey(createPrivateKey(blockIn(store, 'PRIVATE KEY'))) &&
      new Date(own.validTo) > now &&
      (subject === null || (own.subject === `CN=${subject.commonName}` && subject.hosts.every(covers)))
    );
  } catch {
    return false;
  }
}

/** The names and addresses for which the certificate in `store` is valid. */
export function hostsOf(store: string): readonly string[] {
  const names = certificateIn(store).subjectAltName ?? '';
  return [...names.matchAll(/(?:DNS|IP Address):([^,]+)/g)].map(([, host]) => host!);
}

function extension(extnID: string, value: object, critical = false): Extension {
  const { AsnConvert, OctetString } = schema();
  return new (x509().Extension)({
    extnID,
    critical,
    extnValue: new OctetString(AsnConvert.serialize(value)),
  });
}

/** @param authority  null: the certificate is self-signed. */
function certify(
  commonName: string,
  extensions: readonly Extension[],
  authority: Certified | null,
  { from, days }: Validity,
): Certified {
  const lib = x509();
  const { AsnConvert } = schema();
  const { privateKey: key, publicKey } = generateKeyPairSync('rsa', {
    modulusLength: KEY_BITS,
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const signingKey = createPrivateKey(authority?.key ?? key);
  const algorithm = signatureAlgorithms[signingKey.asymmetricKeyType!];
  if (algorithm === undefined) throw new Error('The key of the authority must be an RSA or EC key');
  const issuer =
    authority &&
    AsnConvert.parse(new X509Certificate(authority.certificate).raw, lib.Certificate).tbsCertificate;
  // A PrintableString must not contain `_` or `@`.
  const value = new lib.AttributeValue({ utf8String: commonName });
  const subject = new lib.Name([
    new lib.RelativeDistinguishedName([new lib.AttributeTypeAndValue({ type: COMMON_NAME, value })]),
  ]);
  const digest = createHash('sha256').update(publicKey).digest();
  const tbsCertificate = new lib.TBSCertificate({
    version: lib.Version.v3,
    // As unique as the key. The first byte keeps the number positive and its encoding minimal.
    serialNumber: Uint8Array.of(1, ...digest.subarray(0, 15)).buffer,
    signature: new lib.AlgorithmIdentifier(algorithm),
    issuer: issuer?.subject ?? subject,
    validity: new lib.Validity({
      notBefore: wholeSeconds(from.getTime() - CLOCK_TOLERANCE_MS),
      notAfter: wholeSeconds(from.getTime() + days * DAY_MS),
    }),
    subject,
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, lib.SubjectPublicKeyInfo),
    extensions: new lib.Extensions([
      ...extensions,
      extension(lib.id_ce_subjectKeyIdentifier, new lib.SubjectKeyIdentifier(digest.subarray(0, 20))),
      ...authorityKeyIdentifier(issuer?.extensions ?? []),
    ]),
  });
  const signature = createSign('sha256')
    .update(Buffer.from(AsnConvert.serialize(tbsCertificate)))
    .sign(signingKey);
  const certificate = new lib.Certificate({
    tbsCertificate,
    signatureAlgorithm: tbsCertificate.signature,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  const der = Buffer.from(AsnConvert.serialize(certificate));
  return { certificate: pemText('CERTIFICATE', der.toString('base64')), key };
}

/** RFC 5280 forbids fractions of a second. */
const wholeSeconds = (timeMs: number): Date => new Date(timeMs - (timeMs % 1000));

/** Strict verifiers, such as Python's since 3.13, require this extension. */
function authorityKeyIdentifier(ofIssuer: readonly Extension[]): readonly Extension[] {
  const lib = x509();
  const found = ofIssuer.find(({ extnID }) => extnID === lib.id_ce_subjectKeyIdentifier);
  if (found === undefined) return [];
  const keyIdentifier = schema().AsnConvert.parse(found.extnValue, lib.KeyIdentifier);
  return [extension(lib.id_ce_authorityKeyIdentifier, new lib.AuthorityKeyIdentifier({ keyIdentifier }))];
}
