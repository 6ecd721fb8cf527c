// The example of a schema is a value that the schema accepts.
import { Budget } from '../../../src/schema/budget';
import type { SchemaType } from '../../../src/schema/format';
import { loadFormat } from '../../../src/schema/formats';
import { parseJson } from '../../../src/schema/json';
import { SeededRandom } from '../../sim/random';
import { SchemaGenerator, textOf } from './avro/generate';

async function exampleOf(type: SchemaType, text: string): Promise<string> {
  const budget = new Budget(1_000_000);
  const codec = (await loadFormat(type))
    .parse({ text, references: [] }, { isNew: true, budget })
    .codec([0], budget);
  const example = codec.example(budget);
  codec.encode(parseJson(example, budget), 'readable', budget);
  return example;
}

test.each<[SchemaType, string, string]>([
  [
    'AVRO',
    '{"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]},{"name":"tags","type":{"type":"array","items":["null","int"]}},{"name":"day","type":{"type":"int","logicalType":"date"}}]}',
    '{"next":null,"tags":[0],"day":"1970-01-01"}',
  ],
  [
    'JSON',
    '{"required":["n"],"properties":{"n":{"type":"integer","exclusiveMinimum":4},"kind":{"enum":["a"]},"self":{"$ref":"#"},"list":{"type":"array","minItems":2,"items":{"type":"string","minLength":1}}}}',
    '{"n":5,"kind":"a","list":["x","x"]}',
  ],
  [
    'PROTOBUF',
    'syntax="proto3"; message M { int32 n = 1; M next = 2; oneof o { string a = 3; bool b = 4; } repeated I items = 5; } message I { bool b = 1; }',
    '{"n":0,"a":"","items":[{"b":false}]}',
  ],
])('the example of a schema of type %s has every field', async (type, schema, expected) => {
  expect(await exampleOf(type, schema)).toBe(expected);
});

test.each<[string, number, string]>([
  ['^[A-Z]{3}-\\d{4}$', 0, 'XXX-0000'],
  ['^(EUR|USD)$', 0, 'EUR'],
  ['^[a-f0-9]+$', 6, '000000'],
  ['^\\+?[1-9]\\d{1,14}$', 0, '10'],
  ['^\\p{Lu}\\p{Ll}*$', 3, 'Xxx'],
  ['^[^@\\s]+@[^@\\s]+\\.[a-z]{2,}$', 0, 'x@x.xx'],
  ['^(a|b)-\\1$', 0, 'a-a'],
  ['^order-', 8, 'order-xx'],
])(
  'the example for the pattern %s with at least %i characters is %s',
  async (pattern, minLength, expected) => {
    expect(await exampleOf('JSON', JSON.stringify({ type: 'string', pattern, minLength }))).toBe(
      `"${expected}"`,
    );
  },
);

test('the example for a pattern that needs a huge text is refused', async () => {
  await expect(exampleOf('JSON', '{"type":"string","pattern":"((a{999}){999}){999}"}')).rejects.toMatchObject(
    {
      name: 'LimitError',
    },
  );
});

test('generated Avro schemas accept their examples', async () => {
  const outcomes: string[] = [];
  for (let seed = 0; seed < 200; seed++) {
    const text = textOf(new SchemaGenerator(new SeededRandom(seed)).type());
    const failure = (error: Error) =>
      /SchemaError|LimitError/.test(error.name) ? 'invalid' : `${text}: ${error.message}`;
    outcomes.push(await exampleOf('AVRO', text).then(() => 'accepted', failure));
  }
  expect(new Set(outcomes)).toEqual(new Set(['accepted', 'invalid']));
});
