/**
 * The log of one replica. Two positions matter: its end, which includes entries as soon as they are proposed
 * or received, and the end of its committed part, which is applied and visible to readers. The stored log
 * follows a moment later and may reject an entry.
 *
 * `appliedIndex <= lastIndex` and `highWatermark <= endOffset`. Applied entries are committed and never
 * truncated.
 */

import { ErrorCode } from '../../../protocol';
import { isControl } from '../../../protocol/batch';
import type { MembershipAt, RaftEntryKind } from '../../../raft';
import type { AwaitedState, LogEntry, SavedAt, StoredLog } from '../../../storage';
import { beginsSegment, DiskFullError, EntryKind } from '../../../storage';
import { assert } from '../../base/assert';
import { added, type GrowingList, NOTHING } from '../../base/lists';
import type { DeadlineWheel } from '../deadlines';
import { isStorageRefusal } from '../errors';
import { ProducerState } from '../producers/producer-state';
import type { PartitionListener } from '../types';
import { type AckOwner, Acks } from './acks';
import { CommittedSizes } from './committed-sizes';
import { type DeletionRule, decodeLogStart, deletionRuleOf } from './log-start';
import { PendingEntry, pendingOf } from './pending';
import { type FetchPark, Watchers } from './purgatory';
import { noteAppended, type RecoveredState } from './recovery';
import { decodeSavedState, hasCheckedState, savedAt } from './saved-state';

const NO_BYTES = Buffer.alloc(0);

/** Everything before this entry is deleted. */
const isWholeLogDeleted = ({ baseOffset, bytes, kind }: LogEntry): boolean =>
  kind === EntryKind.logStart && decodeLogStart(bytes) >= baseOffset;

/** The driver, as logs use it. */
export interface LogDriver {
  /** Collects the parked fetches that are due. A caller outside a turn also calls `schedule`. */
  readonly woken: FetchPark[];
  /** Something was handed to the store: the next turn flushes it. */
  schedule(): void;
  /** Counts bytes of entries that are not applied yet, over all partitions of the broker. */
  addUncommitted(sizeBytes: number): void;
}

/** The part of the partition that its log uses. */
export interface PartitionLogOwner {
  /** Whether a quorum has the entry at `index` on its disks, as far as this leader knows. */
  isKept(index: number): boolean;
  /** The entry of the awaited state will never be committed, so the provisional state stays. */
  onAwaitedStateLost(): void;
  /** A committed entry deletes the records below `endOffset`. The start of the log has not moved yet. */
  onDeleting(rule: DeletionRule, endOffset: number): void;
  /** Whole segments may lie below the start now. */
  onFreeable(): void;
}

export class PartitionLog implements AckOwner {
  readonly stored: StoredLog;
  readonly acks: Acks;
  readonly watchers = new Watchers();
  readonly #driver: LogDriver;
  readonly #owner: PartitionLogOwner;
  /** Its appended view ends at `lastIndex`, its applied view at `appliedIndex`. */
  #producers = new ProducerState();
  #awaited: AwaitedState | undefined;
  #lastIndex: number;
  #endOffset: number;
  #isDeleted = false;
  #isRefused = false;
  #isLost = false;
  /** Entries in Raft's log that the disk has rejected so far. */
  #held: GrowingList<LogEntry> = NOTHING;
  #highWatermark: number;
  #appliedIndex = 0;
  #sizes = new CommittedSizes();
  /** Entries up to this index were in the log when it was opened. They are applied together. */
  #recoveredIndex = 0;
  /** The log was opened with entries after its saved state. Stays true until a commit, even if they are truncated. */
  #isRecovering = false;
  #recoveredStarts: RecoveredState['starts'] = NOTHING;
  #savedIndex = 0;
  /**
   * The last requested start offset. The log may not reach it yet: an entry that the disk rejects is still
   * applied.
   */
  #wantedStartOffset = 0;
  /** The last report of the storage that `tellStored` has not passed on yet; 0: none. */
  #storedIndex = 0;
  #storedTerm = 0;

