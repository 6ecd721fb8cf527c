/** Random JSON Schemas, small changes to them, and values that have a fair chance to match. */
import type { SeededRandom } from '../../sim/random';

export type Schema = boolean | SchemaObject;
/** Keywords with untyped values, as `JSON.parse` returns them. */
type SchemaObject = Record<string, ReturnType<typeof JSON.parse>>;

export interface Dialect {
  readonly draft: 7 | 2020;
  /** Includes the keywords whose changes Confluent's rules accept although they reject old values. */
  readonly hasTraps: boolean;
}

const TYPES = ['null', 'boolean', 'string', 'integer', 'number', 'array', 'object'];
const NAMES = ['a', 'b', 'c', 'xa'];
const STRINGS = ['', 'a', 'b', 'ab', 'abc', 'xa', '12', '\u{1f600}', '2024-02-29', 'aaaaa'];
const NUMBERS = [-2, -1, 0, 0.5, 1, 1.5, 2, 3, 4, 6, 12];
const PATTERNS = ['^a', 'a$', '^[a-c]+$', '\\d', '^x', '^(?!b)'];
const SCALARS = [null, true, false, 'a', 'b', 0, 1, 1.5];

const some = <T>(random: SeededRandom, all: readonly T[]): T[] => all.filter(() => random.chance(0.4));
const atLeastOne = <T>(random: SeededRandom, all: readonly T[]): T[] => [
  ...new Set([random.pick(all), ...some(random, all)]),
];

class Generator {
  constructor(
    private readonly random: SeededRandom,
    private readonly dialect: Dialect,
  ) {}

  /** @param mayRefer  A reference here would be reached only by descending into the value, so evaluation ends. */
  schema(depth: number, mayRefer: boolean): Schema {
    const { random } = this;
    if (random.chance(0.06)) return random.pick([true, false, {}]);
    if (mayRefer && random.chance(0.1)) return { $ref: random.pick(['#', '#/definitions/d']) };
    const schema: SchemaObject = {};
    if (depth > 0 && random.chance(0.2)) {
      this.combine(schema, depth, mayRefer);
      if (random.chance(0.7)) return schema;
    }
    const type = random.pick(depth > 0 ? [...TYPES, 'object', 'object', 'object', 'array'] : TYPES);
    if (random.chance(0.85) || !this.dialect.hasTraps)
      schema.type = random.chance(0.15) ? [...new Set([type, random.pick(TYPES)])] : type;
    for (let count = random.below(4); count > 0; count--) this.constrain(schema, type, depth);
    return schema;
  }

  combine(schema: SchemaObject, depth: number, mayRefer: boolean): void {
    const { random } = this;
    const keyword = random.pick(
      this.dialect.hasTraps ? ['allOf', 'anyOf', 'oneOf', 'not', 'if'] : ['allOf', 'anyOf', 'not'],
    );
    const part = () => this.schema(depth - 1, mayRefer);
    if (keyword === 'if')
      for (const name of ['if', ...atLeastOne(random, ['then', 'else'])]) schema[name] = part();
    else schema[keyword] = keyword === 'not' ? part() : Array.from({ length: random.between(1, 3) }, part);
  }

  /** Adds or replaces one keyword. */
  constrain(schema: SchemaObject, type: string, depth: number): void {
    const { random } = this;
    const { draft, hasTraps } = this.dialect;
    const member = () => this.schema(Math.max(0, depth - 1), true);
    const members = (names: string[]) => Object.fromEntries(names.map((name) => [name, member()]));
    const [count, number] = [() => random.below(4), () => random.pick(NUMBERS)];
    const closing = () => (random.chance(0.6) ? false : member());
    const choices: Record<string, () => unknown> = {};
    const add = (isOffered: boolean, more: typeof choices) => Object.assign(choices, isOffered ? more : {});
    add(random.chance(0.2) || type === 'null' || type === 'boolean', {
      enum: () => atLeastOne(random, SCALARS),
      const: () => random.pick(SCALARS),
    });
    add(type === 'string', { minLength: count, maxLength: count, pattern: () => random.pick(PATTERNS) });
    add(type === 'string' && hasTraps, { format: () => 'date', default: () => 'a' });
    add(type === 'integer' || type === 'number', {
      minimum: number,
      maximum: number,
      exclusiveMinimum: number,
      exclusiveMaximum: number,
      multipleOf: () => random.pick([0.5, 1, 2, 3, 4]),
    });
    if (type === 'array') {
      add(true, { items: member, minItems: count, maxItems: count, uniqueItems: () => random.chance(0.7) });
      const tuple = () => Array.from({ length: random.between(1, 2) }, member);
      add(hasTraps, { contains: member });
      add(hasTraps && draft === 7, {
        items: () => (random.chance(0.6) ? tuple() : member()),
        additionalItems: closing,
      });
      add(hasTraps && draft === 2020, {
        prefixItems: tuple,
        unevaluatedItems: closing,
        minContains: count,
        maxContains: count,
      });
    } else if (type === 'object') {
      schema.properties ??= members(some(random, NAMES));
      const dependent = (value: unknown) => ({ [random.pick(NAMES)]: value });
      add(true, {
        properties: () => ({ ...schema.properties, ...members([random.pick(NAMES)]) }),
        additionalProperties: closing,
        required: () => some(random, NAMES),
        [random.pick(['minProperties', 'maxProperties'])]: count,
        [draft === 7 ? 'dependencies' : 'dependentRequired']: () => dependent(some(random, NAMES)),
      });
      add(hasTraps, {
        patternProperties: () => members([random.pick(PATTERNS)]),
        propertyNames: () => ({ maxLength: count() }),
        [draft === 7 ? 'dependencies' : 'dependentSchemas']: () => dependent(this.schema(0, false)),
      });
      add(hasTraps && draft === 2020, { unevaluatedProperties: closing });
    }
    const keyword = random.pick(Object.keys(choices));
    schema[keyword] = choices[keyword]!();
  }
}

