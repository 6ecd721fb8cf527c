/**
 * The committed producers of one partition. Nearly all of them are idle, so they are kept as the bytes of their
 * snapshot entries, in pages that are sorted by producer id. Only those that wrote last are objects.
 */

import { NOTHING } from '../../base/lists';
import { newEntry, type ProducerEntry, REMEMBERED_BATCHES_MAX } from './producer-entry';
import { entryEnd, entryIdAt, expiryTimestampAt, readEntry, writeEntry } from './producer-snapshot';

/** Immutable and never empty. */
interface Page {
  /** The entries, with one byte for each character. Unlike a buffer, a string has little overhead and counts as heap. */
  readonly latin1: string;
  readonly count: number;
  readonly firstId: number;
  /** The range of `expiryTimestampAt` over the entries. */
  readonly oldestMs: number;
  readonly newestMs: number;
}

const PAGE_SIZE_BYTES_MAX = 2_048;
const PAGE_OVERHEAD_BYTES = 130;
const UNPACKED_COUNT_MAX = 32;
/** For producers that keep writing: packing and unpacking one costs several times as much as checking its batch. */
const UNPACKED_BUSY_COUNT_MAX = 256;
/** A producer as objects, with five batches. */
export const UNPACKED_PRODUCER_BYTES = 750;

/** Holds the page that is being read or changed. No content outlives a call. */
const scratch = Buffer.alloc(2 * PAGE_SIZE_BYTES_MAX);

/** Copies a page to the start of `scratch`, and returns its end. */
const load = (page: Page | undefined): number =>
  page === undefined ? 0 : scratch.write(page.latin1, 'latin1');

/** Divides sorted entries into pages. A page ends with the entry that reaches `sizeBytes`. */
function pagesOf(bytes: Buffer, end: number, sizeBytes = end): Page[] {
  const pages: Page[] = [];
  for (let start = 0, at = 0; start < end; start = at) {
    let count = 0;
    let oldestMs = Number.POSITIVE_INFINITY;
    let newestMs = Number.NEGATIVE_INFINITY;
    for (; at < end && at - start < sizeBytes; at = entryEnd(bytes, at), count++) {
      const timestamp = expiryTimestampAt(bytes, at);
      oldestMs = Math.min(oldestMs, timestamp);
      newestMs = Math.max(newestMs, timestamp);
    }
    const latin1 = bytes.toString('latin1', start, at);
    pages.push({ latin1, count, firstId: entryIdAt(bytes, start), oldestMs, newestMs });
  }
  return pages;
}

/** The position in `scratch` of the first entry whose id is not below `producerId`. */
function seek(producerId: number, end: number): number {
  let at = 0;
  while (at < end && entryIdAt(scratch, at) < producerId) at = entryEnd(scratch, at);
  return at;
}

/** Earlier releases wrote the entries in the order of their first batches. */
function sortedById(bytes: Buffer): Buffer {
  let at = 0;
  for (let lastId = -1; at < bytes.length && entryIdAt(bytes, at) > lastId; at = entryEnd(bytes, at))
    lastId = entryIdAt(bytes, at);
  if (at === bytes.length) return bytes;
  const starts: number[] = [];
  for (at = 0; at < bytes.length; at = entryEnd(bytes, at)) starts.push(at);
  starts.sort((one, other) => entryIdAt(bytes, one) - entryIdAt(bytes, other));
  const sorted = Buffer.alloc(bytes.length);
  at = 0;
  for (const start of starts) at += bytes.copy(sorted, at, start, entryEnd(bytes, start));
  return sorted;
}

export class ProducerTable {
  #pages: Page[] = [];
  #packedBytes = 0;
  /** The lowest `oldestMs` of the pages; null if it must be computed again. */
  #oldestMs: number | null = null;
  /** These take precedence over their entries in the pages. */
  #unpacked: Map<number, ProducerEntry> | null = null;

  /** @param entries  Whole snapshot entries. */
  static from(entries: Buffer): ProducerTable {
    const table = new ProducerTable();
    table.#pages = pagesOf(sortedById(entries), entries.length, PAGE_SIZE_BYTES_MAX);
    table.#packedBytes = entries.length;
    return table;
  }

  get isEmpty(): boolean {
    return this.#pages.length === 0 && this.#unpacked === null;
  }

  get unpackedCount(): number {
    return this.#unpacked?.size ?? 0;
  }

  /** Estimated memory use. The pages count twice, because the saved state may hold an older version of each. */
  get sizeBytes(): number {
    const unpackedBytes = this.unpackedCount * UNPACKED_PRODUCER_BYTES;
    return 2 * this.#packedBytes + this.#pages.length * PAGE_OVERHEAD_BYTES + unpackedBytes;
  }

