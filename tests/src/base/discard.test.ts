import { discard } from '../../../src/base/discard';

test('a discarded buffer is empty at once', () => {
  const bytes = Buffer.allocUnsafeSlow(100_000);
  discard(bytes);
  expect(bytes.length).toBe(0);
});

test('memory that has a transfer method is freed with it', () => {
  const sizes: number[] = [];
  const memory = Object.assign(new ArrayBuffer(8), {
    transfer: (sizeBytes: number) => sizes.push(sizeBytes),
  });
  discard(Buffer.from(memory as ArrayBuffer));
  expect(sizes).toEqual([0]);
});
