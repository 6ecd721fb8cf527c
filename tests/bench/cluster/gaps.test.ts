import { longestGaps } from './gaps';

test.each([
  ['a gap belongs to the phase in which it ends', [10, 90, 160, 200, 290], [80, 70, 90]],
  ['the waits before the first and after the last acknowledgement count', [95, 150, 201], [95, 55, 99]],
  ['a gap also counts in a phase that it spans', [50, 280], [50, 230, 230]],
  ['a silent partition has one gap', [], [300, 300, 300]],
])('%s', (_, times, expected) => {
  const timeline = { startMs: 1000, endMs: 1300, ackMs: [times] };
  expect([1000, 1100, 1200].flatMap((fromMs) => longestGaps(timeline, fromMs, fromMs + 100))).toEqual(
    expected,
  );
});
