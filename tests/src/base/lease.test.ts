import { FramePool } from '../../../protocol/frame-pool';
import { abandonAll } from '../../../src/base/lease';

test('abandoned memory keeps its bytes, and no longer counts as used', () => {
  const pool = new FramePool({ pooledSizeBytesMax: 1 << 20 });
  const memory = pool.take(100);
  memory.bytes.fill(1);
  abandonAll([memory]);
  expect([memory.bytes[0], pool.usedSizeBytes, pool.pooledSizeBytes]).toEqual([1, 0, 0]);
});
