/**
 * Planned transfers of leadership, a few at a time. A partition is served while it waits for its turn, whereas in a
 * batch of hundreds it would have no leader until all the elections are over.
 */
import type { MonotonicClock, Timer } from '../../host/host';
import type { PartitionReplica } from '../../partition/replica/partition';

/** The part of a replica that a transfer uses. */
export type Movable = Pick<
  PartitionReplica,
  | 'inSyncReplicas'
  | 'isInUse'
  | 'isHandingOver'
  | 'isLeader'
  | 'isRemoved'
  | 'leaderId'
  | 'transferLeadership'
  | 'writtenAtMs'
>;

interface Transfer {
  readonly replica: Movable;
  readonly successors: () => readonly number[];
  readonly done: (isMoved: boolean) => void;
  /** From this time on, it begins however many others are running. */
  readonly dueMs: number;
  readonly deadlineMs: number;
  /** The last result of `successors`. */
  nodeIds: readonly number[];
  /** When it began, or last tried to. */
  triedMs: number;
  isRunning: boolean;
}

const RUNNING_MAX = 4;
/** If batches follow each other within this time, a transfer begins right after one, so that it may end before the next. */
const STEADY_MS = 100;
/** Idle partitions also leave a head start to those in use on other brokers, which get their requests at the same time. */
const IDLE_DELAY_MS = 125;
/** Transfers become due in equal waves between these shares of their timeout, so that any number ends in time. */
const FIRST_WAVE = 0.1;
const LAST_WAVE = 0.5;
const WAVE_COUNT = 64;
/** A slower transfer is waiting for an unresponsive node, and no longer counts towards the limit. */
const SLOW_MS = 100;
const CHECK_MS = 5;
/** For a transfer whose successors have not caught up. */
const RETRY_MS = 20;
const NEVER = Number.NEGATIVE_INFINITY;

export class Transfers {
  readonly #clock: MonotonicClock;
  readonly #inUse = new Set<Transfer>();
  readonly #idle = new Set<Transfer>();
  #timer: Timer | null = null;
  #checkedMs = 0;
  #idleFromMs = 0;
  #isClosed = false;

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  /**
   * Transfers leadership to the replica on `nodeId` when its turn comes. `done(true)` when it leads; false when it will
   * not: it is not in sync, another replica was elected, `replica` was removed, or `timeoutMs` has passed.
   */
  move(replica: Movable, nodeId: number, timeoutMs: number, done: (isMoved: boolean) => void): void {
    this.moveToAny(replica, () => [nodeId], timeoutMs, done);
  }

  /** Like `move`, to the first of `successors` that has caught up. They are chosen again when the transfer begins. */
  moveToAny(
    replica: Movable,
    successors: () => readonly number[],
    timeoutMs: number,
    done: (isMoved: boolean) => void,
  ): void {
    const nodeIds = successors();
    if (this.#isClosed || !replica.isLeader || !nodeIds.some((id) => replica.inSyncReplicas.includes(id)))
      return done(nodeIds.includes(replica.leaderId));
    const nowMs = this.#clock.nowMs();
    const queue = replica.isInUse ? this.#inUse : this.#idle;
    const wave = ((this.#inUse.size + this.#idle.size) % WAVE_COUNT) / WAVE_COUNT;
    queue.add({
      replica,
      successors,
      done,
      dueMs: nowMs + timeoutMs * (FIRST_WAVE + wave * (LAST_WAVE - FIRST_WAVE)),
      deadlineMs: nowMs + timeoutMs,
      nodeIds,
      triedMs: NEVER,
      isRunning: false,
    });
    if (this.#timer !== null) return;
    this.#checkedMs = nowMs;
    this.#idleFromMs = nowMs + IDLE_DELAY_MS;
    this.#timer = this.#clock.after(CHECK_MS, this.#check);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  readonly #check = (): void => {
    this.#timer = null;
    this.#advance(this.#inUse, RUNNING_MAX);
    // Partitions in use go first, except those that wait for a successor to catch up.
    const isBusy = [...this.#inUse].some(({ isRunning, triedMs }) => isRunning || triedMs === NEVER);
    this.#advance(this.#idle, isBusy || this.#checkedMs < this.#idleFromMs ? 0 : RUNNING_MAX);
    this.#checkedMs = this.#clock.nowMs();
    if (this.#isClosed || this.#inUse.size + this.#idle.size === 0) return;
    this.#timer ??= this.#clock.after(CHECK_MS, this.#check);
  };

  /** Ends and begins transfers. */
  #advance(queue: Set<Transfer>, countMax: number): void {
    const nowMs = this.#clock.nowMs();
    let runningCount = 0;
    for (const transfer of queue) {
      if (isOver(transfer) || nowMs >= transfer.deadlineMs) {
        queue.delete(transfer);
        transfer.done(transfer.nodeIds.includes(transfer.replica.leaderId));
      } else if (transfer.isRunning && nowMs - transfer.triedMs < SLOW_MS) runningCount++;
    }
    for (const transfer of queue) {
      if (transfer.isRunning || nowMs - transfer.triedMs < RETRY_MS) continue;
      if (runningCount >= countMax && nowMs < transfer.dueMs) continue;
      const { writtenAtMs } = transfer.replica;
      if (writtenAtMs < this.#checkedMs && nowMs - writtenAtMs < STEADY_MS) continue;
      transfer.triedMs = nowMs;
      transfer.nodeIds = transfer.successors();
      transfer.isRunning = transfer.nodeIds.some((id) => transfer.replica.transferLeadership(id));
      if (transfer.isRunning) runningCount++;
    }
  }
}

function isOver({ isRunning, nodeIds, replica }: Transfer): boolean {
  // A replica that was removed never hears of the next leader.
  if (replica.isRemoved) return true;
  if (replica.isHandingOver) return false;
  if (isRunning) return replica.isLeader || replica.leaderId >= 0;
  return !replica.isLeader || nodeIds.length === 0;
}
