import { assert } from '../src/base/assert';
import { added, type GrowingList, NOTHING } from '../src/base/lists';
import { type TermIds, termIdsUpTo, withTermId } from '../src/base/term-ids';
import { type Entry, RaftEntryKind, type StableLog } from './types';

/**
 * Raft's view of the log: where terms begin, what is committed, what is durable, and the newest entries. The
 * host stores the bytes. `StableLog` is read once, in the constructor.
 */
export class RaftLog<E extends Entry> {
  /** First index present; `lastIndex === firstIndex - 1` when empty. */
  firstIndex: number;
  lastIndex: number;
  lastTerm: number;
  termIds: TermIds;
  commitIndex: number;
  /** See `Node.rememberCommit`. */
  rememberedIndex = 0;
  /** Everything up to here is on this replica's stable storage. */
  durableIndex: number;
  /** Entries above this have not been handed to the host yet. */
  handedIndex: number;
  /** The host must truncate its log from here before it appends; null for no truncation. */
  truncateFrom: number | null = null;
  /** Leaders keep entries in memory after the host has taken them, to send them to followers. */
  keepsTail = false;

  /** Start index and term of each run of entries with the same term, ascending. Replaced, never changed in place. */
  #runStarts: readonly number[] = NOTHING;
  #runTerms: readonly number[] = NOTHING;
  /** Term of the entry before `firstIndex`; undefined when not known. */
  #baseTerm: number | undefined;
  #tail: GrowingList<E> = NOTHING;
  #tailFirstIndex: number;
  #tailSizeBytes = 0;
  readonly #tailSizeBytesMax: number;

