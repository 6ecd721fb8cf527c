/** Two ways to hold the rows of a change topic in bounded memory: one range of keys, or all keys with a sorter. */
import { sizeBytesOf, type Version, withChange } from './table-versions';

export type KeyVersions = readonly [id: string, versions: readonly Version[]];

export interface RowStore {
  covers(id: string): boolean;
  add(id: string, change: Version): void;
  clear(): void;
  /** By id. Nothing may be added afterwards. */
  sorted(): Iterable<KeyVersions>;
}

export class SharedKeyError extends Error {
  override readonly name = 'SharedKeyError';
  readonly code = 'SHARED_KEY';
}

/** The versions of one key are always in memory together. @throws SharedKeyError */
function applied(versions: readonly Version[], change: Version, sizeBytesMax: number): readonly Version[] {
  const next = withChange(versions, change);
  if (next.length === 1 || sizeBytesOf('', next) <= sizeBytesMax) return next;
  throw new SharedKeyError(
    `The key at offset ${change.offset} of partition ${change.partition} has rows in ${next.length} tables or partitions, which exceed the limit of ${sizeBytesMax} bytes`,
  );
}

class VersionMap {
  readonly #byId = new Map<string, readonly Version[]>();
  sizeBytes = 0;

  get(id: string): readonly Version[] {
    return this.#byId.get(id) ?? [];
  }

  set(id: string, versions: readonly Version[]): void {
    this.sizeBytes += sizeBytesOf(id, versions) - sizeBytesOf(id, this.get(id));
    if (versions.length === 0) this.#byId.delete(id);
    else this.#byId.set(id, versions);
  }

  sorted(): KeyVersions[] {
    return [...this.#byId].sort(([left], [right]) => (left < right ? -1 : 1));
  }
}

export interface RangeOptions {
  /** The id that precedes the range; null for the first range. */
  readonly after: string | null;
  readonly sizeBytesMax: number;
  /** A key may be in several partitions, so a deletion must be remembered. */
  readonly hasPartitions: boolean;
}

/** Keeps the smallest ids that fit. */
export class RangeStore implements RowStore {
  #rows = new VersionMap();
  /** The end of the range, inclusive; null while all ids fit. */
  lastId: string | null = null;

  constructor(private readonly options: RangeOptions) {}

  covers(id: string): boolean {
    const { after } = this.options;
    return (after === null || id > after) && (this.lastId === null || id <= this.lastId);
  }

  add(id: string, change: Version): void {
    const { hasPartitions, sizeBytesMax } = this.options;
    const versions = applied(this.#rows.get(id), change, sizeBytesMax);
    const isGone =
      !hasPartitions &&
      versions.every(
        ({ copies, isShared, overwritten, row }) =>
          (row === null || copies === 0) && !isShared && !overwritten,
      );
    this.#rows.set(id, isGone ? [] : versions);
    if (this.#rows.sizeBytes <= sizeBytesMax) return;
    const entries = this.sorted();
    // One key always stays, so that every range makes progress.
    while (entries.length > 1 && this.#rows.sizeBytes > 0.75 * sizeBytesMax) {
      this.#rows.set(entries.pop()![0], []);
      this.lastId = entries.at(-1)![0];
    }
  }

  clear(): void {
    this.#rows = new VersionMap();
  }

  sorted(): KeyVersions[] {
    return this.#rows.sorted();
  }
}

/** Sorts more text than fits into memory. Equal keys keep their order. */
export interface Sorter {
  add(key: string, text: string): void;
  clear(): void;
  sorted(): Iterable<readonly [key: string, text: string]>;
}

function serialize(version: Version): string {
  const { committedAtMs, offset, operation, partition, position, row, shape, table, timestamp, ...rest } =
    version;
  return `${JSON.stringify([partition, offset, timestamp, committedAtMs, position, table, operation, shape, rest])}\n${row ?? ''}`;
}

function deserialize(text: string): Version {
  const end = text.indexOf('\n');
  const [partition, offset, timestamp, committedAtMs, position, table, operation, shape, rest] = JSON.parse(
    text.slice(0, end),
  );
  const row = text.slice(end + 1) || null;
  return { partition, offset, timestamp, committedAtMs, position, table, operation, row, shape, ...rest };
}

/** Keeps all ids. Once the rows outgrow the memory, they and all further changes go to the sorter. */
export class SortingStore implements RowStore {
  #rows: VersionMap | null = new VersionMap();

  constructor(
    private readonly sorter: Sorter,
    private readonly sizeBytesMax: number,
  ) {}

  covers(): boolean {
    return true;
  }

  add(id: string, change: Version): void {
    if (this.#rows === null) return void this.sorter.add(id, serialize(change));
    this.#rows.set(id, applied(this.#rows.get(id), change, this.sizeBytesMax));
    if (this.#rows.sizeBytes <= this.sizeBytesMax) return;
    for (const [key, versions] of this.#rows.sorted())
      for (const version of versions) this.sorter.add(key, serialize(version));
    this.#rows = null;
  }

  clear(): void {
    this.#rows = new VersionMap();
    this.sorter.clear();
  }

  *sorted(): Iterable<KeyVersions> {
    if (this.#rows !== null) return yield* this.#rows.sorted();
    let [id, versions]: KeyVersions = ['', []];
    for (const [key, text] of this.sorter.sorted()) {
      if (key !== id && versions.length > 0) yield [id, versions];
      [id, versions] = [key, applied(key === id ? versions : [], deserialize(text), this.sizeBytesMax)];
    }
    yield [id, versions];
  }
}
