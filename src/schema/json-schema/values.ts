/** The types and the equality of JSON values, as JSON Schema defines them. */
import type { Budget } from '../budget';
import { isJsonArray, JsonNumber, type JsonValue, printJson } from '../json';
import { canonicalNumber } from './numbers';

export type ValueType = 'null' | 'boolean' | 'string' | 'number' | 'array' | 'object';

export function typeOf(value: JsonValue): ValueType {
  if (typeof value === 'string') return 'string';
  if (value instanceof JsonNumber) return 'number';
  if (value === null) return 'null';
  if (typeof value === 'boolean') return 'boolean';
  return isJsonArray(value) ? 'array' : 'object';
}

/** Equal values have the same key: neither the order of members nor the spelling of a number counts. */
export function valueKey(value: JsonValue, budget: Budget): string {
  const text =
    typeof value === 'string'
      ? `"${value}`
      : printJson(value, budget, { sortsKeys: true, printNumber: (one) => canonicalNumber(one, budget) });
  budget.spend(2 + (text.length >> 3));
  return text;
}

const SHOWN_LENGTH_MAX = 100;

/** Shortens a user's text for a message. */
export const clip = (text: string): string =>
  text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text;
