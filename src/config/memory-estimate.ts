/** Estimates of the memory that values take in V8, on a 64-bit machine. They err on the high side. */

const SLOT_BYTES = 8;
const OBJECT_BYTES = 32;
const COLLECTION_BYTES = 192;
const COLLECTION_ENTRY_BYTES = 40;
const BUFFER_BYTES = 200;
const CLOSURE_BYTES = 128;

/** Two bytes for each character: one character outside Latin-1 widens the whole string. */
export const stringBytes = (text: string): number => 24 + 2 * text.length;

/** The size of a string that was decoded from bytes. It takes time in proportion to the length. */
export const flatStringBytes = (text: string): number =>
  20 + (/[\u0100-\uffff]/.test(text) ? 2 : 1) * text.length;

/** An entry of a large map takes 28 bytes, and the map doubles when it is full. */
export const MAP_SLOT_BYTES = 48;

/** Implemented by classes with private fields, which `estimateBytes` cannot see. */
export interface Retaining {
  /** The values that the object retains. They replace its properties in the estimate. */
  retained(): readonly unknown[];
}

/** Follows arrays, maps, sets and enumerable properties, which must not form a cycle. Shared values count each time. */
export function estimateBytes(value: unknown): number {
  if (typeof value === 'string') return SLOT_BYTES + stringBytes(value);
  if (typeof value === 'function') return CLOSURE_BYTES;
  if (typeof value !== 'object' || value === null) return SLOT_BYTES;
  if (ArrayBuffer.isView(value)) return BUFFER_BYTES + value.byteLength;
  if (Array.isArray(value)) return sum(value, 2 * OBJECT_BYTES);
  if ('retained' in value) return sum((value as Retaining).retained(), OBJECT_BYTES);
  if (!(Symbol.iterator in value)) return sum(Object.values(value), OBJECT_BYTES);
  const collection = value as ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>;
  const keyBytes = sum(collection.keys(), COLLECTION_BYTES + collection.size * COLLECTION_ENTRY_BYTES);
  return 'get' in collection ? sum(collection.values(), keyBytes) : keyBytes;
}

function sum(values: Iterable<unknown>, initial: number): number {
  let bytes = initial;
  for (const value of values) bytes += estimateBytes(value);
  return bytes;
}
