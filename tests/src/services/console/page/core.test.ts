/** The parts of the page that need no browser. `npm run compat -- console` tests the rest. */
import { gzipSync } from 'node:zlib';
import {
  bytes,
  dateTime,
  duration,
  hexDump,
  ranges,
  visible,
} from '../../../../../src/services/console/page/core/format';
import {
  indented,
  jsonLines,
  membersOf,
  searchTerm,
} from '../../../../../src/services/console/page/core/json';

test('the built page has at most 100 KB gzipped', () => {
  const files = require('../../../../../dist/console-page.js') as Record<string, { text: string }>;
  expect(Object.keys(files)).toContain('console.js');
  const sizeBytes = Object.values(files).reduce((total, { text }) => total + gzipSync(text).length, 0);
  expect(sizeBytes).toBeLessThanOrEqual(100_000);
});

test.each([
  ['{"id":9007199254740993,"id":12.50}', '{\n  "id": 9007199254740993,\n  "id": 12.50\n}'],
  ['[{}, [ ], "a\\":,]"]', '[\n  {},\n  [],\n  "a\\":,]"\n]'],
  ['{"cut":"of', '{\n  "cut": "of'],
])('indenting %s keeps every token', (text, expected) => {
  expect(indented(text)).toBe(expected);
});

test('each scalar has a search term with its path', () => {
  const terms = jsonLines('{"a b":[1,{"c":"x"}],"7":null}', 100).flatMap(({ path, value }) =>
    path === null ? [] : searchTerm('value', path, value.text),
  );
  expect(terms).toEqual(['value."a b".0:1', 'value."a b".1.c:"x"', 'value."7":null']);
});

test('a deeply nested value yields only the requested lines', () => {
  expect(jsonLines('['.repeat(1_000_000), 300)).toHaveLength(300);
});

test('the members of an object keep their JSON, and an array has none', () => {
  expect(Object.fromEntries(membersOf('{"a":1.0,"b":{"a":[1,2]},"c":"}"}'))).toEqual({
    a: '1.0',
    b: '{"a":[1,2]}',
    c: '"}"',
  });
  expect(membersOf('[{"a":1}]').size).toBe(0);
});

test.each([
  [visible('a\u202eb\x00\r\u200f\n'), 'a\\u202eb\\x00\\x0d\\u200f\n'],
  [bytes(1023), '1023 B'],
  [bytes(1024 * 1024 - 1), '1.0 MiB'],
  [duration(90_000), '1 min 30 s'],
  [duration(604_800_000), '7 d'],
  [dateTime(2 ** 62), String(2 ** 62)],
  [ranges([5, 0, 2, 1]), '0–2, 5'],
  [hexDump('A\xff'), `00000  ${'41 ff'.padEnd(47)}  A.`],
])('%j is displayed as %j', (text, expected) => {
  expect(text).toBe(expected);
});

test('a folded container takes one line, and keeps its comma and the paths after it', () => {
  const text = '{"a":[1,{"b":[]}],"c":{},"d":[2]}';
  const folded = jsonLines(text, 100).find(({ name }) => name === '"a"')!.container!;
  const lines = jsonLines(text, 100, [folded]);
  expect(lines.map(({ value, hasComma }) => value.text + (hasComma ? ',' : '')).join(' ')).toBe(
    '{ […], {}, [ 2 ] }',
  );
  expect(lines.map(({ container }) => container !== null)).toEqual([
    true,
    true,
    false,
    true,
    false,
    false,
    false,
  ]);
  expect(lines[4]!.path).toEqual(['"d"', '0']);
});
