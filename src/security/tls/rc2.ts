/**
 * RC2 decryption in CBC mode (RFC 2268). Java 8 and OpenSSL 1 encrypt the certificates of a PKCS12 store with it, and
 * Node no longer has the cipher.
 */

const PI_TABLE: readonly string[] = [
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2',
  '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82',
  '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626',
  '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7',
  '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec',
  'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731',
  '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9',
  '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
];

const BLOCK_SIZE_BYTES = 8;
const ROTATIONS: readonly number[] = [1, 2, 3, 5];

/** The effective key length is that of `key`, as in PKCS12. */
function expandKey(key: Buffer): readonly number[] {
  const pi = Buffer.from(PI_TABLE.join(''), 'hex');
  const bytes = Buffer.alloc(128);
  key.copy(bytes);
  for (let at = key.length; at < 128; at++)
    bytes[at] = pi[(bytes[at - 1]! + bytes[at - key.length]!) & 0xff]!;
  bytes[128 - key.length] = pi[bytes[128 - key.length]!]!;
  for (let at = 127 - key.length; at >= 0; at--) bytes[at] = pi[bytes[at + 1]! ^ bytes[at + key.length]!]!;
  return Array.from({ length: 64 }, (_, at) => bytes.readUInt16LE(2 * at));
}

/** @throws if the padding is invalid, as it usually is with a wrong key. */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  const keys = expandKey(key);
  const plain = Buffer.alloc(encrypted.length);
  for (let start = 0; start < encrypted.length; start += BLOCK_SIZE_BYTES) {
    const words = Uint16Array.from([0, 2, 4, 6], (at) => encrypted.readUInt16LE(start + at));
    const word = (at: number): number => words[at & 3]!;
    for (let round = 15; round >= 0; round--) {
      for (let at = 3; at >= 0; at--) {
        const rotated = (word(at) >>> ROTATIONS[at]!) | (word(at) << (16 - ROTATIONS[at]!));
        words[at] =
          rotated - keys[4 * round + at]! - (word(at - 1) & word(at - 2)) - (~word(at - 1) & word(at - 3));
      }
      if (round !== 11 && round !== 5) continue;
      for (let at = 3; at >= 0; at--) words[at] = word(at) - keys[word(at - 1) & 63]!;
    }
    const previous = start === 0 ? iv : encrypted.subarray(start - BLOCK_SIZE_BYTES);
    for (let at = 0; at < 4; at++)
      plain.writeUInt16LE(word(at) ^ previous.readUInt16LE(2 * at), start + 2 * at);
  }
  const padding = plain.at(-1) ?? 0;
  if (padding < 1 || padding > BLOCK_SIZE_BYTES || plain.subarray(-padding).some((byte) => byte !== padding))
    throw new Error('invalid padding');
  return plain.subarray(0, -padding);
}
