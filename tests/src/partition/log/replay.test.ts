import { ReplayLimits } from '../../../../src/partition/log/replay';

test('few reads are in flight, and the others follow in order, also if they complete at once', () => {
  const limits = new ReplayLimits({ endOfTurn: () => {}, monotonic: { nowMs: () => 0 } });
  const begun: number[] = [];
  const numbers = Array.from({ length: 20_000 }, (_, number) => number);
  for (const number of numbers) {
    limits.beginRead(() => {
      begun.push(number);
      if (number > 4) limits.endRead();
    });
  }
  expect(begun).toEqual([0, 1, 2, 3]);
  limits.endRead();
  expect(begun).toHaveLength(5);
  limits.endRead();
  expect(begun).toEqual(numbers);
});
