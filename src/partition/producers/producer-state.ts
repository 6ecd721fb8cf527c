/**
 * The producers of one partition, in two views. `appended` covers the whole log, committed or not: sequences
 * are checked against it, and truncation rolls it back. `applied` covers the committed entries: the last
 * stable offset, the aborted transactions and snapshots come from it. The difference is kept as a list of
 * pending items, so that only producers with uncommitted batches are stored twice.
 *
 * Everything is keyed by log entry index, because some entries span no offsets.
 */

import { type AbortedTransaction, added, type LastOfProducer, NOTHING } from '../../../storage';
import { assert } from '../../assert';
import type { ProducerDescription } from '../types';
import type { BatchInfo, ProducerEntry, ProducerResult } from './producer-entry';
import { checkInfo, copyEntry, newEntry, noteInfo } from './producer-entry';
import { ABORTED_TRANSACTION_BYTES, PRODUCER_BYTES } from './producer-memory';
import type { ProducerSnapshot } from './producer-snapshot';
import { decodeSnapshot, encodeSnapshot } from './producer-snapshot';
import { TransactionIndex } from './transaction-index';

type Pending =
  | { readonly index: number; readonly info: BatchInfo }
  | { readonly index: number; readonly info: null; readonly cutoffMs: number; producerIds: number[] };

/** A producer in the appended view; `entry` is null if it has expired there. */
interface Appended {
  entry: ProducerEntry | null;
  /** Number of pending items for this producer. At zero, both views agree. */
  pendingCount: number;
}

/** Most partitions never have a producer, so they share these empty collections, which are never modified. */
const NONE_APPLIED: ReadonlyMap<number, ProducerEntry> = new Map();
const NONE_APPENDED: ReadonlyMap<number, Appended> = new Map();
const NO_TRANSACTIONS: Readonly<TransactionIndex> = new TransactionIndex();

export class ProducerState {
  private applied = NONE_APPLIED as Map<number, ProducerEntry>;
  private appended = NONE_APPENDED as Map<number, Appended>;
  private transactions = NO_TRANSACTIONS as TransactionIndex;
  private pending: readonly Pending[] = NOTHING;
  /** Pending items before this position have been applied; they are removed in bulk from time to time. */
  private pendingFrom = 0;
  private startOffset = 0;

  /** Restores the output of `encode`. @throws SnapshotFormatError */
  static decode(bytes: Buffer): ProducerState {
    const snapshot = decodeSnapshot(bytes);
    const state = new ProducerState();
    state.startOffset = snapshot.startOffset;
    const open: { producerId: number; firstOffset: number }[] = [];
    if (snapshot.entries.length > 0) state.applied = new Map();
    for (const entry of snapshot.entries) {
      state.applied.set(entry.producerId, entry);
      if (entry.transactionFirstOffset >= 0) {
        open.push({ producerId: entry.producerId, firstOffset: entry.transactionFirstOffset });
      }
    }
    if (open.length > 0 || snapshot.aborted.length > 0) {
      state.transactions = new TransactionIndex();
      state.transactions.restore(open, snapshot.aborted);
    }
    return state;
  }

  /** The applied view, with version and checksum. */
  encode(): Buffer {
    const snapshot: ProducerSnapshot = {
      startOffset: this.startOffset,
      entries: [...this.applied.values()],
      aborted: this.transactions.allAborted(),
    };
    return encodeSnapshot(snapshot);
  }

  /**
   * The applied view for a replica that replays the log from `offset` on. It omits the producers that the
   * replay will find, and includes all aborted transactions that began earlier, which their markers alone
   * cannot reconstruct.
   */
  encodeBelow(offset: number): Buffer {
    return encodeSnapshot({
      startOffset: this.startOffset,
      entries: [...this.applied.values()].filter(
        ({ batches }) => (batches.at(-1)?.lastOffset ?? -1) < offset,
      ),
      aborted: this.transactions.allAborted().filter(({ firstOffset }) => firstOffset < offset),
    });
  }

