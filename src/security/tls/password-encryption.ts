/**
 * The password-based encryption schemes of key stores: PKCS5 (RFC 8018), PKCS12 (RFC 7292), JKS and JCEKS. Node has the
 * ciphers, but reads neither the older schemes nor anything except keys. Libraries for them are asynchronous.
 */
import { createDecipheriv, createHmac, hash as hashOnce, pbkdf2Sync } from 'node:crypto';
import { type Asn1, childrenOf, contentOf, integerOf, isInteger, isSequence, oidOf } from './asn1';
import { decryptRc2 } from './rc2';

/** Unlike other failures, this one is not caused by a wrong password. */
export class UnsupportedAlgorithmError extends Error {
  override readonly name = 'UnsupportedAlgorithmError';
}

/** Java's limit. */
const ITERATIONS_MAX = 5_000_000;

/** By the OID of the digest or of its HMAC. */
const digests: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.5': 'md5',
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.4': 'sha224',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
  '2.16.840.1.101.3.4.2.5': 'sha512-224',
  '2.16.840.1.101.3.4.2.6': 'sha512-256',
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
  '1.2.840.113549.2.12': 'sha512-224',
  '1.2.840.113549.2.13': 'sha512-256',
};

type Cipher = readonly [name: string, keySizeBytes: number];

const pbes2Ciphers: Readonly<Record<string, Cipher>> = {
  '1.3.14.3.2.7': ['des', 8],
  '1.2.840.113549.3.7': ['des-ede3-cbc', 24],
  '2.16.840.1.101.3.4.1.2': ['aes-128-cbc', 16],
  '2.16.840.1.101.3.4.1.22': ['aes-192-cbc', 24],
  '2.16.840.1.101.3.4.1.42': ['aes-256-cbc', 32],
};

const PBKDF2 = '1.2.840.113549.1.5.12';
const PBES2 = '1.2.840.113549.1.5.13';
const SCRYPT = '1.3.6.1.4.1.11591.4.11';
const PBMAC1 = '1.2.840.113549.1.5.14';

type Scheme = (parameters: Asn1 | undefined, password: string, encrypted: Buffer) => Buffer;

const schemes: Readonly<Record<string, Scheme>> = {
  '1.2.840.113549.1.5.3': pbes1('md5', 'des'),
  '1.2.840.113549.1.5.6': pbes1('md5', 'rc2'),
  '1.2.840.113549.1.5.10': pbes1('sha1', 'des'),
  '1.2.840.113549.1.5.11': pbes1('sha1', 'rc2'),
  [PBES2]: pbes2,
  '1.2.840.113549.1.12.1.3': pkcs12Scheme(['des-ede3-cbc', 24]),
  '1.2.840.113549.1.12.1.4': pkcs12Scheme(['des-ede-cbc', 16]),
  '1.2.840.113549.1.12.1.5': pkcs12Scheme(['rc2', 16]),
  '1.2.840.113549.1.12.1.6': pkcs12Scheme(['rc2', 5]),
  '1.3.6.1.4.1.42.2.17.1.1': jksScheme,
  '1.3.6.1.4.1.42.2.19.1': jceksScheme,
};

/** @param algorithm  An AlgorithmIdentifier. @throws */
export function decrypt(algorithm: Asn1 | undefined, password: string, encrypted: Buffer): Buffer {
  return lookUp(schemes, algorithm)(childrenOf(algorithm)[1], password, encrypted);
}

/** @param macData  The MacData of a PKCS12 store. */
export function hasValidMac(macData: Asn1, password: string, content: Buffer): boolean {
  const [digestInfo, salt, iterations] = childrenOf(macData);
  const [algorithm, expected] = childrenOf(digestInfo);
  const matches = (digest: string, key: Buffer): boolean =>
    createHmac(digest, key).update(content).digest().equals(contentOf(expected));
  const [oid, parameters] = childrenOf(algorithm);
  if (oidOf(oid) === PBMAC1) {
    const [derivation, mac] = childrenOf(parameters);
    return matches(lookUp(digests, mac), pbkdf2(derivation, password, null));
  }
  const digest = lookUp(digests, algorithm);
  const count = iterations === undefined ? 1 : iterationsOf(iterations);
  return pkcs12Passwords(password).some((bytes) =>
    matches(digest, pkcs12Derive(digest, bytes, contentOf(salt), count, Purpose.mac, 1)),
  );
}

