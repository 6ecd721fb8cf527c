import { editScript } from '../../../src/text/line-diff';

test.each([
  ['a b c', 'a x c', ' a|-b|+x| c'],
  ['a b c d', 'b d e', '-a| b|-c| d|+e'],
  ['a', 'a, b', ' a,|+b'],
])('the lines %j become %j by %j', (before, after, script) => {
  expect(editScript(before.split(' '), after.split(' ')).join('|')).toBe(script);
});
