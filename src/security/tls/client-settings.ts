/** Reads the `ssl.*` keys that brokers and clients share, and a client's TLS settings. */
import { listElements } from '../../config/keys';
import type { OwnersFiles, TlsSettings, TlsVersion } from '../../host/host';
import { RefusedSettingError } from '../refused-setting';
import { type decodeStore, type OwnKey, readOwnKey, readTrusted } from './stores';

export type Value = (key: string) => string | null;

export interface StoreSource extends Pick<OwnersFiles, 'read'> {
  /** Replaces `decodeStore`. */
  readonly decode?: typeof decodeStore;
}

/** Defaults of Java's clients. */
const clientDefaults: ReadonlyMap<string, string> = new Map([
  ['ssl.enabled.protocols', 'TLSv1.2,TLSv1.3'],
  ['ssl.endpoint.identification.algorithm', 'https'],
]);

/** A client's TLS settings. Without a truststore it trusts Node's default CAs. @throws RefusedSettingError */
export function readClientTls(
  settings: ReadonlyMap<string, string>,
  files: Pick<OwnersFiles, 'read'>,
): TlsSettings {
  const value: Value = (key) => setTo(settings.get(key) ?? clientDefaults.get(key) ?? null);
  return {
    own: readKey(value, files),
    trusted: readAuthorities(value, files),
    versions: versionsOf(value('ssl.enabled.protocols') ?? ''),
    ciphers: suitesOf(value('ssl.cipher.suites') ?? ''),
    clientCertificates: 'none',
    checksHostName: value('ssl.endpoint.identification.algorithm') !== null,
  };
}

/** In a properties file an empty value means none. */
export const setTo = (text: string | null): string | null =>
  text === null || text.trim() === '' ? null : text.trim();

export function readKey(value: Value, files: StoreSource): OwnKey | null {
  const [key, chain] = [value('ssl.keystore.key'), value('ssl.keystore.certificate.chain')];
  const path = value('ssl.keystore.location');
  const passwords = { store: value('ssl.keystore.password'), key: value('ssl.key.password') };
  if (key === null && chain === null) {
    return path === null
      ? null
      : inFile('ssl.keystore.location', path, files, (store) => readOwnKey(store, passwords, files.decode));
  }
  if (key === null || chain === null) {
    const [set, missing] = key === null ? ['certificate.chain', 'key'] : ['key', 'certificate.chain'];
    throw new RefusedSettingError(`ssl.keystore.${set} needs ssl.keystore.${missing}`);
  }
  if (path !== null)
    throw new RefusedSettingError('ssl.keystore.key and ssl.keystore.location: set one of them');
  return explained('ssl.keystore.key', () =>
    readOwnKey(Buffer.from(`${key}\n${chain}`), passwords, files.decode),
  );
}

export function readAuthorities(value: Value, files: StoreSource): string | null {
  const certificates = value('ssl.truststore.certificates');
  const path = value('ssl.truststore.location');
  if (certificates !== null && path !== null)
    throw new RefusedSettingError('ssl.truststore.certificates and ssl.truststore.location: set one of them');
  if (certificates !== null)
    return explained('ssl.truststore.certificates', () => readTrusted(Buffer.from(certificates), null));
  if (path === null) return null;
  const password = value('ssl.truststore.password');
  return inFile('ssl.truststore.location', path, files, (store) =>
    readTrusted(store, password, files.decode),
  );
}

/** @param read  Its errors must not quote settings. */
export function inFile<T>(
  key: string,
  path: string,
  files: Pick<OwnersFiles, 'read'>,
  read: (store: Buffer) => T,
): T {
  let store: Buffer;
  try {
    store = files.read(path);
  } catch (error) {
    const { code = 'not a regular file, or too large', message } = error as NodeJS.ErrnoException;
    throw new RefusedSettingError(`${key}=${path}: ${message}`, `${key}: cannot read the file (${code})`);
  }
  return explained(`${key}=${path}`, () => read(store), key);
}

/**
 * Prefixes the message of an error with the setting that caused it.
 *
 * @param key  The prefix of `withoutValues`. Left out: the errors of `read` may quote settings.
 * @throws RefusedSettingError
 */
export function explained<T>(what: string, read: () => T, key?: string): T {
  try {
    return read();
  } catch (error) {
    const { message } = error as Error;
    throw new RefusedSettingError(`${what}: ${message}`, key === undefined ? null : `${key}: ${message}`);
  }
}

const versions: readonly TlsVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];

export function versionsOf(text: string): TlsSettings['versions'] {
  const named = listElements(text);
  const indexes = named.map((name) => versions.indexOf(name as TlsVersion)).sort();
  if (named.length === 0 || indexes.includes(-1)) {
    throw new RefusedSettingError(`ssl.enabled.protocols=${text}: expected some of ${versions.join(', ')}`);
  }
  return [versions[indexes[0]!]!, versions[indexes.at(-1)!]!];
}

export function suitesOf(text: string): readonly string[] | null {
  const suites = listElements(text);
  return suites.length === 0 ? null : suites;
}
