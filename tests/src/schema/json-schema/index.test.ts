import { BACKGROUND_STEPS, Budget, INLINE_STEPS, payloadBudget } from '../../../../src/schema/budget';
import type { SchemaSource } from '../../../../src/schema/format';
import { parseJson } from '../../../../src/schema/json';
import { jsonSchemaFormat } from '../../../../src/schema/json-schema';
import { Automaton, countStates } from '../../../../src/schema/json-schema/automaton';
import { findWithin, StepBudget } from '../../../../src/text/regex/backtracking';
import { type ParsedPattern, PatternError, parseJavaPattern } from '../../../../src/text/regex/java-parser';
import { createTarget } from '../../../fuzz/contents/json-schema-compatibility';
import { generatePattern, generateText } from '../../../fuzz/contents/patterns';
import { SeededRandom } from '../../../sim/random';

const DRAFT_4 = { $schema: 'http://json-schema.org/draft-04/schema#' };
const DRAFT_2019 = { $schema: 'https://json-schema.org/draft/2019-09/schema' };
const DRAFT_2020 = { $schema: 'https://json-schema.org/draft/2020-12/schema' };
const [STRING, INTEGER] = [{ type: 'string' }, { type: 'integer' }];

const ample = (): Budget => new Budget(BACKGROUND_STEPS);
const textOf = (json: unknown): string => (typeof json === 'string' ? json : JSON.stringify(json));

const sourceOf = (schema: unknown, references: Record<string, SchemaSource> = {}): SchemaSource => ({
  text: textOf(schema),
  references: Object.entries(references).map(([name, source]) => ({ name, source })),
});

const parse = (schema: unknown, references: Record<string, SchemaSource> = {}, isNew = true) =>
  jsonSchemaFormat.parse(sourceOf(schema, references), { isNew, budget: ample() });

function problemOf(schema: ReturnType<typeof parse>, payload: unknown): string | null {
  const bytes = Buffer.isBuffer(payload) ? payload : Buffer.from(textOf(payload));
  return schema.codec([], ample()).validate(bytes, 0, bytes.length, payloadBudget(bytes.length));
}

function findings(writer: unknown, reader: unknown, policy?: 'strict' | 'lenient'): string {
  const options = {
    budget: new Budget(INLINE_STEPS),
    isStrict: policy === 'strict',
    isLenient: policy === 'lenient',
  };
  return parse(reader)
    .checkCanRead(parse(writer), options)
    .map(({ path, rule }) => `${rule} ${path}`)
    .join(', ');
}

const object = (properties: object, rest: object = {}) => ({ type: 'object', properties, ...rest });
const closed = (properties: object, rest: object = {}) =>
  object(properties, { additionalProperties: false, ...rest });

/** Each definition refers to the next one twice, so that there are 2^40 ways to the last. */
function doubling(last: object, wrap: (next: object) => object): object {
  const steps = Array.from({ length: 40 }, (_, at) => wrap({ $ref: `#/definitions/${at + 1}` }));
  return { $ref: '#/definitions/0', definitions: { ...[...steps, last] } };
}

describe('printing', () => {
  const text =
    '{ "z": [1e3, 1.50, -0, -0.0, 0.0000001, 1.5e1, 12345678901234567890], "b": "\\u001f\\/é", "1": {"b":1,"a":2,"b":3} }';
  const numbers = '[1E+3,1.50,0,0.0,1E-7,15,12345678901234567890]';

  test("keeps the order of keys, and writes numbers and escapes as Confluent's registry does", () => {
    expect(parse(text).print('plain', ample())).toBe(`{"z":${numbers},"b":"\\u001F/é","1":{"b":3,"a":2}}`);
  });

  test('normalizing sorts the keys at every level', () => {
    expect(parse(text).print('normalized', ample())).toBe(
      `{"1":{"a":2,"b":3},"b":"\\u001F/é","z":${numbers}}`,
    );
  });

  test('NaN and the infinities become strings', () => {
    expect(parse('{"examples":[NaN,-Infinity,+Infinity,-1]}').print('plain', ample())).toBe(
      '{"examples":["NaN","-Infinity","Infinity",-1]}',
    );
  });
});

