// The expected results are those of java.util.regex; `npm run differential -- patterns` compares many more.
import { PatternError, UnsupportedPatternError } from '../../../../src/text/regex/java-parser';
import { JavaPattern } from '../../../../src/text/regex/java-pattern';

test.each([
  ['\\p{Alnum}+', 'abc1', 'é'],
  ['\\p{L}\\p{IsGreek}', 'éα', 'éa'],
  ['\\Qa.b\\E', 'a.b', 'axb'],
  ['a(?i)b|c', 'C', 'AB'],
  ['(?i:é)', 'é', 'É'],
  ['[a-z&&[^b]]', 'a', 'b'],
  ['[^\\p{L}&&[^a]]', 'a', 'b'],
  ['[]a]', ']', 'b'],
  ['a*+b|a++a', 'aab', 'aa'],
  ['(?x) a b # comment', 'ab', 'a b'],
  ['\\Aa$\\n\\z', 'a\n', 'a'],
  ['\\s', ' ', '\xa0'],
  ['.', '😀', '\x85'],
  ['(?<x>a|b)\\k<x>', 'bb', 'ab'],
  ['a\\-\\_', 'a-_', 'a'],
])('%s matches %j and not %j', (source, matching, other) => {
  const pattern = new JavaPattern(source);
  expect([pattern.matches(matching), pattern.matches(other)]).toEqual([true, false]);
});

test.each([
  ['(?<user>\\w+)@.*', `\${user}`, 'alice@example', 'alice'],
  ['(?>a+)(b)', '$1$10\\$', 'aab', 'bb0$'],
  ['(a)|(b)', '[$2]', 'ab', '[][b]'],
  ['(|a)?', '<$1>', 'a', '<>a<>'],
  ['(?=.*OU=(\\w+)).+', '$1', 'CN=a,OU=b', 'b'],
])('%s is replaced with %s', (source, replacement, text, expected) => {
  expect(new JavaPattern(source).replacer(replacement)(text)).toBe(expected);
});

test('split leaves out groups and trailing empty strings', () => {
  expect(new JavaPattern('(,)').split(',a,,b,,')).toEqual(['', 'a', '', 'b']);
});

test.each([
  ['\\X', '', '\\X'],
  ['(?U)a', '', '(?U)'],
  ['(?iu)é', '', '(?iu)'],
  ['\\p{InGreek}', '', '\\p{InGreek}'],
  ['(a)?\\1', '', 'back reference'],
  ['(|a)*', '', 'empty string'],
  ['(?:(a)|b)+', '$1', '$1'],
])('%s with replacement "%s" is rejected by name', (source, replacement, name) => {
  const compile = () => new JavaPattern(source).replacer(replacement);
  expect(compile).toThrow(UnsupportedPatternError);
  expect(compile).toThrow(name);
});

test.each(['(', 'a)|(b', '*a', 'a{', '[a', '[b-a]', '\\y', '(?<a_b>x)'])('%s is invalid', (source) => {
  expect(() => new JavaPattern(source)).toThrow(PatternError);
});

test.each(['$', 'a\\', '$2', `\${other}`])('the replacement %s is invalid', (replacement) => {
  expect(() => new JavaPattern('(?<name>a)').replacer(replacement)).toThrow(PatternError);
});