  /** True when there is nothing that a snapshot would have to keep. */
  get isEmpty(): boolean {
    return this.applied.size === 0 && this.transactions.allAborted().length === 0;
  }

  /** Estimated memory use. */
  get sizeBytes(): number {
    const abortedBytes = this.transactions.allAborted().length * ABORTED_TRANSACTION_BYTES;
    return (this.applied.size + this.appended.size) * PRODUCER_BYTES + abortedBytes;
  }

  private lastOf(producerId: number): ProducerEntry | null {
    const appended = this.appended.get(producerId);
    return appended === undefined ? (this.applied.get(producerId) ?? null) : appended.entry;
  }

  /** Checks whether this batch may be appended to the log: see `checkInfo`. Changes nothing. */
  check(info: BatchInfo, restoredEndOffset = -1): ProducerResult {
    return checkInfo(this.lastOf(info.producerId) ?? newEntry(info.producerId), info, restoredEndOffset);
  }

  /** Epoch of the producer's last write in the appended view; -1 for an unknown producer. */
  epochOf(producerId: number): number {
    return this.lastOf(producerId)?.producerEpoch ?? -1;
  }

  /** Whether the producer has an open transaction in the appended view. */
  hasOpenTransaction(producerId: number): boolean {
    return (this.lastOf(producerId)?.transactionFirstOffset ?? -1) >= 0;
  }

  /** Records a batch appended at `index`: after `check` on a leader, unchecked on a follower. */
  append(index: number, info: BatchInfo): void {
    this.push({ index, info });
  }

  /** Records an entry that expires the producers whose last batch is not newer than `cutoffMs` (broker time). */
  appendExpiry(index: number, cutoffMs: number): void {
    this.push({ index, info: null, cutoffMs, producerIds: [] });
  }

  private push(pending: Pending): void {
    const last = this.pending.at(-1);
    assert(last === undefined || pending.index > last.index);
    this.pending = added(this.pending, pending);
    this.advanceAppended(pending);
  }

  private advanceAppended(pending: Pending): void {
    if (pending.info !== null) {
      const appended = this.appendedOf(pending.info.producerId);
      appended.entry ??= newEntry(pending.info.producerId);
      noteInfo(appended.entry, pending.info);
      return;
    }
    pending.producerIds = this.expiredAt(pending.cutoffMs);
    for (const producerId of pending.producerIds) this.appendedOf(producerId).entry = null;
  }

  /** Returns the producer's own copy in the appended view, and counts one more pending item. */
  private appendedOf(producerId: number): Appended {
    let appended = this.appended.get(producerId);
    if (appended === undefined) {
      const applied = this.applied.get(producerId);
      appended = { entry: applied === undefined ? null : copyEntry(applied), pendingCount: 0 };
      if (this.appended === NONE_APPENDED) this.appended = new Map();
      this.appended.set(producerId, appended);
    }
    appended.pendingCount++;
    return appended;
  }

  /** The producers in the appended view that expire at this cutoff: idle, and without an open transaction. */
  private expiredAt(cutoffMs: number): number[] {
    const producerIds: number[] = [];
    const consider = (entry: ProducerEntry | null): void => {
      if (entry !== null && entry.transactionFirstOffset < 0 && entry.lastTimestamp <= cutoffMs) {
        producerIds.push(entry.producerId);
      }
    };
    for (const [producerId, entry] of this.applied) if (!this.appended.has(producerId)) consider(entry);
    for (const { entry } of this.appended.values()) consider(entry);
    return producerIds;
  }

  /** Whether any producer would expire at this cutoff. */
  hasExpired(cutoffMs: number): boolean {
    return this.expiredAt(cutoffMs).length > 0;
  }

