/**
 * Certificates that have the subject of their authority. Java accepts them. OpenSSL takes one for self-signed unless it
 * has key identifiers, and does not look for its issuer.
 *
 * OpenSSL goes on to check the certificate's dates, usage and critical extensions, and reports the last error
 * that it finds. So `SELF_SIGNED` leaves only the issuer open, which Node's `checkIssued` and `verify` decide. No path is
 * built here: the authority must be in the trust store, and one with restrictions is not used.
 */
import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { TlsSettings } from '../host';
import { reviewVerifyError } from './socket-internals';
import { isValidAt, type Trust, trustOf } from './trust';

export const SELF_SIGNED = 'DEPTH_ZERO_SELF_SIGNED_CERT';

const REASON =
  'it has the same subject as its issuer, which is accepted only if the trust store has that authority, without name constraints or extended key usages, the signature uses SHA-2, and no RSA key is shorter than 2048 bits. Add the authority to the trust store, or reissue the certificate with a subject of its own';

/** Object identifiers in DER. */
const NAME_CONSTRAINTS = Buffer.from('0603551d1e', 'hex');
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512; Ed25519 and Ed448. */
const STRONG_SIGNATURE = /^30..(?:06092a864886f70d01010[bcd]|06082a8648ce3d04030[234]|06032b657[01])/;

/** For a certificate that OpenSSL has rejected with `SELF_SIGNED`. */
export function isSignedByNamesake(
  certificate: X509Certificate,
  trust: Trust | null,
  nowMs: number,
): boolean {
  const hasSigned = (authority: X509Certificate): boolean =>
    isUnrestricted(authority) &&
    hasStrongKey(authority) &&
    isValidAt(authority, nowMs) &&
    certificate.checkIssued(authority) &&
    certificate.verify(authority.publicKey);
  return (
    isValidAt(certificate, nowMs) &&
    hasStrongKey(certificate) &&
    hasStrongSignature(certificate) &&
    (trust?.certificates.some(hasSigned) ?? false)
  );
}

/** The cause and the remedy, if a certificate that is rejected with `SELF_SIGNED` is not in fact self-signed. */
export const sameSubjectReason = (certificate: X509Certificate): string | null =>
  certificate.verify(certificate.publicKey) ? null : REASON;

/** Makes a client accept such a certificate from its server. Node then checks the host name as usual. */
export function acceptNamesakes<S extends Socket>(
  socket: S,
  settings: TlsSettings | null,
  nowMs = Date.now,
): S {
  reviewVerifyError(socket, (error) => {
    if (error.code !== SELF_SIGNED) return error;
    const { X509Certificate } = require('node:crypto') as typeof import('node:crypto');
    // `getPeerX509Certificate` would take the certificate away from the check of the host name.
    const certificate = new X509Certificate((socket as Socket as TLSSocket).getPeerCertificate().raw);
    const trusted = settings?.trusted ?? null;
    if (isSignedByNamesake(certificate, trusted === null ? null : trustOf(trusted), nowMs())) return null;
    const reason = sameSubjectReason(certificate);
    if (reason !== null) error.message = `the server's certificate is not accepted: ${reason}`;
    return error;
  });
  return socket;
}

/** Node's `keyUsage` is the extended key usage. */
const isUnrestricted = ({ ca, keyUsage, raw }: X509Certificate): boolean =>
  ca && !keyUsage?.length && !raw.includes(NAME_CONSTRAINTS);

/** OpenSSL checks the size of the key first, so `SELF_SIGNED` hides that error. */
const hasStrongKey = ({ publicKey }: X509Certificate): boolean =>
  (publicKey.asymmetricKeyDetails?.modulusLength ?? 2048) >= 2048;

/** The algorithm follows the signed part, which is the first element of the certificate. */
function hasStrongSignature({ raw }: X509Certificate): boolean {
  const lengthSize = (at: number): number => (raw[at + 1]! < 0x80 ? 0 : raw[at + 1]! - 0x80);
  const signed = 2 + lengthSize(0);
  const size = lengthSize(signed);
  const end = signed + 2 + size + (size === 0 ? raw[signed + 1]! : raw.readUIntBE(signed + 2, size));
  return STRONG_SIGNATURE.test(raw.toString('hex', end, end + 13));
}
