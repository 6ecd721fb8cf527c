import { discard } from '../../../src/base/discard';

test('a discarded buffer is empty at once', () => {
  const bytes = Buffer.allocUnsafeSlow(100_000);
  discard(bytes);
  expect(bytes.length).toBe(0);
});
