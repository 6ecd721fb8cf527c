import { printable, printableJson, printableWord } from '../../../src/text/printable';

test.each([
  ['größe 日本 🚲\n\tsecond line', 'größe 日本 🚲\n\tsecond line'],
  ['\u001b[31mred\u0007', '\\x1b[31mred\\x07'],
  ['a\rb\u009bc\u007f\u0000', 'a\\x0db\\x9bc\\x7f\\x00'],
  ['\u202eleft', '\\u202eleft'],
])('%j is shown as %j', (text, shown) => {
  expect(printable(text)).toBe(shown);
});

test('a word stays in its line and column', () => {
  expect(printableWord('a\nb\tc')).toBe('a\\x0ab\\x09c');
});

test('JSON keeps its value', () => {
  const value = { text: '\u001b\u009b\u007f\u202e\n' };
  const json = printableJson(JSON.stringify(value, null, 2));
  expect(json).toMatch(/^[\n -~]*$/);
  expect(JSON.parse(json)).toEqual(value);
});
