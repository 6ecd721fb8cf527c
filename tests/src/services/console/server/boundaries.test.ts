// The exact limits of the console's functions that need no broker.
import { ErrorCode } from '../../../../../protocol';
import { buildBatch, type NewRecord, RecordCursor } from '../../../../../protocol/batch';
import { ResponseError } from '../../../../../src/client/errors';
import { RejectedRequestError } from '../../../../../src/http/errors';
import type { DataChange } from '../../../../../src/services/console/server/api';
import { changeOf, lacksEarlierState } from '../../../../../src/services/console/server/changes';
import type { Context } from '../../../../../src/services/console/server/context';
import { codeOf } from '../../../../../src/services/console/server/errors';
import { ageOf } from '../../../../../src/services/console/server/first-unread';
import { Input, isIndex, isName } from '../../../../../src/services/console/server/input';
import { contentOf, jsonAt } from '../../../../../src/services/console/server/json-path';
import { prefilterOf } from '../../../../../src/services/console/server/prefilter';
import { parseQuery } from '../../../../../src/services/console/server/query';
import { ResponseBuffers } from '../../../../../src/services/console/server/response-buffers';
import { Samples } from '../../../../../src/services/console/server/samples';
import { StoredRecord } from '../../../../../src/services/console/server/stored-record';
import { RegistryError } from '../../../../../src/services/registry/state/errors';

test.each([
  [new RegistryError(50_000, 'm'), 'unavailable'],
  [new RejectedRequestError(503, 'm'), 'busy'],
  [new RejectedRequestError(413, 'm'), 'invalid'],
  [new ResponseError(ErrorCode.NON_EMPTY_GROUP, 'm'), 'conflict'],
  [new ResponseError(ErrorCode.INVALID_CONFIG, 'm'), 'invalid'],
])('%s has the code %s', (error, code) => {
  expect(codeOf(error)).toBe(code);
});

test('a name has up to 32,767 bytes, and an index fits into 31 bits', () => {
  expect(['x'.repeat(32_767), 'é'.repeat(16_384), 1].map(isName)).toEqual([true, false, false]);
  expect([-1, 0, 0.5, '1', 2 ** 31 - 1, 2 ** 31].filter((value) => isIndex(value))).toEqual([0, 2 ** 31 - 1]);
});

test.each<[string, unknown, (input: Input) => unknown]>([
  ['it contains half of a surrogate pair', '\ud800', (input) => input.name('f')],
  ['expected a string', 1, (input) => input.text('f')],
  ['expected a string of at most', 'x'.repeat(32_768), (input) => input.name('f')],
  ['expected a string of at most', null, (input) => input.point('f', 0)],
  ['expected a whole number from 0', null, (input) => input.integer('f')],
  ['expected a whole number from 1', 0, (input) => input.integer('f', { min: 1, otherwise: 1 })],
  ['expected true or false', 0, (input) => input.flag('f')],
  ['expected a list', 'a', (input) => input.list('f', isName)],
  ['expected a list', ['a', 1], (input) => input.list('f', isName)],
])('a field is rejected with "%s": case %#', (message, f, read) => {
  expect(() => read(new Input({ f }))).toThrow(`f: ${message}`);
});

test.each([[null], [[]], ['text']])('%j is no input', (value) => {
  expect(() => new Input(value)).toThrow('must be a JSON object');
});

test.each([
  [-1, null],
  [0, 10],
  [11, 0],
])('at time 10, a record of time %i has the age %s', (timestampMs, ageMs) => {
  expect(ageOf(timestampMs, { nowMs: 10 } as Context)).toBe(ageMs);
});

test.each([
  [65_535, false],
  [65_536, true],
  [2_097_152, true],
  [2_097_153, false],
])('a response buffer of %i bytes is used again: %s', (sizeBytes, expected) => {
  const buffers = new ResponseBuffers();
  const first = buffers.allocate(sizeBytes);
  buffers.recycle(first);
  expect(buffers.allocate(sizeBytes).buffer === first.buffer).toBe(expected);
});

test('a trend has no sample without a time', () => {
  expect(new Samples().lag('User:a', 'g', 0, 1).filter(({ atMs }) => atMs === undefined)).toEqual([]);
});

