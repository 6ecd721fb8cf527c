/**
 * A share group's delivery state for one partition, in the leader's memory (KIP-932): which member holds each
 * record, its delivery count, and the start offset. It reads no clock and does no I/O: changes that must be
 * durable are returned as a `Transition`, which is settled when the outcome of the write is known.
 */
import { DeliveryState, type StateBatch } from '../../coordinator/share-state/types';
import { InFlightBatch, InFlightState, type Range, type RecordState } from './in-flight';
import type { ShareLimits } from './types';

/** Changes that are not durable yet. */
export interface Transition {
  readonly ranges: readonly Range[];
  readonly batches: readonly StateBatch[];
}

const stored: Readonly<Record<RecordState, number>> = {
  available: DeliveryState.available,
  // After a failure, no member holds it.
  acquired: DeliveryState.available,
  acknowledged: DeliveryState.acknowledged,
  archiving: DeliveryState.archiving,
  archived: DeliveryState.archived,
};

export const stateOf = ({ firstOffset, flight, lastOffset }: Range): StateBatch => ({
  firstOffset,
  lastOffset,
  deliveryState: stored[flight.state],
  deliveryCount: flight.deliveryCount,
});

export class SharePartition {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  /** The group has finished with all records before this offset. */
  #startOffset: number;
  /** The first offset that has never been in flight. */
  #nextOffset: number;
  /** Ascending. Offsets between them are not in the log. */
  #batches: InFlightBatch[] = [];
  /** There may be records before `#nextOffset` that no member holds. */
  #mayHaveAvailable = false;
  /** There may be records that wait for their dead letters. */
  #mayHaveArchiving = false;
  /** No lock expires before this time. */
  #firstLockMs = Number.POSITIVE_INFINITY;

  constructor(
    found: { readonly stateEpoch: number; readonly batches: readonly StateBatch[] },
    leaderEpoch: number,
    startOffset: number,
  ) {
    this.stateEpoch = found.stateEpoch;
    this.leaderEpoch = leaderEpoch;
    this.#startOffset = startOffset;
    this.#nextOffset = startOffset;
    for (const batch of found.batches) this.#restore(batch);
    this.#mayHaveAvailable = this.#batches.length > 0;
    this.moveStart();
  }

