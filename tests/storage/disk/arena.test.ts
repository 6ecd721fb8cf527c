import { Arena } from '../../../storage/disk/arena';
import { memoryDisk } from '../store-fixture';

test('an arena is overused when it exceeds its size by more than one slab', () => {
  const arena = new Arena(memoryDisk().disk, { slabSizeBytes: 4_096, freeSizeBytesMax: 8_192 });
  const states = Array.from({ length: 4 }, () => {
    arena.take(4_096).fill(4_096);
    return arena.isOverused;
  });
  expect(states).toEqual([false, false, false, true]);
});
