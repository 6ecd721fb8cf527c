import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pemText } from '../../../../src/security/tls/pem';
import { checkPemCost, readOwnKey, readTrusted } from '../../../../src/security/tls/stores';

/** Made by keytool of Java 17 and by OpenSSL 3; the password is `secret`, that of the locked key `keypass`. */
const read = (name: string): Buffer => readFileSync(join(__dirname, 'testdata', name));

const owners = (certificates: string): readonly string[] =>
  (certificates.match(/-----BEGIN[\s\S]+?END CERTIFICATE-----/g) ?? []).map((text) =>
    new X509Certificate(text).subject.replaceAll('\n', ', '),
  );

const authority = 'CN=Test authority, O=Pyralog';
const broker = ['C=DE, O=Pyralog, OU=Brokers, CN=localhost', authority];

test.each([
  ['rsa.jks', broker],
  ['rsa-keytool.p12', broker],
  ['rsa-legacy.p12', broker],
  ['ec.jks', ['O=Pyralog, CN=ec', authority]],
  ['ec-openssl.p12', ['O=Pyralog, CN=ec', authority]],
])('reads key and certificates of %s', (name, chain) => {
  const { key, certificates } = readOwnKey(read(name), { store: 'secret', key: null });
  expect(key).toMatch(/^-----BEGIN PRIVATE KEY-----/);
  expect(owners(certificates)).toEqual(chain);
  expect(() => readOwnKey(read(name), { store: 'wrong', key: null })).toThrow('with this password');
});

test.each([
  ['pss.p12', 'secret', 'rsa-pss'],
  ['umlaut.p12', 'geheim-ü', 'ec'],
  ['umlaut-legacy.p12', 'geheim-ü', 'ec'],
  ['no-password.p12', null, 'ec'],
  ['unencrypted.p12', 'secret', 'ec'],
  ['with-secret-key.p12', 'secret', 'ec'],
  ['ed25519.jks', 'secret', 'ed25519'],
  ['ec.jceks', 'secret', 'ec'],
  ['md5-des.pem', 'secret', 'ec'],
])('reads %s without changing its self-signed certificate', (name, password, keyType) => {
  const certificate = new X509Certificate(
    readOwnKey(read(name), { store: password, key: null }).certificates,
  );
  expect(certificate.publicKey.asymmetricKeyType).toBe(keyType);
  expect(certificate.verify(certificate.publicKey)).toBe(true);
  expect(() => readOwnKey(read(name), { store: 'wrong', key: null })).toThrow('with this password');
});

test('reads PEM with a locked key, also when it stands on one line', () => {
  const pem = read('rsa-locked.pem');
  const passwords = { store: null, key: 'keypass' };
  const whole = readOwnKey(pem, passwords);
  expect(owners(whole.certificates)).toEqual(broker);
  expect(readOwnKey(Buffer.from(pem.toString().replaceAll('\n', ' ')), passwords)).toEqual(whole);
  expect(() => readOwnKey(pem, { store: null, key: null })).toThrow('its private key needs a password');
  expect(() => readOwnKey(pem, { store: null, key: 'x' })).toThrow('with this password');
});

// A keystore that serves as truststore must not let in all clients that its authority has signed.
test('trusts what Java trusts', () => {
  expect(owners(readTrusted(read('trust.jks'), 'secret'))).toEqual([authority]);
  expect(owners(readTrusted(read('trust.jks'), null))).toEqual([authority]);
  expect(owners(readTrusted(read('trust.p12'), 'secret'))).toEqual([authority]);
  expect(owners(readTrusted(read('rsa.jks'), 'secret'))).toEqual([broker[0]]);
  expect(owners(readTrusted(read('rsa-keytool.p12'), 'secret'))).toEqual([broker[0]]);
});

test('names what is wrong with a file', () => {
  const passwords = { store: 'secret', key: null };
  expect(() => readOwnKey(Buffer.alloc(0), passwords)).toThrow('it is empty');
  expect(() => readOwnKey(Buffer.from('hello'), passwords)).toThrow('it is not in PKCS12, JKS or PEM format');
  expect(() => readOwnKey(read('trust.p12'), passwords)).toThrow('it has no private key');
  expect(() => readOwnKey(read('pss.p12').subarray(0, 500), passwords)).toThrow('not a complete PKCS12');
  expect(() => readOwnKey(read('camellia.p12'), passwords)).toThrow('unsupported algorithm 1.2.392.');
  expect(() => readTrusted(read('trust.jks').subarray(0, 20), null)).toThrow('it is damaged');
});

test('an encrypted PEM key with a huge iteration count is rejected before it is decrypted', () => {
  const { privateKey } = generateKeyPairSync('ed25519');
  const der = privateKey.export({
    type: 'pkcs8',
    format: 'der',
    cipher: 'aes-128-cbc',
    passphrase: 'secret',
  });
  // The salt gives two of its bytes to the count of 2,048, so that all enclosing lengths stay the same.
  const countAt = der.indexOf(Buffer.from('02020800', 'hex'));
  const saltBytes = der[countAt - 9] === 8 && der[countAt - 10] === 4 ? 8 : 16;
  der[countAt - saltBytes - 1] = saltBytes - 2;
  der.write('02047fffffff', countAt - 2, 'hex');
  const label = 'ENCRYPTED PRIVATE KEY-----';
  const pem = `-----BEGIN ${label}\n${der.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}\n`;
  expect(() => readOwnKey(Buffer.from(pem), { store: 'secret', key: null })).toThrow('2147483647 iterations');
});

describe('the cost of a key from a client', () => {
  const tagged = (tag: string, ...parts: readonly string[]): string =>
    tag + (parts.join('').length / 2).toString(16).padStart(2, '0') + parts.join('');
  const sequence = (...parts: readonly string[]): string => tagged('30', ...parts);
  const parameters = (...counts: readonly string[]): string =>
    sequence(tagged('04', '00'), ...counts.map((count) => tagged('02', count)));
  const scrypt = (parallelism: string): string =>
    sequence(
      tagged('06', '2a864886f70d01050d'),
      sequence(sequence(tagged('06', '2b06010401da47040b'), parameters('4000', '08', parallelism))),
    );
  const pkcs12 = (count: string): string => sequence(tagged('06', '2a864886f70d010c0103'), parameters(count));
  const check = (...algorithms: readonly string[]) => {
    const blocks = algorithms.map((algorithm) =>
      pemText('ENCRYPTED PRIVATE KEY', Buffer.from(sequence(algorithm), 'hex').toString('base64')),
    );
    return () => checkPemCost(Buffer.from(blocks.join('')));
  };

  test("allows OpenSSL's defaults", () => {
    expect(check(scrypt('01'))).not.toThrow();
    expect(check(pkcs12('0800'))).not.toThrow();
  });

  test('counts all parameters of scrypt, slow schemes and all keys of the store', () => {
    expect(check(scrypt('7f'))).toThrow('16646144 iterations');
    expect(check(pkcs12('7fff'))).toThrow('327670 iterations');
    expect(check(scrypt('01'), scrypt('01'))).toThrow('262144 iterations');
  });
});

test('reads PEM that was saved as UTF-16 with CRLF', () => {
  const own = readOwnKey(read('rsa.jks'), { store: 'secret', key: null });
  const file = Buffer.from(`\ufeff${own.key}${own.certificates}`.replaceAll('\n', '\r\n'), 'utf16le');
  expect(readOwnKey(file, { store: null, key: null })).toEqual(own);
});