/** JKS and JCEKS stores end with a SHA-1 checksum over password, a fixed phrase and content. */
export function hasValidJksChecksum(store: Buffer, password: string): boolean {
  const checksum = hash('sha1', utf16(password), Buffer.from('Mighty Aphrodite'), store.subarray(0, -20));
  return checksum.equals(store.subarray(-20));
}

function lookUp<Value>(table: Readonly<Record<string, Value>>, algorithm: Asn1 | undefined): Value {
  const oid = oidOf(childrenOf(algorithm)[0]);
  const found = table[oid];
  if (found !== undefined) return found;
  throw new UnsupportedAlgorithmError(
    `it is protected with the unsupported algorithm ${oid}; export it again with AES`,
  );
}

function iterationsOf(element: Asn1 | undefined): number {
  const count = integerOf(element);
  if (count >= 1 && count <= ITERATIONS_MAX) return count;
  throw new UnsupportedAlgorithmError(`it uses ${count} iterations, expected 1 to ${ITERATIONS_MAX}`);
}

/** For a key that OpenSSL decrypts, which has no limit. @throws UnsupportedAlgorithmError */
export function checkIterations(algorithm: Asn1 | undefined): void {
  // In every scheme the count is the second element of a sequence, after the salt.
  for (const child of childrenOf(algorithm).filter(isSequence)) {
    const [, second] = childrenOf(child);
    if (isInteger(second)) iterationsOf(second);
    else checkIterations(child);
  }
}

/** The work of decrypting a key, in iterations of PBKDF2. @throws on an unexpected structure. */
export function decryptionCost(algorithm: Asn1 | undefined): number {
  const [oid, parameters] = childrenOf(algorithm);
  const count = (element: Asn1 | undefined): number => Math.abs(integerOf(element));
  if (oidOf(oid) === PBES2) {
    const [derivation, ofDerivation] = childrenOf(childrenOf(parameters)[0]);
    const [, iterations, blockSize, parallelism] = childrenOf(ofDerivation);
    return count(iterations) * (oidOf(derivation) === SCRYPT ? count(blockSize) * count(parallelism) : 1);
  }
  // The older schemes may run in JavaScript. Those of Java's stores also take longer with a long password.
  return oidOf(oid).startsWith('1.2.840.113549.')
    ? 10 * count(childrenOf(parameters)[1])
    : Number.POSITIVE_INFINITY;
}

const hash = (digest: string, ...parts: readonly Buffer[]): Buffer =>
  hashOnce(digest, Buffer.concat(parts), 'buffer');

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

/** Hashes `start`, then each result, `count` times in all; `suffix` follows the input every time. */
function hashRepeatedly(digest: string, start: Buffer, count: number, suffix = Buffer.alloc(0)): Buffer {
  let result = start;
  for (let done = 0; done < count; done++)
    result = suffix.length === 0 ? hashOnce(digest, result, 'buffer') : hash(digest, result, suffix);
  return result;
}

function decipher(name: string, key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  if (name === 'rc2') return decryptRc2(key, iv, encrypted);
  // Node has no single DES. Triple DES with three equal keys is the same.
  if (name === 'des') return decipher('des-ede3-cbc', Buffer.concat([key, key, key]), iv, encrypted);
  const cipher = createDecipheriv(name, key, iv);
  return Buffer.concat([cipher.update(encrypted), cipher.final()]);
}

function pbes1(digest: string, cipher: string): Scheme {
  return (parameters, password, encrypted) => {
    const [salt, iterations] = childrenOf(parameters);
    const start = Buffer.concat([Buffer.from(password), contentOf(salt)]);
    const derived = hashRepeatedly(digest, start, iterationsOf(iterations));
    return decipher(cipher, derived.subarray(0, 8), derived.subarray(8, 16), encrypted);
  };
}

function pbes2(parameters: Asn1 | undefined, password: string, encrypted: Buffer): Buffer {
  const [derivation, encryption] = childrenOf(parameters);
  const [name, keySizeBytes] = lookUp(pbes2Ciphers, encryption);
  const iv = contentOf(childrenOf(encryption)[1]);
  return decipher(name, pbkdf2(derivation, password, keySizeBytes), iv, encrypted);
}

