// The conditions of the search: its grammar, its comparisons, and the prefilter.
import { buildBatch, RecordCursor } from '../../../../../protocol/batch';
import {
  binaryFormsOf,
  compare,
  holds,
  literalPattern,
} from '../../../../../src/services/console/server/comparisons';
import { jsonAt, shortNumberAt } from '../../../../../src/services/console/server/json-path';
import { Matcher } from '../../../../../src/services/console/server/matcher';
import { meaningOf, parseQuery } from '../../../../../src/services/console/server/query';
import { SeededRandom } from '../../../../sim/random';

/** `key|value|header name|header value`; `-` is null. */
function recordOf(text: string) {
  const [key = null, value = null, name, header = null] = text
    .split('|')
    .map((part) => (part === '-' ? null : Buffer.from(part)));
  return {
    key,
    value,
    headers: name ? [{ key: String(name), value: header }] : [],
    partition: 2,
    offset: 40,
    timestamp: 1_000_000,
  };
}

// For each record: `M` matches, `p` passes only the prefilter, and `.` does not pass it.
test.each<[string, string[], string, boolean?]>([
  ['abc', ['ABC', 'x|y', '-|xabc', '-|-|abc', '-|-|h|abc', 'ab|c'], 'M.MMM.'],
  ['abc', ['x|y'], '.'],
  ['-abc', ['abc', 'x'], 'pM'],
  ['ab longer', ['ab', 'longer', 'ab|longer'], '..M'],
  ['key:ab', ['ab', '"ab"', 'abc', 'xb|ab', 'ax|ab', '-|ab', 'AB'], 'MM.....'],
  [
    'key:2026-05-01T10:00Z',
    ['2026-05-01T12:00:00.0+02:00', '"2026-05-01 10:00:00"', '2026-05-01T10:01Z'],
    'MMp',
  ],
  ['key:"2026-05-01T10:00Z"', ['2026-05-01T10:00Z', '2026-05-01T10:00:00Z'], 'M.'],
  [
    'key>=2026-05-01T10:00:00.000001Z',
    ['2026-05-01T10:00:00.0000010Z', '2026-05-01T10:00:00Z', 'infinity', 'null'],
    'MpMp',
  ],
  [
    'key<2026-05-02',
    ['2026-05-02T01:00+02', '2026-05-01T23:00-0200', 'Fri, 01 May 2026 10:00:00 GMT', '1'],
    'MpMp',
  ],
  ['key<=10:00', ['10:00:00.000', '10:00:00.001', '2026-05-01T09:00Z'], 'Mpp'],
  ['key:7', ['7', '\0\0\0\x07', '8'], 'MM.'],
  ['key:"7"', ['7', '\0\0\0\x07'], 'M.'],
  ['-key:7', ['7', '8'], 'pM'],
  ['-key!=7', ['7', '8'], 'M.'],
  ['key:null', ['-', 'null'], 'Mp'],
  ['key:"null"', ['-', 'null'], '.M'],
  ['key~7', ['171', 'x', '-|7'], 'M.p'],
  ['key:/^a.$/', ['ab', 'abc', '-'], 'Mp.'],
  ['key>b', ['c', 'b', '"c"', '-'], 'MpMp'],
  ['key<10', ['9', '10', 'x'], 'Mpp'],
  ['key.id:ab', ['{"id":"ab"}', 'ab', '{"id":1}'], 'Mp.'],
  ['value:ab', ['x|ab', 'ab|x', 'x|x'], 'Mp.'],
  ['value:7', ['-|\0\0\0\x07', '-|8'], 'Mp'],
  ['value:1.5', ['-|1.5', '-|1.50', '-|x'], 'Mp.'],
  ['/(ab|cd)x?e\\d/', ['-|abe1', '-|cdxe2', '-|abe', '-|ab', '-|e1'], 'MMp..'],
  ['/ask/i', ['-|A\u017f\u212a'], 'M'],
  ['value.nn~abc', ['-|{"nn":"\\u0061bc"}'], 'M'],
  ['value:/^$/', ['-|', '-|x'], 'Mp'],
  ['value~""', ['-|', '-|-'], 'Mp'],
  ['header.hh:7', ['-|-|hh|7', '-|-|hh|8', '-|hh|i|7', '-|7'], 'Mpp.'],
  ['header.hh:0x61', ['-|-|hh|a'], 'M'],
  ['header.hh:null', ['-|-|hh', '-|hh'], 'Mp'],
  [
    'value.n>5',
    ['-|{"n":6}', '-|{"n":5}', '-|{"m":6}', '-|{"a":{"n":1},"n" : 7}', '-|{"n":"x"}', '{"n":6}'],
    'M..Mpp',
  ],
  ['value.n<1.00000000000000001', ['-|{"n":1}', '-|{"n":2}'], 'M.'],
  ['-value.n>5', ['-|{"n":6}', '-|{"n":5}'], 'pM'],
  ['value.n:5', ['-|{"n":5.0}', '-|{"n":"5"}', '-|{"n":"5.00"}', '-|{"n":"05"}', '-|{"n":0.5e1}'], 'MMMpM'],
  ['value.n:"5"', ['-|{"n":5}', '-|{"n":5.0}', '-|{"n":"5.0"}'], 'Mpp'],
  ['value.n~5', ['-|{"n":151}', '-|{"n":1}'], 'M.'],
  ['value.nn:/5/', ['-|{"nn":151}', '-|{"nn":1}', '-|5'], 'M..'],
  ['value.nn>b', ['-|{"nn":"c"}', '-|{"nn":"b"}', '-|c'], 'Mp.'],
  ['value.nn[1]:10', ['-|{"nn":[0,1e1]}', '-|[0,10]'], 'M.'],
  ['value.nn:2', ['-|{"nn":[1,2]}', '-|{"nn":[1,[2]]}'], 'Mp'],
  ['value[*]<b', ['-|["c"]', '-|["c","a"]'], 'pM'],
  ['value.nn:"a\\\\b"', ['-|{"nn":"a\\\\b"}'], 'M'],
  [`${'x'.repeat(64)}y`, ['x'.repeat(65)], 'p'],
  ['offset:"40"', ['x'], 'M'],
  ['partition:"2"', ['x'], 'M'],
  ['time:@-1s', ['x'], 'M'],
  ['offset<40', ['x'], 'p'],
  ['abc', ['\0\0\0\0\x01', '-|\0\0\0\0\x01', '\0\0\0\0|\0\0\0\0', 'other|other'], 'pp..', true],
  ['abc', ['-|x|__value_schema_id|\0\0\0\0\x01'], 'p', true],
  ['abc', ['\0\0\0\0\x01|x|__value_schema_id|x', 'abc'], '.M'],
])('the query %s treats %j as %s', (query, texts, expected, hasSchemas = false) => {
  const matcher = new Matcher(parseQuery(query), 1_001_000, hasSchemas);
  const records = texts.map(recordOf);
  const batch = buildBatch({ records });
  const passes = matcher.prefilter ? matcher.prefilter(batch) : () => true;
  const cursor = new RecordCursor();
  cursor.open(batch, 0, Number.POSITIVE_INFINITY);
  const results = records.map((record) => {
    const isPassed = cursor.next() && passes?.(cursor.startAt, cursor.endAt, cursor);
    return matcher.matches(record) ? (isPassed ? 'M' : 'lost') : isPassed ? 'p' : '.';
  });
  expect([results.join(''), matcher.shortenedTexts]).toEqual([expected, 0]);
});

