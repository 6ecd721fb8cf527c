import { discard } from '../../../src/base/discard';

test('a discarded buffer is empty at once where Node can free it, and unchanged elsewhere', () => {
  const bytes = Buffer.allocUnsafeSlow(100_000);
  discard(bytes);
  expect(bytes.length).toBe('transfer' in bytes.buffer ? 0 : 100_000);
});
