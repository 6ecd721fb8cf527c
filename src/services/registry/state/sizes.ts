/** Estimates of the memory that the entries of the state take, with their indexes. */
import type { SchemaContent } from './types';

const VALUE_BYTES = 64;

/** Strings count two bytes for each character. */
function jsonBytes(value: unknown): number {
  if (value === null || value === undefined) return 0;
  if (typeof value === 'string') return VALUE_BYTES + 2 * value.length;
  if (typeof value !== 'object') return VALUE_BYTES;
  let sum = VALUE_BYTES;
  for (const [name, member] of Object.entries(value))
    if (member !== undefined) sum += VALUE_BYTES + 2 * name.length + jsonBytes(member);
  return sum;
}

export const versionBytes = (subject: string): number => 300 + 2 * subject.length;

export const schemaBytes = (context: string, content: SchemaContent): number =>
  700 +
  2 * content.schema.length +
  // Each reference also has an entry in the index of referrers, under its qualified subject.
  content.references.reduce((sum, each) => sum + jsonBytes(each) + 2 * (context + each.subject).length, 0) +
  jsonBytes(content.metadata) +
  jsonBytes(content.ruleSet);

/** A config or a mode; 0 if there is none. */
export const settingBytes = (scope: string | null, value: object | string | null): number =>
  value === null ? 0 : 200 + jsonBytes(scope) + jsonBytes(value);

/** A context's counter of ids, which outlives the context. */
export const contextBytes = (context: string): number => 500 + 4 * context.length;