  /** The caller must not change the entry. */
  get(producerId: number): ProducerEntry | undefined {
    const unpacked = this.#unpacked?.get(producerId);
    if (unpacked !== undefined) return unpacked;
    const end = load(this.#pages[this.#pageIndexOf(producerId)]);
    const at = seek(producerId, end);
    return at < end && entryIdAt(scratch, at) === producerId ? readEntry(scratch, at) : undefined;
  }

  /** The producer's entry, which is added if it is missing. The caller may change it until it next uses the table. */
  edit(producerId: number): ProducerEntry {
    let entry = this.#unpacked?.get(producerId);
    if (entry !== undefined) return entry;
    entry = this.get(producerId) ?? newEntry(producerId);
    const isBusy = entry.batches.length === REMEMBERED_BATCHES_MAX;
    if (this.unpackedCount >= (isBusy ? UNPACKED_BUSY_COUNT_MAX : UNPACKED_COUNT_MAX)) this.pack();
    this.#unpacked ??= new Map();
    this.#unpacked.set(producerId, entry);
    return entry;
  }

  /** Moves all producers into the pages. */
  pack(): void {
    for (const entry of this.#unpacked?.values() ?? NOTHING) this.#write(entry);
    this.#unpacked = null;
  }

  /** The lowest cutoff at which a producer expires; infinite if none can. */
  oldestMs(): number {
    this.pack();
    this.#oldestMs ??= oldestOf(this.#pages);
    return this.#oldestMs;
  }

  /** Removes the producers without an open transaction whose last batch is not newer. Returns their number. */
  expire(cutoffMs: number): number {
    this.pack();
    const pages = this.#pages;
    this.#pages = [];
    this.#oldestMs = null;
    this.#packedBytes = 0;
    let count = 0;
    for (const page of pages) {
      count += page.count;
      if (page.newestMs <= cutoffMs) continue;
      const kept = page.oldestMs > cutoffMs ? page : newerThan(page, cutoffMs);
      count -= kept.count;
      this.#append(kept);
    }
    return count;
  }

  /** A table that later changes do not affect. It shares the pages. */
  copy(): ProducerTable {
    this.pack();
    const table = new ProducerTable();
    table.#pages = this.#pages.slice();
    table.#packedBytes = this.#packedBytes;
    return table;
  }

  /** A table of the entries that `change` returns. It must keep their ids, and must not add batches. */
  map(change: (entry: ProducerEntry) => ProducerEntry | null): ProducerTable {
    this.pack();
    const table = new ProducerTable();
    for (const page of this.#pages) {
      let end = 0;
      for (const entry of entriesOf(page).map(change))
        if (entry !== null) end = writeEntry(scratch, end, entry);
      for (const changed of pagesOf(scratch, end)) table.#append(changed);
    }
    return table;
  }

  /** All entries, for a snapshot. */
  pages(): readonly Pick<Page, 'count' | 'latin1'>[] {
    this.pack();
    return this.#pages;
  }

  /** In ascending order of ids. */
  *[Symbol.iterator](): Generator<ProducerEntry> {
    for (const page of this.copy().#pages) yield* entriesOf(page);
  }

  /** The first `count` entries whose id is not below `producerId`. */
  slice(producerId: number, count: number): ProducerEntry[] {
    this.pack();
    const entries: ProducerEntry[] = [];
    for (let at = this.#pageIndexOf(producerId); at < this.#pages.length && entries.length < count; at++)
      entries.push(...entriesOf(this.#pages[at]!).filter((entry) => entry.producerId >= producerId));
    return entries.slice(0, count);
  }

  withOpenTransaction(): ProducerEntry[] {
    this.pack();
    return this.#pages
      .filter(({ newestMs }) => newestMs === Number.POSITIVE_INFINITY)
      .flatMap((page) => entriesOf(page).filter((entry) => entry.transactionFirstOffset >= 0));
  }

  /** The last page that does not begin above the id, or the first page. */
  #pageIndexOf(producerId: number): number {
    let low = 0;
    let high = this.#pages.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#pages[middle]!.firstId <= producerId) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #write(entry: ProducerEntry): void {
    const index = this.#pageIndexOf(entry.producerId);
    const page = this.#pages[index];
    const oldEnd = load(page);
    const at = seek(entry.producerId, oldEnd);
    const restAt = at < oldEnd && entryIdAt(scratch, at) === entry.producerId ? entryEnd(scratch, at) : at;
    let end = writeEntry(scratch, at, entry);
    if (restAt < oldEnd) end += scratch.write(page!.latin1.slice(restAt), end, 'latin1');
    const written = pagesOf(scratch, end, end > PAGE_SIZE_BYTES_MAX ? end / 2 : end);
    this.#pages.splice(index, 1, ...written);
    const oldestMs = oldestOf(written);
    if (this.#oldestMs !== null && oldestMs <= this.#oldestMs) this.#oldestMs = oldestMs;
    else if (page?.oldestMs === this.#oldestMs) this.#oldestMs = null;
    this.#packedBytes += end - oldEnd;
  }

  /** Merges the page with the last one if both are small. */
  #append(page: Page): void {
    this.#packedBytes += page.latin1.length;
    const last = this.#pages.at(-1);
    if (last === undefined || last.latin1.length + page.latin1.length > PAGE_SIZE_BYTES_MAX / 2) {
      this.#pages.push(page);
      return;
    }
    const end = scratch.write(last.latin1 + page.latin1, 'latin1');
    this.#pages[this.#pages.length - 1] = pagesOf(scratch, end)[0]!;
  }
}

const oldestOf = (pages: readonly Page[]): number =>
  pages.reduce((oldestMs, page) => Math.min(oldestMs, page.oldestMs), Number.POSITIVE_INFINITY);

function entriesOf(page: Page): ProducerEntry[] {
  const entries: ProducerEntry[] = [];
  for (let at = 0, end = load(page); at < end; at = entryEnd(scratch, at))
    entries.push(readEntry(scratch, at));
  return entries;
}

/** At least one entry of the page must be newer. */
function newerThan(page: Page, cutoffMs: number): Page {
  let keptEnd = 0;
  for (let at = 0, next = 0, end = load(page); at < end; at = next) {
    next = entryEnd(scratch, at);
    if (expiryTimestampAt(scratch, at) <= cutoffMs) continue;
    scratch.copyWithin(keptEnd, at, next);
    keptEnd += next - at;
  }
  return pagesOf(scratch, keptEnd)[0]!;
}
