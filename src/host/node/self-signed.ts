/**
 * OpenSSL also takes a certificate for self-signed if it has the subject of its authority and no key identifiers. Java accepts
 * those. Neither OpenSSL nor Node can be made to verify such a chain, so the messages name both causes.
 */
const SELF_SIGNED = 'DEPTH_ZERO_SELF_SIGNED_CERT';

const CAUSES =
  'it is self-signed, or has the same subject as its authority. Add a self-signed certificate to the trust store, and reissue the other kind with a subject of its own';

/** The code with which OpenSSL has rejected a certificate, with its causes if they are not obvious. */
export const rejectionText = (code: string): string => (code === SELF_SIGNED ? `${code}: ${CAUSES}` : code);

/** For the first listener of a TLS client's errors. Node's own message suggests an option that does not help. */
export function explainSelfSigned(error: NodeJS.ErrnoException): void {
  if (error.code === SELF_SIGNED) error.message = `the server's certificate is not accepted: ${CAUSES}`;
}