describe('loading', () => {
  test.each([
    ['{"type":', 'the schema is not JSON'],
    ['[]', 'must be a JSON object or a boolean'],
    [object({ a: { type: 'text' } }), '#/properties/a/type must be one or more of'],
    [object({ a: { required: true } }), '#/properties/a/required must be an array of strings'],
    [{ pattern: '(' }, '#/pattern is not a valid regular expression'],
    [{ multipleOf: 0 }, '#/multipleOf must not be 0'],
    [{ exclusiveMinimum: true }, 'must be a number'],
    [{ ...DRAFT_4, exclusiveMinimum: 1 }, 'must be true or false'],
    [{ ...DRAFT_2020, items: [STRING] }, '#/items must be a schema'],
    [{ $ref: '#/definitions/missing' }, 'refers to #/definitions/missing'],
    [{ $ref: 'https://schemas.invalid/a.json' }, 'a $ref is never fetched'],
    [`${'{"not":'.repeat(500)}{}${'}'.repeat(500)}`, 'nested deeper than the limit'],
  ])('rejects invalid schema %#', (schema, message) => {
    expect(() => parse(schema)).toThrow(message);
  });

  test('a stored schema loads with an invalid keyword and an unresolved reference', () => {
    const stored = parse(
      object({ a: { $ref: 'https://schemas.invalid/a.json' } }, { required: 1 }),
      {},
      false,
    );
    expect(problemOf(stored, {})).toBeNull();
    expect(problemOf(stored, { a: 1 })).toMatch(/^field a: .* cannot be resolved$/);
  });

  test('up to draft 7, a pointer below another $id also finds the definitions of the root', () => {
    const nested = object({ b: { $ref: '#/definitions/name' } }, { $id: '/properties/a' });
    const schema = object(
      { a: nested },
      { $id: 'https://shop.invalid/order', definitions: { name: STRING } },
    );
    expect(problemOf(parse(schema), { a: { b: 1 } })).toBe('field a.b: expected string, found number');
    expect(() => parse({ ...DRAFT_2020, ...schema })).toThrow('refers to #/definitions/name');
  });

  test('a pattern that occurs many times is parsed once', () => {
    const source = sourceOf({ allOf: Array(100).fill({ pattern: '[0-9]'.repeat(60) }) });
    expect(jsonSchemaFormat.parse(source, { isNew: true, budget: new Budget(INLINE_STEPS) }).type).toBe(
      'JSON',
    );
  });

  test('resolves registered references by name, by $id and through other references', () => {
    const zip = sourceOf({ $id: 'urn:zip', definitions: { code: INTEGER } });
    const address = sourceOf(object({ zip: { $ref: 'zip.json#/$defs/code' } }), { 'zip.json': zip });
    const properties = { home: { $ref: 'common/address.json' }, zip: { $ref: 'urn:zip#/definitions/code' } };
    const schema = parse(object(properties, { $id: 'https://shop.invalid/order' }), {
      'common/address.json': address,
    });
    expect(problemOf(schema, { home: { zip: 1 }, zip: 2 })).toBeNull();
    expect(problemOf(schema, { home: { zip: 'a' } })).toBe('field home.zip: expected integer, found string');
    expect(problemOf(schema, { zip: 'a' })).toBe('field zip: expected integer, found string');
  });
});

