import { type ConnectSchema, connectSchemaOf } from '../../../../src/client/cdc/connect-schema';
import { ColumnDefaults } from '../../../../src/client/cdc/table-defaults';
import { ChangeReader, keyOrNull, type Part } from '../../../../src/client/cdc/table-records';
import type { Version } from '../../../../src/client/cdc/table-versions';
import { TableWarnings } from '../../../../src/client/cdc/table-warnings';
import { PLACEHOLDER, version } from './versions';

const part = (value: unknown, schema?: ConnectSchema): Part => ({
  bytes: Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)),
  schema,
});
const event = (op: string, source = {}, rows = {}) => ({
  op,
  after: { a: 1 },
  source: { table: 't', ...source },
  ...rows,
});
const POSTGRES = { connector: 'postgresql' };
const OLD_KEY = { '__debezium.oldkey': '{"id":0}' };

/** Reads a record with the timestamp 10, for the table at the time 10. */
function read(value: Part | null, named: object = {}, key: Part | null = part({ id: 1 })) {
  const warnings = new TableWarnings({ isTrimmed: false, isCompacted: false }, false);
  const headers = Object.entries(named).map(([name, text]) => ({ key: name, value: Buffer.from(text) }));
  const changes = new ChangeReader(warnings, 10, 40).read(
    { partition: 0, offset: 0, timestamp: 10, headers },
    key,
    value,
  );
  return { versions: changes.map(([, one]) => one), warnings };
}

test.each<[keyof Version, unknown, object, unknown]>([
  ['position', event('c', { lsn: 7 }), {}, [7]],
  ['position', event('r', { lsn: 7, snapshot: 'incremental' }), {}, null],
  ['position', event('c', { file: 'bin.002', pos: 7, row: 3 }), {}, [2, 7, 3]],
  ['position', event('c', { file: 'bin.002', pos: '7' }), {}, [2, 7, 0]],
  ['position', event('c', { file: 'bin.002' }), {}, null],
  ['position', event('c', { pos: 7 }), {}, null],
  ['committedAtMs', event('c', { ts_ms: 10 }), {}, 10],
  ['committedAtMs', {}, {}, null],
  ['table', event('c', { name: 'n', db: 'd', schema: 's' }), {}, 'n.d.s.t'],
  ['table', event('c', { name: 'n', db: 'd', table: null, collection: 'c' }), {}, 'n.d.d.c'],
  ['table', { __db: 'd', __source_table: 't' }, {}, '"d"."t"'],
  ['table', {}, { other: 'x', __schema: 's', __table: 't' }, 's.t'],
  ['lacksInsert', event('u'), {}, true],
  ['lacksInsert', event('c'), {}, undefined],
  ['mayBePartial', event('u', POSTGRES), {}, true],
  ['mayBePartial', event('u', POSTGRES, { before: {} }), {}, undefined],
  ['mayBePartial', event('u'), {}, undefined],
  ['mayBePartial', event('c', POSTGRES), {}, undefined],
  ['mayBePartial', event('c', POSTGRES), OLD_KEY, true],
  ['mayBePartial', {}, { other: 'x' }, undefined],
  ['mayBePartial', {}, { other: 'x', ...OLD_KEY }, true],
  ['mayBePartial', {}, { __table: 't' }, true],
  ['mayBePartial', 'text', OLD_KEY, undefined],
  ['mayBePartial', { schemaId: 1, payload: 1 }, OLD_KEY, undefined],
  ['mayBePartial', { op: 'c', after: 1 }, OLD_KEY, undefined],
  ['keyChange', {}, { other: 'x' }, undefined],
  ['keyChange', {}, OLD_KEY, ' {"id":0},{"id":1}'],
  ['keyChange', {}, { '__debezium.newkey': '{"id":2}' }, ' {"id":1},{"id":2}'],
  ['shape', { a: 1 }, {}, 0],
  ['shape', event('c', {}, { after: { _id: 1 } }), {}, 0],
  ['shape', event('u', {}, { after: null }), {}, 0],
  ['row', event('u', {}, { after: null }), {}, '{"id":1}'],
  ['row', event('d'), {}, null],
  ['row', event('c', {}, { data: {} }), {}, '{"a":1}'],
  ['row', { iodebeziumop: 'c', data: { after: { a: 2 } } }, {}, '{"a":2}'],
  ['row', { iodebeziumop: 'c' }, {}, '{"id":1,"iodebeziumop":"c"}'],
  ['row', { __deleted: true }, {}, null],
  ['row', { __op: 'd' }, {}, null],
  ['row', { __deleted: 'false', a: 1 }, {}, '{"id":1,"__deleted":"false","a":1}'],
  ['row', [1], {}, '{"id":1,"(value)":[1]}'],
  ['row', 'text', {}, '{"id":1,"(value)":"text"}'],
  ['row', 'a\0', {}, '{"id":1,"(value)":"0x6100"}'],
  ['operation', event('x'), {}, 'put'],
  ['table', event('c', { name: 'n' }), {}, 'n..t'],
  ['hasPlaceholders', { a: 1 }, {}, undefined],
  [
    'hasPlaceholders',
    {
      a: [...Buffer.from(PLACEHOLDER)].map((days) =>
        new Date(Date.UTC(1970, 0, 1 + days)).toISOString().slice(0, 10),
      ),
    },
    {},
    true,
  ],
  ['operation', 'null', {}, 'tombstone'],
  ['isUnreadable', event('d', {}, { after: null }), {}, undefined],
  ['isUnreadable', { a: Array(40).fill(1) }, {}, true],
  ['isUnreadable', { a: 'x'.repeat(80) }, {}, undefined],
  ['isUnreadable', '{'.padEnd(80, 'x'), {}, undefined],
  ['isUnreadable', 'x'.repeat(81), {}, undefined],
  ['defaulted', event('c'), {}, undefined],
])('the %s of %j with the headers %j is %j', (field, value, headers, expected) => {
  expect(read(part(value), headers).versions.map((one) => one[field])).toEqual([expected]);
});

