/** The in-flight records of a share group: a single record, or a range of records that share a state. */
import type { Cause, ShareLimits } from './types';

/**
 * `acquired`: a member holds it until its lock expires. `archiving`: it was rejected or reached the delivery
 * limit, and waits for its dead letter. The last three need no further delivery.
 */
export type RecordState = 'available' | 'acquired' | 'archiving' | 'acknowledged' | 'archived';

export const NOBODY = '';
const UNLOCKED = Number.POSITIVE_INFINITY;

export class InFlightState {
  #state: RecordState;
  #deliveryCount: number;
  #memberId: string;
  #lockedUntilMs: number;
  #cause: Cause | null = null;
  /** The state before a change that is not durable yet. */
  #before: { readonly state: RecordState; readonly memberId: string } | null = null;

  constructor(state: RecordState, deliveryCount: number, memberId = NOBODY, lockedUntilMs = UNLOCKED) {
    this.#state = state;
    this.#deliveryCount = deliveryCount;
    this.#memberId = memberId;
    this.#lockedUntilMs = lockedUntilMs;
  }

  get state(): RecordState {
    return this.#state;
  }

  get deliveryCount(): number {
    return this.#deliveryCount;
  }

  get memberId(): string {
    return this.#memberId;
  }

  get lockedUntilMs(): number {
    return this.#lockedUntilMs;
  }

  /** Why it is `archiving`. null if that state was restored: the cause is not stored. */
  get cause(): Cause | null {
    return this.#cause;
  }

  get isChanging(): boolean {
    return this.#before !== null;
  }

  get isAvailable(): boolean {
    return this.#state === 'available' && this.#before === null;
  }

  get isFinal(): boolean {
    return this.#state === 'acknowledged' || this.#state === 'archived';
  }

  /** In a final state that is durable. */
  get isDone(): boolean {
    return this.isFinal && this.#before === null;
  }

  copy(): InFlightState {
    return new InFlightState(this.#state, this.#deliveryCount, this.#memberId, this.#lockedUntilMs);
  }

  acquire(memberId: string, lockedUntilMs: number): void {
    this.#state = 'acquired';
    this.#deliveryCount++;
    this.#memberId = memberId;
    this.#lockedUntilMs = lockedUntilMs;
  }

  renew(lockedUntilMs: number): void {
    this.#lockedUntilMs = lockedUntilMs;
  }

  /**
   * Starts a state change of an acquired record; `settle` completes it. A record at the delivery limit is not
   * redelivered.
   */
  change(state: RecordState, limits: ShareLimits): void {
    this.#before = { state: this.#state, memberId: this.#memberId };
    this.#leave(state, limits);
  }

  /** Commits or rolls back the change. The lock may have expired meanwhile. */
  settle(isStored: boolean, limits: ShareLimits, nowMs: number): void {
    const before = this.#before;
    this.#before = null;
    if (before === null) return;
    if (isStored) this.#lockedUntilMs = UNLOCKED;
    else if (this.#lockedUntilMs <= nowMs) this.release(limits);
    else {
      this.#state = before.state;
      this.#memberId = before.memberId;
    }
  }

  /** The lock has expired. */
  release(limits: ShareLimits): void {
    this.#leave('available', limits);
    this.#lockedUntilMs = UNLOCKED;
  }

  archive(): void {
    this.#state = 'archived';
    this.#memberId = NOBODY;
    this.#lockedUntilMs = UNLOCKED;
    this.#before = null;
  }

  #leave(state: RecordState, { deliveryCountMax, hasDeadLetters }: ShareLimits): void {
    const isSpent = state === 'available' && this.#deliveryCount >= deliveryCountMax;
    if (isSpent || state === 'archiving') {
      this.#state = hasDeadLetters ? 'archiving' : 'archived';
      this.#cause = isSpent ? 'delivery-limit' : 'rejected';
    } else this.#state = state;
    this.#memberId = NOBODY;
  }
}

/** Consecutive offsets that were acquired together. They share one state until their states diverge. */
export class InFlightBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** null: each record has its own state. */
  #whole: InFlightState | null;
  #each: readonly InFlightState[] = [];

  constructor(firstOffset: number, lastOffset: number, whole: InFlightState) {
    this.firstOffset = firstOffset;
    this.lastOffset = lastOffset;
    this.#whole = whole;
  }

  get whole(): InFlightState | null {
    return this.#whole;
  }

  get recordCount(): number {
    return this.lastOffset - this.firstOffset + 1;
  }

  /** The state of one record of a batch that has been split. */
  at(offset: number): InFlightState {
    return this.#each[offset - this.firstOffset]!;
  }

  /** @param stateOf  Default: every record starts with the batch's state. */
  part(stateOf?: (offset: number) => InFlightState): void {
    const whole = this.#whole;
    if (whole === null) return;
    this.#whole = null;
    const make = stateOf ?? (() => whole.copy());
    this.#each = Array.from({ length: this.recordCount }, (_, at) => make(this.firstOffset + at));
  }

  /** Ranges with one state each, between two offsets: the whole batch, or its records. */
  *flights(from = this.firstOffset, to = this.lastOffset): Generator<Range> {
    if (this.#whole !== null) {
      yield { firstOffset: this.firstOffset, lastOffset: this.lastOffset, flight: this.#whole };
      return;
    }
    const end = Math.min(to, this.lastOffset);
    for (let offset = Math.max(from, this.firstOffset); offset <= end; offset++)
      yield { firstOffset: offset, lastOffset: offset, flight: this.at(offset) };
  }
}

export interface Range {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly flight: InFlightState;
}
