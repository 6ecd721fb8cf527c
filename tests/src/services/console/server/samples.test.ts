import { Samples } from '../../../../../src/services/console/server/samples';

test('a trend ends with the current lag while the clock is frozen', () => {
  const samples = new Samples();
  samples.lag('User:a', 'group', 10_000, 1);
  samples.lag('User:a', 'group', 12_000, 2);
  expect(samples.lag('User:a', 'group', 12_000, 3).map(({ lag }) => lag)).toEqual([1, 3]);
});

test.each([
  ['running', 54_000],
  ['frozen', 52_000],
  ['advanced', 3_654_000],
  ['set back', 10_000],
])('throughput samples keep their real distance when the clock is %s', (_state, nowMs) => {
  const samples = new Samples();
  samples.throughput(50_000, 0, new Map());
  samples.throughput(52_000, 2_000, new Map());
  expect(samples.throughput(nowMs, 4_000, new Map())!.map(({ atMs }) => atMs)).toEqual([
    nowMs - 2_000,
    nowMs,
  ]);
});
