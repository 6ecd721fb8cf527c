/** Reads fields of parsed JSON with the conversions that Confluent's server applies. null counts as absent. */
import { RegistryError, RegistryErrorCode } from './errors';

export type JsonFields = Readonly<Record<string, unknown>>;

export const isObject = (value: unknown): value is JsonFields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const isInt32 = (value: unknown): value is number =>
  typeof value === 'number' && value === (value | 0);

export const isAbsent = (value: unknown): value is null | undefined => value === null || value === undefined;

export const wrongType = (name: string, expected: string): RegistryError =>
  new RegistryError(RegistryErrorCode.BAD_REQUEST, `${name} must be ${expected}`);

export function parseInt32(text: string): number | null {
  const value = /^[+-]?\d+$/.test(text) ? Number(text) : null;
  return isInt32(value) ? value : null;
}

export function readString(value: unknown, name: string): string | undefined {
  return isAbsent(value) ? undefined : requireString(value, name);
}

export function requireString(value: unknown, name: string): string {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  if (typeof value !== 'string') throw wrongType(name, 'a string');
  return value;
}

export function readInt32(value: unknown, name: string): number | undefined {
  if (isAbsent(value)) return undefined;
  const number = typeof value === 'string' ? parseInt32(value.trim()) : value;
  if (!isInt32(number)) throw wrongType(name, 'a 32-bit integer');
  return number;
}

export function readBoolean(value: unknown, name: string): boolean | undefined {
  if (isAbsent(value)) return undefined;
  if (typeof value === 'boolean') return value;
  if (typeof value === 'string' && /^(?:true|false)$/i.test(value)) return value.toLowerCase() === 'true';
  throw wrongType(name, 'true or false');
}

export function readEnum<T extends string>(
  value: unknown,
  name: string,
  values: readonly T[],
): T | undefined {
  if (isAbsent(value)) return undefined;
  if (!values.includes(value as T)) throw wrongType(name, `one of ${values.join(', ')}`);
  return value as T;
}

export function requireObject(value: unknown, name: string): JsonFields {
  if (!isObject(value)) throw wrongType(name, 'an object');
  return value;
}

export function readList<T>(value: unknown, name: string, read: (item: unknown, name: string) => T): T[] {
  if (isAbsent(value)) return [];
  if (!Array.isArray(value)) throw wrongType(name, 'an array');
  return value.map((item, index) => read(item, `${name}[${index}]`));
}

/** undefined if the map is empty. */
export function readMap<T>(
  value: unknown,
  name: string,
  read: (item: unknown, name: string) => T,
): Record<string, T> | undefined {
  const entries = isAbsent(value) ? [] : sortedEntries(requireObject(value, name));
  if (entries.length === 0) return undefined;
  return Object.fromEntries(entries.map(([key, item]) => [key, read(item, `${name}.${key}`)]));
}

/** By UTF-16 code units, as in Java. An object alone cannot keep this order for numeric keys. */
export const sortedEntries = <T>(map: Readonly<Record<string, T>> | undefined): [string, T][] =>
  Object.entries(map ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));

export const unlessEmpty = <T>(list: readonly T[]): readonly T[] | undefined =>
  list.length === 0 ? undefined : list;