const SCHEMA_MAPS = ['properties', 'patternProperties', 'definitions', 'dependentSchemas'];
const SCHEMA_KEYWORDS =
  /^(allOf|anyOf|oneOf|not|if|then|else|contains|items|prefixItems|(additional|unevaluated)\w+)$/;

/** The schema and all that are nested in it. */
function subschemas(schema: unknown): SchemaObject[] {
  if (Array.isArray(schema)) return schema.flatMap(subschemas);
  if (typeof schema !== 'object' || schema === null) return [];
  const nested = Object.entries(schema).flatMap(([keyword, value]) => {
    if (SCHEMA_MAPS.includes(keyword)) return subschemas(Object.values(value));
    return SCHEMA_KEYWORDS.test(keyword) ? subschemas(value) : [];
  });
  return [schema, ...nested];
}

export function generateSchema(random: SeededRandom, dialect: Dialect): SchemaObject {
  const generator = new Generator(random, dialect);
  const root = generator.schema(random.between(1, 3), false);
  return {
    $schema:
      dialect.draft === 7
        ? 'http://json-schema.org/draft-07/schema#'
        : 'https://json-schema.org/draft/2020-12/schema',
    ...(typeof root === 'boolean' ? {} : root),
    definitions: { d: generator.schema(1, false) },
  };
}

/** A copy with one or two changes. */
export function changeSchema(random: SeededRandom, dialect: Dialect, original: SchemaObject): SchemaObject {
  const generator = new Generator(random, dialect);
  const copy: SchemaObject = JSON.parse(JSON.stringify(original));
  for (let count = random.between(1, 2); count > 0; count--) {
    const schema = random.pick(subschemas(copy));
    if ('$ref' in schema) continue;
    const kept = ['$schema', 'definitions', ...(dialect.hasTraps ? [] : ['type'])];
    const keyword = random.pick([...Object.keys(schema).filter((name) => !kept.includes(name)), 'type']);
    const action = random.below(5);
    if (action < 2 && keyword !== 'type') {
      const value = schema[keyword];
      if (action === 0 || typeof value !== 'object' || value === null) delete schema[keyword];
      else if (!Array.isArray(value)) delete value[random.pick([...NAMES, ...PATTERNS])];
      else if (keyword.endsWith('Of') && random.chance(0.5)) value.unshift(generator.schema(1, false));
      else if (value.length > 1) value.pop();
    } else if (action === 2 && keyword === 'type') {
      // The rules of a type that the schema no longer has are a trap too.
      const types = [schema.type ?? []].flat().filter(() => !dialect.hasTraps || random.chance(0.7));
      schema.type = types.length === 0 ? random.pick(TYPES) : [...new Set([...types, random.pick(TYPES)])];
    } else if (schema.type !== undefined || dialect.hasTraps) {
      generator.constrain(schema, random.pick([schema.type ?? TYPES].flat()), 1);
    }
  }
  return copy;
}

/** A value that follows the outline of the schema, and often matches it. */
export function generateValue(
  random: SeededRandom,
  root: SchemaObject,
  schema: unknown = root,
  depth = 0,
): unknown {
  const rules: SchemaObject =
    typeof schema === 'object' && schema !== null && random.chance(0.95) ? schema : {};
  const below = (one: unknown) => generateValue(random, root, one ?? true, depth + 1);
  if (depth > 4) return random.pick(SCALARS);
  if (rules.$ref !== undefined) return below(rules.$ref === '#' ? root : root.definitions.d);
  if ('const' in rules || 'enum' in rules) return random.pick(rules.enum ?? [rules.const]);
  const parts = [rules.allOf, rules.anyOf, rules.oneOf, rules.then, rules.else].flat().filter(Boolean);
  if (parts.length > 0 && (rules.type === undefined || random.chance(0.5))) return below(random.pick(parts));
  switch (random.pick([rules.type ?? TYPES].flat())) {
    case 'object': {
      const names = new Set<string>([
        ...(rules.required ?? []),
        ...some(random, Object.keys(rules.properties ?? {})),
      ]);
      if (random.chance(0.4)) names.add(random.pick(NAMES));
      return Object.fromEntries(
        [...names].map((name) => [name, below(rules.properties?.[name] ?? rules.additionalProperties)]),
      );
    }
    case 'array': {
      const tuple = rules.prefixItems ?? (Array.isArray(rules.items) ? rules.items : []);
      return Array.from({ length: random.below(4) }, (_, at) =>
        below(tuple[at] ?? rules.items ?? rules.contains),
      );
    }
    case 'string':
      return random.pick(STRINGS);
    case 'null':
      return null;
    case 'boolean':
      return random.chance(0.5);
    default:
      return random.pick(NUMBERS);
  }
}
