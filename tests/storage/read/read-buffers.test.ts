import { ReadBuffers } from '../../../storage/read/read-buffers';
import { Queue } from '../store-fixture';

test.each([
  [[2_048], true],
  [[2_049], false],
  [[2_048, 1_024], true],
  [[2_048, 1_024, 16], false],
])('after reads of %j KiB, one at a time, the last buffer is kept: %s', (sizesKib, isKept) => {
  const buffers = new ReadBuffers(1 << 30, { nowMs: () => 0, after: new Queue().after });
  const used = sizesKib.map((sizeKib) => {
    const buffer = buffers.take(sizeKib << 10);
    buffers.give(buffer);
    return buffer;
  });
  expect(buffers.take(sizesKib.at(-1)! << 10) === used.at(-1)).toBe(isKept);
});
