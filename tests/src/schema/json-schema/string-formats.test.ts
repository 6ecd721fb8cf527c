import { formatTest } from '../../../../src/schema/json-schema/string-formats';

const label = 'x'.repeat(63);

test.each([
  [
    'date',
    '2024-02-29 2000-02-29 2023-12-31 2024-03-31',
    '1900-02-29 2023-02-29 2024-02-30 2024-04-31 2024-13-01 2024-01-00',
  ],
  ['time', '10:10:59z 15:59:60.1-08:00', '10:10:60Z 24:00:00Z 10:10:10'],
  ['hostname', `a a.b-c. ${label}.a`, `. a..b -a a- a-.b a_b ${label}x ${`${label}.`.repeat(4)}`],
  ['email', 'a.b@c.d "a..b"@[1] é@é.c', '@b a@ a.@b .a@b a..b@c a(@b a@b..c'],
])('the format %s', (format, valid, invalid) => {
  expect(`${valid} ${invalid}`.split(' ').filter(formatTest(format, 7)!)).toEqual(valid.split(' '));
});
