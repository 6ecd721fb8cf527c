/** Acquires records for a member, with Kafka's batching rules. */
import { InFlightBatch, InFlightState } from './in-flight';
import type { SharePartition } from './share-partition';
import {
  type Acquired,
  type AcquireRequest,
  LONG_GAP_OFFSETS,
  type ReadBatch,
  type ShareLimits,
} from './types';

/** With a delivery limit of at least this, a record's last delivery attempt contains only that record. */
const LAST_ALONE_FROM = 3;

/**
 * After half of the delivery attempts, fewer records are delivered together, since one of them may cause the
 * failures.
 */
const slowFrom = ({ deliveryCountMax }: ShareLimits): number => Math.max(2, Math.ceil(deliveryCountMax / 2));

/**
 * @param read  Batches read from the log at `request.fetchOffset`, contiguous except for gaps in the log.
 * @returns     The acquired records, ascending.
 */
export function acquire(
  partition: SharePartition,
  request: AcquireRequest,
  read: readonly ReadBatch[],
  limits: ShareLimits,
  nowMs: number,
): readonly Acquired[] {
  const [first] = read;
  const last = read[read.length - 1];
  if (first === undefined || last === undefined || last.lastOffset < partition.startOffset) return [];
  const { fetchOffset } = request;
  const room = Math.min(request.recordCountMax, limits.recordLocksMax - partition.inFlightCount);
  // At the in-flight limit, released records can still be acquired again.
  const isFull = room <= 0;
  const lastOffset = isFull ? Math.min(last.lastOffset, partition.nextOffset - 1) : last.lastOffset;
  const countMax = isFull ? Math.min(request.recordCountMax, partition.nextOffset - fetchOffset) : room;
  if (countMax <= 0) return [];
  if (fetchOffset < first.firstOffset) {
    partition.archiveAvailable(fetchOffset, first.firstOffset - 1);
    // At the in-flight limit, no acknowledgement may follow that would move the start.
    partition.moveStart();
  }
  // A new leader takes all offsets between stored states for records, so none may be in flight on both sides.
  if (partition.inFlightCount > 0 && first.firstOffset - partition.nextOffset >= LONG_GAP_OFFSETS) {
    partition.skipTo(first.firstOffset);
    return [];
  }
  return new Acquisition(partition, { ...request, recordCountMax: countMax }, read, limits, nowMs).run(
    first.firstOffset,
    lastOffset,
  );
}

class Acquisition {
  readonly #partition: SharePartition;
  readonly #request: AcquireRequest;
  readonly #read: readonly ReadBatch[];
  readonly #limits: ShareLimits;
  readonly #lockedUntilMs: number;
  readonly #acquired: Acquired[] = [];
  #count = 0;

  constructor(
    partition: SharePartition,
    request: AcquireRequest,
    read: readonly ReadBatch[],
    limits: ShareLimits,
    nowMs: number,
  ) {
    this.#partition = partition;
    this.#request = request;
    this.#read = read;
    this.#limits = limits;
    this.#lockedUntilMs = nowMs + limits.lockMs;
  }

