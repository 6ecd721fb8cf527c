/** The JSON values that Kafka Connect's JSON converter reads unchanged with a Connect schema. */
import { type Budget, checkDepth } from './budget';
import { PayloadError } from './errors';
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from './json';

type Schema = JsonValue | undefined;

interface Type {
  readonly expected: string;
  readonly example: string;
  accepts(value: JsonValue): boolean;
}

const DECIMAL = 'org.apache.kafka.connect.data.Decimal';
const NAME_LENGTH_MAX = 100;

const isBase64 = (value: JsonValue): boolean =>
  typeof value === 'string' && Buffer.from(value, 'base64').toString('base64') === value;

const integer = (bits: number): Type => ({
  expected: `a whole number of ${bits} bits`,
  example: '0',
  accepts: (value) =>
    value instanceof JsonNumber &&
    /^-?\d{1,19}$/.test(value.text) &&
    BigInt.asIntN(bits, BigInt(value.text)) === BigInt(value.text),
});

const FLOAT: Type = {
  expected: 'a number',
  example: '0',
  accepts: (value) =>
    value instanceof JsonNumber || ['NaN', 'Infinity', '-Infinity'].some((text) => text === value),
};
const OBJECT: Type = { expected: 'an object', example: '{}', accepts: isJsonObject };
const DECIMAL_TYPE: Type = {
  expected: 'a number, or its unscaled bytes in base64',
  example: '"AA=="',
  accepts: (value) => value instanceof JsonNumber || (value !== '' && isBase64(value)),
};
const PAIRS: Type = {
  expected: 'an array of [key, value] pairs',
  example: '[]',
  accepts: (value) => isJsonArray(value) && value.every((pair) => isJsonArray(pair) && pair.length === 2),
};
const TYPES: ReadonlyMap<unknown, Type> = new Map<string, Type>([
  [
    'boolean',
    { expected: 'true or false', example: 'false', accepts: (value) => typeof value === 'boolean' },
  ],
  ['string', { expected: 'a string', example: '""', accepts: (value) => typeof value === 'string' }],
  ['bytes', { expected: 'base64', example: '""', accepts: isBase64 }],
  ...[8, 16, 32, 64].map((bits) => [`int${bits}`, integer(bits)] as const),
  ['float', FLOAT],
  ['double', FLOAT],
  ['array', { expected: 'an array', example: '[]', accepts: isJsonArray }],
  ['map', OBJECT],
  ['struct', OBJECT],
]);

const memberOf = (schema: Schema, name: string): Schema =>
  isJsonObject(schema) ? schema.get(name) : undefined;

function typeOf(schema: Schema): Type | undefined {
  const type = memberOf(schema, 'type');
  if (type === 'bytes' && memberOf(schema, 'name') === DECIMAL) return DECIMAL_TYPE;
  return type === 'map' && memberOf(memberOf(schema, 'keys'), 'type') !== 'string' ? PAIRS : TYPES.get(type);
}

function fieldsOf(schema: Schema): (readonly [name: string, schema: Schema])[] {
  const fields = memberOf(schema, 'fields');
  return (isJsonArray(fields) ? fields : []).map((field) => {
    const name = memberOf(field, 'field');
    return [typeof name === 'string' ? name : '', field];
  });
}

/** A schema of null accepts everything. @throws PayloadError, LimitError */
export function checkConnectValue(
  schema: Schema,
  value: JsonValue,
  budget: Budget,
  path = 'payload',
  depth = 0,
): void {
  checkDepth(depth, 'the Connect schema');
  budget.spend(10);
  if (schema === null) return;
  const [name, type] = [memberOf(schema, 'type'), typeOf(schema)];
  if (type === undefined)
    throw new PayloadError(`${path}: its schema needs one of the types ${[...TYPES.keys()].join(', ')}`);
  if (value === null && (memberOf(schema, 'optional') === true || memberOf(schema, 'default') !== undefined))
    return;
  if (!type.accepts(value)) throw new PayloadError(`${path}: expected ${type.expected}`);
  const pathOf = (key: string | number): string =>
    typeof key === 'number' ? `${path}[${key}]` : `${path}.${key.slice(0, NAME_LENGTH_MAX)}`;
  const check = (inner: Schema, key: string | number, part: JsonValue = null): void =>
    checkConnectValue(inner, part, budget, pathOf(key), depth + 1);
  if (isJsonArray(value)) {
    for (const [at, item] of value.entries()) {
      if (name === 'map' && isJsonArray(item)) {
        check(memberOf(schema, 'keys'), at, item[0]);
        check(memberOf(schema, 'values'), at, item[1]);
      } else check(memberOf(schema, 'items'), at, item);
    }
  } else if (isJsonObject(value) && name === 'map') {
    for (const [key, item] of value) check(memberOf(schema, 'values'), key, item);
  } else if (isJsonObject(value)) {
    const fields = fieldsOf(schema);
    for (const [key, field] of fields) check(field, key, value.get(key));
    const known = new Set(fields.map(([key]) => key));
    const unknown = [...value.keys()].find((key) => !known.has(key));
    if (unknown !== undefined) throw new PayloadError(`${pathOf(unknown)}: the schema has no such field`);
  }
}

/** Returns JSON text. */
export function connectExample(schema: Schema): string {
  if (memberOf(schema, 'type') !== 'struct') return typeOf(schema)?.example ?? 'null';
  return `{${fieldsOf(schema).map(([name, field]) => `${JSON.stringify(name)}:${connectExample(field)}`)}}`;
}
