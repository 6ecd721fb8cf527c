import { hashInto, OffsetMap, SLOT_SIZE_BYTES } from '../../../storage/compact/offset-map';

test('the hash is MurmurHash3_x86_128', () => {
  const hashOf = (text: string): string => {
    const hash = new Int32Array(4);
    const bytes = Buffer.from(`xx${text}x`);
    hashInto(hash, bytes, 2, bytes.length - 3);
    return [...hash].map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
  };
  expect(hashOf('')).toBe('00000000000000000000000000000000');
  expect(hashOf('The quick brown fox jumps over the lazy dog')).toBe('2f1583c3ecee2c675d7bf66ce5e91d2c');
});

test('it gives the same offsets as a Map, up to its size, and never takes more memory', () => {
  const map = new OffsetMap(1000 * SLOT_SIZE_BYTES, 0.9);
  const expected = new Map<string, number>();
  let offset = 0;
  while (!map.isFull) {
    const key = `key-${(offset * 7919) % 1500}${'x'.repeat(offset % 23)}`;
    const bytes = Buffer.from(key);
    map.put(bytes, 0, bytes.length, offset);
    expected.set(key, offset++);
  }
  // The largest prime below 1000 is 997.
  expect([map.count, expected.size]).toEqual([897, 897]);
  for (const [key, value] of expected) expect(map.get(Buffer.from(`-${key}`), 1, key.length)).toBe(value);
  expect(map.get(Buffer.from('nobody'), 0, 6)).toBe(-1);
  expect(map.get(Buffer.alloc(0), 0, 0)).toBe(-1);
});

test('its memory follows the number of keys, not of records', () => {
  const map = new OffsetMap(128 << 20, 0.9);
  const key = Buffer.alloc(4);
  for (let offset = 0; offset < 50_000; offset++) {
    key.writeInt32BE(offset % 5000);
    map.put(key, 0, 4, offset);
  }
  expect([map.count, map.get(key, 0, 4)]).toEqual([5000, 49_999]);
  expect(map.sizeBytes).toBeLessThan(6 * 5000 * SLOT_SIZE_BYTES);
});

test.each([0.9, 1])('several tables fill evenly to a load of %d and keep every key', (load) => {
  const slots = 70_000;
  const map = new OffsetMap(slots * SLOT_SIZE_BYTES, load);
  const key = Buffer.alloc(4);
  const keyOf = (number: number): Buffer => key.subarray(0, key.writeInt32BE(number));
  while (!map.isFull) map.put(keyOf(map.count), 0, 4, map.count);
  expect(map.count).toBeGreaterThan(0.97 * load * slots);
  expect(map.sizeBytes).toBeLessThanOrEqual(slots * SLOT_SIZE_BYTES);
  let found = 0;
  while (map.get(keyOf(found), 0, 4) === found) found++;
  expect(found).toBe(map.count);
});