  constructor(stable: StableLog, commitIndex: number, tailSizeBytesMax: number) {
    this.firstIndex = stable.firstIndex;
    this.lastIndex = stable.lastIndex;
    this.durableIndex = stable.durableIndex;
    this.termIds = stable.termIds ?? NOTHING;
    this.handedIndex = stable.lastIndex;
    this.#tailFirstIndex = stable.lastIndex + 1;
    this.#tailSizeBytesMax = tailSizeBytesMax;
    this.#baseTerm = stable.firstIndex === 1 ? 0 : stable.termAt(stable.firstIndex - 1);
    const runs = stable.epochs.filter(({ startIndex }) => startIndex <= stable.lastIndex);
    this.#runStarts = runs.map(({ startIndex }) => startIndex);
    this.#runTerms = runs.map(({ epoch }) => epoch);
    this.lastTerm = this.#runTerms[this.#runTerms.length - 1] ?? this.#baseTerm ?? 0;
    assert(this.durableIndex <= this.lastIndex);
    // Elections compare last terms, so the term must be known even when retention removed every entry.
    assert(this.lastIndex >= this.firstIndex || this.#baseTerm !== undefined, 'last term unknown');
    assert(commitIndex <= this.lastIndex, 'committed entries are missing from the recovered log');
    this.commitIndex = Math.max(commitIndex, this.firstIndex - 1);
  }

  /** Term of an entry; 0 for index 0; undefined when it is not present. */
  termAt(index: number): number | undefined {
    if (index === this.lastIndex) return this.lastTerm;
    if (index > this.lastIndex || index < this.firstIndex - 1) return undefined;
    if (index === this.firstIndex - 1) return this.#baseTerm;
    for (let run = this.#runStarts.length - 1; run >= 0; run--) {
      if (this.#runStarts[run]! <= index) return this.#runTerms[run];
    }
    return undefined;
  }

  /** Is a log that ends in (lastIndex, lastTerm) at least as complete as ours (the paper, 5.4.1)? */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /**
   * Largest index at or below `index` whose term is at most `term`: the two logs cannot agree anywhere above
   * it. With one such step on each side, a probe skips a whole term.
   */
  lastIndexBelowTerm(index: number, term: number): number {
    let at = Math.min(index, this.lastIndex);
    for (let run = this.#runStarts.length - 1; run >= 0 && at >= this.firstIndex; run--) {
      const start = this.#runStarts[run]!;
      if (start > at) continue;
      if (this.#runTerms[run]! <= term) return at;
      at = start - 1;
    }
    return at;
  }

  append(entry: E): void {
    assert(entry.index === this.lastIndex + 1 && entry.term >= this.lastTerm);
    if (entry.term !== this.lastTerm || this.#runStarts.length === 0) {
      this.#runStarts = this.#runStarts.concat(entry.index);
      this.#runTerms = this.#runTerms.concat(entry.term);
    }
    if (entry.kind === RaftEntryKind.noop) this.termIds = withTermId(this.termIds, entry, this.firstIndex);
    this.lastIndex = entry.index;
    this.lastTerm = entry.term;
    this.#tail = added(this.#tail, entry);
    this.#tailSizeBytes += entry.bytes.length;
  }

  /** Removes the entries from `index` on. Committed entries are never removed. */
  truncate(index: number): void {
    assert(index > this.commitIndex, 'a committed entry would be truncated');
    assert(index >= this.firstIndex && index <= this.lastIndex);
    for (const entry of this.#tail) if (entry.index >= index) this.#tailSizeBytes -= entry.bytes.length;
    this.#tail = this.#tail.filter((entry) => entry.index < index);
    this.#tailFirstIndex = Math.min(this.#tailFirstIndex, index);
    if (index <= this.handedIndex) {
      this.truncateFrom = Math.min(index, this.truncateFrom ?? index);
      this.handedIndex = index - 1;
    }
    const kept = this.#runStarts.findLastIndex((start) => start < index) + 1;
    this.#runStarts = this.#runStarts.slice(0, kept);
    this.#runTerms = this.#runTerms.slice(0, kept);
    this.termIds = termIdsUpTo(this.termIds, index - 1);
    this.lastIndex = index - 1;
    this.lastTerm = this.#runTerms[this.#runTerms.length - 1] ?? this.#baseTerm ?? 0;
    this.durableIndex = Math.min(this.durableIndex, this.lastIndex);
  }

  /**
   * The host reports the entry (index, term) and all before it durable. False when the log now has another
   * entry there: the report is about an entry that was truncated.
   */
  stored(index: number, term: number): boolean {
    if (index <= this.durableIndex || index > this.handedIndex || this.termAt(index) !== term) return false;
    this.durableIndex = index;
    return true;
  }

  /** True when the commit index moved. */
  commitTo(index: number): boolean {
    if (index <= this.commitIndex) return false;
    assert(index <= this.lastIndex, 'commit beyond the end of the log');
    this.commitIndex = index;
    return true;
  }

  get hasPending(): boolean {
    return this.handedIndex < this.lastIndex || this.truncateFrom !== null;
  }

  /** Entries that the host has not taken yet; they count as taken from now on. The caller owns the array. */
  takePending(): readonly E[] {
    const skip = this.handedIndex + 1 - this.#tailFirstIndex;
    this.handedIndex = this.lastIndex;
    this.truncateFrom = null;
    if (!this.keepsTail) {
      const entries = skip === 0 ? this.#tail : this.#tail.slice(skip);
      this.#tail = NOTHING;
      this.#tailSizeBytes = 0;
      this.#tailFirstIndex = this.lastIndex + 1;
      return entries;
    }
    const entries = this.#tail.slice(skip);
    this.#trimTail();
    return entries;
  }

  /** No entry below this one is in memory. */
  get tailFirstIndex(): number {
    return this.#tailFirstIndex;
  }

  /** Drops entries that the host has taken, up to `index`; followers get them from its log. */
  dropTail(index = this.handedIndex): void {
    const handed = index + 1 - this.#tailFirstIndex;
    if (handed <= 0) return;
    for (let at = 0; at < handed; at++) this.#tailSizeBytes -= this.#tail[at]!.bytes.length;
    this.#tail = handed === this.#tail.length ? NOTHING : this.#tail.slice(handed);
    this.#tailFirstIndex = index + 1;
  }

  /**
   * Entries in memory from `fromIndex` on, one or more, up to about `sizeBytesMax`; null if not in memory.
   */
  tailFrom(fromIndex: number, sizeBytesMax: number): E[] | null {
    if (fromIndex < this.#tailFirstIndex) return null;
    const entries: E[] = [];
    let sizeBytes = 0;
    for (let at = fromIndex - this.#tailFirstIndex; at < this.#tail.length; at++) {
      const entry = this.#tail[at]!;
      sizeBytes += entry.bytes.length;
      if (entries.length > 0 && sizeBytes > sizeBytesMax) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Retention removed everything below `firstIndex`. Only committed entries can be removed. */
  startMovedTo(firstIndex: number): void {
    if (firstIndex <= this.firstIndex) return;
    assert(firstIndex <= this.commitIndex + 1);
    this.#baseTerm = this.termAt(firstIndex - 1);
    this.firstIndex = firstIndex;
    if (firstIndex > this.lastIndex) {
      this.#runStarts = this.#runTerms = NOTHING;
      return;
    }
    const first = this.#runStarts.findLastIndex((start) => start <= firstIndex);
    this.#runStarts = this.#runStarts.slice(first).map((start) => Math.max(start, firstIndex));
    this.#runTerms = this.#runTerms.slice(first);
  }

  /** The host replaced the whole log by a snapshot that ends in (index, term). */
  resetTo(index: number, term: number, termIds: TermIds): void {
    assert(index > this.commitIndex);
    this.termIds = termIds;
    this.rememberedIndex = 0;
    this.#runStarts = this.#runTerms = NOTHING;
    this.#tail = NOTHING;
    this.#tailSizeBytes = 0;
    this.#tailFirstIndex = index + 1;
    this.#baseTerm = term;
    this.firstIndex = index + 1;
    this.lastIndex = index;
    this.lastTerm = term;
    this.commitIndex = index;
    this.durableIndex = index;
    this.handedIndex = index;
    this.truncateFrom = null;
  }

  #trimTail(): void {
    if (this.#tailSizeBytes <= this.#tailSizeBytesMax) return;
    let drop = 0;
    while (drop < this.#tail.length - 1 && this.#tailSizeBytes > this.#tailSizeBytesMax / 2) {
      this.#tailSizeBytes -= this.#tail[drop]!.bytes.length;
      drop++;
    }
    this.#tail = this.#tail.slice(drop);
    this.#tailFirstIndex += drop;
  }
}