test('the prefilter skips a whole batch without the text, and is absent where it cannot help', () => {
  const prefilterOf = (query: string) => new Matcher(parseQuery(query), 0, false).prefilter;
  expect([prefilterOf('abc')!(Buffer.from('other')), prefilterOf('-abc')]).toEqual([null, undefined]);
});

// The first of 16 terms has 156,250 steps.
test.each<[string, () => string, boolean]>([
  ['yyyyyyyyyyyyyyyy', () => `-|${'x'.repeat(1_240_000)}${'y'.repeat(16)}`, true],
  ['yyyyyyyyyyyyyyyy', () => `-|${'x'.repeat(1_250_000)}${'y'.repeat(16)}`, false],
  ['y', () => `${'x'.repeat(2_400_000)}|y`, false],
  ['y', () => `${'x'.repeat(1_200_000)}|${'x'.repeat(1_200_000)}y`, false],
  ['value>a', () => `-|${'x'.repeat(2_499_840)}`, true],
  ['value>a', () => `-|${'x'.repeat(2_499_841)}`, false],
  ['value[*]:1', () => `-|[${'0,'.repeat(15_000)}1]`, true],
  ['value[*]:1', () => `-|[${'0,'.repeat(16_000)}1]`, false],
])('a term reads only as much as its share of the steps allows: %s, case %#', (term, text, isComplete) => {
  const matcher = new Matcher(parseQuery(term + ' offset:40'.repeat(15)), 0, false);
  matcher.matches(recordOf('y'.repeat(16)));
  expect([matcher.matches(recordOf(text())), matcher.shortenedTexts === 0]).toEqual([isComplete, isComplete]);
});

