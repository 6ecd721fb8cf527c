import {
  compileJavaPattern,
  compilePattern,
  matchForOneTurn,
  type Pattern,
} from '../../../../src/text/regex/re2';

test.each([
  ['counted repetition', '.{1000}'.repeat(10)],
  ['repeated groups', '(abcdefghijkl){1000}'],
  ['a repetition behind flags', '(abcdefghijkl)(?i){1000}'],
  ['Unicode classes', '\\pL'.repeat(100)],
  ['case-folded ranges', `(?i)${'[b-\\x{1e000}]'.repeat(5)}`],
])('a pattern that is too large through %s is rejected', (_cause, source) => {
  expect(compilePattern(source)).toMatch(/more than 10000 instructions/);
});

test('a list of 300 topics is accepted, and an overlong pattern is not', () => {
  const names = Array.from({ length: 300 }, (_, at) => `orders\\.region-${at}\\.events`);
  expect((compilePattern(names.join('|')) as Pattern).matches('orders.region-299.events')).toBe(true);
  expect(compilePattern('a'.repeat(20_000))).toMatch(/longer than/);
});

test('a turn matches fewer texts the more each one may cost', () => {
  const texts = Array.from({ length: 1_000 }, () => 'a'.repeat(100));
  const countFor = (source: string): number =>
    matchForOneTurn(compilePattern(source) as Pattern, texts, 0, () => {});
  expect(['b', 'b{1000}'].map(countFor)).toEqual([500, 10]);
});

test("Java's syntax is translated, up to a length", () => {
  const pattern = compileJavaPattern('\\p{Alpha}+[\\d&&[^0]]') as Pattern;
  expect(['ab1', 'ab0'].map(pattern.matches)).toEqual([true, false]);
  expect(compileJavaPattern('.'.repeat(50_000))).toBe('it is longer than 4096 characters');
});