describe('payloads', () => {
  const tree = (anchor: object, reference: object) => ({
    $id: 'tree',
    ...anchor,
    properties: { child: reference },
  });
  const strictTree = (draft: object, anchor: object, reference: object) => ({
    ...draft,
    ...anchor,
    $ref: 'tree',
    unevaluatedProperties: false,
    $defs: { tree: tree(anchor, reference) },
  });

  test.each<[unknown, unknown, unknown, string]>([
    [
      object({ a: { items: STRING } }),
      { a: ['x'] },
      { a: ['x', 1] },
      'field a[1]: expected string, found number',
    ],
    [closed({ a: STRING }, { required: ['a'] }), { a: '' }, {}, 'field a: is required'],
    [closed({}), {}, '{"__proto__":1}', 'field __proto__: is not allowed by the schema'],
    [{ oneOf: [{ type: 'null' }, object({ a: STRING })] }, 'null', { a: 1 }, 'field a: expected string'],
    [{ oneOf: [INTEGER, { minimum: 2 }] }, '1', '3', 'matches more than one schema of oneOf'],
    ['{"maximum":9223372036854775807}', '9223372036854775807', '9223372036854775808', 'must be at most'],
    [{ multipleOf: 0.1 }, '0.3', '0.35', 'must be a multiple of 0.1'],
    [{ multipleOf: 2 }, '1e999999999', '1e-999999999', 'must be a multiple of 2'],
    [INTEGER, '1.0', '1.5', 'expected integer'],
    [{ ...DRAFT_4, ...INTEGER }, '1', '1.0', 'expected integer'],
    [{ ...DRAFT_4, minimum: 1, exclusiveMinimum: true }, '2', '1', 'must be greater than 1'],
    [{ maxLength: 1 }, '"\u{1f600}"', '"ab"', 'must have at most 1 characters'],
    [{ pattern: '^\\p{Letter}+$' }, '"é"', '"1"', 'must match the pattern'],
    [{ pattern: '^(?!b)\\w{2,3}$' }, '"ab"', '"ba"', 'must match the pattern'],
    [{ pattern: '^((?!ab).)*$' }, `"${'a'.repeat(2000)}"`, `"${'a'.repeat(2000)}b"`, 'must match'],
    [{ pattern: '^(?=.*\\d)(\\p{L}|[^\\P{N}])+$' }, `"${'é'.repeat(2000)}1"`, '"é"', 'must match'],
    [{ pattern: '^(.|\\n){1,1000}$' }, `"${'a'.repeat(1000)}"`, `"${'a'.repeat(1001)}"`, 'must match'],
    [{ pattern: '^(\\b\\w+\\b ?)+$' }, `"${'ab '.repeat(2000)}"`, `"${'ab '.repeat(2000)}!"`, 'must match'],
    [{ pattern: '^(.(?<!a😀))+$' }, `"${'😀b'.repeat(1000)}"`, `"${'😀a'.repeat(1000)}"`, 'must match'],
    [{ format: 'time' }, '"15:59:60-08:00"', '"23:59:60+01:00"', 'time'],
    [{ format: 'date-time' }, '"2016-12-31T23:59:60Z"', '"2016-12-31T23:58:60Z"', 'date-time'],
    [{ pattern: '(?<!a)(b)\\1' }, '"bb"', '"abb"', 'must match'],
    [
      { format: 'date-time' },
      '"2024-02-29T01:02:03Z"',
      '"2023-02-29T01:02:03Z"',
      'must have the format date-time',
    ],
    [
      { uniqueItems: true },
      '[1,"1"]',
      '[{"a":1,"b":2},{"b":2.0,"a":1}]',
      'field [1]: repeats an earlier item',
    ],
    [{ enum: [1, null] }, '10e-1', 'false', 'must be one of the values of enum'],
    [{ items: [STRING], additionalItems: false }, ['a'], ['a', 'b'], 'field [1]: is not allowed'],
    [
      { ...DRAFT_2020, prefixItems: [STRING], items: INTEGER },
      ['a', 1],
      ['a', 'b'],
      'field [1]: expected integer',
    ],
    [
      { ...DRAFT_2019, contains: STRING, minContains: 2 },
      ['a', 'b'],
      ['a', 1],
      'at least 2 items that match',
    ],
    [{ dependencies: { a: ['b'] } }, { b: 1 }, { a: 1 }, 'field b: is required when a is present'],
    [{ if: STRING, else: { const: 1 } }, '"a"', '2', 'must equal the value of const'],
    [
      { ...DRAFT_2020, anyOf: [object({ a: STRING }), true], unevaluatedProperties: false },
      { a: '' },
      { a: 1 },
      'field a: is not allowed',
    ],
    [
      strictTree(DRAFT_2020, { $dynamicAnchor: 'n' }, { $dynamicRef: '#n' }),
      { child: {} },
      { child: { x: 1 } },
      'field child.x',
    ],
    [
      strictTree(DRAFT_2019, { $recursiveAnchor: true }, { $recursiveRef: '#' }),
      { child: {} },
      { child: { x: 1 } },
      'field child.x',
    ],
    [true, '1', '1 2', 'invalid JSON'],
    [true, '"é"', Buffer.from('"é"', 'latin1'), 'not UTF-8'],
  ])('schema %# accepts one value and says what is wrong with another', (json, valid, invalid, problem) => {
    const schema = parse(json);
    expect(problemOf(schema, valid)).toBeNull();
    expect(problemOf(schema, invalid)).toContain(problem);
  });

  test('encoding validates, and both directions keep the digits of numbers', () => {
    const codec = parse(object({ id: INTEGER }, { title: 'Order' })).codec([], ample());
    const encode = (text: string) => codec.encode(parseJson(text, ample()), 'wire', ample());
    expect(codec.recordName).toBe('Order');
    expect(codec.decode(encode('{ "id": 9007199254740993 }'), 'readable', ample())).toBe(
      '{"id":9007199254740993}',
    );
    expect(() => encode('{"id":"1"}')).toThrow('field id: expected integer');
  });

  test.each([
    [doubling(STRING, (next) => ({ allOf: [next, next] })), '"a"', 'exceeds the limit of'],
    [{ $ref: '#' }, '1', 'nested deeper than the limit'],
    [{ pattern: '^(?>x?)(a+)+$' }, `"${'a'.repeat(40)}!"`, 'exceeds the limit of'],
    [{ pattern: '(?=.*(?=.*(?=.*!)))' }, `"${'a'.repeat(2000)}"`, 'exceeds the limit of'],
    [{ pattern: '^(?>x?)(ab|a)+$' }, `"${'a'.repeat(2000)}"`, 'exceeds the limit on backtracking'],
  ])('schema %# that would take for ever ends with the limit', (schema, payload, message) => {
    expect(() => problemOf(parse(schema), payload)).toThrow(message);
  });

  test('the automaton and the backtracking matcher agree on generated patterns', () => {
    const random = new SeededRandom(1);
    const outcomes = new Set<boolean>();
    for (let count = 0; count < 300; count++) {
      const [source, text] = [generatePattern(random), generateText(random)];
      let parsed: ParsedPattern;
      try {
        parsed = parseJavaPattern(source);
      } catch (error) {
        if (error instanceof PatternError) continue;
        throw error;
      }
      if (!Number.isFinite(countStates(parsed.root))) continue;
      const isFound = findWithin(new StepBudget(100_000), parsed, text, false).length > 0;
      expect([source, text, new Automaton(parsed.root).test(text, ample())]).toEqual([source, text, isFound]);
      outcomes.add(isFound);
    }
    expect(outcomes.size).toBe(2);
  });

  test('each comparison with a long name is charged', () => {
    const name = 'a'.repeat(20_000);
    const schema = parse({
      allOf: Array(100).fill({ $ref: '#/$defs/a' }),
      $defs: { a: { required: [name] } },
    });
    const bytes = Buffer.from(textOf({ [name]: 1 }));
    expect(problemOf(schema, bytes)).toBeNull();
    expect(() => schema.codec([], ample()).validate(bytes, 0, bytes.length, new Budget(10_000))).toThrow(
      'steps',
    );
  });

  test('nested repetitions and uniqueItems take steps in proportion to the payload', () => {
    expect(problemOf(parse({ pattern: '^(a+)+$' }), `"${'a'.repeat(5000)}!"`)).toContain('must match');
    const items = Array.from({ length: 2000 }, (_, at) => [at]);
    expect(problemOf(parse({ uniqueItems: true }), items)).toBeNull();
  });
});

