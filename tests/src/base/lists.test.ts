import { added, type GrowingList, NOTHING } from '../../../src/base/lists';

test('a list grows in order, and the shared empty list stays empty', () => {
  let list: GrowingList<number> = NOTHING;
  for (const item of [1, 2, 3, 4, 5]) list = added(list, item);
  expect([list, NOTHING]).toEqual([[1, 2, 3, 4, 5], []]);
});
