/**
 * An immutable map whose versions share most of their memory, so that the 10,000th topic does not copy the
 * other 9,999. Entries are in a fixed number of buckets by a hash of their key; an edit copies the buckets
 * that it changes. The iteration order depends on the hashes of the keys, not on the order of insertion.
 */
import { assert } from '../base/assert';

const BUCKET_COUNT = 256;

type Bucket<V> = ReadonlyMap<string, V>;

export class PersistentMap<V> implements ReadonlyMap<string, V> {
  readonly #buckets: readonly (Bucket<V> | undefined)[];
  /** The last lookup: consecutive requests mostly name the same topic. It cannot go stale in an immutable map. */
  #lastKey: string | null = null;
  #lastValue: V | undefined = undefined;

  private constructor(
    buckets: readonly (Bucket<V> | undefined)[],
    readonly size: number,
  ) {
    this.#buckets = buckets;
  }

  static empty<V>(): PersistentMap<V> {
    return new PersistentMap<V>(new Array<undefined>(BUCKET_COUNT).fill(undefined), 0);
  }

  get(key: string): V | undefined {
    if (key !== this.#lastKey) {
      this.#lastValue = this.#buckets[bucketOf(key)]?.get(key);
      this.#lastKey = key;
    }
    return this.#lastValue;
  }

  has(key: string): boolean {
    return this.#buckets[bucketOf(key)]?.has(key) ?? false;
  }

  /** Changes are visible only in the map that `MapEdit.done` returns. */
  edit(): MapEdit<V> {
    return new MapEdit(this.#buckets, this.size, (buckets, size) => new PersistentMap(buckets, size));
  }

  /** The entries that differ from `older`. Buckets that two versions share are skipped. */
  *changesSince(older: ReadonlyMap<string, V>): Generator<[before: V | undefined, after: V | undefined]> {
    if (!(older instanceof PersistentMap)) return yield* differences(older, this);
    for (let at = 0; at < BUCKET_COUNT; at++) {
      const [before, after] = [older.#buckets[at], this.#buckets[at]];
      if (before !== after) yield* differences<V>(before, after);
    }
  }

  forEach(visit: (value: V, key: string, map: ReadonlyMap<string, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  *entries(): MapIterator<[string, V]> {
    for (const bucket of this.#buckets) if (bucket !== undefined) yield* bucket.entries();
  }

  *keys(): MapIterator<string> {
    for (const bucket of this.#buckets) if (bucket !== undefined) yield* bucket.keys();
  }

  *values(): MapIterator<V> {
    for (const bucket of this.#buckets) if (bucket !== undefined) yield* bucket.values();
  }

  [Symbol.iterator](): MapIterator<[string, V]> {
    return this.entries();
  }
}

/** One batch of changes to a map: each bucket is copied at most once. */
export class MapEdit<V> {
  readonly #buckets: (Bucket<V> | undefined)[];
  readonly #owned = new Map<number, Map<string, V>>();
  readonly #build: (buckets: readonly (Bucket<V> | undefined)[], size: number) => PersistentMap<V>;
  #size: number;
  #isDone = false;

  constructor(
    base: readonly (Bucket<V> | undefined)[],
    size: number,
    build: (buckets: readonly (Bucket<V> | undefined)[], size: number) => PersistentMap<V>,
  ) {
    this.#buckets = [...base];
    this.#size = size;
    this.#build = build;
  }

  get(key: string): V | undefined {
    return this.#buckets[bucketOf(key)]?.get(key);
  }

  set(key: string, value: V): void {
    const bucket = this.#own(bucketOf(key));
    if (!bucket.has(key)) this.#size++;
    bucket.set(key, value);
  }

  delete(key: string): boolean {
    if (this.get(key) === undefined) return false;
    this.#own(bucketOf(key)).delete(key);
    this.#size--;
    return true;
  }

  /** The edited map. The edit must not be used afterwards. */
  done(): PersistentMap<V> {
    assert(!this.#isDone);
    this.#isDone = true;
    return this.#build(this.#buckets, this.#size);
  }

  #own(at: number): Map<string, V> {
    assert(!this.#isDone);
    let bucket = this.#owned.get(at);
    if (bucket === undefined) {
      bucket = new Map(this.#buckets[at]);
      this.#owned.set(at, bucket);
      this.#buckets[at] = bucket;
    }
    return bucket;
  }
}

function* differences<V>(
  older: ReadonlyMap<string, V> | undefined,
  newer: ReadonlyMap<string, V> | undefined,
): Generator<[V | undefined, V | undefined]> {
  for (const [key, before] of older ?? []) if (newer?.has(key) !== true) yield [before, undefined];
  for (const [key, after] of newer ?? []) {
    const before = older?.get(key);
    if (before !== after) yield [before, after];
  }
}

/** FNV-1a over UTF-16 units. It mixes the last characters well, in which topic names and UUIDs differ. */
function bucketOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return (hash ^ (hash >>> 16)) & (BUCKET_COUNT - 1);
}
