/**
 * Reads keys and certificates from PEM, PKCS12, JKS and JCEKS. The format is detected from the content: any of them may be called
 * `keystore.jks`, and `ssl.keystore.type` is often left at its default.
 */

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { decodeText } from '../../text/encoding';
import { childrenOf, contentOf, parseAsn1 } from './asn1';
import { readJks } from './jks';
import {
  checkIterations,
  decrypt,
  decryptionCost,
  hasValidJksChecksum,
  UnsupportedAlgorithmError,
} from './password-encryption';
import { pemBlocks } from './pem';
import { readPkcs12 } from './pkcs12';

export interface OwnKey {
  readonly key: string;
  /** The key's certificate, followed by as much of its CA chain as is known. */
  readonly certificates: string;
}

interface Contents {
  readonly keys: readonly KeyObject[];
  readonly certificates: readonly X509Certificate[];
  /** The certificates that Java trusts in a truststore, which excludes the CA chain of a key in it. */
  readonly trusted: readonly X509Certificate[];
}

export interface Passwords {
  readonly store: string | null;
  /** If null, the store password is used. */
  readonly key: string | null;
}

export interface EncodedStore {
  readonly store: Buffer;
  readonly passwords: Passwords;
  readonly withKeys: boolean;
}

/** Plain data, so that another thread can return it. A `problem` is the reason why that part is missing. */
export interface DecodedStore {
  readonly own: OwnKey | { readonly problem: string };
  readonly trusted: string | { readonly problem: string };
}

export const unreadableStore = (problem: string): DecodedStore => ({
  own: { problem },
  trusted: { problem },
});

/** Whether `decodeStore` may have to derive keys from a password, which can take seconds. */
export const mayBeEncrypted = (store: Buffer): boolean =>
  isJks(store) || store[0] === SEQUENCE || decodeText(store, 'latin1').includes('ENCRYPTED');

export function decodeStore({ passwords, store, withKeys }: EncodedStore): DecodedStore {
  try {
    const contents = contentsOf(store, passwords, withKeys);
    const trusted = contents.trusted.map((certificate) => certificate.toString()).join('');
    return { own: ownKeyOf(contents), trusted: trusted || { problem: 'it has no certificate' } };
  } catch (error) {
    return unreadableStore((error as Error).message);
  }
}

/** The first key of a store with its certificates. @throws with a reason. */
export function readOwnKey(store: Buffer, passwords: Passwords, decode = decodeStore): OwnKey {
  const key = passwords.key === passwords.store ? null : passwords.key;
  const { own } = decode({ store, passwords: { store: passwords.store, key }, withKeys: true });
  if ('problem' in own) throw new Error(own.problem);
  return own;
}

function ownKeyOf({ certificates, keys: [key] }: Contents): DecodedStore['own'] {
  if (key === undefined) return { problem: 'it has no private key' };
  const own = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (own === undefined) return { problem: 'it has no certificate of its private key' };
  const chain = [own];
  for (let last = own; !last.checkIssued(last);) {
    const issuer = certificates.find((other) => !chain.includes(other) && last.checkIssued(other));
    if (issuer === undefined) break;
    chain.push(issuer);
    last = issuer;
  }
  return {
    key: key.export({ type: 'pkcs8', format: 'pem' }) as string,
    certificates: chain.map((certificate) => certificate.toString()).join(''),
  };
}

/** The certificates that a truststore names. @throws with a reason. */
export function readTrusted(store: Buffer, password: string | null, decode = decodeStore): string {
  // In PKCS12, the keys tell which certificates are trusted.
  const withKeys = store[0] === SEQUENCE;
  const { trusted } = decode({ store, passwords: { store: password, key: null }, withKeys });
  if (typeof trusted !== 'string') throw new Error(trusted.problem);
  return trusted;
}

/** What OpenSSL's default for scrypt costs, and 64 times its default for PBKDF2: about 50 ms. */
const CLIENT_COST_MAX = 131_072;

const TRADITIONAL_KEY = /^-----BEGIN (?:RSA|EC|DSA) PRIVATE KEY-----\s*Proc-Type: 4,ENCRYPTED/;

/**
 * For a store that a client has sent or named: decrypting it holds up all other stores. A client cannot write the other formats,
 * which must begin at the first byte of a file. @throws with a reason.
 */
export function checkPemCost(store: Buffer): void {
  let cost = 0;
  for (const { label, text } of pemBlocks(store.toString('latin1'))) {
    if (!label.endsWith('PRIVATE KEY') || !text.includes('ENCRYPTED') || TRADITIONAL_KEY.test(text)) continue;
    // OpenSSL would skip headers, and read other bytes than those that are checked here.
    if (text.includes(':')) throw new Error('its private key cannot be read');
    cost += orFail('its private key cannot be read', () =>
      decryptionCost(childrenOf(parseAsn1(derOf(text)))[0]),
    );
    if (!(cost <= CLIENT_COST_MAX))
      throw new Error(
        `decrypting it takes as long as ${cost} iterations of PBKDF2, and the limit for altered settings is ${CLIENT_COST_MAX}: encrypt it again with openssl pkcs8 -topk8 -iter 100000`,
      );
  }
}

const derOf = (pem: string): Buffer => Buffer.from(pem.replace(/-----.*-----/g, ''), 'base64');