  /** Everything up to `index` is committed: it moves to the applied view. */
  applyTo(index: number): void {
    const { pending } = this;
    let at = this.pendingFrom;
    for (; at < pending.length && pending[at]!.index <= index; at++) this.apply(pending[at]!);
    this.pendingFrom = at;
    if (at === pending.length || at > 1024) {
      this.pending = at === pending.length ? NOTHING : pending.slice(at);
      this.pendingFrom = 0;
    }
  }

  private apply(pending: Pending): void {
    const { info } = pending;
    if (info === null) {
      for (const producerId of pending.producerIds) {
        this.applied.delete(producerId);
        this.forgetPending(producerId);
      }
      return;
    }
    let entry = this.applied.get(info.producerId);
    if (entry === undefined) {
      entry = newEntry(info.producerId);
      if (this.applied === NONE_APPLIED) this.applied = new Map();
      this.applied.set(info.producerId, entry);
    }
    const before = entry.transactionFirstOffset;
    noteInfo(entry, info);
    if (info.marker !== null) {
      if (before >= 0) this.transactions.end(before, info.firstOffset, info.marker.isCommit);
    } else if (before < 0 && entry.transactionFirstOffset >= 0) {
      if (this.transactions === NO_TRANSACTIONS) this.transactions = new TransactionIndex();
      this.transactions.begin(info.producerId, entry.transactionFirstOffset);
    }
    this.forgetPending(info.producerId);
  }

  private forgetPending(producerId: number): void {
    const appended = this.appended.get(producerId);
    assert(appended !== undefined);
    appended.pendingCount--;
    if (appended.pendingCount === 0) this.appended.delete(producerId);
  }

  /** The log lost its entries from `fromIndex` on; none of them was applied. */
  truncate(fromIndex: number): void {
    const kept: Pending[] = [];
    for (let at = this.pendingFrom; at < this.pending.length; at++) {
      const pending = this.pending[at]!;
      if (pending.index < fromIndex) kept.push(pending);
    }
    this.pending = kept;
    this.pendingFrom = 0;
    this.appended.clear();
    for (const pending of kept) this.advanceAppended(pending);
  }

  /** The end of the range that read_committed consumers may see: every transaction below it is decided. */
  lastStableOffset(highWatermark: number): number {
    const unstable = this.transactions.firstUnstableOffset();
    if (unstable === null) return highWatermark;
    return Math.min(highWatermark, Math.max(unstable, this.startOffset));
  }

  /** Applied aborted transactions that overlap [fromOffset, endOffset), by ascending first offset. */
  abortedBetween(fromOffset: number, endOffset: number): AbortedTransaction[] {
    return this.transactions.abortedBetween(fromOffset, endOffset);
  }

  /** Drops aborted transactions whose records compaction has removed, so that readers have nothing to skip. */
  forgetAborted(transactions: readonly AbortedTransaction[]): void {
    this.transactions.forget(transactions);
  }

  /** The entries that compaction keeps for each applied producer: see `LastOfProducer`. */
  lastOfProducers(): Map<number, LastOfProducer> {
    const last = new Map<number, LastOfProducer>();
    for (const { producerId, producerEpoch, batches } of this.applied.values()) {
      last.set(producerId, { producerEpoch, lastDataOffset: batches.at(-1)?.lastOffset ?? -1 });
    }
    return last;
  }

  /** The log now starts at `startOffset`. Producers stay known, and their sequences continue. */
  advanceStart(startOffset: number): void {
    if (startOffset <= this.startOffset) return;
    this.startOffset = startOffset;
    this.transactions.advanceStart(startOffset);
  }

  /** Applied producers, for DescribeProducers. */
  *describe(): Generator<ProducerDescription> {
    for (const entry of this.applied.values()) {
      yield {
        producerId: entry.producerId,
        producerEpoch: entry.producerEpoch,
        lastSequence: entry.batches.at(-1)?.lastSequence ?? -1,
        lastTimestamp: entry.lastTimestamp,
        coordinatorEpoch: entry.coordinatorEpoch,
        transactionStartOffset: entry.transactionFirstOffset,
      };
    }
  }
}