  constructor(stored: StoredLog, driver: LogDriver, wheel: DeadlineWheel, owner: PartitionLogOwner) {
    this.stored = stored;
    this.#driver = driver;
    this.#owner = owner;
    this.acks = new Acks(this, wheel, stored.lastIndex);
    this.#lastIndex = stored.lastIndex;
    this.#endOffset = stored.endOffset;
    this.#highWatermark = stored.startOffset;
  }

  get producers(): ProducerState {
    return this.#producers;
  }

  /** The log was copied, and has not reached the entry of the leader's state yet: see `ProducerState.provisionalAt`. */
  get isProvisional(): boolean {
    return this.#awaited !== undefined;
  }

  /** The estimated memory of the producers, including those of an awaited state. */
  get producerSizeBytes(): number {
    return this.#producers.sizeBytes + (this.#awaited?.bytes.length ?? 0);
  }

  get startOffset(): number {
    return this.stored.startOffset;
  }

  /** Next offset after the last entry. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** Next offset after the last committed batch. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  get lastStableOffset(): number {
    return this.#producers.lastStableOffset(this.#highWatermark);
  }

  /** Everything up to this index is committed and applied. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** Corruption was found: only the data before it can be read. */
  get isQuarantined(): boolean {
    return this.stored.quarantine !== null;
  }

  /** The partition was deleted. */
  get isDeleted(): boolean {
    return this.#isDeleted;
  }

  /** The disk rejects appends, temporarily or permanently. */
  get isRefused(): boolean {
    return this.#isRefused;
  }

  /** The disk rejects appends permanently. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /**
   * Entries without a batch are accepted even on a full disk: the journal has reserved room for them, and
   * they can free space. False while rejected entries are waiting ahead of them.
   */
  get takesCommands(): boolean {
    return !this.#isLost && this.#held.length === 0;
  }

  /** Clients and state machines may append now. */
  get takesBatches(): boolean {
    return !this.#isRefused && this.stored.hasSpace;
  }

  /**
   * Whether a transaction marker may be appended now. A full disk accepts it too: without it, read_committed
   * consumers and compaction would be stuck at the transaction.
   */
  get takesMarkers(): boolean {
    return this.takesCommands && (this.stored.hasSpace || this.stored.hasSpaceFor('half'));
  }

  /**
   * Bytes of the committed batches in this range: an estimate, above 0, for offsets before the newest 512
   * batches.
   */
  sizeBetween(offset: number, endOffset: number): number {
    return this.#sizes.between(offset, endOffset) ?? Math.max(1, this.stored.sizeBytes);
  }

  /** A damaged log ends before the damage. Readers of that part need the transactions that could be recovered. */
  openDamaged(damageOffset: number, producers = this.#producers): void {
    this.#producers = producers;
    this.#highWatermark = this.#endOffset = Math.min(damageOffset, this.stored.endOffset);
  }

