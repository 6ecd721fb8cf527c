import { requiredWords } from '../../../../src/text/regex/required-words';

// `npm run fuzz -- search` compares the words with real matches.
test.each([
  ['refund(ed)?-\\d+', 'refund -'],
  ['^a\\.b.cd$', 'a.b cd'],
  ['abc*de{0,2}f', 'ab d f'],
  ['id(?:one|t.three)', 'id one|three'],
  ['(?P<name>one)(?i:two)', 'one two'],
  ['one|.*', ''],
  ['ab(?i)*c', 'a c'],
  ['\\Qa|b\\E?c', 'a| c'],
  ['a[]b[:digit:]c]d', 'a d'],
  ['[+-[:alpha:]|x]abc', ''],
  ['\\x41b', ''],
  ['\\101b', ''],
  ['ab#?c', 'ab c'],
])('/%s/ requires "%s"', (expression, expected) => {
  const required = requiredWords(expression, (character) => character !== '#');
  expect(required.map((alternatives) => alternatives.join('|')).join(' ')).toBe(expected);
});
