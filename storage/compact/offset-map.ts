/**
 * A hash map from each key to its last offset, which grows up to a fixed size. It holds a hash of 128 bits instead
 * of the key: that two keys have the same hash by accident is practically impossible.
 */
import { assert } from '../../src/base/assert';

export const SLOT_SIZE_BYTES = 24;
const HASH_WORDS = 4;
/** The keys are spread over tables that grow separately, so that no growth blocks the event loop or doubles the memory. */
const TABLE_SLOTS_MAX = 65_536;
const TABLE_SLOTS_MIN = 16;
/** More than any machine gives to one map. It bounds the list of tables. */
const SIZE_BYTES_MAX = 2 ** 40;
const GROWTH_FACTOR = 4;
/** A table that may still grow does so at this load, which keeps its searches short. */
const GROWING_LOAD = 0.75;

export class OffsetMap {
  readonly #tables: (Table | undefined)[];
  /** The sizes that a table goes through, in slots. */
  readonly #sizes: number[] = [];
  /** The number of keys in a full table of the last size. */
  readonly #tableCountMax: number;
  readonly #hash = new Int32Array(HASH_WORDS);
  count = 0;
  isFull = false;

  constructor(sizeBytesMax: number, loadMax: number) {
    const allSlots = Math.min(sizeBytesMax, SIZE_BYTES_MAX) / SLOT_SIZE_BYTES;
    this.#tables = new Array(Math.max(1, Math.ceil(allSlots / TABLE_SLOTS_MAX)));
    let slots = allSlots / this.#tables.length;
    do {
      this.#sizes.unshift(primeUpTo(Math.floor(slots)));
      slots /= GROWTH_FACTOR;
    } while (slots >= TABLE_SLOTS_MIN);
    const slotsMax = this.#sizes.at(-1)!;
    // A search for an unknown key ends only at an empty slot.
    this.#tableCountMax = Math.min(Math.floor(slotsMax * loadMax), slotsMax - 1);
    assert(this.#tableCountMax >= 1, 'no room for a single key');
  }

  get sizeBytes(): number {
    return this.#tables.reduce((sum, table) => sum + (table?.slots ?? 0) * SLOT_SIZE_BYTES, 0);
  }

  /** Replaces the previous offset of the key. A full map accepts only the keys that it has. */
  put(bytes: Buffer, at: number, length: number, offset: number): void {
    assert(!this.isFull || this.get(bytes, at, length) >= 0);
    const index = this.#hashKey(bytes, at, length);
    this.#tables[index] ??= new Table(this.#sizes[0]!);
    const table = this.#tables[index];
    if (!table.put(this.#hash, offset)) return;
    this.count++;
    this.isFull = table.count >= this.#tableCountMax;
    if (table.count < table.slots * GROWING_LOAD) return;
    const slots = this.#sizes[this.#sizes.indexOf(table.slots) + 1];
    if (slots !== undefined) this.#tables[index] = table.resized(slots);
  }

  /** Returns -1 for an unknown key. */
  get(bytes: Buffer, at: number, length: number): number {
    return this.#tables[this.#hashKey(bytes, at, length)]?.get(this.#hash) ?? -1;
  }

  /** Sets `#hash`, and returns the index of the key's table. */
  #hashKey(bytes: Buffer, at: number, length: number): number {
    const hash = this.#hash;
    hashInto(hash, bytes, at, length);
    return ((hash[0]! ^ hash[2]!) >>> 1) % this.#tables.length;
  }
}

class Table {
  readonly #hashes: Int32Array;
  /** Offset + 1; 0 for an empty slot. */
  readonly #offsets: Float64Array;
  readonly slots: number;
  count = 0;

  constructor(slots: number) {
    this.slots = slots;
    this.#hashes = new Int32Array(slots * HASH_WORDS);
    this.#offsets = new Float64Array(slots);
  }

  /** Returns whether the key is new. */
  put(hash: Int32Array, offset: number): boolean {
    const slot = this.#find(hash);
    const isNew = this.#offsets[slot] === 0;
    if (isNew) {
      this.count++;
      this.#hashes.set(hash, slot * HASH_WORDS);
    }
    this.#offsets[slot] = offset + 1;
    return isNew;
  }

  get(hash: Int32Array): number {
    return this.#offsets[this.#find(hash)]! - 1;
  }

  resized(slots: number): Table {
    const table = new Table(slots);
    const hash = new Int32Array(HASH_WORDS);
    for (let slot = 0; slot < this.slots; slot++) {
      if (this.#offsets[slot] === 0) continue;
      for (let word = 0; word < HASH_WORDS; word++) hash[word] = this.#hashes[slot * HASH_WORDS + word]!;
      table.put(hash, this.#offsets[slot]! - 1);
    }
    return table;
  }

  /** The slot of the key, or the empty slot for it. */
  #find(hash: Int32Array): number {
    const { slots } = this;
    // The number of slots is prime, so any step reaches all of them.
    const step = 1 + ((hash[1]! >>> 0) % (slots - 1));
    let slot = (hash[0]! >>> 0) % slots;
    for (; this.#offsets[slot] !== 0; slot = slot + step < slots ? slot + step : slot + step - slots) {
      const word = slot * HASH_WORDS;
      const isSame =
        this.#hashes[word] === hash[0] &&
        this.#hashes[word + 1] === hash[1] &&
        this.#hashes[word + 2] === hash[2] &&
        this.#hashes[word + 3] === hash[3];
      if (isSame) return slot;
    }
    return slot;
  }
}

function primeUpTo(limit: number): number {
  for (let number = limit; number > 2; number--) if (isPrime(number)) return number;
  return 2;
}

function isPrime(number: number): boolean {
  for (let divisor = 2; divisor * divisor <= number; divisor++) if (number % divisor === 0) return false;
  return true;
}

const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

const C1 = 0x239b961b;
const C2 = 0xab0e9789;
const C3 = 0x38b34ae5;
const C4 = 0xa1e38b93;

const scramble1 = (word: number): number => Math.imul(rotate(Math.imul(word, C1), 15), C2);
const scramble2 = (word: number): number => Math.imul(rotate(Math.imul(word, C2), 16), C3);
const scramble3 = (word: number): number => Math.imul(rotate(Math.imul(word, C3), 17), C4);
const scramble4 = (word: number): number => Math.imul(rotate(Math.imul(word, C4), 18), C1);

function finish(word: number): number {
  let mixed = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

/** MurmurHash3_x86_128 with seed 0. */
export function hashInto(into: Int32Array, bytes: Buffer, at: number, length: number): void {
  let h1 = 0;
  let h2 = 0;
  let h3 = 0;
  let h4 = 0;
  const whole = at + (length - (length % 16));
  for (let from = at; from < whole; from += 16) {
    h1 = (Math.imul(rotate(h1 ^ scramble1(bytes.readInt32LE(from)), 19) + h2, 5) + 0x561ccd1b) | 0;
    h2 = (Math.imul(rotate(h2 ^ scramble2(bytes.readInt32LE(from + 4)), 17) + h3, 5) + 0x0bcaa747) | 0;
    h3 = (Math.imul(rotate(h3 ^ scramble3(bytes.readInt32LE(from + 8)), 15) + h4, 5) + 0x96cd1c35) | 0;
    h4 = (Math.imul(rotate(h4 ^ scramble4(bytes.readInt32LE(from + 12)), 13) + h1, 5) + 0x32ac3b17) | 0;
  }
  const end = at + length;
  if (whole < end) h1 ^= scramble1(tailWord(bytes, whole, end));
  if (whole + 4 < end) h2 ^= scramble2(tailWord(bytes, whole + 4, end));
  if (whole + 8 < end) h3 ^= scramble3(tailWord(bytes, whole + 8, end));
  if (whole + 12 < end) h4 ^= scramble4(tailWord(bytes, whole + 12, end));
  h1 ^= length;
  h2 ^= length;
  h3 ^= length;
  h4 ^= length;
  h1 = (h1 + h2 + h3 + h4) | 0;
  h2 = (h2 + h1) | 0;
  h3 = (h3 + h1) | 0;
  h4 = (h4 + h1) | 0;
  h1 = finish(h1);
  h2 = finish(h2);
  h3 = finish(h3);
  h4 = finish(h4);
  h1 = (h1 + h2 + h3 + h4) | 0;
  into[0] = h1;
  into[1] = h2 + h1;
  into[2] = h3 + h1;
  into[3] = h4 + h1;
}

/** Up to four bytes from `from` on, as a little-endian number. */
function tailWord(bytes: Buffer, from: number, end: number): number {
  let word = 0;
  for (let at = Math.min(from + 3, end - 1); at >= from; at--) word = (word << 8) | bytes[at]!;
  return word;
}
