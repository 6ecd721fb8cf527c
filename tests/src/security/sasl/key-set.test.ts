import { parseKeySet } from '../../../../src/security/sasl/key-set';

const filled = (sizeBytes: number): string => Buffer.alloc(sizeBytes, 0xc5).toString('base64url');

test('RSA keys with an oversized modulus or exponent are skipped', () => {
  const members = [
    { kty: 'RSA', kid: 'largest', n: filled(2048), e: 'AQAB' },
    { kty: 'RSA', kid: 'modulus', n: filled(4096), e: 'AQAB' },
    { kty: 'RSA', kid: 'exponent', n: filled(256), e: filled(4096) },
  ];
  const { keys, skipped } = parseKeySet(JSON.stringify({ keys: members }));
  expect(keys.map(({ id }) => id)).toEqual(['largest']);
  expect(skipped).toEqual(Array(2).fill(expect.stringContaining('more than 16384 bits')));
});
