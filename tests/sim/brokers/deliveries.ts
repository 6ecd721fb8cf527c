/**
 * What the members of one share group were given of one partition, and what they did with it.
 *
 * As in Kafka, to give out a record is not durable, and a leader that was deposed unawares may still do so. The
 * checks therefore compare a delivery only with what happened under the same leader or an earlier one.
 */
import { AcknowledgeType } from '../../../src/share/partition/types';
import { check } from '../violation';

export interface Delivery {
  readonly offset: number;
  readonly count: number;
  readonly to: string;
  readonly requestedMs: number;
  /** Of the broker when it was asked. */
  readonly leaderEpoch: number;
  /** The broker had the same epoch when its answer arrived. */
  readonly isEpochSure: boolean;
  /** Identifies the load of the share partition's state. */
  readonly load: number;
  /** The lock does not end before, unless the session does. */
  lockedUntilMs: number;
  /** Who got the record during the lock. */
  takenBy: string | null;
  /** Its member has sent an acknowledgement that ends the lock. */
  isSettling: boolean;
}

interface Confirmation {
  readonly delivery: Delivery;
  readonly isFinal: boolean;
  readonly isRejection: boolean;
  readonly atMs: number;
}

interface Outcome {
  readonly deliveries: Delivery[];
  confirmations: Confirmation[];
  /** A member has asked to accept or reject it. */
  mayBeFinal: boolean;
  mayBeAccepted: boolean;
}

export class Deliveries {
  /** Each of them may have used up a delivery of any record. */
  lostResponses = 0;
  private readonly outcomes = new Map<number, Outcome>();

  constructor(
    readonly name: string,
    readonly countMax: number,
  ) {}

  delivered(delivery: Delivery, nowMs: number): void {
    const { requestedMs, count, isEpochSure, leaderEpoch, offset, to } = delivery;
    const what = `${this.name}: ${to} gets ${offset} as delivery ${count}`;
    check(count >= 1 && count <= this.countMax, () => `deliveries: ${what} of ${this.countMax}`);
    const outcome = this.outcomes.get(offset) ?? {
      deliveries: [],
      confirmations: [],
      mayBeFinal: false,
      mayBeAccepted: false,
    };
    this.outcomes.set(offset, outcome);
    for (const { atMs, delivery: before, isFinal } of outcome.confirmations) {
      if (atMs > requestedMs || before.leaderEpoch > leaderEpoch) continue;
      check(!isFinal, () => `settled: ${what}, after ${before.to} settled it at ${atMs}`);
      check(count > before.count, () => `deliveries: ${what}, after delivery ${before.count} was released`);
    }
    for (const before of outcome.deliveries) {
      if (!isEpochSure || !before.isEpochSure || before.leaderEpoch !== leaderEpoch) continue;
      check(
        count !== before.count || delivery.load !== before.load,
        () => `deliveries: ${what}, as ${before.to} did from the same leader`,
      );
      if (count > before.count && nowMs < before.lockedUntilMs) before.takenBy = to;
    }
    outcome.deliveries.push(delivery);
  }

  /** The later delivery to another member that keeps the record in flight, so that only that member may acknowledge it. */
  rivalOf({ count, load, offset, to }: Delivery): Delivery | null {
    const last = this.outcomes.get(offset)?.deliveries.at(-1);
    if (last === undefined || last.to === to || last.load !== load || last.count <= count) return null;
    return last.isSettling || last.count + this.lostResponses >= this.countMax ? null : last;
  }

  /** An acknowledgement is about to be sent. */
  settling(delivery: Delivery, type: number): void {
    const { offset } = delivery;
    delivery.isSettling = true;
    if (type !== AcknowledgeType.release) this.outcomes.get(offset)!.mayBeFinal = true;
    if (type === AcknowledgeType.accept) this.outcomes.get(offset)!.mayBeAccepted = true;
  }

  /** The leader that delivered the record has taken the acknowledgement before the lock ended. */
  settled(delivery: Delivery, type: number, atMs: number): void {
    const isFinal = type !== AcknowledgeType.release;
    const isRejection = type === AcknowledgeType.reject;
    this.outcomes.get(delivery.offset)!.confirmations.push({ delivery, isFinal, isRejection, atMs });
  }

  /** The log has gone back to `endOffset`, and what was confirmed from `timeMs` on may be lost. */
  truncate(endOffset: number, timeMs: number): void {
    for (const [offset, outcome] of this.outcomes) {
      if (offset >= endOffset) this.outcomes.delete(offset);
      else outcome.confirmations = outcome.confirmations.filter(({ atMs }) => atMs < timeMs);
    }
  }

  mayBeAccepted(offset: number): boolean {
    return this.outcomes.get(offset)?.mayBeAccepted === true;
  }

  /** The broker has confirmed that a member rejected the record. */
  isRejected(offset: number): boolean {
    return this.outcomes.get(offset)?.confirmations.some(({ isRejection }) => isRejection) === true;
  }

  /** Whether the group must still get this record. */
  isOwed(offset: number): boolean {
    const outcome = this.outcomes.get(offset);
    const count = Math.max(0, ...(outcome?.deliveries.map(({ count }) => count) ?? []));
    return outcome?.mayBeFinal !== true && count + this.lostResponses < this.countMax;
  }
}