test.each([
  ['{"a":"open', 'a', ['"open']],
  ['{"b":"open', 'a', []],
  ['{"a"', 'a', []],
  ['{"a" 12}', 'a', []],
  ['{"b":1} "a":2', 'a', []],
  ['{"a":1,"ab":2}', 'ab', ['2']],
  ['{"aé":1,"aè":2}', 'aè', ['2']],
  ['{"a":123}', 'a.0', []],
  ['{"a":[1, 2] }', 'a', ['[1, 2]']],
  ['[[[[1]]]]', '*.*.*.*', ['1']],
  ['[[[[[1]]]]]', '*.*.*.*.*', []],
])('in %s, the path %s leads to %j', (json, path, expected) => {
  expect([...jsonAt(Buffer.from(json), path.split('.'))].filter(Boolean)).toEqual(expected);
});

test('the content of a string is unescaped only if it has valid escapes', () => {
  expect(['"a\\n"', '"a\n"', '"\\x"', '[1]'].map(contentOf)).toEqual(['a\n', 'a\n', '"\\x"', '[1]']);
});

test.each([
  [64, '>5', 0, true],
  [65, '>5', 0, false],
  [1, '>1.0000000000000', 0, true],
  [1, '>1.00000000000000', 0, false],
  [1, '>2.00000000000000', 0, true],
  [1, '>5', 2_097_152, true],
  [1, '>5', 2_097_153, false],
])(
  'for a name of %i characters, the prefilter %s skips the number 1 padded to %i bytes: %s',
  (length, comparison, sizeBytes, expected) => {
    const name = 'n'.repeat(length);
    const prefilter = prefilterOf(parseQuery(`value.${name}${comparison}`), false)!;
    expect(prefilter(Buffer.from(`{"${name}":1}`.padEnd(sizeBytes))) === null).toBe(expected);
  },
);

describe('a stored record', () => {
  function stored(record: Partial<NewRecord>, kind: StoredRecord['kind'] = 'record'): StoredRecord {
    const batch = buildBatch({
      records: [{ timestamp: 0, key: Buffer.alloc(0), value: Buffer.alloc(0), ...record }],
    });
    const cursor = new RecordCursor();
    cursor.open(batch, 0, Number.POSITIVE_INFINITY);
    cursor.next();
    return new StoredRecord({ topic: 't', partition: 0 }, kind, batch, cursor);
  }

  test.each([
    [8, true],
    [9, false],
  ])('keeps %i decoded headers: %s', (count, expected) => {
    const record = stored({ headers: Array(count).fill({ key: 'h', value: null }) });
    const { headers } = record;
    expect(record.headers === headers).toBe(expected);
  });

  test.each([
    ['record', 0],
    ['commit', undefined],
    ['abort', undefined],
  ] as const)('of kind %s has a key and a value of length %s', (kind, length) => {
    const { key, sizeBytes, value } = stored({}, kind);
    expect([key?.length, value?.length, sizeBytes < 10]).toEqual([length, length, true]);
  });
});

describe('a change event', () => {
  const part = (value: object, sizeBytes = 0) => ({
    bytes: Buffer.from(JSON.stringify(value).padEnd(sizeBytes)),
  });
  const update = { op: 'u', source: { connector: 'postgresql' }, after: { id: 1, n: 2 } };

  test.each([
    [262_144, true],
    [262_145, false],
  ])('is read from parts of %i bytes: %s', (sizeBytes, expected) => {
    expect([
      changeOf(null, part(update, sizeBytes), null, 8) !== null,
      changeOf(part({ id: 1 }, sizeBytes), part(update), null, 8)!.key === 'id=1',
      changeOf(null, part(update), part(update, sizeBytes), 8)!.comparedWith === 'previous-record',
    ]).toEqual([expected, expected, expected]);
  });

  test.each([
    ['update', 'nothing', true],
    ['delete', 'nothing', true],
    ['create', 'nothing', false],
    ['update', 'before', false],
    ['delete', 'previous-record', false],
  ])(
    'of kind %s that is compared with %s lacks an earlier state: %s',
    (operation, comparedWith, expected) => {
      expect(lacksEarlierState({ operation, comparedWith } as DataChange)).toBe(expected);
    },
  );

  test.each([
    [{ id: 1 }, { id: 1 }, 'before'],
    [{ id: 1 }, { id: 1, n: 2 }, 'nothing'],
    [{ id: 1, n: 0 }, { id: 1, n: 2, m: 3 }, 'before'],
  ])('from %j to %j is compared with %s', (before, after, expected) => {
    expect(changeOf(part({ id: 1 }), part({ ...update, before, after }), null, 8)!.comparedWith).toBe(
      expected,
    );
  });
});