/** @param sizeBytes  null: the size that the parameters state. */
function pbkdf2(algorithm: Asn1 | undefined, password: string, sizeBytes: number | null): Buffer {
  const derive = lookUp({ [PBKDF2]: pbkdf2Sync }, algorithm);
  const [salt, iterations, ...optional] = childrenOf(childrenOf(algorithm)[1]);
  const prf = optional.find(isSequence);
  const digest = prf === undefined ? 'sha1' : lookUp(digests, prf);
  const size = sizeBytes ?? Math.min(integerOf(optional[0]), 128);
  return derive(password, contentOf(salt), iterationsOf(iterations), size, digest);
}

const Purpose = { key: 1, iv: 2, mac: 3 } as const;

/** Writers disagree on whether the empty password has a terminator. */
function pkcs12Passwords(password: string): readonly Buffer[] {
  return password === '' ? [utf16('\0'), Buffer.alloc(0)] : [utf16(`${password}\0`)];
}

/** RFC 7292, appendix B.2. Returns at least `sizeBytes` bytes, in whole digests. */
function pkcs12Derive(
  digest: string,
  password: Buffer,
  salt: Buffer,
  iterations: number,
  purpose: number,
  sizeBytes: number,
): Buffer {
  const blockSize = /^sha(384|512)/.test(digest) ? 128 : 64;
  const toBlocks = (bytes: Buffer): Buffer =>
    bytes.length === 0 ? bytes : Buffer.alloc(Math.ceil(bytes.length / blockSize) * blockSize, bytes);
  const input = Buffer.concat([Buffer.alloc(blockSize, purpose), toBlocks(salt), toBlocks(password)]);
  let derived = Buffer.alloc(0);
  while (derived.length < sizeBytes) {
    const next = hashRepeatedly(digest, input, iterations);
    derived = Buffer.concat([derived, next]);
    const addend = toBlocks(next);
    for (let start = blockSize; start < input.length; start += blockSize) {
      for (let at = blockSize - 1, carry = 1; at >= 0; at--, carry >>= 8) {
        carry += input[start + at]! + addend[at]!;
        input[start + at] = carry & 0xff;
      }
    }
  }
  return derived;
}

function pkcs12Scheme([name, keySizeBytes]: Cipher): Scheme {
  return (parameters, password, encrypted) => {
    const [salt, iterations] = childrenOf(parameters);
    const attempt = (bytes: Buffer): Buffer => {
      const derive = (purpose: number, size: number): Buffer =>
        pkcs12Derive('sha1', bytes, contentOf(salt), iterationsOf(iterations), purpose, size).subarray(
          0,
          size,
        );
      return decipher(name, derive(Purpose.key, keySizeBytes), derive(Purpose.iv, 8), encrypted);
    };
    const [first, second] = pkcs12Passwords(password);
    try {
      return attempt(first!);
    } catch (error) {
      if (second === undefined) throw error;
      return attempt(second);
    }
  };
}

/** A key in a JKS store consists of a salt, the encrypted key and a checksum. */
function jksScheme(_parameters: Asn1 | undefined, password: string, encrypted: Buffer): Buffer {
  const plain = Buffer.from(encrypted.subarray(20, -20));
  let mask = encrypted.subarray(0, 20);
  for (let at = 0; at < plain.length; at++) {
    if (at % 20 === 0) mask = hash('sha1', utf16(password), mask);
    plain[at] = plain[at]! ^ mask[at % 20]!;
  }
  if (!hash('sha1', utf16(password), plain).equals(encrypted.subarray(-20)))
    throw new Error('wrong checksum');
  return plain;
}

/** Java's PBEWithMD5AndTripleDES: each half of the salt gives half of key and IV. */
function jceksScheme(parameters: Asn1 | undefined, password: string, encrypted: Buffer): Buffer {
  const [salt, iterations] = childrenOf(parameters);
  const derived = Buffer.concat(
    [0, 4].map((at) =>
      hashRepeatedly(
        'md5',
        contentOf(salt).subarray(at, at + 4),
        iterationsOf(iterations),
        Buffer.from(password),
      ),
    ),
  );
  return decipher('des-ede3-cbc', derived.subarray(0, 24), derived.subarray(24), encrypted);
}
