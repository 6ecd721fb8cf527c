import { inOrder } from '../../../src/base/in-order';

test.each([
  [undefined, 2_000],
  [1, 1],
])('with the limit %s, inOrder has %i calls pending, and returns the results in order', (limit, count) => {
  const items = Array.from({ length: 50_000 }, (_, at) => at);
  const pending: (() => void)[] = [];
  const results: (readonly number[])[] = [];
  inOrder<number, number>(
    items,
    (item, resolve) => (item < 3_000 ? pending.push(() => resolve(item)) : resolve(item)),
    (all) => results.push(all),
    limit,
  );
  expect(pending).toHaveLength(count);
  while (pending.length > 0) pending.pop()!();
  expect(results.map(String)).toEqual([String(items)]);
});
