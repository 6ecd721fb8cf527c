/**
 * Java trusts every certificate of a truststore: also an intermediate authority without its root, and the certificate
 * of a single client. OpenSSL by default trusts only chains that end in a self-signed certificate.
 */
import type { X509Certificate } from 'node:crypto';

export interface Trust {
  /** For Node's `ca` option. */
  readonly anchors: string;
  /** Whether the truststore has this very certificate, and it is valid at that time. */
  pins(certificate: X509Certificate, nowMs: number): boolean;
}

/**
 * What `openssl x509 -addtrust serverAuth -addtrust clientAuth` appends to a certificate. A chain may end at a
 * certificate with this mark, in every version of Node.
 */
const TRUSTED_FOR_TLS = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

export function trustOf(pem: string): Trust {
  const { X509Certificate } = require('node:crypto') as typeof import('node:crypto');
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const certificates = blocks.map((block) => new X509Certificate(block));
  const fingerprints = new Set(certificates.map(({ fingerprint256 }) => fingerprint256));
  return {
    // An empty `ca` would make Node trust the public authorities.
    anchors: certificates.map(anchorOf).join('') || '\n',
    pins: ({ fingerprint256, validFrom, validTo }, nowMs) =>
      fingerprints.has(fingerprint256) && Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo),
  };
}

function anchorOf(certificate: X509Certificate): string {
  if (!certificate.ca || certificate.checkIssued(certificate)) return certificate.toString();
  const body = Buffer.concat([certificate.raw, TRUSTED_FOR_TLS])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${body}-----END TRUSTED CERTIFICATE-----\n`;
}
