import { durationMs, durationText } from '../../../src/text/duration';

test('durations are milliseconds, terms with units, or ISO 8601', () => {
  const expected = {
    '90': 90,
    ' 250 ms ': 250,
    '1.1s': 1_100,
    '1h30m': 5_400_000,
    '1 hour 30 minutes': 5_400_000,
    '1w': 604_800_000,
    '1y': 31_536_000_000,
    PT1H: 3_600_000,
    'pt0.5s': 500,
    P1DT2M: 86_520_000,
    P2W: 1_209_600_000,
  };
  expect(Object.fromEntries(Object.keys(expected).map((text) => [text, durationMs(text)]))).toEqual(expected);
});

test('ambiguous and malformed durations are rejected', () => {
  const values = [
    '',
    'P',
    'PT',
    'P1M',
    '1M',
    '1 month',
    '1h30',
    '1,5s',
    '-1s',
    's',
    '1:30',
    -1,
    Number.NaN,
    ['1s'],
  ];
  expect(values.filter((value) => durationMs(value) !== null)).toEqual([]);
});

test('a duration is printed in the largest unit of which it has two', () => {
  const seconds = [1, 119, 120, 7_199, 7_200, 172_799, 172_800];
  expect(seconds.map((count) => durationText(count * 1_000)).join(', ')).toBe(
    '1 second, 119 seconds, 2 minutes, 119 minutes, 2 hours, 47 hours, 2 days',
  );
});
