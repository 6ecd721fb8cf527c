import { editScript } from '../../../src/text/line-diff';

test.each([
  ['a b c', 'a x c', ' a|-b|+x| c'],
  ['a b c d', 'b d e', '-a| b|-c| d|+e'],
  ['a', 'a, b', ' a,|+b'],
])('the lines %j become %j by %j', (before, after, script) => {
  expect(editScript(before.split(' '), after.split(' ')).join('|')).toBe(script);
});

test('two long texts with nothing in common are shown as replaced', () => {
  const lines = (name: string): string[] => Array.from({ length: 2_000 }, (_, at) => `${name}${at}`);
  const [old, now] = [lines('a'), lines('b')];
  expect(editScript(old, now)).toEqual([...old.map((line) => `-${line}`), ...now.map((line) => `+${line}`)]);
});
