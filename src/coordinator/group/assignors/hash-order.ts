/**
 * The iteration order of Java's hash tables. Kafka's assignors visit members and topics in that order, so it
 * must be reproduced to give the same partitions to the same members.
 */

/** Java's hash of a string. */
export function stringHash(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return hash;
}

/** Kafka's hash of a topic id. */
export function uuidHash(id: string): number {
  const hex = id.replaceAll('-', '');
  let hash = 0;
  for (let at = 0; at < 32; at += 8) hash ^= Number.parseInt(hex.slice(at, at + 8), 16);
  return hash | 0;
}

export const numberHash = (value: number): number => value | 0;

const CAPACITY_MIN = 16;
const LOAD_MAX = 0.75;

export const bucketOf = (hash: number, capacity = CAPACITY_MIN): number =>
  (hash ^ (hash >>> 16)) & (capacity - 1);

/** Order of keys that were inserted one by one. Keys in the same bucket keep their insertion order. */
export function inHashOrder<Key>(keys: Iterable<Key>, hashOf: (key: Key) => number): Key[] {
  return ordered([...keys], hashOf, 0);
}

/** Order of a set that was copied from another collection, for which Java reserves room for one more key. */
export function inCopiedOrder<Key>(keys: Iterable<Key>, hashOf: (key: Key) => number): Key[] {
  return ordered([...keys], hashOf, 1);
}

/**
 * Order of a presized table that was filled with one `computeIfAbsent` call for each of `calls`. Such a table
 * grows on the call after the one that overfilled it, and lists the keys of a bucket in reverse insertion
 * order.
 */
export function inComputedOrder<Key>(
  calls: Iterable<Key>,
  hashOf: (key: Key) => number,
  expectedCount: number,
): Key[] {
  let capacity = 1;
  while (capacity < expectedCount) capacity *= 2;
  const keys = new Set<Key>();
  for (const key of calls) {
    if (keys.size > Math.floor(capacity * LOAD_MAX)) capacity *= 2;
    keys.add(key);
  }
  return byPlace([...keys].reverse(), hashOf, capacity);
}

function ordered<Key>(keys: Key[], hashOf: (key: Key) => number, spare: number): Key[] {
  let capacity = CAPACITY_MIN;
  while (keys.length / LOAD_MAX + spare > capacity) capacity *= 2;
  return byPlace(keys, hashOf, capacity);
}

function byPlace<Key>(keys: Key[], hashOf: (key: Key) => number, capacity: number): Key[] {
  return keys
    .map((key) => ({ key, bucket: bucketOf(hashOf(key), capacity) }))
    .sort((one, other) => one.bucket - other.bucket)
    .map(({ key }) => key);
}
