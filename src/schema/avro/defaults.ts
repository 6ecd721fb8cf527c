/** The default values of fields, judged as Apache Avro's Java classes do. */
import { type Budget, checkDepth } from '../budget';
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from '../json';
import { int32Of } from './logical-types';
import { doubleJson, floatJson } from './numbers';
import type { AvroType, Field } from './types';

const isFloating = ({ kind }: AvroType): boolean => kind === 'float' || kind === 'double';

/** A double as a JSON number, or as the string `NaN`, `Infinity` or `-Infinity`. */
const doubleValue = (value: number): JsonValue =>
  Number.isFinite(value) ? new JsonNumber(doubleJson(value)) : String(value);

/** A float or double field may have its default in a string. Returns undefined if that is not a number. */
export function parseDefault(type: AvroType, value: JsonValue): JsonValue | undefined {
  if (!isFloating(type) || typeof value !== 'string') return value;
  const match = /^(?:([+-]?(?:NaN|Infinity))|([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)[fFdD]?)$/.exec(
    value.trim(),
  );
  return match === null ? undefined : doubleValue(Number(match[1] ?? match[2]));
}

export function hasValidDefault({ defaultValue, type }: Field, budget: Budget, depth = 1): boolean {
  if (defaultValue === undefined) return false;
  return (isFloating(type) && typeof defaultValue === 'string') || fits(type, defaultValue, budget, depth);
}

/** Any string fits an enum or a fixed type, and a value of any branch fits a union. */
function fits(type: AvroType, value: JsonValue, budget: Budget, depth: number): boolean {
  budget.spend(2);
  checkDepth(depth, 'a default value');
  switch (type.kind) {
    case 'null':
      return value === null;
    case 'boolean':
      return typeof value === 'boolean';
    case 'int':
      return int32Of(value) !== null;
    case 'long': {
      if (!(value instanceof JsonNumber && value.text.length <= 20 && value.isInteger)) return false;
      return BigInt.asIntN(64, BigInt(value.text)) === BigInt(value.text);
    }
    case 'float':
    case 'double':
      return value instanceof JsonNumber;
    case 'array':
      return isJsonArray(value) && value.every((item) => fits(type.element, item, budget, depth + 1));
    case 'map':
      if (!isJsonObject(value)) return false;
      for (const member of value.values()) if (!fits(type.element, member, budget, depth + 1)) return false;
      return true;
    case 'union':
      return type.branches.some((branch) => fits(branch, value, budget, depth));
    case 'record':
      return (
        isJsonObject(value) &&
        type.fields.every((field) =>
          value.has(field.name)
            ? fits(field.type, value.get(field.name)!, budget, depth + 1)
            : hasValidDefault(field, budget, depth + 1),
        )
      );
    default:
      return typeof value === 'string';
  }
}

/**
 * Gives the numbers of a default the precision of their type, so that `1` and `1.0` normalise alike. A value that does
 * not fit its type, or the first branch of its union, stays as it is.
 */
export function normalizeDefault(type: AvroType | undefined, value: JsonValue, budget: Budget): JsonValue {
  budget.spend(value instanceof JsonNumber ? 40 : 4);
  if (type?.kind === 'union') return normalizeDefault(type.branches[0], value, budget);
  if (value instanceof JsonNumber && type !== undefined && isFloating(type)) {
    const number = value.isInteger ? value.value + 0 : value.value;
    if (type.kind === 'double') return doubleValue(number);
    const float = Math.fround(number);
    return Number.isFinite(float) ? new JsonNumber(floatJson(float)) : value;
  }
  if (isJsonArray(value) && type?.kind === 'array')
    return value.map((item) => normalizeDefault(type.element, item, budget));
  if (!isJsonObject(value) || (type?.kind !== 'map' && type?.kind !== 'record')) return value;
  const typeOf = (key: string) => (type.kind === 'record' ? type.fieldsByName.get(key)?.type : type.element);
  return new Map([...value].map(([key, member]) => [key, normalizeDefault(typeOf(key), member, budget)]));
}