test.each([event('m'), event('c', { ts_ms: 11 })])('%j changes no row', (value) => {
  expect(read(part(value)).versions).toEqual([]);
});

test.each([
  ['é'.repeat(300), 300],
  ['x'.repeat(301), 300],
])('the name of a table has at most 300 characters (%#)', (name, length) => {
  expect(read(part({}), { __table: name }).versions[0]!.table).toHaveLength(length);
});

test('the shape depends on the names of the columns and on where each ends', () => {
  const rows = [
    { ab: 1, c: 1 },
    { ab: 2, c: 2 },
    { a: 1, bc: 1 },
    { ab: 1, d: 1 },
  ];
  const shapes = rows.map((after) => read(part(event('c', {}, { after }))).versions[0]!.shape);
  expect(shapes.map((shape) => shapes.indexOf(shape))).toEqual([0, 0, 2, 3]);
});

test.each<[unknown, RegExp]>([
  [{ schemaId: 1, payload: 1 }, /schemaId/],
  [{ schemaId: 1, payload: 1, a: 1 }, /^$/],
  [{ schemaId: 1, a: 1 }, /^$/],
  [{ payload: 1, a: 1 }, /^$/],
  ['Struct{a=1}', /StringConverter/],
  [{ op: 'c', after_a: 1 }, /StringConverter/],
  [{ op: 'x', after_a: 1 }, /^$/],
  [{ op: 'c', a: 1 }, /^$/],
])('the warnings for %j match %s', (value, expected) => {
  expect(read(part(value)).warnings.messages().join()).toMatch(expected);
});

