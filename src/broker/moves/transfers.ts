/**
 * Planned transfers of leadership, a few at a time: in a batch of hundreds, each partition would be without a
 * leader until all the elections are over.
 */
import type { MonotonicClock, Timer } from '../../host/host';
import type { PartitionReplica } from '../../partition/replica/partition';

/** The part of a replica that a transfer uses. */
export type Movable = Pick<
  PartitionReplica,
  | 'inSyncReplicas'
  | 'isInUse'
  | 'isCommitted'
  | 'isHandingOver'
  | 'isLeader'
  | 'leaderId'
  | 'transferLeadership'
>;

interface Transfer {
  readonly replica: Movable;
  /** The acceptable successors, the best first. */
  readonly nodeIds: readonly number[];
  readonly requestedMs: number;
  readonly timeoutMs: number;
  readonly done: (isMoved: boolean) => void;
  /** Clients use the partition. */
  readonly isAwaited: boolean;
  /** Its turn has come and it could not begin. It is retried, but idle partitions no longer wait for it. */
  isRefused: boolean;
}

/** Limits for transfers in progress. Partitions that clients use go first. */
const AWAITED_MAX = 4;
const OTHERS_MAX = 4;
/** Idle partitions start this long after the last active one, so that clients have found their new leaders. */
const PAUSE_MS = 100;
/** One extra concurrent transfer for this many queued ones, so that thousands take seconds and not minutes. */
const WAITING_PER_TRANSFER = 250;
/** A broker that stops has little time: it moves each queue in about this many rounds, with up to this many more at once. */
const HURRIED_ROUNDS = 8;
const HURRIED_MAX = 128;
/** This many partitions in use move in time at the usual pace. More at once would make each of their clients wait longer. */
const UNHURRIED_COUNT = 48;
/** A slower transfer is waiting for an unresponsive node, and no longer counts towards the limit. */
const SLOW_MS = 100;
const LOOK_MS = 5;
/**
 * A transfer begins between two batches, so that clients need not wait for a commit too;
 * after this time it begins anyway.
 */
const LULL_MS_MAX = 50;

export class Transfers {
  readonly #clock: MonotonicClock;
  readonly #awaited: Transfer[] = [];
  readonly #others: Transfer[] = [];
  /** With the start time of each. */
  readonly #running = new Map<object, { readonly transfer: Transfer; readonly begunMs: number }>();
  /** When the last partition that clients use began to move. */
  #calmMs = 0;
  #awaitedMax = AWAITED_MAX;
  #othersMax = OTHERS_MAX;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  /**
   * Transfers leadership to the replica on `nodeId` when its turn comes. `done(true)` when it
   * leads; false when it will not: it is not in sync, another replica was elected, or its turn
   * did not come within `timeoutMs`.
   */
  move(replica: Movable, nodeId: number, timeoutMs: number, done: (isMoved: boolean) => void): void {
    this.moveToAny(replica, [nodeId], timeoutMs, done);
  }

  /** Like `move`, to the first of `nodeIds` that has caught up when the transfer begins. */
  moveToAny(
    replica: Movable,
    nodeIds: readonly number[],
    timeoutMs: number,
    done: (isMoved: boolean) => void,
  ): void {
    if (this.#isClosed || !replica.isLeader || !nodeIds.some((id) => replica.inSyncReplicas.includes(id)))
      return done(nodeIds.includes(replica.leaderId));
    const requestedMs = this.#clock.nowMs();
    const isAwaited = replica.isInUse;
    const queue = isAwaited ? this.#awaited : this.#others;
    queue.push({ replica, nodeIds, requestedMs, timeoutMs, done, isAwaited, isRefused: false });
    if (this.#timer !== null) return;
    // Requests often come by the hundred: the delay lets all of them arrive before the order is chosen.
    this.#timer = this.#clock.after(LOOK_MS, this.#look);
    this.#calmMs = requestedMs;
  }

  /** Raises the limits for transfers in progress, in proportion to those that are queued now. */
  hurry(): void {
    const moreFor = (count: number): number => Math.min(HURRIED_MAX, Math.floor(count / HURRIED_ROUNDS));
    this.#awaitedMax = AWAITED_MAX + moreFor(Math.max(0, this.#awaited.length - UNHURRIED_COUNT));
    this.#othersMax = OTHERS_MAX + moreFor(this.#others.length);
  }

  /** The leader or the role of `replica` has changed. */
  noteLeadership(replica: object): void {
    const running = this.#running.get(replica);
    if (running !== undefined && this.#isOver(running.transfer)) this.#begin(this.#awaited, this.#awaitedMax);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  readonly #look = (): void => {
    this.#timer = null;
    for (const { transfer } of [...this.#running.values()]) this.#isOver(transfer);
    this.#begin(this.#awaited, this.#awaitedMax);
    const waitingCount = this.#others.length;
    if (this.#awaited.every(({ isRefused }) => isRefused) && this.#clock.nowMs() - this.#calmMs >= PAUSE_MS)
      this.#begin(this.#others, this.#othersMax + Math.floor(waitingCount / WAITING_PER_TRANSFER));
    if (this.#isClosed || this.#running.size + this.#awaited.length + waitingCount === 0) return;
    this.#timer ??= this.#clock.after(LOOK_MS, this.#look);
  };

  #isOver({ replica, nodeIds, requestedMs, timeoutMs, done }: Transfer): boolean {
    const isOpen = replica.isHandingOver || (!replica.isLeader && replica.leaderId < 0);
    // A replica that was removed meanwhile never hears of the next leader.
    if (isOpen && this.#clock.nowMs() - requestedMs < timeoutMs) return false;
    this.#running.delete(replica);
    done(nodeIds.includes(replica.leaderId));
    return true;
  }

  #begin(queue: Transfer[], countMax: number): void {
    const nowMs = this.#clock.nowMs();
    let running = 0;
    for (const { begunMs, transfer } of this.#running.values()) {
      // A partition in use does not wait for idle ones.
      if (nowMs - begunMs < SLOW_MS && (transfer.isAwaited || queue === this.#others)) running++;
    }
    for (let at = 0; at < queue.length && running < countMax; ) {
      const transfer = queue[at]!;
      const { replica, nodeIds, requestedMs, timeoutMs, done } = transfer;
      const isDue = replica.isCommitted || nowMs - requestedMs >= LULL_MS_MAX;
      if (isDue && !this.#running.has(replica) && nodeIds.some((id) => replica.transferLeadership(id))) {
        queue.splice(at, 1);
        this.#running.set(replica, { transfer, begunMs: nowMs });
        if (queue === this.#awaited) this.#calmMs = nowMs;
        running++;
      } else if (!replica.isLeader || nowMs - requestedMs >= timeoutMs) {
        queue.splice(at, 1);
        done(nodeIds.includes(replica.leaderId));
      } else {
        transfer.isRefused ||= isDue;
        at++;
      }
    }
  }
}
