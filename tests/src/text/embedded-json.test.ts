import { mayEmbedJson, unwrapCell, unwrapJson } from '../../../src/text/embedded-json';

const quoted = JSON.stringify;
const OID = '65a1f0c2e4b0a1b2c3d4e5f0';

test.each([
  [quoted('{"n": 9007199254740993}'), '{"n": 9007199254740993}'],
  [
    quoted({ a: '\n [1] ', b: '[x]', c: '{', d: '7', e: '"q"', '[]': 1 }),
    '{"a":\n [1] ,"b":"[x]","c":"{","d":"7","e":"\\"q\\"","[]":1}',
  ],
  [quoted(quoted({ twice: '[1]' })), '{"twice":"[1]"}'],
  [quoted({ id: `{"$oid": "${OID}"}` }), `{"id":"${OID}"}`],
  [quoted({ id: '"ada"' }), '{"id":"ada"}'],
  [
    '[{"$numberLong": "-5"},{"$numberDecimal":"1.50"},{"$numberDouble":"NaN"}]',
    '[-5,1.50,{"$numberDouble":"NaN"}]',
  ],
  ['["[info] cut', '["[info] cut'],
])('%s is shown as %s', (text, expected) => {
  expect([mayEmbedJson(text), unwrapJson(text)]).toEqual([true, expected]);
});

test('wherever a text is cut, the result is the beginning of the whole', () => {
  const document = quoted({ name: 'Zoë "Z"\n\\', tags: ['a'] });
  const text = quoted(document).replace('ë', '\\u00eb');
  for (let length = 4; length <= text.length; length++) {
    const shown = unwrapJson(text.slice(0, length));
    expect(shown).toBe(document.slice(0, Math.max(2, shown.length)));
  }
});

test('a large document is unwrapped, but nothing after 32 strings that only look like JSON', () => {
  const large = quoted(Array(100_000).fill('a'));
  expect(unwrapJson(quoted(large)) === large).toBe(true);
  const endAfter = (count: number) =>
    unwrapJson(quoted([...Array(count).fill('[x]'), '[]']))
      .split(',')
      .at(-1);
  expect([endAfter(31), endAfter(32)]).toEqual(['[]]', '"[]"]']);
});

test.each([
  ['(key)', '"k0"', '"k0"'],
  ['(key)', 'k0', '"k0"'],
  ['(value)', '"{\\"a\\":1}"', '{"a":1}'],
  ['(value)', '"a" or "b"', '"\\"a\\" or \\"b\\""'],
  ['title', '"k0"', '"\\"k0\\""'],
])('the column %s shows the text %s as %s', (column, text, shown) => {
  expect(unwrapCell(column, JSON.stringify(text))).toBe(shown);
});
