import { Budget } from '../../../../src/schema/budget';
import type { SchemaType } from '../../../../src/schema/format';
import { loadFormat } from '../../../../src/schema/formats';
import { messagesOf } from '../../../../src/schema/message-names';
import { costlySchema } from '../../../support/costly-schema';
import { TestRegistry } from './support/memory-store';

const budget = () => new Budget(1e7);
const protobuf = (schema: string) => ({ schema, schemaType: 'PROTOBUF' }) as const;
const parse = async (type: SchemaType, text: string) =>
  (await loadFormat(type)).parse({ text, references: [] }, { isNew: true, budget: budget() });
const register = async (schemaType: SchemaType, schema: string): Promise<string> =>
  (await new TestRegistry().registry.register('s', { schema, schemaType })).schema.schema;

describe('a Protobuf look-up equates two forms only if every message keeps its index', () => {
  const NESTED = ['message Paid { int64 paid = 1; }', 'message Refunded { int64 refunded = 1; }'];
  const ENTRY = 'message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }';
  const file = (field: string, nested: readonly string[]): string =>
    `syntax = "proto3"; message Event { ${field} labels = 1; ${nested.join(' ')} }`;
  /** A text, or a descriptor whose map entry has this position among the nested messages. */
  const formOf = async (position: number | 'text'): Promise<string> =>
    position === 'text'
      ? file('map<string, string>', NESTED)
      : (await parse('PROTOBUF', file('repeated LabelsEntry', NESTED.toSpliced(position, 0, ENTRY)))).print(
          'serialized',
          budget(),
        );

  test.each([
    ['text', ['text', 2]],
    [0, [0]],
    [1, [1]],
    [2, ['text', 2]],
  ] as const)('the form %j is found by %j', async (stored, expected) => {
    const { registry } = new TestRegistry();
    await registry.register('s', protobuf(await formOf(stored)));
    const found = [];
    for (const sent of ['text', 0, 1, 2] as const)
      if (await registry.lookUp('s', protobuf(await formOf(sent)))) found.push(sent);
    expect(found).toEqual(expected);
  });

  test('also after normalizing has removed the map entry', async () => {
    const { registry } = new TestRegistry();
    await registry.register('s', protobuf(await formOf(0)), { normalize: true });
    expect(await registry.lookUp('s', protobuf(await formOf(0)))).toBeNull();
  });
});

describe('a Protobuf schema that lost details when it was normalized', () => {
  const file = (options: string, values: string): string =>
    `syntax = "proto3";\n\nimport "google/protobuf/descriptor.proto";\n\nmessage Rule {\n  .Rule inner = 1;\n  double least = 2${options};\n}\nenum E {\n${values}}\n\nextend .google.protobuf.FieldOptions {\n  .Rule rule = 5000;\n}\n`;
  const sent = protobuf(
    file(' [(rule).inner.least = 0.0625, (rule).inner.inner.least = 1]', 'Z = 0; N = -1;'),
  );
  const stored = file(
    ' [(rule) = {\n    inner: [\n      {\n        least: 0.062\n      },\n      {\n        inner: {\n          least: 1\n        }\n      }\n    ]\n  }]',
    '  N = -1;\n  Z = 0;\n',
  );
  const upgraded = async () => {
    const { registry } = new TestRegistry();
    await registry.register('s', { ...protobuf(stored), id: 7 }, { isImport: true });
    return registry;
  };

  test.each([true, false])('is found by a look-up with normalize=%j', async (normalize) => {
    const found = await (await upgraded()).lookUp('s', sent, { normalize });
    expect(found?.schema).toMatchObject({ id: 7, schema: stored });
  });

  test('keeps its id when it is registered again', async () => {
    expect((await (await upgraded()).register('s', sent, { normalize: true })).schema.id).toBe(7);
  });

  test('is stored whole under another subject, where its fourth decimal counts', async () => {
    const registry = await upgraded();
    expect((await registry.register('t', sent, { normalize: true })).schema.schema).toContain('0.0625');
    const other = protobuf(sent.schema.replace('0.0625', '0.0624'));
    expect(await registry.lookUp('t', other, { normalize: true })).toBeNull();
  });
});

