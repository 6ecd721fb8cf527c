/** An authority for tests and small clusters, and the certificates that it signs. */
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { pki } from 'node-forge';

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
/** The authority must begin before what it signs, also on a machine whose clock is behind. */
const CLOCK_TOLERANCE_MS = 3_600_000;

const DNS_NAME = 2;
const IP_ADDRESS = 7;

export function makeAuthority(commonName: string, validity: Validity): Certified {
  const extensions = [
    { name: 'basicConstraints', cA: true, critical: true },
    { name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true },
    { name: 'subjectKeyIdentifier' },
  ];
  return certify({ commonName, hosts: [] }, extensions, null, validity);
}

/** The certificate may be shown by a server and by a client: brokers are both. */
export function sign(authority: Certified, subject: Subject, validity: Validity): Certified {
  const altNames = subject.hosts.map((host) =>
    /^[\d.]+$|:/.test(host) ? { type: IP_ADDRESS, ip: host } : { type: DNS_NAME, value: host },
  );
  const extensions = [
    { name: 'basicConstraints', cA: false },
    { name: 'keyUsage', digitalSignature: true, keyEncipherment: true, critical: true },
    { name: 'extKeyUsage', serverAuth: altNames.length > 0, clientAuth: true },
    ...(altNames.length === 0 ? [] : [{ name: 'subjectAltName', altNames }]),
  ];
  return certify(subject, extensions, authority, validity);
}

/** @param authority  null: it signs itself. */
function certify(
  { commonName }: Subject,
  extensions: readonly object[],
  authority: Certified | null,
  { from, days }: Validity,
): Certified {
  const { md, pki } = require('node-forge') as typeof import('node-forge');
  const { privateKey: key } = generateKeyPairSync('rsa', {
    modulusLength: KEY_BITS,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const certificate = pki.createCertificate();
  const publicKey = createPublicKey(key);
  certificate.publicKey = pki.publicKeyFromPem(publicKey.export({ type: 'spki', format: 'pem' }) as string);
  // Unique as the key is; the first digit keeps the number positive.
  const digest = createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('hex');
  certificate.serialNumber = `0${digest.slice(0, 31)}`;
  certificate.validity.notBefore = new Date(from.getTime() - CLOCK_TOLERANCE_MS);
  certificate.validity.notAfter = new Date(from.getTime() + days * DAY_MS);
  const subject: pki.CertificateField[] = [{ name: 'commonName', value: commonName }];
  certificate.setSubject(subject);
  certificate.setIssuer(
    authority === null ? subject : pki.certificateFromPem(authority.certificate).subject.attributes,
  );
  certificate.setExtensions([...extensions]);
  certificate.sign(pki.privateKeyFromPem((authority ?? { key }).key), md.sha256.create());
  return { certificate: pki.certificateToPem(certificate).replaceAll('\r', ''), key };
}