describe('compatibility', () => {
  const list = (value: object) => closed({ next: { $ref: '#' }, value });

  test.each<[unknown, unknown, string, string]>([
    [INTEGER, { type: 'number' }, '', 'TYPE_NARROWED #/'],
    [STRING, INTEGER, 'TYPE_CHANGED #/', 'TYPE_CHANGED #/'],
    [STRING, { type: ['null', 'string'] }, '', 'TYPE_CHANGED #/'],
    [{ maxLength: 2 }, { maxLength: 3 }, '', 'MAX_LENGTH_DECREASED #/maxLength'],
    [{ ...INTEGER, minimum: 1 }, INTEGER, '', 'MINIMUM_ADDED #/minimum'],
    [{ multipleOf: 0.3 }, { multipleOf: 0.1 }, '', 'MULTIPLE_OF_EXPANDED #/multipleOf'],
    [{ pattern: 'a' }, { pattern: 'a|b' }, 'PATTERN_CHANGED #/pattern', 'PATTERN_CHANGED #/pattern'],
    [{ enum: [1] }, { enum: [2, 1] }, '', 'ENUM_ARRAY_NARROWED #/enum'],
    [{ ...STRING, enum: ['a'] }, { ...STRING, enum: ['a', 'b'] }, '', 'COMBINED_TYPE_SUBSCHEMAS_CHANGED #/'],
    [object({ a: STRING }), object({}), '', 'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a'],
    [{ const: 1 }, { enum: [2, 1] }, '', 'ENUM_ARRAY_NARROWED #/enum'],
    [{ const: null }, { enum: [null] }, '', ''],
    [{ const: 1 }, { enum: [2, 3] }, 'ENUM_ARRAY_CHANGED #/enum', 'ENUM_ARRAY_CHANGED #/enum'],
    [{ const: 1 }, { const: 2 }, 'ENUM_ARRAY_CHANGED #/const', 'ENUM_ARRAY_CHANGED #/const'],
    [{ ...STRING, const: 'a' }, { ...STRING, enum: ['a', 'b'] }, '', 'COMBINED_TYPE_SUBSCHEMAS_CHANGED #/'],
    [object({}, { required: ['a'] }), object({}), '', 'REQUIRED_ATTRIBUTE_ADDED #/required/a'],
    [object({}, { required: ['a'] }), object({ a: {} }), '', 'REQUIRED_ATTRIBUTE_ADDED #/required/a'],
    [object({}, { required: ['a'] }), object({ a: {} }, { required: ['a'] }), '', ''],
    [
      object({ a: {} }, { required: ['a'] }),
      object({}),
      '',
      'REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
    ],
    [closed({}), closed({ a: STRING }), '', 'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a'],
    [closed({}), object({}), '', 'ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties'],
    [
      object({ a: STRING }, { required: ['a'] }),
      object({ a: STRING }),
      '',
      'REQUIRED_ATTRIBUTE_ADDED #/required/a',
    ],
    [
      object({ a: INTEGER }, { additionalProperties: { type: 'number' } }),
      object({}, { additionalProperties: { type: 'number' } }),
      '',
      'TYPE_NARROWED #/properties/a, PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a',
    ],
    [{ items: [STRING, STRING] }, { items: [STRING] }, '', 'ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/1'],
    [
      { oneOf: [STRING, INTEGER] },
      { oneOf: [INTEGER, { type: 'null' }, STRING] },
      '',
      'SUM_TYPE_NARROWED #/',
    ],
    [{ anyOf: [INTEGER, STRING] }, { anyOf: [{}, INTEGER] }, '', 'COMBINED_TYPE_SUBSCHEMAS_CHANGED #/'],
    [{ allOf: [STRING, { minLength: 1 }] }, { allOf: [STRING] }, '', 'PRODUCT_TYPE_EXTENDED #/'],
    [{ not: { type: 'number' } }, { not: INTEGER }, '', 'NOT_TYPE_EXTENDED #/not'],
    [list(INTEGER), list({ type: 'number' }), '', 'TYPE_NARROWED #/properties/value'],
    [{ $ref: '#' }, {}, '', 'TYPE_CHANGED #/'],
  ])('pair %# has the findings of each direction', (one, other, forward, backward) => {
    expect([findings(one, other), findings(other, one)]).toEqual([forward, backward]);
  });

  test.each([{}, DRAFT_2020])('with %j, a property whose default is null may become required', (draft) => {
    const version = (required: string[]) => object({ a: { default: null } }, { ...draft, required });
    expect(findings(version([]), version(['a']))).toBe('');
  });

  test('LENIENT lets optional properties come and go, but not required ones', () => {
    expect(findings(object({}), object({ a: STRING }), 'lenient')).toBe('');
    expect(findings(closed({ a: STRING }), closed({}), 'lenient')).toBe('');
    expect(findings(object({}), object({ a: STRING }, { required: ['a'] }), 'lenient')).toBe(
      'REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
    );
  });

  test.each<[unknown, unknown, string]>([
    [STRING, { ...STRING, format: 'email' }, 'FORMAT_ADDED #/format'],
    [closed({}), closed({ a: { default: 1 } }, { required: ['a'] }), 'REQUIRED_ATTRIBUTE_ADDED #/required/a'],
    [{ properties: {} }, object({}), 'TYPE_NARROWED #/'],
    [
      object({}),
      object({}, { patternProperties: { x: STRING } }),
      'PATTERN_PROPERTIES_NARROWED #/patternProperties/x',
    ],
    [object({}), object({}, { propertyNames: { maxLength: 1 } }), 'PROPERTY_NAMES_NARROWED #/propertyNames'],
    [{ type: 'array' }, { type: 'array', contains: STRING }, 'CONTAINS_NARROWED #/contains'],
    [{ if: STRING, else: false }, { if: INTEGER, else: false }, 'CONDITION_CHANGED #/if'],
    [{ oneOf: [INTEGER] }, { oneOf: [INTEGER, { type: 'number' }] }, 'ONE_OF_OVERLAPS #/oneOf'],
    [
      { ...DRAFT_4, maximum: 1 },
      { ...DRAFT_4, maximum: 1, exclusiveMaximum: true },
      'EXCLUSIVE_MAXIMUM_ADDED #/exclusiveMaximum',
    ],
  ])('only a strict check reports trap %#', (writer, reader, expected) => {
    expect([findings(writer, reader), findings(writer, reader, 'strict')]).toEqual(['', expected]);
  });

  test('a strict check accepts a new alternative with its own discriminator', () => {
    const event = (kind: string) => object({ kind: { const: kind } }, { required: ['kind'] });
    expect(findings({ oneOf: [event('a')] }, { oneOf: [event('b'), event('a')] }, 'strict')).toBe('');
  });

  test('shared definitions are compared once, and the findings are limited', () => {
    const wide = (last: object) => doubling(last, (next) => object({ a: next, b: next }));
    expect(findings(wide(INTEGER), wide({ type: 'number' }), 'strict')).toBe('');
    expect(findings(wide(INTEGER), wide(STRING)).split(', ')).toHaveLength(100);
  });

  test('a reader that is called compatible accepts sampled values of the writer', () => {
    const [target, random] = [createTarget(), new SeededRandom(1)];
    const outcomes = Array.from({ length: 60 }, () => target.run(target.generate(random)));
    expect(new Set(outcomes)).toEqual(new Set(['accepted', 'rejected']));
  });
});
