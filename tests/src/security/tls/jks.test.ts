import { readJks } from '../../../../src/security/tls/jks';

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

/** A key with a chain of two certificates, and a trusted certificate. */
function storeOf(version: number, secondTag = 2): Buffer {
  const aliasAndDate = '0001 61 0000000000000000';
  const certificate = (byte: string): string => `${version === 2 ? '0005 582e353039' : ''} 00000001 ${byte}`;
  const key = `00000001 ${aliasAndDate} 00000002 eeee 00000002 ${certificate('c1')} ${certificate('c2')}`;
  return hex(
    `feedfeed 0000000${version} 00000002 ${key} 0000000${secondTag} ${aliasAndDate} ${certificate('c3')}`,
  );
}

test.each([1, 2])('a store of version %i is read, and rejected if it is truncated anywhere', (version) => {
  const store = storeOf(version);
  expect(readJks(store)).toEqual([
    { encryptedKey: hex('eeee'), certificates: [hex('c1'), hex('c2')] },
    { encryptedKey: null, certificates: [hex('c3')] },
  ]);
  for (let length = 0; length < store.length; length++)
    expect(() => readJks(store.subarray(0, length))).toThrow('ends inside an entry');
});

test('an unknown version, a secret key and an impossible count are rejected', () => {
  expect(() => readJks(storeOf(3))).toThrow('unknown version 3');
  expect(() => readJks(storeOf(2, 3))).toThrow('unsupported entry type 3');
  expect(() => readJks(hex('feedfeed 00000002 ffffffff'))).toThrow('ends inside an entry');
});
