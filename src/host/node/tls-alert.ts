/**
 * Tells a client that its certificate is rejected. Without an alert, clients take the closed connection for a network
 * problem and retry for ever.
 *
 * Node verifies a certificate only after OpenSSL has completed the handshake, and has no call that sends an alert. But
 * it reports the handshake before it flushes the server's last messages. These are dropped, and the alert takes their
 * place: unencrypted up to TLS 1.2, and as the first record under the server's application key in TLS 1.3.
 */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** RFC 8446, section 6. */
export const Alert = {
  handshakeFailure: 40,
  badCertificate: 42,
  certificateExpired: 45,
  unknownCa: 48,
  certificateRequired: 116,
} as const;

const ContentType = { alert: 21, applicationData: 23 } as const;
const FATAL = 2;
const TAG_SIZE_BYTES = 16;

/** The last byte of the version of a record. */
const minorVersions: Readonly<Record<string, number>> = { TLSv1: 1, 'TLSv1.1': 2, 'TLSv1.2': 3 };

const suites: Readonly<Record<string, readonly [cipher: string, keySizeBytes: number, digest: string]>> = {
  TLS_AES_128_GCM_SHA256: ['aes-128-gcm', 16, 'sha256'],
  TLS_AES_256_GCM_SHA384: ['aes-256-gcm', 32, 'sha384'],
  TLS_CHACHA20_POLY1305_SHA256: ['chacha20-poly1305', 32, 'sha256'],
};

/** The secret that an alert of TLS 1.3 needs, if this line of a `keylog` event has it. */
export function trafficSecretOf(line: Buffer): Buffer | null {
  const [label, , secret] = line.toString('latin1').trim().split(' ');
  return label === 'SERVER_TRAFFIC_SECRET_0' ? Buffer.from(secret!, 'hex') : null;
}

/** Must be called during the `secureConnection` event. Closes the connection, with the alert if it can be built. */
export function rejectWithAlert(
  socket: TLSSocket,
  tcp: Socket,
  alert: number,
  secret: Buffer | undefined,
): void {
  const minorVersion = minorVersions[socket.getProtocol() ?? ''];
  const record =
    minorVersion === undefined
      ? encryptedAlert(alert, socket.getCipher().standardName, secret)
      : Buffer.of(ContentType.alert, 3, minorVersion, 0, 2, FATAL, alert);
  if (record !== null) tcp.on('error', () => {}).write(record);
  socket.destroy();
}

/** RFC 8446, sections 5.2 and 7.3. The nonce of the first record is the IV itself. */
function encryptedAlert(alert: number, suite: string, secret: Buffer | undefined): Buffer | null {
  if (secret === undefined || suites[suite] === undefined) return null;
  const [name, keySizeBytes, digest] = suites[suite];
  const { createCipheriv, createHmac } = require('node:crypto') as typeof import('node:crypto');
  const expandLabel = (label: string, sizeBytes: number): Buffer =>
    createHmac(digest, secret)
      .update(Buffer.of(0, sizeBytes, label.length, ...Buffer.from(label), 0, 1))
      .digest()
      .subarray(0, sizeBytes);
  const content = Buffer.of(FATAL, alert, ContentType.alert);
  const header = Buffer.of(ContentType.applicationData, 3, 3, 0, content.length + TAG_SIZE_BYTES);
  const key = expandLabel('tls13 key', keySizeBytes);
  const cipher = createCipheriv(name as 'aes-128-gcm', key, expandLabel('tls13 iv', 12), {
    authTagLength: TAG_SIZE_BYTES,
  });
  cipher.setAAD(header);
  return Buffer.concat([header, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}
