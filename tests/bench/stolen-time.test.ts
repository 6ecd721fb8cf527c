import { stolenPercent } from './stolen-time';

test('stolen time is a share of all ticks that have passed, without those of guests', () => {
  const before = 'cpu  1000 0 500 2000 100 0 50 700 0 0\ncpu0 1 2 3 4 5 6 7 8 9 10\n';
  const after = 'cpu  1100 0 540 2030 110 0 54 716 90 0\ncpu0 9 9 9 9 9 9 9 9 9 10\n';
  expect([stolenPercent(before, after), stolenPercent(before, before)]).toEqual([8, 0]);
});
