import { CompactionHolds } from '../../../../src/partition/upkeep/compaction-holds';

test('a hold lasts while it is renewed, and one that has lapsed cannot be renewed', () => {
  let nowMs = 0;
  const holds = new CompactionHolds({ nowMs: () => nowMs });
  expect([holds.change('a', 'renew'), holds.isHeld]).toEqual([false, false]);
  for (const id of ['a', 'b']) holds.change(id, 'begin');
  nowMs = 59_999;
  expect(holds.change('a', 'renew')).toBe(true);
  nowMs = 60_000;
  expect([holds.change('b', 'renew'), holds.isHeld]).toEqual([false, true]);
  expect([holds.change('a', 'end'), holds.isHeld]).toEqual([true, false]);
  expect(Array.from({ length: 17 }, (_, id) => holds.change(`${id}`, 'begin')).indexOf(false)).toBe(16);
  nowMs = 120_000;
  expect(holds.isHeld).toBe(false);
});
