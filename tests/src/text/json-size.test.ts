import { measureJson, printedLengthOf } from '../../../src/text/json-size';

test.each([
  ['1', 0, 0],
  ['[1,2,3]', 3, 1],
  ['{"a":[{}],"b":[1]}', 5, 3],
  ['["\\",[{\\\\",1]', 2, 1],
])('%s counts as %i values and %i levels', (json, values, depth) => {
  expect(measureJson(Buffer.from(json))).toEqual({ values, depth });
});

test('the printed length includes escapes and names', () => {
  const text = String.fromCharCode(...Array(400).keys());
  const value = { [text]: [text, { a: 1 }] };
  expect(printedLengthOf(value, Number.POSITIVE_INFINITY)).toBe(JSON.stringify(value).length);
});
