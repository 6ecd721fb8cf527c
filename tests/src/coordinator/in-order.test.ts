import { inOrder } from '../../../src/coordinator/in-order';

test('inOrder bounds the pending calls, and returns the results in order however they arrive', () => {
  const items = Array.from({ length: 50_000 }, (_, at) => at);
  const pending: (() => void)[] = [];
  const results: (readonly number[])[] = [];
  inOrder<number, number>(
    items,
    (item, resolve) => (item < 3_000 ? pending.push(() => resolve(item)) : resolve(item)),
    (all) => results.push(all),
  );
  expect(pending).toHaveLength(2_000);
  while (pending.length > 0) pending.pop()!();
  expect(results.map(String)).toEqual([String(items)]);
});
