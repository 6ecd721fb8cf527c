import { crc32, crc32c } from '../../../protocol/batch/crc32c';

/** Computes the checksum bit by bit, as its definition says. */
function slowly(bytes: Uint8Array, seed: number): number {
  let crc = ~seed;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

const bytes = Buffer.from(Array.from({ length: 3000 }, (_, at) => (at * 7 + (at >> 3)) & 0xff));

test('the checksum yields the standard check value of CRC-32C', () => {
  expect(crc32c(Buffer.from('123456789')).toString(16)).toBe('e3069283');
  expect(crc32c(Buffer.alloc(0))).toBe(0);
});

test('the checksum of gzip yields the standard check value of CRC-32', () => {
  expect(crc32(Buffer.from('123456789')).toString(16)).toBe('cbf43926');
  expect(crc32(Buffer.alloc(0))).toBe(0);
});

test.each([
  [
    'cannot be loaded',
    () => {
      throw new Error('no binary for this platform');
    },
  ],
  ['computes wrong sums', () => ({ crc32: () => 1, crc32c: () => 1 })],
])('both checksums stay the same if the native package %s', (_, load) => {
  const expected = [crc32(bytes.subarray(13)), crc32c(bytes, 13)];
  jest.resetModules();
  jest.doMock('@node-rs/crc32', load);
  try {
    const fallback =
      require('../../../protocol/batch/crc32c') as typeof import('../../../protocol/batch/crc32c');
    expect([fallback.crc32(bytes.subarray(13)), fallback.crc32c(bytes, 13)]).toEqual(expected);
  } finally {
    jest.dontMock('@node-rs/crc32');
  }
});

// From 256 bytes on, the native code is used.
test.each([0, 1, 7, 8, 9, 15, 16, 17, 64, 255, 256, 257, 2000])('a range of %i bytes', (size) => {
  expect(crc32c(bytes, 13, 13 + size)).toBe(slowly(bytes.subarray(13, 13 + size), 0));
});

test('a checksum is continued across any cut, small and large', () => {
  const expected = slowly(bytes, 0);
  for (const cut of [0, 1, 100, 256, 2900, 3000]) {
    expect(crc32c(bytes, cut, bytes.length, crc32c(bytes, 0, cut))).toBe(expected);
  }
});