const JKS_MAGIC = 0xfeedfeed;
const JCEKS_MAGIC = 0xcececece;
/** The tag with which every PKCS12 store begins. */
const SEQUENCE = 0x30;

const WRONG_PASSWORD = 'it cannot be read with this password';
const WRONG_KEY_PASSWORD = 'its private key cannot be read with this password';

const isJks = (store: Buffer): boolean =>
  store.length >= 4 && [JKS_MAGIC, JCEKS_MAGIC].includes(store.readUInt32BE(0));

function contentsOf(store: Buffer, passwords: Passwords, withKeys: boolean): Contents {
  if (store.length === 0) throw new Error('it is empty');
  if (isJks(store)) return fromJks(store, passwords, withKeys);
  if (store[0] === SEQUENCE) return fromPkcs12(store, passwords);
  const blocks = pemBlocks(decodeText(store, 'latin1'));
  if (blocks.length === 0) throw new Error('it is not in PKCS12, JKS or PEM format');
  const texts = (which: (label: string) => boolean): readonly string[] =>
    blocks.filter(({ label }) => which(label)).map(({ text }) => text);
  const keys = withKeys ? texts((label) => label.endsWith('PRIVATE KEY')) : [];
  const certificates = texts((label) => label.endsWith('CERTIFICATE')).map(certificateOf);
  return { keys: keys.map((text) => pemKey(text, passwords)), certificates, trusted: certificates };
}

/** Replaces parser and cipher errors, which mean nothing to a user and may quote the file. */
function orFail<T>(reason: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof UnsupportedAlgorithmError ? error : new Error(reason);
  }
}

function certificateOf(encoded: string | Buffer): X509Certificate {
  return orFail('a certificate in it cannot be read', () => new X509Certificate(encoded));
}

function pemKey(text: string, passwords: Passwords): KeyObject {
  if (!text.includes('ENCRYPTED'))
    return orFail('its private key cannot be read', () => createPrivateKey(text));
  const passphrase = passwords.key ?? passwords.store;
  if (passphrase === null) throw new Error('its private key needs a password');
  const der = derOf(text);
  // OpenSSL's traditional format has no iteration count.
  if (text.startsWith('-----BEGIN ENCRYPTED'))
    orFail('its private key cannot be read', () => checkIterations(childrenOf(parseAsn1(der))[0]));
  try {
    return createPrivateKey({ key: text, passphrase });
  } catch {
    // Node lacks the ciphers of older OpenSSL versions.
    return decryptKey(der, passphrase);
  }
}

const plainKey = (key: Buffer): KeyObject => createPrivateKey({ key, format: 'der', type: 'pkcs8' });

/** @param der  An EncryptedPrivateKeyInfo. */
function decryptKey(der: Buffer, password: string): KeyObject {
  return orFail(WRONG_KEY_PASSWORD, () => {
    const [algorithm, encrypted] = childrenOf(parseAsn1(der));
    return plainKey(decrypt(algorithm, password, contentOf(encrypted)));
  });
}

function fromJks(store: Buffer, passwords: Passwords, withKeys: boolean): Contents {
  // As in Java, certificates can be read without a password; the checksum is not verified then.
  if (passwords.store && !hasValidJksChecksum(store, passwords.store)) throw new Error(WRONG_PASSWORD);
  const entries = orFail(
    'it is damaged, or is a JCEKS store with a secret key: convert it to PKCS12 with keytool -importkeystore',
    () => readJks(store),
  );
  const ofKeys = entries.filter(({ encryptedKey }) => encryptedKey !== null);
  const password = passwords.key ?? passwords.store ?? '';
  return {
    keys: (withKeys ? ofKeys : []).map(({ encryptedKey }) => decryptKey(encryptedKey!, password)),
    certificates: ofKeys.flatMap(({ certificates }) => certificates.map(certificateOf)),
    trusted: entries.flatMap(({ certificates }) => certificates.slice(0, 1).map(certificateOf)),
  };
}

function fromPkcs12(store: Buffer, passwords: Passwords): Contents {
  const parsed = orFail('it is not a complete PKCS12 store', () => parseAsn1(store));
  const contents = orFail(WRONG_PASSWORD, () => readPkcs12(parsed, passwords.store));
  const keys = contents.keys.map(({ der, isEncrypted }) => {
    if (!isEncrypted) return orFail('its private key cannot be read', () => plainKey(der));
    try {
      return decryptKey(der, passwords.store ?? '');
    } catch (error) {
      // keytool ignores a separate key password for PKCS12, but Java's API does not.
      if (passwords.key === null) throw error;
      return decryptKey(der, passwords.key);
    }
  });
  const found = contents.certificates.map(({ der, isMarkedTrusted }) => {
    const certificate = certificateOf(der);
    const isTrusted =
      isMarkedTrusted || keys.length === 0 || keys.some((key) => certificate.checkPrivateKey(key));
    return { certificate, isTrusted };
  });
  return {
    keys,
    certificates: found.map(({ certificate }) => certificate),
    trusted: found.filter(({ isTrusted }) => isTrusted).map(({ certificate }) => certificate),
  };
}

/** Whether the first certificate of this chain looks self-signed, although another key has signed it. */
export function hasSubjectOfAuthority(pem: string): boolean {
  const certificate = new X509Certificate(pem);
  return certificate.subject === certificate.issuer && !certificate.verify(certificate.publicKey);
}