  /** Records between two stored batches were held by members when the last leader failed. */
  #restore({ deliveryCount, deliveryState, firstOffset, lastOffset }: StateBatch): void {
    if (lastOffset < this.#nextOffset) return;
    if (firstOffset > this.#nextOffset)
      this.#batches.push(
        new InFlightBatch(this.#nextOffset, firstOffset - 1, new InFlightState('available', 0)),
      );
    const states = {
      [DeliveryState.acknowledged]: 'acknowledged',
      [DeliveryState.archiving]: 'archiving',
      [DeliveryState.archived]: 'archived',
    } as const;
    const state = states[deliveryState as 2 | 3 | 4] ?? 'available';
    if (state === 'archiving') this.#mayHaveArchiving = true;
    const first = Math.max(firstOffset, this.#nextOffset);
    this.#batches.push(new InFlightBatch(first, lastOffset, new InFlightState(state, deliveryCount)));
    this.#nextOffset = lastOffset + 1;
  }

  get startOffset(): number {
    return this.#startOffset;
  }

  get nextOffset(): number {
    return this.#nextOffset;
  }

  get batches(): readonly InFlightBatch[] {
    return this.#batches;
  }

  /** Number of offsets from the first in-flight record to the last. */
  get inFlightCount(): number {
    return this.#batches.length === 0 ? 0 : this.#nextOffset - this.#startOffset;
  }

  /** The earliest time at which a lock may expire; infinite if there are no locks. */
  get firstLockMs(): number {
    return this.#firstLockMs;
  }

  /** Number of records after the start offset that need no further delivery. */
  get completeCount(): number {
    let count = 0;
    for (const batch of this.#batches) {
      for (const { firstOffset, flight, lastOffset } of batch.flights(this.#startOffset)) {
        if (flight.isFinal) count += Math.max(0, lastOffset - Math.max(firstOffset, this.#startOffset) + 1);
      }
    }
    return count;
  }

  /** How many records each member holds. */
  holders(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const batch of this.#batches) {
      for (const { firstOffset, flight, lastOffset } of batch.flights()) {
        if (flight.state !== 'acquired') continue;
        counts.set(flight.memberId, (counts.get(flight.memberId) ?? 0) + lastOffset - firstOffset + 1);
      }
    }
    return counts;
  }

  /** Where the group reads next: a record that no member holds, or the first new one. */
  fetchOffset(): number {
    if (!this.#mayHaveAvailable) return this.#nextOffset;
    for (const batch of this.#batches) {
      for (const { firstOffset, flight } of batch.flights()) if (flight.isAvailable) return firstOffset;
    }
    this.#mayHaveAvailable = false;
    return this.#nextOffset;
  }

  canAcquire({ recordLocksMax }: ShareLimits): boolean {
    return this.inFlightCount < recordLocksMax || this.fetchOffset() !== this.#nextOffset;
  }

  /** Index of the first batch that ends at or after `offset`. */
  indexFrom(offset: number): number {
    let low = 0;
    let high = this.#batches.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#batches[middle]!.lastOffset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Batches that have records between two offsets. */
  between(firstOffset: number, lastOffset: number): readonly InFlightBatch[] {
    const from = this.indexFrom(firstOffset);
    let to = from;
    while (to < this.#batches.length && this.#batches[to]!.firstOffset <= lastOffset) to++;
    return this.#batches.slice(from, to);
  }

  /** Adds a batch to the in-flight records. */
  begin(batch: InFlightBatch): void {
    if (this.#batches.length === 0) this.#startOffset = batch.firstOffset;
    this.#batches.push(batch);
    this.#nextOffset = Math.max(this.#nextOffset, batch.lastOffset + 1);
  }

  /** The log has no records from the next offset up to this one. */
  skipTo(offset: number): void {
    this.#nextOffset = offset;
    this.moveStart();
  }

  locked(untilMs: number): void {
    this.#firstLockMs = Math.min(this.#firstLockMs, untilMs);
  }

  released(): void {
    this.#mayHaveAvailable = true;
  }

  /** Commits or rolls back a transition. */
  settle({ ranges }: Transition, isStored: boolean, limits: ShareLimits, nowMs: number): void {
    for (const { flight } of ranges) {
      flight.settle(isStored, limits, nowMs);
      if (flight.state === 'available') this.released();
      else if (flight.state === 'acquired') this.locked(flight.lockedUntilMs);
      else if (flight.state === 'archiving') this.#mayHaveArchiving = true;
    }
    if (isStored) this.moveStart();
  }

  /** Releases expired locks. The caller must store the result, but need not wait for the write. */
  expire(nowMs: number, limits: ShareLimits): readonly StateBatch[] {
    if (nowMs < this.#firstLockMs) return [];
    const expired: StateBatch[] = [];
    this.#firstLockMs = Number.POSITIVE_INFINITY;
    for (const batch of this.#batches) {
      this.partAtStart(batch);
      for (const range of batch.flights()) {
        const { firstOffset, flight } = range;
        if (flight.state !== 'acquired') continue;
        if (flight.lockedUntilMs > nowMs) {
          this.locked(flight.lockedUntilMs);
          continue;
        }
        if (firstOffset < this.#startOffset) flight.archive();
        else flight.release(limits);
        if (flight.isAvailable) this.released();
        else if (range.flight.state === 'archiving') this.#mayHaveArchiving = true;
        expired.push(stateOf(range));
      }
    }
    if (expired.length > 0) this.moveStart();
    return expired;
  }

  /** The records that wait for their dead letters, ascending, without those whose change is not durable yet. */
  archiving(): readonly Range[] {
    if (!this.#mayHaveArchiving) return [];
    const ranges = [...this.#archivingRanges()].filter(({ flight }) => !flight.isChanging);
    this.#mayHaveArchiving = ranges.length > 0;
    return ranges;
  }

  *#archivingRanges(): Generator<Range> {
    for (const batch of this.#batches)
      for (const range of batch.flights()) if (range.flight.state === 'archiving') yield range;
  }

  /**
   * The log has deleted the records before `offset`. Members may still acknowledge those that they hold. The
   * start offset never passes a record that waits for its dead letter, or the next leader would not know of
   * it.
   */
  moveTo(offset: number): void {
    // Also before the start: a release may have become durable since the last move.
    this.archiveAvailable(0, offset - 1);
    const [waiting] = this.#archivingRanges();
    this.#startOffset = Math.max(this.#startOffset, Math.min(offset, waiting?.firstOffset ?? offset));
    this.#nextOffset = Math.max(this.#nextOffset, offset);
    this.moveStart();
  }

  /** Archives records that no member holds and that are no longer in the log. */
  archiveAvailable(firstOffset: number, lastOffset: number): void {
    for (const batch of this.between(firstOffset, lastOffset)) {
      const isInside = batch.firstOffset >= firstOffset && batch.lastOffset <= lastOffset;
      if (!isInside && batch.whole?.isAvailable === true) batch.part();
      for (const { flight } of batch.flights(firstOffset, lastOffset))
        if (flight.isAvailable) flight.archive();
    }
  }

  /** Archives the records of an aborted transaction, which no member needs to see. */
  archiveHeld(memberId: string, firstOffset: number, lastOffset: number): void {
    for (const batch of this.between(firstOffset, lastOffset)) {
      const isInside = batch.firstOffset >= firstOffset && batch.lastOffset <= lastOffset;
      if (!isInside && batch.whole?.state === 'acquired') batch.part();
      for (const { flight } of batch.flights(firstOffset, lastOffset))
        if (flight.state === 'acquired' && flight.memberId === memberId) flight.archive();
    }
    this.moveStart();
  }

  /** Part of a batch may lie before the start. */
  partAtStart(batch: InFlightBatch): void {
    const isAcross = batch.firstOffset < this.#startOffset && batch.lastOffset >= this.#startOffset;
    if (isAcross && batch.whole?.state === 'acquired') batch.part();
  }

  /** Advances the start offset past completed records. */
  moveStart(): void {
    let done = 0;
    for (const batch of this.#batches) {
      for (const { firstOffset, flight, lastOffset } of batch.flights()) {
        if (flight.isDone || lastOffset < this.#startOffset) continue;
        this.#startOffset = Math.max(this.#startOffset, firstOffset);
        this.#batches.splice(0, done);
        return;
      }
      done++;
    }
    this.#batches = [];
    this.#startOffset = this.#nextOffset;
  }
}