test.each([
  [' -5 ', 'the key, the value or a header contains "-5"'],
  ['AND', 'the key, the value or a header contains "AND"'],
  ['id:7', 'the key, the value or a header contains "id:7"; for a field, write value.id:7'],
  ['id:', 'the key, the value or a header contains "id:"; for a field, write value.id:… without a space'],
  ['"id:*"', 'the key, the value or a header contains "id:*"'],
  ['key~id:7', 'key contains "id:7"'],
  ['key:/a*/', 'key matches /a*/'],
  ['key:a*', 'key is "a*"; * is not a wildcard, but ~ means "contains"'],
  ['-value.a[0]:b', 'not: value.a.0 is "b", in this case; ~ ignores case'],
  ['key:7', 'key is "7"'],
  ['time:-1m', 'time is "-1m"'],
])('the query "%s" means: %s', (query, meaning) => {
  expect(parseQuery(query).map(meaningOf)).toEqual([meaning]);
});

test.each([
  ['no OR', 'a || b'],
  ['to negate', 'NOT a'],
  ['more than 16', 'a '.repeat(17)],
  ['longer than 4096', ' '.repeat(4_097)],
  ['may have 256', 'x'.repeat(257)],
  ['compare offset', 'offset.a:1'],
  ['compare partition', 'partition~1'],
  ['compare time', 'time:/1/'],
  ['takes no regular', 'key>/a/'],
  ['whole number', 'offset:1.5'],
  ['is not valid', '/a)(b/'],
])('a query is rejected with "%s"', (message, query) => {
  expect(() => new Matcher(parseQuery(query), 0, false)).toThrow(message);
});

test('a query may reach its limits', () => {
  expect(
    parseQuery(`${'x'.repeat(256)} key:${'x'.repeat(257)} /[${'x'.repeat(257)}]/`.padEnd(4_096)),
  ).toHaveLength(3);
});

test.each([
  ['a', 'b', '< <='],
  ['b', 'b', ': <= >='],
  ['9', '10x', '> >='],
  ['9', '10', '< <='],
  ['0x9', '10', ''],
  ['1e999', '1e999', ': <= >='],
  ['1.00000000000000001', '1.0', '> >='],
  ['1.000000000000000000', '1', ': <= >='],
  ['1', '1.00000000000000001', '< <='],
  ['10000000000000000', '1e16', ': <= >='],
  ['1.00000000000000e1', '10', ': <= >='],
  ['1.00000000000000e1', '9', '> >='],
])('between %s and %s, these operators hold: "%s"', (left, right, expected) => {
  expect(
    ([':', '<', '<=', '>', '>='] as const)
      .filter((operator) => holds(operator, compare(left, right)))
      .join(' '),
  ).toBe(expected);
});

test.each([
  ['-1', 'ffffffff ffffffffffffffff'],
  ['2147483648', '0000000080000000'],
  ['9223372036854775808', ''],
  ['0xAb', 'ab'],
])('%s has the binary forms "%s"', (text, expected) => {
  expect(
    binaryFormsOf(text)
      .map((form) => form.toString('hex'))
      .join(' '),
  ).toBe(expected);
});

test.each([
  ['a/b', 'A\\/b', true],
  ['\n', '\\n', true],
  ['É', '\\u00E9', true],
  ['\\', '\\', true],
  ['a\\b', 'a\\\\b', true],
  ['ß', 'SS', false],
  ['a.c', 'abc', false],
  ['a', '\\u0061', false],
  ['#', '\\/', false],
])('%j is found in %j: %s', (text, within, expected) => {
  expect(literalPattern(text).test(Buffer.from(within).toString('latin1'))).toBe(expected);
});

test.each([
  [' { "x" : "\\"}" , "y" : [ { } ] , "a" : 1 } ', 'a', '1'],
  ['{"a":{"b":[1, "]"]},"c":2}', 'a', '{"b":[1, "]"]}'],
  ['{"a":1,"abc":2,"ab":3}', 'ab', '3'],
  ['{"ä":1,"é":2}', 'é', '2'],
  ['{"\\u0061":1}', 'a', '1'],
  ['{"a" 11}', 'a', ''],
  ['{"a"', 'a', ''],
  ['{"a":12', 'a', '12'],
  ['{"a":{"x":1} "b":2}', 'b', ''],
  ['{"a":"xy"}', 'a.0', ''],
  ['[[1],2]', '0.1', ''],
  ['[1, 2]', '1', '2'],
  ['[ {"a":1} , {"b":2}, {"a":3} ]', 'a', '1 3'],
  ['{"a":[{"b":1}],"b":2}', 'a.*.b', '1'],
  ['[[[[{"a":1}]]]]', 'a', '1'],
  ['[[[[[{"a":1}]]]]]', 'a', ''],
])('in %s, the path %s leads to "%s"', (json, path, expected) => {
  expect([...jsonAt(Buffer.from(json), path.split('.'))].filter(Boolean).join(' ')).toBe(expected);
});

