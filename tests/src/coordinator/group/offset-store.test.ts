import { OffsetStore } from '../../../../src/coordinator/group/offset-store';
import { SeededRandom } from '../../../sim/random';

test('packing changes no offset, and an emptied store counts no memory', () => {
  const random = new SeededRandom(1);
  const [packed, plain] = [new OffsetStore(0), new OffsetStore(Number.POSITIVE_INFINITY)];
  const keys: [string, string, number][] = [];
  for (let recordOffset = 0; recordOffset < 1_000; recordOffset++) {
    const key: (typeof keys)[number] = [`g${random.below(20)}`, `t${random.below(3)}`, random.below(3)];
    keys.push(key);
    const committed = {
      topicId: random.pick(['old', 'new']),
      offset: random.pick([-1, 7, 2 ** 63]),
      leaderEpoch: random.below(9),
      metadata: recordOffset === 500 ? 'x'.repeat(32_767) : random.pick(['', '"\\\0', '€\ud800']),
      commitTimestampMs: 1_767_225_600_000 + recordOffset,
      expireTimestampMs: -1,
      recordOffset,
    };
    if (random.chance(0.3)) for (const store of [packed, plain]) store.remove(...key);
    else for (const store of [packed, plain]) store.put(...key, committed);
  }
  expect([...packed.groups()]).toEqual([...plain.groups()]);
  expect(packed.sizeBytes).toBeLessThan(plain.sizeBytes * 0.6);
  for (const key of keys) packed.remove(...key);
  expect([packed.sizeBytes, [...packed.groups()]]).toEqual([0, []]);
});