test.each<[unknown, (number | undefined)[], string[]]>([
  [event('c'), [1], ['Some changes']],
  [event('u', {}, { before: { a: 0 } }), [-1, 1], ['Some changes']],
  [event('u'), [1], ['Some changes', 'Without a key']],
  [event('d'), [], ['Some changes', 'Without a key']],
  [{ a: 1 }, [undefined], ['Without a key']],
  [null, [], ['Some changes']],
])('without a key, %j adds the copies %j', (value, copies, expected) => {
  const { versions, warnings } = read(part(value), {}, null);
  expect(versions.map((one) => one.copies)).toEqual(copies);
  expect(warnings.messages()).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test('the key "null" is missing only if it has a schema', () => {
  expect([part('null', {}), part('null'), part('1234', {})].map((key) => keyOrNull(key) === null)).toEqual([
    true,
    false,
    false,
  ]);
});

test('a column that has had a placeholder loses no arrays', () => {
  const { warnings } = read(part({ a: PLACEHOLDER }));
  warnings.check(version({ nulledArrays: ['a'] }));
  expect(warnings.messages()).toEqual([]);
});

test.each<[unknown, unknown, string, boolean]>([
  [['int', 'null'], 1, '{"a":1.0}', true],
  [['int', 'null'], 1, '{"a":2}', false],
  [['string', 'null'], 'x', '{"a":"x"}', true],
  [['null', 'int'], undefined, '{"a":0}', false],
  ['int', 1, '{"a":1}', false],
  [[{ type: 'int', 'connect.name': 'io.debezium.time.Date' }, 'null'], 1, '{"a":"1970-01-02"}', true],
  [[{ type: 'int' }, 'null'], 1, '{"a":2}', false],
  [[{ type: 'int', logicalType: 'date' }, 'null'], 1, '{"a":"1970-01-02"}', true],
  [[{ type: 'int', logicalType: 'date' }, 'null'], 1, '{}', false],
])('with the Avro type %j and the default %j, %s may hide a NULL: %s', (type, value, row, expected) => {
  const defaultedIn = (name: string) => {
    const avro = { 'connect.name': name, fields: [{ name: 'a', type, default: value }] };
    return read(part(row, connectSchemaOf(JSON.stringify(avro)))).versions[0]!.defaulted;
  };
  expect([defaultedIn('t.Value'), defaultedIn('NotDebezium')]).toEqual([
    expected ? ['a'] : undefined,
    undefined,
  ]);
});

test.each<[object, string[] | undefined]>([
  [{ fields: [null, { optional: true, default: 1 }, { field: 'a', optional: true, default: 1 }] }, ['a']],
  [{ fields: [{ field: 'a', optional: true, default: null }] }, undefined],
  [{ fields: 'a' }, undefined],
])('an event whose new row has the Connect schema %j may hide a NULL in %j', (after, expected) => {
  const schema = { fields: [null, { field: 'before' }, { field: 'after', ...after }] };
  const stored = connectSchemaOf(JSON.stringify({ 'connect.schema': JSON.stringify(schema) }));
  const cloudEvent = { iodebeziumop: 'c', data: { schema, payload: { after: { a: 1 } } } };
  const reader = new ChangeReader(read(null).warnings, 10);
  for (const value of [part(event('c'), stored), part(cloudEvent)])
    expect(
      reader.read({ partition: 0, offset: 0, timestamp: 0, headers: [] }, part(1), value)[0]![1].defaulted,
    ).toEqual(expected);
});

test('a stored Connect schema of null is none, and an Avro type that is no record has no fields', () => {
  expect(connectSchemaOf('{"connect.schema":"null"}')).toBeUndefined();
  expect(connectSchemaOf('{"type":"int","connect.name":"a"}')).toEqual({
    name: 'a',
    fields: [],
    isAvroLogicalType: false,
    hasLatin1Bytes: true,
  });
});

test('the defaults of a schema are found once', () => {
  const [defaults, schema] = [new ColumnDefaults(), {}];
  expect(defaults.of(schema, false)).toBe(defaults.of(schema, false));
});

test('a value that could not be decoded is no event, whatever its bytes', () => {
  expect(read({ ...part(event('d')), isUnreadable: true }).versions).toMatchObject([
    { operation: 'put', row: '{"id":1}', isUnreadable: true },
  ]);
});

test('bytes that are not UTF-8 are shown in hex', () => {
  expect(read({ bytes: Buffer.of(255) }).versions[0]!.row).toBe('{"id":1,"(value)":"0xff"}');
});

test.each<[unknown, string]>([
  ['k.Key', 'k'],
  ['other', 'v'],
  [['k.Key'], 'v'],
])('with the key schema %j, a flattened row is of the table %s', (name, table) => {
  const key = part(1, { name: name as string });
  expect(read(part({}, { name: 'v.Value' }), {}, key).versions[0]!.table).toBe(table);
});
