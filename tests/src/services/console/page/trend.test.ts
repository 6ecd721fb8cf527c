import { rateText } from '../../../../../src/services/console/page/core/trend';

test.each([
  [[], null],
  [[5], null],
  [[5, 5], 'steady'],
  [[0, 4, 8], 'growing by 2/s'],
  [[9, 9, 8], 'shrinking by 15/min'],
  [[0, 20, 20, 20, 20, 20], 'growing by 2/s'],
  [[0, 20, 20, 20, 20, 20, 20], 'steady'],
])('a lag of %j, sampled every two seconds, is %s', (lags, expected) => {
  expect(rateText(lags.map((lag, at) => ({ atMs: 2_000 * at, lag })))).toBe(expected);
});
