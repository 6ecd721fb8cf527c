import { Budget } from '../../../src/schema/budget';
import { checkConnectValue, connectExample } from '../../../src/schema/connect-values';
import { type JsonValue, parseJson } from '../../../src/schema/json';
import { jsonSchemaFormat } from '../../../src/schema/json-schema';

const INT = { type: 'int32' };
const FIELDS = [
  { field: 'a', ...INT },
  { field: 'b', optional: true, ...INT },
  { field: 'c', default: 1, ...INT },
];

test.each<[object, string[], string[]]>([
  [{ type: 'int8' }, ['-128', '127'], ['128', '-129', '1.5', '1.0', '"1"', 'null']],
  [{ type: 'int64' }, ['9223372036854775807'], ['9223372036854775808']],
  [{ type: 'string', optional: true }, ['"a"', 'null'], ['1']],
  [{ type: 'double' }, ['1.5', '"NaN"'], ['"1.5"']],
  [{ type: 'bytes' }, ['""', '"BFY="', `"${'A'.repeat(40_000)}"`], ['"BFY"', '1']],
  [{ type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal' }, ['"BFY="', '12.50'], ['"12.50"', '""']],
  [{ type: 'array', items: { type: 'boolean' } }, ['[true]'], ['[1]', '{}']],
  [{ type: 'map', keys: { type: 'string' }, values: INT }, ['{"a":1}'], ['{"a":""}', '[]']],
  [{ type: 'array', items: { type: 'array', items: INT } }, ['[[1,2]]'], ['[[""]]']],
  [{ type: 'string', name: 'org.apache.kafka.connect.data.Decimal' }, ['"a"'], ['1']],
  [{ type: 'map', keys: null, values: null }, ['[[1,""]]'], ['[[1,2],[1,2,3]]', '["ab"]']],
  [{ type: 'map', keys: INT, values: INT }, ['[[1,2]]'], ['[[1]]', '[[1,""]]', '[["",1]]', '{}']],
  [
    { type: 'struct', fields: FIELDS },
    ['{"a":1}', '{"a":1,"b":null,"c":2}'],
    ['{}', '{"a":null}', '{"a":1,"d":1}'],
  ],
])('only what Connect can read as %j is encoded', (schema, valid, invalid) => {
  const budget = new Budget(1e8);
  const source = { text: JSON.stringify({ 'connect.schema': JSON.stringify(schema) }), references: [] };
  const codec = jsonSchemaFormat.parse(source, { isNew: true, budget }).codec([0], budget);
  const encode = (json: string): string => `${codec.encode(parseJson(json, budget), 'readable', budget)}`;
  for (const json of [...valid, codec.example(budget)]) expect(encode(json)).toBe(json);
  for (const json of invalid)
    expect(() => encode(json)).toThrow(expect.objectContaining({ name: 'PayloadError' }));
});

const jsonOf = (value: unknown) => parseJson(JSON.stringify(value), new Budget(1e8));

test.each<[object, unknown, string]>([
  [{ type: 'array', items: { type: 'struct', fields: FIELDS } }, [{ a: 1 }, {}], 'payload[1].a: expected'],
  [{ type: 'integer' }, 1, 'payload: its schema needs one of the types boolean, string,'],
  [{ type: 'array' }, [1], 'payload[0]: its schema needs'],
  [{ type: 'struct' }, { ['x'.repeat(101)]: 1 }, `payload.${'x'.repeat(100)}: the schema has no such field`],
])('an error of %j names the path', (schema, value, message) => {
  expect(() => checkConnectValue(jsonOf(schema), jsonOf(value), new Budget(1e8))).toThrow(message);
});

test('a check ends with its budget', () => {
  expect(() =>
    checkConnectValue(jsonOf({ type: 'array', items: INT }), jsonOf([1, 2, 3]), new Budget(25)),
  ).toThrow(expect.objectContaining({ name: 'LimitError' }));
});

test('the example of a field without a name and a type is still JSON', () => {
  expect(connectExample(jsonOf({ type: 'struct', fields: [{}] }))).toBe('{"":null}');
});

test('a value may be nested 100 levels deep', () => {
  const check = (depth: number) => () => {
    let [schema, value]: [JsonValue, JsonValue] = [null, null];
    for (let at = 0; at < depth; at++) {
      schema = new Map<string, JsonValue>([
        ['type', 'array'],
        ['items', schema],
      ]);
      value = [value];
    }
    checkConnectValue(schema, value, new Budget(1e8));
  };
  expect(check(100)).not.toThrow();
  expect(check(101)).toThrow('the Connect schema is nested deeper');
});

const codecOf = (schema: unknown) => {
  const budget = new Budget(1e8);
  return jsonSchemaFormat
    .parse({ text: JSON.stringify(schema), references: [] }, { isNew: true, budget })
    .codec([0], budget);
};

test('a stored Connect schema is parsed once', () => {
  const codec = codecOf({ 'connect.schema': JSON.stringify(INT) });
  expect([codec.example(new Budget(1e8)), codec.example(new Budget(0))]).toEqual(['0', '0']);
});

test.each<[unknown, string]>([
  [{ 'connect.schema': JSON.stringify(INT), const: 7 }, '7'],
  [{ 'connect.others': JSON.stringify(INT) }, 'null'],
  [false, 'null'],
])('%j is an ordinary JSON Schema, with the example %s', (schema, example) => {
  expect(codecOf(schema).example(new Budget(1e8))).toBe(example);
});
