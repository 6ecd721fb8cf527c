// Generates schemas as people write them, with small valid records that touch much of the schema.
import { Budget } from '../../../src/schema/budget';
import type { SchemaType } from '../../../src/schema/format';
import { loadFormat } from '../../../src/schema/formats';
import { LoadedSchema } from '../../../src/schema/loaded-schema';
import { TaskHost } from '../../../src/services/in-broker/task-host';
import { taskRunnerOver } from '../../../src/services/in-broker/task-runner';

const list = <T>(length: number, item: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => item(index));
const jsonRows = (items: object): string => JSON.stringify({ properties: { rows: { items } } });
const avroRows = (items: unknown): string =>
  JSON.stringify({
    type: 'record',
    name: 'Batch',
    fields: [{ name: 'rows', type: { type: 'array', items } }],
  });

interface Shape {
  readonly type: SchemaType;
  /** A list of rows that have `width` fields or alternatives. */
  schema(width: number): string;
  /** The row that uses one of them. */
  row(index: number): unknown;
}

const shapes: Readonly<Record<string, Shape>> = {
  'constants with titles': {
    type: 'JSON',
    schema: (width) =>
      jsonRows({ oneOf: list(width, (at) => ({ const: `C${at}`, title: `Country ${at}` })) }),
    row: (at) => `C${at}`,
  },
  'ranges of numbers': {
    type: 'JSON',
    schema: (width) => jsonRows({ anyOf: list(width, (at) => ({ minimum: at, exclusiveMaximum: at + 1 })) }),
    row: (at) => at,
  },
  'a union of events': {
    type: 'JSON',
    schema: (width) =>
      jsonRows({
        oneOf: list(width, (at) => ({
          properties: { id: { type: 'integer' }, kind: { const: at } },
          required: ['kind'],
        })),
      }),
    row: (at) => ({ id: 1, kind: at }),
  },
  'a rule for each country': {
    type: 'JSON',
    schema: (width) =>
      jsonRows({
        allOf: list(width, (at) => ({
          if: { properties: { country: { not: { const: at } } } },
          else: { required: ['zip'] },
        })),
      }),
    row: (at) => ({ country: at, zip: '1' }),
  },
  'patterns for names': {
    type: 'JSON',
    schema: (width) =>
      jsonRows({
        patternProperties: Object.fromEntries(list(width, (at) => [`_${at}$`, { type: 'integer' }])),
      }),
    row: (at) => ({ [`a_${at}`]: 1 }),
  },
  'sparse Protobuf rows': {
    type: 'PROTOBUF',
    schema: (width) =>
      `syntax = "proto3"; message Batch { repeated Row rows = 1; } message Row { ${list(width, (at) => `int32 counter${at} = ${at + 1};`).join(' ')} }`,
    row: (at) => ({ [`counter${at}`]: 1 }),
  },
  'Avro rows that omit fields with defaults': {
    type: 'AVRO',
    schema: (width) =>
      avroRows({
        type: 'record',
        name: 'Row',
        fields: list(width, (at) => ({ name: `f${at}`, type: ['null', 'int'], default: null })),
      }),
    row: (at) => ({ [`f${at}`]: { int: 1 } }),
  },
  'a union of Avro events': {
    type: 'AVRO',
    schema: (width) => avroRows(list(width, (at) => ({ type: 'record', name: `E${at}`, fields: [] }))),
    row: (at) => ({ [`E${at}`]: {} }),
  },
};

const host = new TaskHost(48 * 2 ** 20);
const run = taskRunnerOver((request) => host.serve(request));
const load = async (type: SchemaType, text: string) =>
  new LoadedSchema(type, { text, references: [] }, await loadFormat(type));

describe.each(Object.entries(shapes))('%s', (_, { row, schema, type }) => {
  test.each([
    [3, 300],
    [250, 60],
    [1000, 8],
  ])('with a width of %d, %d rows are encoded, validated and decoded', async (width, count) => {
    const loaded = await load(type, schema(width));
    const value = { rows: list(count, (at) => row(width - 1 - ((7 * at) % width))) };
    const common = { message: [0], encoding: 'schema' } as const;
    const bytes = await run(
      loaded,
      { ...common, kind: 'encode', bytes: Buffer.from(JSON.stringify(value)) },
      't',
    );
    expect(await run(loaded, { kind: 'validate', message: [0], bytes, ends: [bytes.length] }, 't')).toEqual([
      null,
    ]);
    expect(JSON.parse(await run(loaded, { ...common, kind: 'decode', bytes }, 't'))).toMatchObject(value);
  });
});

test('the work for a constant does not depend on the number of alternatives', async () => {
  const { row, schema } = shapes['constants with titles']!;
  const bytes = Buffer.from(JSON.stringify({ rows: list(1000, (at) => row(at % 250)) }));
  const codec = (await load('JSON', schema(250))).codec([])!;
  expect(codec.validate(bytes, 0, bytes.length, new Budget(50 * 1000))).toBeNull();
});

test.each([
  ['1', true],
  ['2', false],
  ['7', false],
  ['20', true],
  ['-1', false],
])('among constants, repeated ones and a range, %s matches exactly one: %s', async (text, isValid) => {
  const oneOf = [...list(8, (at) => ({ const: at })), { enum: [2] }, { minimum: 7 }];
  const codec = (await load('JSON', JSON.stringify({ oneOf }))).codec([])!;
  expect(codec.validate(Buffer.from(text), 0, text.length, new Budget(1e4)) === null).toBe(isValid);
});

test('work that grows exponentially still ends early', async () => {
  const loaded = await load('JSON', String.raw`{"pattern":"^(a+)+\\1b"}`);
  const bytes = Buffer.from(`"${'a'.repeat(40)}"`);
  expect(await run(loaded, { kind: 'validate', message: [0], bytes, ends: [bytes.length] }, 't')).toEqual([
    expect.stringMatching(/exceeds the limit of \d{6} steps/),
  ]);
});