  run(firstOffset: number, lastOffset: number): readonly Acquired[] {
    const { recordCountMax } = this.#request;
    let next = Math.max(firstOffset, this.#partition.startOffset);
    for (const batch of this.#partition.between(firstOffset, lastOffset)) {
      if (this.#count >= recordCountMax) break;
      next = Math.max(next, batch.lastOffset + 1);
      const isSlow = this.#mostDeliveries(batch, firstOffset, lastOffset) >= slowFrom(this.#limits);
      if (isSlow && this.#count > 0) return this.#done();
      const before = this.#count;
      this.#take(batch, firstOffset, lastOffset, isSlow);
      if (isSlow && this.#count > before) return this.#done();
    }
    if (this.#count < recordCountMax && next <= lastOffset) this.#takeNew(next, lastOffset);
    return this.#done();
  }

  #done(): readonly Acquired[] {
    if (this.#acquired.length > 0) this.#partition.locked(this.#lockedUntilMs);
    return this.#acquired;
  }

  #mostDeliveries(batch: InFlightBatch, firstOffset: number, lastOffset: number): number {
    let most = 0;
    for (const { flight } of batch.flights(firstOffset, lastOffset))
      if (flight.isAvailable) most = Math.max(most, flight.deliveryCount);
    return most;
  }

  #take(batch: InFlightBatch, firstOffset: number, lastOffset: number, isSlow: boolean): void {
    const { isStrict, memberId, recordCountMax } = this.#request;
    const isWhole = batch.firstOffset >= firstOffset && batch.lastOffset <= lastOffset;
    const isTooLong = isStrict && batch.recordCount > recordCountMax - this.#count;
    const { whole } = batch;
    if (whole !== null && !whole.isAvailable) return;
    if (whole === null || !isWhole || isTooLong || isSlow) {
      batch.part();
      this.#takeEach(batch, firstOffset, lastOffset);
      return;
    }
    whole.acquire(memberId, this.#lockedUntilMs);
    this.#add(batch.firstOffset, batch.lastOffset, whole.deliveryCount);
  }

  #takeEach(batch: InFlightBatch, firstOffset: number, lastOffset: number): void {
    const { isStrict, memberId, recordCountMax } = this.#request;
    const { deliveryCountMax } = this.#limits;
    const isLastAlone = deliveryCountMax >= LAST_ALONE_FROM;
    const from = this.#count;
    let slowMax = Number.POSITIVE_INFINITY;
    for (const { firstOffset: offset, flight } of batch.flights(firstOffset, lastOffset)) {
      if (!flight.isAvailable) continue;
      const { deliveryCount } = flight;
      if (isLastAlone && deliveryCount === deliveryCountMax - 1 && this.#count > from) return;
      if (deliveryCount >= slowFrom(this.#limits) && slowMax === Number.POSITIVE_INFINITY) {
        slowMax = Math.max(1, batch.recordCount >> (deliveryCount - slowFrom(this.#limits) + 1));
      }
      flight.acquire(memberId, this.#lockedUntilMs);
      this.#add(offset, offset, flight.deliveryCount, from);
      if (isLastAlone && flight.deliveryCount === deliveryCountMax) return;
      if (isStrict && this.#count === recordCountMax) return;
      if (this.#count - from >= slowMax) return;
    }
  }

  /** Merges adjacent single records of the same batch. */
  #add(firstOffset: number, lastOffset: number, deliveryCount: number, since = this.#count): void {
    const last = this.#acquired[this.#acquired.length - 1];
    const isJoined =
      this.#count > since && last?.lastOffset === firstOffset - 1 && last.deliveryCount === deliveryCount;
    if (isJoined) this.#acquired[this.#acquired.length - 1] = { ...last!, lastOffset };
    else this.#acquired.push({ firstOffset, lastOffset, deliveryCount });
    this.#count += lastOffset - firstOffset + 1;
  }

  /** Acquires records that are not in flight yet. Without a strict limit, record batches are not split. */
  #takeNew(firstOffset: number, lastOffset: number): void {
    const { batchSize, isStrict, recordCountMax } = this.#request;
    const countMax = recordCountMax - this.#count;
    let last = lastOffset;
    if (countMax < lastOffset - firstOffset + 1) last = this.#endOfBatchWith(firstOffset + countMax - 1);
    const count = last - firstOffset + 1;
    if (isStrict) {
      this.#begin(firstOffset, last, Math.min(countMax, count));
      return;
    }
    let next = firstOffset;
    if (count > batchSize) {
      for (const { firstOffset: base } of this.#read) {
        if (base > last) break;
        if (base - next < batchSize) continue;
        this.#begin(next, base - 1, base - next);
        next = base;
      }
    }
    this.#begin(next, last, last - next + 1);
  }

  #endOfBatchWith(offset: number): number {
    const batch = this.#read.find(
      ({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset,
    );
    return batch?.lastOffset ?? offset;
  }

  /** The member gets the first `count` records; the others stay available. */
  #begin(firstOffset: number, lastOffset: number, count: number): void {
    const { memberId } = this.#request;
    const batch = new InFlightBatch(firstOffset, lastOffset, new InFlightState('available', 0));
    const lastTaken = firstOffset + count - 1;
    if (lastTaken < lastOffset) {
      batch.part();
      this.#partition.released();
    }
    for (const { flight } of batch.flights(firstOffset, lastTaken))
      flight.acquire(memberId, this.#lockedUntilMs);
    this.#partition.begin(batch);
    this.#add(firstOffset, lastTaken, 1);
  }
}
