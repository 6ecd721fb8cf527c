/** Whether a name is defined twice in the same way, which Avro allows. Docs, aliases and enum defaults do not count. */
import { type Budget, checkDepth, DEPTH_MAX } from '../budget';
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from '../json';
import { type AvroType, type Field, typeName } from './types';

/** @param byName  Stand-ins that equal any type of their name. */
export function isSameType(
  left: AvroType,
  right: AvroType,
  byName: ReadonlySet<AvroType>,
  budget: Budget,
  depth = 1,
): boolean {
  if (left === right) return true;
  budget.spend(4);
  if (byName.has(left) || byName.has(right)) return typeName(left) === typeName(right);
  checkDepth(depth, 'the schema', 2 * DEPTH_MAX + 1);
  if (typeName(left) !== typeName(right) || !isSameJson(left.properties, right.properties, budget))
    return false;
  const isSame = (one: AvroType, other: AvroType): boolean =>
    isSameType(one, other, byName, budget, depth + 1);
  const isSameField = (one: Field, other: Field): boolean =>
    one.name === other.name &&
    one.order === other.order &&
    isSameJson(one.defaultValue, other.defaultValue, budget) &&
    isSameJson(one.properties, other.properties, budget) &&
    isSame(one.type, other.type);
  switch (left.kind) {
    case 'record':
      return right.kind === 'record' && isSameList(left.fields, right.fields, isSameField);
    case 'enum':
      return right.kind === 'enum' && isSameJson(left.symbols, right.symbols, budget);
    case 'fixed':
      return right.kind === 'fixed' && left.size === right.size;
    case 'union':
      return right.kind === 'union' && isSameList(left.branches, right.branches, isSame);
    case 'array':
    case 'map':
      return right.kind === left.kind && isSame(left.element, right.element);
    default:
      return left.kind === right.kind;
  }
}

const isSameList = <T>(
  left: readonly T[],
  right: readonly T[],
  isSame: (one: T, other: T) => boolean,
): boolean => left.length === right.length && left.every((one, at) => isSame(one, right[at]!));

function isSameJson(left: JsonValue | undefined, right: JsonValue | undefined, budget: Budget): boolean {
  budget.spend(2);
  if (left instanceof JsonNumber && right instanceof JsonNumber)
    return left.isInteger || right.isInteger ? left.text === right.text : left.value === right.value;
  if (isJsonArray(left) && isJsonArray(right))
    return isSameList(left, right, (one, other) => isSameJson(one, other, budget));
  if (!isJsonObject(left) || !isJsonObject(right)) return left === right;
  return (
    left.size === right.size && [...left].every(([key, value]) => isSameJson(value, right.get(key), budget))
  );
}
