import { isOversized } from '../../../src/schema/text-size';

const LONG = 'x '.repeat(200);

test.each([
  ['words', LONG, true],
  ['a string of blanks', `"${' '.repeat(200)}"`, true],
  ['a string that looks like a comment', `"\\"// ${LONG}"`, true],
  ['words after a comment', `// "\r${LONG}`, true],
  ['comments', `// ${LONG}\n/* ${LONG}\n*/`, false],
  ['escapes', `"${'\\u00fc'.repeat(90)}"`, false],
])('a text with %s, under a limit of 100 characters', (_, text, expected) => {
  expect(isOversized(text, 100)).toBe(expected);
});
