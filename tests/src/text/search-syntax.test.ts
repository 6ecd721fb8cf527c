import { termsIn } from '../../../src/text/search-syntax';
import { SeededRandom } from '../../sim/random';

test.each([
  ['Value.a[0] >= 10 AND -key:"x y"', ['value >= 10', 'key : "x y"']],
  ['time>2026-05-01 19:30 UTC 19:30', ['time > 2026-05-01 19:30 UTC', 'any ~ 19:30']],
  ['time>19:30 test time>-15m 12:00', ['time > 19:30', 'any ~ test', 'time > -15m', 'any ~ 12:00']],
  ['"a time>9:00" /b time>9:00/i', ['any ~ "a time>9:00"', 'any ~ /b time>9:00/i']],
])('%s has the terms %j', (query, expected) => {
  expect([...termsIn(query)].map(({ field, operand, sign }) => `${field} ${sign} ${operand}`)).toEqual(
    expected,
  );
});

test('each operand of a generated search stands where its term says', () => {
  const random = new SeededRandom(1);
  const pieces = [
    'time',
    'key',
    '>',
    ':',
    ' ',
    ' ',
    '"',
    "'",
    '/',
    '-',
    'AND ',
    '.a',
    '2026-05-01',
    '9:30',
    ' pm',
  ];
  for (let round = 0; round < 2_000; round++) {
    const query = Array.from({ length: 12 }, () => pieces[random.below(pieces.length)]).join('');
    const terms = [...termsIn(query)];
    expect(terms.map(({ operand, operandAt }) => query.slice(operandAt, operandAt + operand.length))).toEqual(
      terms.map(({ operand }) => operand),
    );
  }
});
