import { FramePool } from '../../../protocol/frame-pool';
import { releasedBuffers } from '../../../src/base/released';

function contentAfterRelease({ isReusable }: { isReusable: boolean }): string {
  const { memory } = new FramePool({ pooledSizeBytesMax: 1 << 20 }).gather(Buffer.of(1, 2));
  if (!isReusable) memory.preventReuse();
  memory.release();
  return memory.bytes.toString('hex', 0, 2);
}

test('in tests, a buffer is overwritten when it returns to its pool', () => {
  expect(contentAfterRelease({ isReusable: true })).toBe('dbdb');
  expect(contentAfterRelease({ isReusable: false })).toBe('0102');
});

test('otherwise it is left as it is', () => {
  releasedBuffers.areOverwritten = false;
  const content = contentAfterRelease({ isReusable: true });
  releasedBuffers.areOverwritten = true;
  expect(content).toBe('0102');
});
