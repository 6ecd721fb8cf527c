/**
 * The partitions of a session that its fetches read. One without news becomes *idle* and is left out, so that the cost of
 * a fetch follows the partitions that have news. It becomes active again when anything changes on which its response
 * depends: its replica (`Partition.watchOnce`), or the conditions of the whole fetch. A needless activation costs only a read.
 */
import type { ChangeListener, ChangeWatch, Partition } from './types';

/** What the response to a fetch depends on, apart from its partitions. The values are compared with `===`, so none is an object. */
export type FetchConditions = readonly (boolean | number | string)[];

/** The fetch in progress, which also has to read the partitions that become active meanwhile. */
export interface SessionReader<Entry> {
  onActivated(entry: Entry, replica: Partition): void;
}

interface EntryOwner {
  readonly fetchCount: number;
  onChange(entry: SessionEntry, replica: Partition): void;
}

/** One partition of a session. */
export abstract class SessionEntry implements ChangeListener {
  /** Set while the partition is idle. Only `ActivePartitions` writes this. */
  watch: ChangeWatch | null = null;
  /** Partitions are served in ascending order of this number. Only `ActivePartitions` writes this. */
  position = 0;
  readonly #owner: EntryOwner;

  constructor(owner: EntryOwner) {
    this.#owner = owner;
  }

  get fetchCount(): number {
    return this.#owner.fetchCount;
  }

  onChange(replica: Partition): void {
    this.#owner.onChange(this, replica);
  }
}

export const byPosition = (left: SessionEntry, right: SessionEntry): number => left.position - right.position;

export class ActivePartitions<Entry extends SessionEntry> {
  readonly #all: () => Iterable<Entry>;
  readonly #active = new Set<Entry>();
  #idleCount = 0;
  #fetchCount = 0;
  #lastPosition = 0;
  /** Those under which the idle partitions had no news. */
  #conditions: FetchConditions = [];
  #reader: SessionReader<Entry> | null = null;

  /** @param all  The session's partitions, active or idle. */
  constructor(all: () => Iterable<Entry>) {
    this.#all = all;
  }

  get idleCount(): number {
    return this.#idleCount;
  }

  /** See `ChangeListener`. */
  get fetchCount(): number {
    return this.#fetchCount;
  }

  /** The partition is new, or the request for it has changed. */
  add(entry: Entry): void {
    if (entry.position === 0) this.moveToEnd(entry);
    if (entry.watch === null) this.#active.add(entry);
    else entry.watch.trigger();
  }

  /** The partition has had its turn. Otherwise one that always has records would starve the others. */
  moveToEnd(entry: Entry): void {
    entry.position = ++this.#lastPosition;
  }

  delete(entry: Entry): void {
    entry.watch?.trigger();
    this.#active.delete(entry);
  }

  /** Returns the active partitions. `reader` is told of further ones until `endRead`. */
  beginRead(reader: SessionReader<Entry>, conditions: FetchConditions): Entry[] {
    if (this.#reader !== null || !this.#hasConditions(conditions)) this.activateAll();
    this.#conditions = conditions;
    this.#reader = reader;
    return [...this.#active];
  }

  endRead(reader: SessionReader<Entry>): void {
    if (this.#reader !== reader) return;
    this.#reader = null;
    this.#fetchCount++;
  }

  /** A later request is about to change the session. */
  detachReader(): void {
    if (this.#reader !== null) this.activateAll();
  }

  /**
   * A fetch in progress continues on its own, with all partitions. A session that ends must call this, or the replicas
   * keep it in memory.
   */
  activateAll(): void {
    if (this.#idleCount > 0) for (const { watch } of this.#all()) watch?.trigger();
    this.#reader = null;
  }

  /** False if the session has ended or is used by another fetch, or the conditions have changed since `beginRead`. */
  mayMakeIdle(reader: SessionReader<Entry>, conditions: FetchConditions): boolean {
    return this.#reader === reader && this.#hasConditions(conditions);
  }

  /** The caller has just found that the replica has no news and nothing to read. */
  makeIdle(entry: Entry, replica: Partition): void {
    if (!this.#active.delete(entry)) return;
    entry.watch = replica.watchOnce(entry);
    this.#idleCount++;
  }

  /** The watch of an idle partition has ended. */
  onChange(entry: Entry, replica: Partition): void {
    entry.watch = null;
    this.#idleCount--;
    this.#active.add(entry);
    this.#reader?.onActivated(entry, replica);
  }

  #hasConditions(conditions: FetchConditions): boolean {
    return conditions.every((value, at) => value === this.#conditions[at]);
  }
}
