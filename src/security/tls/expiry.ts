/** When the certificates of a listener expire. */
import { X509Certificate } from 'node:crypto';
import type { TlsSettings } from '../../host/host';
import { pemBlocks } from './pem';

export interface CertificateExpiry {
  readonly store: 'key' | 'trust';
  readonly subject: string;
  readonly atMs: number;
}

export function expiriesOf({ own, trusted }: TlsSettings): readonly CertificateExpiry[] {
  return [...expiriesIn('key', own?.certificates ?? ''), ...expiriesIn('trust', trusted ?? '')];
}

/** One for each subject. A chain needs all its certificates, whereas a renewed authority replaces its predecessor. */
function expiriesIn(store: CertificateExpiry['store'], pem: string): readonly CertificateExpiry[] {
  const decisive = store === 'key' ? Math.min : Math.max;
  const bySubject = new Map<string, number>();
  for (const { text } of pemBlocks(pem)) {
    const certificate = new X509Certificate(text);
    // A certificate may have only alternative names.
    const subject = (certificate.subject || (certificate.subjectAltName ?? '')).split('\n').reverse().join();
    const atMs = Date.parse(certificate.validTo);
    bySubject.set(subject, decisive(atMs, bySubject.get(subject) ?? atMs));
  }
  return Array.from(bySubject, ([subject, atMs]) => ({ store, subject, atMs }));
}

/** When the listener's own certificate, which is the first of its chain, is valid. null if it has none. */
export function validityOf({ own }: TlsSettings): { readonly fromMs: number; readonly toMs: number } | null {
  const [first] = pemBlocks(own?.certificates ?? '');
  if (first === undefined) return null;
  const { validFrom, validTo } = new X509Certificate(first.text);
  return { fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
}
