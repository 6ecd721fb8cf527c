import { execFileSync } from 'node:child_process';
import { buildSync } from 'esbuild';
import { parseTime, parseTimestamp } from '../../../src/text/time';

const NOW_MS = Date.UTC(2025, 5, 1);
const NOON_MS = Date.UTC(2025, 1, 12, 12);
const problem = (cause: string) => ({ problem: expect.stringContaining(cause) });

test.each([
  '2025-02-12T12:00Z',
  '2025-02-12t12:00:00.000999z',
  '2025-02-12 17:30:00+0530',
  '2025-02-12 13:00:00+01',
  '2025-02-12T11:30:00,000-00:30',
  '2025-02-12 13:00:00 +0100 CET',
  '2025-02-11T24:00-12:00',
  '+002025-02-12T12:00Z',
  '2025/2/12 12:00 UTC',
  'Wed Feb 12 12:00:00 UTC 2025',
  'Wed Feb 12 13:00:00 2025 +0100',
  'Wed Feb 12 2025 13:00:00 GMT+0100 (Central European Standard Time)',
  'February 12, 2025 7:00 AM EST',
  '12-Feb-2025 12:00 PM GMT',
  '12/Feb/2025:12:00:00 +0000',
  '02/13/2025 12:00 am +12:00',
  '13.02.2025 00:00 +12:00',
  '1739361600000',
])('%s is noon UTC on 12 February 2025', (text) => {
  expect([parseTime(text, NOW_MS), parseTimestamp(text)]).toEqual([NOON_MS, NOON_MS]);
});

test.each([
  ['1739361600', NOON_MS],
  ['1739361600.001', NOON_MS + 1],
  ['0', 0],
  ['-1h30m', NOW_MS - 5_400_000],
  ['2025-02-12', Date.UTC(2025, 1, 12)],
  ['2025-02', Date.UTC(2025, 1)],
  ['2025-02-12 12:00', new Date(2025, 1, 12, 12).getTime()],
  ['12 Feb 2025', new Date(2025, 1, 12).getTime()],
])('%s is a time to search for', (text, timeMs) => {
  expect(parseTime(text, NOW_MS)).toBe(timeMs);
});

test.each([
  ['17393616000', 'number of digits'],
  ['17393616000000', 'number of digits'],
  ...['2025', '202502', '20250212', '2025021212', '202502121200', '12022025', '120220251200'].map((text) => [
    text,
    'without separators',
  ]),
  ...['261226', '250212', '122526'].map((text) => [text, 'without separators']),
  ['-15', 'needs a unit'],
  ['-1M', 'has the units'],
  ['-999999y', 'too long'],
  ['25-02-12', 'no year'],
  ['2025-13-01', 'no month 13'],
  ['2025-02-12T24:01Z', '24:01 is not a time of day'],
  ['2025-02-12T23:59:60Z', 'not a time of day'],
  ['2025-02-12 13:00 pm', 'not a time of day'],
  ['2025-02-12T12:00+25:00', 'out of range'],
  ['2025-02-12 12:00 CST', 'CST is unknown or ambiguous'],
  ...['2025-W05-3', '2025-W52', '2025-Q2', '2025 Okt 05', '2025-Fbe-12'].flatMap((day) =>
    ['', ' 12:00', 'T12:00+01:00'].map((clock) => [day + clock, 'not in a known form']),
  ),
  ['Thu, 12 Feb 2025', 'day of the week'],
  ['+999999-01-01', 'too large'],
  ...['', '12:00', 'release 2025', '2025-02-12T12', '2025-043', '1.7e12'].map((text) => [text, '']),
])('%j is rejected: %s', (text, cause) => {
  expect(parseTime(text, NOW_MS)).toEqual(problem(cause));
});

test('what JavaScript prints is read back, and every day that a month lacks is rejected', () => {
  for (let step = 0; step < 500; step++) {
    const date = new Date(1e11 + step * 7_654_321_000);
    for (const text of [date.toISOString(), date.toUTCString(), date.toString()])
      expect([text, parseTime(text, NOW_MS)]).toEqual([text, date.getTime()]);
    const [year, month] = [date.getUTCFullYear(), date.getUTCMonth() + 1];
    const day = new Date(Date.UTC(year, month, 0)).getUTCDate() + 1;
    expect(parseTime(`${year}-${month}-${day}`, NOW_MS)).toEqual(problem(`has no day ${day}`));
  }
});

// A test cannot change the time zone of its own process.
test('a local time that a change of the clocks skips or repeats is rejected', () => {
  const texts = ['2025-03-30 02:30', '2025-10-26 02:30', '2025-03-30 03:00', '2025-10-26 03:00'];
  const { outputFiles } = buildSync({
    entryPoints: ['src/text/time.ts'],
    bundle: true,
    globalName: 'time',
    write: false,
  });
  const input = `${outputFiles[0]!.text} console.log(JSON.stringify(${JSON.stringify(texts)}.map((text) => time.parseTime(text, 0))))`;
  expect(
    JSON.parse(execFileSync(process.execPath, { input, env: { TZ: 'Europe/Berlin' } }).toString()),
  ).toEqual([
    problem('does not exist'),
    problem('occurs twice'),
    Date.UTC(2025, 2, 30, 1),
    Date.UTC(2025, 9, 26, 2),
  ]);
});