test.each([
  ['-10.9,', -10.9],
  ['1]', 1],
  ['1}', 1],
  ['1 ', 1],
  ['123456789012345', 123456789012345],
  ['1234567890123456', NaN],
  ['1.2.3', NaN],
  ['1:', NaN],
  ['1/', NaN],
  ['-', NaN],
])('"%s" begins with the short number %d', (text, expected) => {
  expect(shortNumberAt(Buffer.from(text), 0, text.length)).toBe(expected);
});

test('instants are ordered alike in every zone and spelling', () => {
  const random = new SeededRandom(1);
  const spelled = (ms: number): string => {
    const minutes = random.pick([0, 120, -480, 345]);
    const wall = new Date(ms + minutes * 60_000).toISOString().slice(0, -1);
    const zone = `${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16)}`;
    return (
      random.pick([wall, `${wall}000`, wall.replace(/(?::00)?\.000$/, '')]) +
      (minutes === 0 ? random.pick(['Z', '']) : zone)
    );
  };
  for (let round = 0; round < 500; round++) {
    const bound = Date.UTC(2026, 4, 1) + random.below(1_000) * 1_800_000;
    const own = bound + random.pick([0, 1, -1, 3_600_000, -3_600_000]);
    const operator = random.pick([':', '<', '<=', '>', '>='] as const);
    const [query, value] = [`value.at${operator}${spelled(bound)}`, `{"at":"${spelled(own)}"}`];
    const isMatch = new Matcher(parseQuery(query), 0, false).matches(recordOf(`-|${value}`));
    expect([query, value, isMatch]).toEqual([query, value, holds(operator, own - bound)]);
  }
});

test.each([
  ['value.at>2026-05-01', '1777629600000', /no schema states the unit .* 1777593600 in epoch seconds/],
  ['value.at:2026-05-01T10:00Z', '1777629600000', /1777629600000 in milliseconds/],
  ['value.at>2026-05-01', '"01/05/2026"', /write the term in their form/],
  ['value.at>1777629600000', '"2026-05-01T11:00:00Z"', /a number of unknown unit/],
  ['value.at:1777629600000', '"2026-05-01T10:00:00Z"', /a number of unknown unit/],
  ['value.at>2025', '"2026-05-01"', /a number of unknown unit/],
])('%s and its negation are refused for %s', (query, json, reason) => {
  for (const sign of ['', '-']) {
    const matcher = new Matcher(parseQuery(sign + query), 0, false);
    expect(matcher.matches(recordOf(`-|{"at":${json}}`))).toBe(false);
    expect(matcher.refusal).toMatch(reason);
  }
});

test.each([
  ['value.at>2026-05-01', 'null'],
  ['value.at:12:30', '7'],
  ['value.at>5', '"none"'],
  ['value.at:5', '"2026-05"'],
])('%s simply does not match %s', (query, json) => {
  const matcher = new Matcher(parseQuery(`-${query}`), 0, false);
  expect([matcher.matches(recordOf(`-|{"at":${json}}`)), matcher.refusal]).toEqual([true, null]);
});

test("Debezium's epoch fields are compared as instants, to their last digit", () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 500; round++) {
    const [unit, digits] = random.pick([
      ['ms', 0],
      ['us', 3],
      ['ns', 6],
    ] as const);
    const name = `${random.pick(['', '__', '__source_'])}ts_${unit}`;
    const boundMs = random.pick([Date.UTC(2026, 4, 1), -86_400_000]) + random.below(5_000);
    const [step, operator] = [random.pick([0, 1, -1]), random.pick([':', '<', '<=', '>', '>='] as const)];
    const value = `{"source":{"${name}":${BigInt(boundMs) * 10n ** BigInt(digits) + BigInt(step)}}}`;
    const query = `value.source.${name}${operator}${new Date(boundMs).toISOString()}`;
    const isMatch = new Matcher(parseQuery(query), 0, false).matches(recordOf(`-|${value}`));
    expect([query, value, isMatch]).toEqual([query, value, holds(operator, step)]);
  }
});
