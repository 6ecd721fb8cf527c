import { addBatch, combined, cutBefore } from '../../../../src/coordinator/share-state/batches';
import type { StateBatch } from '../../../../src/coordinator/share-state/types';
import { SeededRandom } from '../../../sim/random';

const batch = (firstOffset: number, lastOffset: number, deliveryState: number, deliveryCount = 1) => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount,
});

/** `0-4:2x1`: state 2 after one delivery. */
const text = (batches: readonly StateBatch[]): string =>
  batches
    .map((one) => `${one.firstOffset}-${one.lastOffset}:${one.deliveryState}x${one.deliveryCount}`)
    .join(' ');

test('what continues is joined, and of two states the later one counts', () => {
  expect(text(combined([batch(5, 9, 2), batch(0, 4, 2)], 0))).toBe('0-9:2x1');
  expect(text(combined([batch(0, 9, 0, 1), batch(3, 4, 2, 2)], 0))).toBe('0-2:0x1 3-4:2x2 5-9:0x1');
  expect(text(combined([batch(3, 4, 2, 2), batch(0, 9, 0, 1)], 2))).toBe('2-2:0x1 3-4:2x2 5-9:0x1');
  expect(text(combined([batch(0, 9, 2)], 10))).toBe('');
});

test('at random: like a state for each offset', () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const batches: StateBatch[] = [];
    const expected = new Map<number, readonly [count: number, state: number]>();
    for (let step = 0; step < 12; step++) {
      const first = random.below(20);
      const added = batch(first, first + random.below(8), random.pick([0, 2, 4]), random.between(1, 3));
      addBatch(batches, added);
      for (let offset = first; offset <= added.lastOffset; offset++) {
        const [count, state] = expected.get(offset) ?? [0, 0];
        if (added.deliveryCount > count || (added.deliveryCount === count && added.deliveryState > state))
          expected.set(offset, [added.deliveryCount, added.deliveryState]);
      }
    }
    const start = random.below(10);
    cutBefore(batches, start);
    const found = batches.flatMap((one) =>
      Array.from({ length: one.lastOffset - one.firstOffset + 1 }, (_, at) => [
        one.firstOffset + at,
        [one.deliveryCount, one.deliveryState],
      ]),
    );
    const all = [...expected].filter(([offset]) => offset >= start).sort(([one], [other]) => one - other);
    expect(found).toEqual(all);
  }
});
