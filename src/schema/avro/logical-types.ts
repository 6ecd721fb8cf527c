/** Recognises logical types. An unknown or invalid one is ignored, as the specification demands. */
import { JsonNumber, type JsonObject, type JsonValue } from '../json';
import { timeTypes } from './times';
import type { AvroType, LogicalType } from './types';

/** The value of a JSON integer of 32 bits, or null. */
export const int32Of = (value: JsonValue | undefined): number | null =>
  value instanceof JsonNumber && value.isInteger && (value.value | 0) === value.value
    ? value.value | 0
    : null;

/** @param size  Of a fixed type. */
export function logicalTypeOf(kind: AvroType['kind'], properties: JsonObject, size = 0): LogicalType | null {
  const name = properties.get('logicalType');
  if (typeof name !== 'string') return null;
  if (name === 'decimal') {
    const precision = int32Of(properties.get('precision')) ?? 0;
    const scale = properties.has('scale') ? (int32Of(properties.get('scale')) ?? -1) : 0;
    const precisionMax = kind === 'bytes' ? precision : Math.floor(Math.log10(2) * (8 * size - 1));
    const isValid = precision > 0 && precision <= precisionMax && scale >= 0 && scale <= precision;
    return isValid ? { name, precision, scale } : null;
  }
  const isValid =
    timeTypes.get(name)?.kind === kind ||
    (name === 'uuid' && (kind === 'string' || size === 16)) ||
    (name === 'duration' && size === 12) ||
    (name === 'big-decimal' && kind === 'bytes');
  return isValid ? { name, precision: 0, scale: 0 } : null;
}

/** Confluent's own logical types, `map` and `variant`. They change only the order of printed properties. */
export function hasConfluentLogicalType(type: AvroType): boolean {
  const name = type.properties.get('logicalType');
  const record = type.kind === 'array' ? type.element : type;
  if (record.kind !== 'record' || record.fields.length !== 2) return false;
  const kindOf = (field: string): string | undefined => record.fieldsByName.get(field)?.type.kind;
  if (type.kind === 'array')
    return name === 'map' && kindOf('key') !== undefined && kindOf('value') !== undefined;
  return name === 'variant' && kindOf('metadata') === 'bytes' && kindOf('value') === 'bytes';
}
