// `npm run differential -- patterns` compares many more results with those of java.util.regex.
import { matchesWithin, PatternTooExpensiveError } from '../../../../src/text/regex/backtracking';
import { parseJavaPattern } from '../../../../src/text/regex/java-parser';

const matches = (source: string, text: string, stepsMax = 1_000_000): boolean =>
  matchesWithin(stepsMax, parseJavaPattern(source), text);

test.each([
  ['(?!test-).*', 'app', 'test-1'],
  ['(?=.*\\d)\\p{L}+.', 'é1', 'éa'],
  ['.*(?<!-dev)', 'app', 'app-dev'],
  ['.+?(?<=b)c', 'abc', 'aac'],
  ['(\\w+)-\\1', 'ab-ab', 'ab-a'],
  ['(a)?b\\1', 'aba', 'b'],
  ['a*+b|a++a', 'aab', 'aa'],
  ['(?:ab){2,3}', 'ababab', 'ab'],
  ['(?m)a$\\s^\\bb', 'a\nb', 'a b'],
])('%s matches %j and not %j', (source, matching, other) => {
  expect([matches(source, matching), matches(source, other)]).toEqual([true, false]);
});

test.each([
  ['(){0,2}?', false],
  ['(^\\b)*', false],
  ['()?', true],
  ['()+', true],
  ['()*+', true],
  ['(^b?)*', true],
])('whether %s captures an empty text is %s, as in Java', (group, isCaptured) => {
  expect(matches(`${group}a\\1`, 'a')).toBe(isCaptured);
});

test('a repeated character needs no stack', () => {
  expect(matches('(?!b).*', 'a'.repeat(30_000))).toBe(true);
});

test.each([
  ['exponential time', '(a+)+b', 'a'.repeat(60)],
  ['exponential time without a character', `${'(|)'.repeat(50)}b`, ''],
  ['a deep stack', '(?:a|b)*', 'a'.repeat(30_000)],
  ['a deep stack of groups', `(?:${'('.repeat(90)}a${')'.repeat(90)})*`, 'a'.repeat(1_000)],
])('a match that needs %s is given up', (_cost, source, text) => {
  expect(() => matches(source, text)).toThrow(PatternTooExpensiveError);
});
