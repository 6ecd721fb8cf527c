/** Which JSON values stand for a type in the readable style. It tells the branches of a plain union apart. */
import { isJsonArray, JsonNumber, type JsonValue } from '../json';
import type { AvroType } from './types';

export type JsonKind = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object';

export function kindOfType({ kind, logical }: AvroType): JsonKind {
  if (kind === 'record' || kind === 'map' || logical?.name === 'duration') return 'object';
  if (kind === 'null' || kind === 'boolean' || kind === 'array') return kind;
  const isNumber = kind === 'int' || kind === 'long' || kind === 'float' || kind === 'double';
  return isNumber && logical === null ? 'number' : 'string';
}

export function kindOfValue(value: JsonValue): JsonKind {
  if (value === null) return 'null';
  if (typeof value !== 'object') return typeof value === 'string' ? 'string' : 'boolean';
  return value instanceof JsonNumber ? 'number' : isJsonArray(value) ? 'array' : 'object';
}

const kindsByFirstCharacter: Readonly<Record<string, JsonKind>> = {
  n: 'null',
  t: 'boolean',
  f: 'boolean',
  '"': 'string',
  '[': 'array',
  '{': 'object',
};

export const kindOfText = (json: string): JsonKind => kindsByFirstCharacter[json[0]!] ?? 'number';