  /**
   * The stored log was opened, or replaced by another one. `state` was recovered from it, or came with it.
   */
  restart(state: RecoveredState): void {
    const { stored } = this;
    this.#producers = state.producers;
    this.#awaited = stored.savedState?.awaited;
    this.#held = NOTHING;
    this.#lastIndex = this.#recoveredIndex = stored.lastIndex;
    this.#endOffset = stored.endOffset;
    this.#highWatermark = state.highWatermark;
    this.#sizes = new CommittedSizes();
    this.#appliedIndex = state.appliedIndex;
    this.#isRecovering = state.appliedIndex < stored.lastIndex;
    this.#savedIndex = stored.savedState?.index ?? 0;
    this.#recoveredStarts = state.starts;
    this.#storedIndex = 0;
    this.acks.restart(this.#lastIndex);
  }

  /** The disk rejects appends from now on; permanently if `isFinal`. */
  refuse(isFinal: boolean): void {
    this.#isRefused = true;
    this.#isLost ||= isFinal;
  }

  /** The log is about to be replaced, so the entries that the disk has rejected must not be stored later. */
  forgetRejected(): void {
    this.#held = NOTHING;
  }

  /** The log has new files, so earlier disk errors no longer apply. */
  forgive(): void {
    this.#isRefused = this.#isLost = false;
  }

  /** The log has another history now, in which the same offsets mean other records. */
  forgetOffsets(): void {
    this.#wantedStartOffset = 0;
  }

  /** Includes the proposals that have not been passed to the stored log yet. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** Adds the next entry to the end. */
  add(entry: PendingEntry): void {
    assert(entry.index === this.#lastIndex + 1 && entry.baseOffset === this.#endOffset);
    this.acks.add(entry);
    this.#lastIndex = entry.index;
    this.#endOffset = entry.nextOffset;
  }

  /** Adds an internal Raft entry, which has no offset. */
  addInternal(index: number, term: number, kind: RaftEntryKind, bytes: Uint8Array): PendingEntry {
    const own = bytes.length === 0 ? NO_BYTES : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const entry = new PendingEntry(index, term, kind, this.#endOffset, this.#endOffset, -1, own);
    this.add(entry);
    return entry;
  }

  /** Whether the offsets of those entries that are new here follow the end of this log without a gap. */
  isContinuedBy(entries: readonly LogEntry[]): boolean {
    let endOffset = this.#endOffset;
    for (const { baseOffset, index, nextOffset } of entries) {
      if (index <= this.#lastIndex) continue;
      if (baseOffset !== endOffset) return false;
      endOffset = nextOffset;
    }
    return true;
  }

  /**
   * Passes the entries that Raft wants stored to the stored log. Entries from another leader are added to the
   * end first. Returns the error if the disk rejects them: they stay in Raft's log, and are kept here until
   * `healed`.
   */
  store(entries: readonly LogEntry[]): Error | null {
    const last = entries[entries.length - 1];
    // Proposed here, before the disk was full: the commands that free space come after them.
    const isOwn = last !== undefined && last.index <= this.#lastIndex;
    for (const entry of entries) {
      if (entry.index <= this.#lastIndex) continue;
      noteAppended(this.#producers, entry);
      this.add(pendingOf(entry));
    }
    return this.#append(entries, isOwn);
  }

  /** Called when the disk accepts appends again. Returns the error if it immediately rejects them again. */
  healed(): Error | null {
    if (!this.#isLost) {
      this.#isRefused = false;
      const held = this.#held;
      this.#held = NOTHING;
      const refusal = held.length === 0 ? null : this.#append(held);
      if (refusal !== null) return refusal;
    }
    this.#moveStart(this.#wantedStartOffset);
    return null;
  }

  /** Stores the entries that a full disk has rejected, while its reserve has room. Returns the error if that fails. */
  storeInReserve(): Error | null {
    if (this.#isLost || !this.stored.hasSpaceFor('half')) return null;
    const held = this.#held;
    this.#held = NOTHING;
    return this.#append(held, true);
  }

  #append(entries: readonly LogEntry[], isOwn = false): Error | null {
    let refusal: Error | null = null;
    let refused = entries;
    const isTaken =
      isOwn ||
      entries.every(
        ({ bytes, kind }) => kind !== EntryKind.batch || (isControl(bytes, 0) && this.takesMarkers),
      );
    if (!this.#isRefused || (this.takesCommands && isTaken)) {
      try {
        while (refused.length > 0) refused = this.#appendSome(refused, isTaken);
        return null;
      } catch (error) {
        if (!isStorageRefusal(error)) throw error;
        this.refuse(!(error instanceof DiskFullError));
        refusal = error;
      }
    }
    for (const entry of refused) this.#held = added(this.#held, entry);
    return refusal;
  }

  /**
   * Appends the entries up to one that deletes or replaces everything before it, and returns the rest. Such an entry
   * begins a new segment, because a segment is removed as a whole, and the last one never is.
   */
  #appendSome(entries: readonly LogEntry[], isTaken: boolean): readonly LogEntry[] {
    let end = 1;
    while (end < entries.length && !this.#beginsSegment(entries[end]!)) end++;
    const isAll = end === entries.length;
    if (this.#beginsSegment(entries[0]!)) this.stored.roll();
    this.stored.append(isAll ? entries : entries.slice(0, end), isTaken);
    return isAll ? NOTHING : entries.slice(end);
  }

  #beginsSegment(entry: LogEntry): boolean {
    return isWholeLogDeleted(entry) || beginsSegment(entry, this.stored.config);
  }

  /**
   * Truncates the log from `fromIndex` on, where the new leader's log differs. `done` may be called
   * synchronously; until then the log must not be used. After an error nothing was truncated.
   */
  truncate(fromIndex: number, done: (error: Error | null) => void): void {
    this.stored.truncateSuffix(fromIndex, (error) => {
      if (error !== null) {
        this.refuse(true);
        return done(error);
      }
      this.#held = this.#held.filter((entry) => entry.index < fromIndex);
      this.#producers.truncate(fromIndex);
      this.acks.truncate(fromIndex, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      this.#lastIndex = fromIndex - 1;
      this.#endOffset = this.#held[this.#held.length - 1]?.nextOffset ?? this.stored.endOffset;
      this.#forgetCut(fromIndex);
      done(null);
    });
  }

  #forgetCut(fromIndex: number): void {
    assert(fromIndex > this.#appliedIndex);
    this.#recoveredIndex = Math.min(this.#recoveredIndex, fromIndex - 1);
    this.#recoveredStarts = this.#recoveredStarts.filter(({ index }) => index < fromIndex);
    // A report about the truncated entries does not apply to their replacements.
    if (this.#storedIndex >= fromIndex) {
      this.#storedIndex = fromIndex - 1;
      this.#storedTerm = this.stored.termAt(fromIndex - 1) ?? 0;
    }
    this.wakeFetches();
  }

  /** The storage has synced the log up to the entry (index, term). */
  noteStored(index: number, term: number): void {
    this.#storedIndex = index;
    this.#storedTerm = term;
  }

  /** Completes the appends that wait for the entries reported by `noteStored`. */
  tellStored(): void {
    if (this.#storedIndex === 0) return;
    this.acks.stored(this.#storedIndex, this.#storedTerm);
    this.#storedIndex = 0;
  }

  /** See `AckOwner`. */
  get durableIndex(): number {
    return this.stored.durableIndex;
  }

  /** See `AckOwner`. */
  isCovered(index: number, term: number): boolean {
    const { stored } = this;
    if (index >= stored.firstIndex && stored.termAt(index) !== term) return false;
    return this.#owner.isKept(index);
  }

  /** See `AckOwner`. */
  addUncommitted(sizeBytes: number): void {
    this.#driver.addUncommitted(sizeBytes);
  }

  /** Applies the entries up to `commitIndex`, and collects the parked fetches that can complete now. */
  advance(commitIndex: number, listener: PartitionListener | null): void {
    // To free segments on a full disk, a state must be saved, and that cannot be ahead of the stored log.
    if (this.#held.length > 0 && !this.#isLost && listener === null)
      commitIndex = Math.min(commitIndex, this.stored.lastIndex);
    if (commitIndex <= this.#appliedIndex || commitIndex < this.#recoveredIndex) return;
    const { acks, watchers } = this;
    const watermarkBefore = this.#highWatermark;
    const stableBefore = watchers.first === null ? 0 : this.lastStableOffset;
    const isFirst = this.#isRecovering;
    this.#isRecovering = false;
    if (this.#awaited !== undefined) this.#maybeAdopt(this.#awaited, commitIndex);
    if (this.#appliedIndex < this.#recoveredIndex) this.#advanceRecovered();
    let sizeBytes = 0;
    for (let index = this.#appliedIndex + 1; index <= commitIndex; index++) {
      const entry = acks.get(index)!;
      this.#highWatermark = entry.nextOffset;
      if (entry.kind === EntryKind.batch) {
        sizeBytes += entry.bytes.length;
        this.#sizes.note(entry.baseOffset, entry.nextOffset, entry.bytes.length);
        // State machines may keep views of their records.
        if (listener !== null) entry.lease?.preventReuse();
        listener?.onCommitted(entry.bytes, entry.baseOffset, entry.nextOffset);
      } else if (entry.kind === EntryKind.logStart) {
        const [rule, startOffset] = [deletionRuleOf(entry.bytes), decodeLogStart(entry.bytes)];
        if (rule !== null) this.#owner.onDeleting(rule, startOffset);
        this.#moveStart(startOffset);
      }
    }
    this.#producers.applyTo(commitIndex);
    acks.applied(commitIndex);
    this.#appliedIndex = commitIndex;
    if (isFirst) listener?.onRecovered();
    if (watchers.first !== null) this.#wakeGrown(watermarkBefore, stableBefore, sizeBytes);
  }

  /** After an unclean election or a recovery, the awaited entry may never come. */
  #maybeAdopt(awaited: AwaitedState, commitIndex: number): void {
    const { acks, stored } = this;
    const index = Math.min(commitIndex, awaited.index);
    const term = stored.termAt(index) ?? acks.get(index)?.term ?? 0;
    if (index < awaited.index && term <= awaited.term) return;
    this.#awaited = undefined;
    if (term !== awaited.term) return this.#owner.onAwaitedStateLost();
    const { producers } = decodeSavedState(awaited.bytes);
    this.#producers.adopt(index, producers, stored.compacted.nextOffset);
    // The leader lists no aborted transactions below its start.
    this.#moveStart(Math.max(this.#wantedStartOffset, producers.logStartOffset));
  }

  /** The entries found when the log was opened are committed together, by the first entry of a newer term. */
  #advanceRecovered(): void {
    this.#highWatermark = this.acks.get(this.#recoveredIndex + 1)?.baseOffset ?? this.stored.endOffset;
    this.#appliedIndex = this.#recoveredIndex;
    for (const { startOffset } of this.#recoveredStarts) this.#moveStart(startOffset);
    this.#recoveredStarts = NOTHING;
  }

  /** Moves the start ahead of the committed entry that will do so. */
  adoptStart(startOffset: number): void {
    this.#moveStart(Math.max(this.#wantedStartOffset, Math.min(startOffset, this.#highWatermark)));
  }

  #moveStart(wantedOffset: number): void {
    const { stored } = this;
    this.#wantedStartOffset = wantedOffset;
    const startOffset = Math.min(wantedOffset, stored.endOffset);
    if (startOffset <= stored.startOffset) return;
    stored.advanceStart(startOffset);
    this.#producers.advanceStart(startOffset);
    this.watchers.startMoved(startOffset, this.#driver.woken);
    this.#owner.onFreeable();
    this.#driver.schedule();
  }

  #wakeGrown(watermarkBefore: number, stableBefore: number, sizeBytes: number): void {
    const { watchers } = this;
    const { woken } = this.#driver;
    const highWatermark = this.#highWatermark;
    if (highWatermark === watermarkBefore) return;
    watchers.grew('read_uncommitted', watermarkBefore, highWatermark, sizeBytes, woken);
    const stable = this.lastStableOffset;
    if (stable === stableBefore) return;
    const stableSizeBytes = this.#sizes.between(stableBefore, stable) ?? sizeBytes;
    watchers.grew('read_committed', stableBefore, stable, stableSizeBytes, woken);
  }

  /** The partition was deleted: all waiting appends fail. */
  delete(): void {
    this.#isDeleted = true;
    this.acks.close(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }

  /** The log's leader, epoch, content or existence changed: every parked fetch must be completed or rechecked. */
  wakeFetches(): void {
    this.watchers.changed(this.#driver.woken);
  }

  /**
   * The state that the storage saves beside the log; null when nothing was applied since it was last saved.
   */
  snapshot(memberships: readonly MembershipAt[]): SavedAt | null {
    if (this.#appliedIndex <= this.#savedIndex) return null;
    const state = this.appliedState(memberships);
    if (state !== null) this.#savedIndex = state.index;
    return state;
  }

  /**
   * The state after the last applied entry; null while that is not complete, or the stored log does not reach
   * that entry.
   */
  appliedState(memberships: readonly MembershipAt[]): SavedAt | null {
    const index = this.#appliedIndex;
    if (index < this.#recoveredIndex || index > this.stored.lastIndex) return null;
    const state = {
      highWatermark: this.#highWatermark,
      memberships: memberships.filter((at) => at.index <= index),
      producers: this.#producers,
    };
    return savedAt(index, state, { isChecked: hasCheckedState(this.stored), awaited: this.#awaited });
  }

  /** The state changed without a new entry: it must be saved again. */
  stateChanged(): void {
    this.#savedIndex = 0;
  }
}
