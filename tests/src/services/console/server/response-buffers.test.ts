import { ResponseBuffers } from '../../../../../src/services/console/server/response-buffers';

test('only recycled memory is used again, once, and if it is large enough', () => {
  const buffers = new ResponseBuffers();
  const first = buffers.allocate(200_000);
  expect(buffers.allocate(100_000).buffer === first.buffer).toBe(false);
  buffers.recycle(first.subarray(10, 20));
  expect(buffers.allocate(100).buffer === first.buffer).toBe(false);
  const second = buffers.allocate(100_000);
  expect([second.buffer === first.buffer, second.length]).toEqual([true, 100_000]);
  expect(buffers.allocate(100_000).buffer === first.buffer).toBe(false);
  buffers.recycle(second);
  expect(buffers.allocate(300_000)).toHaveLength(300_000);
});

test('memory from elsewhere is never used', () => {
  const buffers = new ResponseBuffers();
  const foreign = Buffer.alloc(200_000);
  buffers.recycle(foreign);
  expect(buffers.allocate(100_000).buffer === foreign.buffer).toBe(false);
});
