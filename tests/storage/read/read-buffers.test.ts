import { ReadBuffers } from '../../../storage/read/read-buffers';
import { SeededRandom } from '../../sim/random';
import { Queue } from '../store-fixture';

const newPool = () => new ReadBuffers(1 << 30, { nowMs: () => 0, after: new Queue().after });
/** A freed buffer has the length 0. */
const sizeOf = (buffers: Iterable<Buffer>): number =>
  [...buffers].reduce((sum, { length }) => sum + length, 0);

test.each([
  [[2_048], [2_048]],
  [[2_049], []],
  [
    [2_048, 1_024],
    [2_048, 1_024],
  ],
  [
    [2_048, 1_024, 16],
    [1_024, 16],
  ],
  [[1_024, 512, 4_000], [512]],
])('after reads of %j KiB, one at a time, the buffers of %j KiB are reused', (sizesKib, expected) => {
  const buffers = newPool();
  const used = sizesKib.map((sizeKib) => {
    const buffer = buffers.take(sizeKib << 10);
    buffers.give(buffer);
    return buffer;
  });
  const kept = used.filter((buffer) => buffer.length > 0 && buffers.take(buffer.length) === buffer);
  expect(kept.map(({ length }) => length >> 10)).toEqual(expected);
});

test.each([1, 2, 3])(
  'with mixed sizes, the pool holds at most 1 MiB above its peak use (seed %d)',
  (seed) => {
    const [random, buffers] = [new SeededRandom(seed), newPool()];
    const all = new Set<Buffer>();
    const used: Buffer[] = [];
    let peakBytes = 0;
    for (let step = 0; step < 300; step++) {
      if (used.length > random.between(0, 8)) {
        expect(used[0]!.length).toBeGreaterThan(0);
        buffers.give(used.shift()!);
      } else {
        used.push(buffers.take(2 ** random.between(13, 22)));
        all.add(used.at(-1)!);
      }
      peakBytes = Math.max(peakBytes, sizeOf(used));
      expect(sizeOf(all)).toBeLessThanOrEqual(peakBytes + (1 << 20));
    }
  },
);
