import { lagRange } from '../../../src/text/lag-range';

test.each([
  [null, 0, null],
  [2, 0, '2'],
  [null, 3, '0 to 3'],
  [2, 3, '2 to 5'],
])('a lag of %s with %i offsets in partitions without a commit is %s', (lag, uncommitted, expected) => {
  expect(lagRange(lag, uncommitted)).toBe(expected);
});
