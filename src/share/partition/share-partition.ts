/**
 * What a share group does with the records of one partition, in the memory of its leader (KIP-932): who holds which
 * record, how often each was delivered, and where the group begins. It reads no clock and waits for nothing: what must be
 * durable is returned as a `Transition`, which ends when that is known.
 */
import { DeliveryState, type StateBatch } from '../../coordinator/share-state/types';
import { InFlightBatch, InFlightState, type Range, type RecordState } from './in-flight';
import type { ShareLimits } from './types';

/** Changes that are not durable yet. */
export interface Transition {
  readonly ranges: readonly Range[];
  readonly batches: readonly StateBatch[];
}

export const NO_CHANGE: Transition = { ranges: [], batches: [] };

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
  /** Records before it are of no concern to the group any more. */
  #startOffset: number;
  /** The first record that the group has not begun to read. */
  #nextOffset: number;
  /** Ascending. Offsets between them are not in the log. */
  #batches: InFlightBatch[] = [];
  /** There may be records before `#nextOffset` that no member holds. */
  #mayHaveAvailable = false;
  /** There may be records that wait for their dead letters. */
  #mayHaveArchiving = false;
  /** No lock ends earlier. */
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

  /** Records from the first to the last one that the group has begun to read. */
  get inFlightCount(): number {
    return this.#batches.length === 0 ? 0 : this.#nextOffset - this.#startOffset;
  }

  /** When the first lock may end; infinite without one. */
  get firstLockMs(): number {
    return this.#firstLockMs;
  }

  /** Records behind the start that need no delivery any more. */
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

  /** Index of the first batch that ends at `offset` or behind it. */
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

  /** The group begins to read these records. */
  begin(batch: InFlightBatch): void {
    if (this.#batches.length === 0) this.#startOffset = batch.firstOffset;
    this.#batches.push(batch);
    this.#nextOffset = Math.max(this.#nextOffset, batch.lastOffset + 1);
  }

  locked(untilMs: number): void {
    this.#firstLockMs = Math.min(this.#firstLockMs, untilMs);
  }

  released(): void {
    this.#mayHaveAvailable = true;
  }

  /** A transition ends. */
  settle({ ranges }: Transition, isStored: boolean, limits: ShareLimits, nowMs: number): void {
    for (const { flight } of ranges) {
      flight.settle(isStored, limits, nowMs);
      if (flight.state === 'available') this.released();
      else if (flight.state === 'acquired') this.locked(flight.lockedUntilMs);
      else if (flight.state === 'archiving') this.#mayHaveArchiving = true;
    }
    if (isStored) this.moveStart();
  }

  /** Ends the locks that are over. What it returns is to be stored, but nothing waits for that. */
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
   * The log has deleted what lies before `offset`. What members hold they may still acknowledge. The start does not pass
   * a record that waits for its dead letter, or the next leader would not know of it.
   */
  moveTo(offset: number): void {
    // Also before the start: a release may have become durable since the last move.
    this.archiveAvailable(0, offset - 1);
    const [waiting] = this.#archivingRanges();
    this.#startOffset = Math.max(this.#startOffset, Math.min(offset, waiting?.firstOffset ?? offset));
    this.#nextOffset = Math.max(this.#nextOffset, offset);
    this.moveStart();
  }

  /** Records that no member holds and that are not in the log any more. */
  archiveAvailable(firstOffset: number, lastOffset: number): void {
    for (const batch of this.between(firstOffset, lastOffset)) {
      const isInside = batch.firstOffset >= firstOffset && batch.lastOffset <= lastOffset;
      if (!isInside && batch.whole?.isAvailable === true) batch.part();
      for (const { flight } of batch.flights(firstOffset, lastOffset))
        if (flight.isAvailable) flight.archive();
    }
  }

  /** Records of an aborted transaction: no member needs to see them. */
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

  /** Forgets records from the start on that are done. */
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
