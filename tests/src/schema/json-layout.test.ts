// Records are parsed into objects with shared layouts. Nothing but the speed may differ from plain maps.
import assert from 'node:assert/strict';
import { Budget, INLINE_STEPS } from '../../../src/schema/budget';
import { isJsonObject, type JsonOptions, parseJson, printJson, toPlain } from '../../../src/schema/json';
import { LayoutMap, LayoutTree } from '../../../src/schema/json-layout';
import { loadSchema } from '../../../src/schema/json-schema/load';
import type { SchemaNode } from '../../../src/schema/json-schema/node';
import { validateValue } from '../../../src/schema/json-schema/validate';
import { generatePayload } from '../../fuzz/contents/json-payloads';
import { generateSchema, generateValue } from '../../fuzz/contents/json-schemas';
import { SeededRandom } from '../../sim/random';

const parse = (text: string | Buffer) =>
  parseJson(text, new Budget(INLINE_STEPS), { layouts: new LayoutTree() });
const load = (schema: object) =>
  loadSchema({ text: JSON.stringify(schema), references: [] }, false, new Budget(INLINE_STEPS));

function outcomeOf(schema: SchemaNode, payload: string | Buffer, options: JsonOptions): string {
  const budget = new Budget(INLINE_STEPS);
  try {
    const value = parseJson(payload, budget, options);
    return `${printJson(value, budget)} ${validateValue(schema, value, budget)} ${budget.remaining}`;
  } catch (error) {
    return `${error} ${budget.remaining}`;
  }
}

/** Each payload is checked twice, since the second check finds its layouts known. */
function expectSameOutcomes(schema: object, payloads: readonly (string | Buffer)[]): void {
  const [one, other, layouts] = [load(schema), load(schema), new LayoutTree()];
  for (const payload of payloads.flatMap((payload) => [payload, payload]))
    assert.equal(outcomeOf(one, payload, { layouts }), outcomeOf(other, payload, {}));
}

test('generated records get the same messages and cost the same steps', () => {
  const random = new SeededRandom(1);
  for (let count = 0; count < 300; count++) {
    const schema = generateSchema(random, { draft: random.pick([7, 2020] as const), hasTraps: true });
    const values = Array.from({ length: 5 }, () => JSON.stringify(generateValue(random, schema)));
    expectSameOutcomes(schema, [...values, generatePayload(random), generatePayload(random)]);
  }
});

test.each([
  {},
  { patternProperties: { a: { maximum: 1 } } },
  { propertyNames: { maxLength: 1 } },
  { dependentRequired: { a: ['b'] } },
  { dependentSchemas: { b: { properties: { a: { maximum: 1 } } } } },
  { unevaluatedProperties: { type: 'null' } },
])('known names do not hide a wrong value, with %j', (rules) => {
  const $schema = 'https://json-schema.org/draft/2020-12/schema';
  const members = ['1', '2', '"x"', '1,"a":1', '"x","a":1', '1,"a":"x"'];
  expectSameOutcomes(
    { $schema, properties: { a: { type: 'integer' } }, required: ['a'], ...rules },
    members.map((text) => `{"b":null,"a":${text}}`),
  );
});

test('the parser agrees with JSON.parse', () => {
  const random = new SeededRandom(2);
  for (let count = 0; count < 2000; count++) {
    const payload = generatePayload(random);
    let expected: string;
    try {
      expected = JSON.stringify(JSON.parse(payload.toString()));
    } catch {
      assert.throws(() => parse(payload), /JsonSyntaxError|LimitError/);
      continue;
    }
    assert.equal(JSON.stringify(toPlain(parse(payload))), expected);
  }
});

test.each(['01', '1.', '1.5x', '-', '1e', 'nulls', 'tru'])(
  'the error for %s quotes the whole word',
  (word) => {
    expect(() => parse(`[${word}]`)).toThrow(`expected a value, not "${word}"`);
  },
);

test('objects with the same names share a layout, and behave like maps', () => {
  const [one, other] = parse('[{"a":1,"b":2,"a":3},{"a":"x","b":"y","a":"z"}]') as LayoutMap<string>[];
  const visited: string[] = [];
  other!.forEach((value, name) => void visited.push(name, value));
  expect(other!.layout).toBe(one!.layout);
  expect([visited.join(''), [...other!.values()], other!.get('c')]).toEqual(['azby', ['z', 'y'], undefined]);
});

test.each([
  ['names', 4095, (length: number) => JSON.stringify({ ...Array.from({ length }, () => 0) })],
  ['branches', 8, (length: number) => JSON.stringify(Array.from({ length }, (_, at) => ({ [at]: 0 })))],
  [
    'names in all layouts',
    89,
    (length: number) => JSON.stringify(Array.from({ length }, (_, at) => ({ ...new Array(at + 1).fill(0) }))),
  ],
  ['characters in a name', 64, (length: number) => `{"${'n'.repeat(length)}":0}`],
  ['bytes of input', 1 << 20, (length: number) => '{}'.padEnd(length)],
])('layouts are limited by the number of %s', (_, limit, textOf) => {
  const values = [limit, limit + 1].map((length) => [parse(textOf(length))].flat().at(-1));
  expect(values.filter(isJsonObject).map((value) => value instanceof LayoutMap)).toEqual([true, false]);
});