describe('a .proto file with comments', () => {
  const lines = ['// Orders', 'syntax = "proto3"; // The syntax', 'message A {} // One', 'message B {}'];

  test.each(['\n', '\r\n', '\r'])('keeps its messages with the line end %j', async (end) => {
    const stored = await parse('PROTOBUF', await register('PROTOBUF', lines.join(end)));
    expect([...messagesOf((indexes) => stored.codec(indexes, budget())).keys()]).toEqual(['A', 'B']);
    await expect(register('PROTOBUF', [...lines, '}'].join(end))).rejects.toThrow('line 5');
  });

  test('is refused with the code of a no-break space', () =>
    expect(register('PROTOBUF', lines.join('\n\u00a0'))).rejects.toThrow('U+00A0'));

  test('is refused without line ends', () =>
    expect(register('PROTOBUF', lines.join(' '))).rejects.toThrow('only comments'));
});

test.each<[SchemaType, string, boolean]>([
  ['PROTOBUF', 'syntax = "proto3"; message A { string a = 1; string b = 2 [json_name = "a"]; }', true],
  ['PROTOBUF', 'syntax = "proto3"; enum A { UNKNOWN = 0; } enum B { UNKNOWN = 0; }', true],
  ['JSON', String.raw`{"pattern":"\\X"}`, true],
  ['PROTOBUF', 'message {', false],
  ['PROTOBUF', 'syntax = "proto3"; message A { Missing b = 1; }', false],
])('the error for %s %s mentions validateNewSchemas if that helps: %s', async (schemaType, schema, helps) => {
  const registry = new TestRegistry();
  const post = () => registry.send('POST /subjects/s/versions', { schema, schemaType });
  const { status, text } = await post();
  await registry.call('PUT /config', { validateNewSchemas: false });
  expect([status, text.includes('validateNewSchemas'), (await post()).status === 200]).toEqual([
    422,
    helps,
    helps,
  ]);
});

test.each([
  ['Emoji', '😀'],
  ['IsEmoji', '😀'],
  ['Currency_Symbol', '€'],
  ['Script_Extensions=Greek', 'λ'],
])('a pattern may have the Unicode property %s', async (name, character) => {
  const codec = (await parse('JSON', JSON.stringify({ pattern: `^\\p{${name}}$` }))).codec([], budget());
  const payloads = [character, 'a'].map((text) => Buffer.from(`"${text}"`));
  expect(payloads.map((bytes) => codec.validate(bytes, 0, bytes.length, budget()) === null)).toEqual([
    true,
    false,
  ]);
});

test("an incompatible schema is refused in Confluent's words", async () => {
  const { registry } = new TestRegistry();
  await registry.register('s', { schema: '"int"' });
  await expect(registry.register('s', { schema: '"string"' })).rejects.toThrow(
    'Schema being registered is incompatible with an earlier schema for subject "s"',
  );
});

describe('the size of a schema', () => {
  test.each<[SchemaType, string]>([
    ['AVRO', costlySchema('R', 30_000)],
    ['JSON', JSON.stringify({ description: '// '.repeat(500_000) })],
    ['PROTOBUF', `// it's long\n${'message A {}\n'.repeat(150_000)}`],
    ['PROTOBUF', 'Cghl'.repeat(1_000_000)],
  ])('is checked before parsing (%s)', async (schemaType, schema) => {
    const setup = new TestRegistry();
    for (const method of ['register', 'lookUp'] as const)
      await expect(setup.registry[method]('s', { schema, schemaType })).rejects.toMatchObject({
        errorCode: 42209,
      });
    expect(setup.workerJobs).toBe(0);
  });

  test('does not include white space and comments', async () => {
    const [words, blanks] = ['x'.repeat(1_400_000), ' '.repeat(1_400_000)];
    expect(await register('AVRO', `/* ${words} */ // ${words}\n${blanks}"int"`)).toBe('"int"');
  });
});
