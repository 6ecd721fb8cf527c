import type { BrokerTime, MemberName, Timer } from '../host/host';

const NOT_WAITING = -1;

/** A deadline that can be extended or cancelled. Its position belongs to the heap that contains it. */
export class Deadline {
  /** Elapsed broker time. */
  dueMs = Number.POSITIVE_INFINITY;
  /** The key in the heap: never later than `dueMs`. */
  heapMs = 0;
  position = NOT_WAITING;
  /** Called once, after the deadline has left the heap. */
  run: () => void;
  delayMs = 0;

  /** @param member  The group member for which it waits. */
  constructor(
    run: () => void,
    readonly member: MemberName | null = null,
  ) {
    this.run = run;
  }

  get isWaiting(): boolean {
    return this.position !== NOT_WAITING;
  }
}

/**
 * All deadlines of the coordinators, with one timer. Most of them are sessions, which every
 * heartbeat extends and which rarely expire: an extension only writes `dueMs`, and the heap is corrected at
 * the earlier time.
 */
export class DeadlineHeap {
  readonly #time: BrokerTime;
  readonly #heap: Deadline[] = [];
  #timer: Timer | null = null;
  #timerMs = Number.POSITIVE_INFINITY;
  /** See `setDelay`. */
  readonly #realTimers = new Map<Deadline, Timer>();
  /** See `inOwnTurn`. */
  readonly #tasks: (() => void)[] = [];
  readonly #nextTask = new Deadline(() => {
    const task = this.#tasks.shift()!;
    if (this.#tasks.length > 0) this.setDelay(this.#nextTask, 0);
    task();
  });
  readonly #onTimer = (): void => this.#advance();

  constructor(time: BrokerTime) {
    this.#time = time;
  }

  /** Number of pending deadlines. */
  get count(): number {
    return this.#heap.length;
  }

  /** See `BrokerTime`. */
  get isFrozen(): boolean {
    return this.#time.isFrozen === true;
  }

  /** Due `delayMs` from now, at least one millisecond, so that no deadline repeats without a pause. */
  set(deadline: Deadline, delayMs: number): void {
    const dueMs = this.#time.elapsedMs() + Math.max(delayMs, 1);
    deadline.dueMs = dueMs;
    deadline.delayMs = delayMs;
    this.#cancelRealTimer(deadline);
    if (deadline.position !== NOT_WAITING) {
      if (dueMs >= deadline.heapMs) return;
      deadline.heapMs = dueMs;
      this.#rise(deadline);
    } else {
      deadline.heapMs = dueMs;
      deadline.position = this.#heap.length;
      this.#heap.push(deadline);
      this.#rise(deadline);
    }
    this.#arm();
  }

  /** Like `set`, for a delay that only batches work. Unlike a timeout, it also ends while the clock is frozen. */
  setDelay(deadline: Deadline, delayMs: number): void {
    this.set(deadline, delayMs);
    const timer = this.#time.afterRealTime?.(Math.max(delayMs, 1), () => {
      this.#remove(deadline);
      deadline.run();
    });
    if (timer !== undefined) this.#realTimers.set(deadline, timer);
  }

  /** Runs expensive tasks in order, one for each turn of the event loop, however many groups have one. */
  inOwnTurn(task: () => void): void {
    this.#tasks.push(task);
    if (!this.#nextTask.isWaiting) this.setDelay(this.#nextTask, 0);
  }

  /** No effect on a deadline that expired or was cancelled. */
  cancel(deadline: Deadline): void {
    if (deadline.position !== NOT_WAITING) this.#remove(deadline);
  }

  /** Ends the timeouts of some members now. */
  expire(isGone: (member: MemberName) => boolean): void {
    for (const deadline of this.#heap.filter(({ member }) => member !== null && isGone(member))) {
      if (!deadline.isWaiting) continue;
      this.#remove(deadline);
      deadline.run();
    }
  }

  /** Pending deadlines are never called. */
  close(): void {
    for (const deadline of this.#heap) deadline.position = NOT_WAITING;
    this.#heap.length = 0;
    this.#tasks.length = 0;
    for (const deadline of this.#realTimers.keys()) this.#cancelRealTimer(deadline);
    this.#timer?.cancel();
    this.#timer = null;
  }

  #advance(): void {
    this.#timer = null;
    this.#timerMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#time.elapsedMs();
    for (let first = this.#heap[0]; first !== undefined && first.heapMs <= nowMs; first = this.#heap[0]) {
      if (first.dueMs <= nowMs && first.member !== null && !this.#realTimers.has(first))
        first.dueMs = this.#time.sparedUntilMs?.(first.member, first.delayMs) || first.dueMs;
      if (first.dueMs > nowMs) {
        first.heapMs = first.dueMs;
        this.#sink(first);
        continue;
      }
      this.#remove(first);
      first.run();
    }
    this.#arm();
  }

  /** The timer is never later than the first deadline; if it runs early, it is set again. */
  #arm(): void {
    const first = this.#heap[0];
    if (first === undefined || first.heapMs >= this.#timerMs) return;
    this.#timer?.cancel();
    this.#timerMs = first.heapMs;
    this.#timer = this.#time.after(Math.max(first.heapMs - this.#time.elapsedMs(), 0), this.#onTimer);
  }

  #cancelRealTimer(deadline: Deadline): void {
    if (this.#realTimers.size === 0) return;
    this.#realTimers.get(deadline)?.cancel();
    this.#realTimers.delete(deadline);
  }

  #remove(deadline: Deadline): void {
    this.#cancelRealTimer(deadline);
    const { position } = deadline;
    const last = this.#heap.pop()!;
    deadline.position = NOT_WAITING;
    if (last === deadline) return;
    this.#heap[position] = last;
    last.position = position;
    this.#rise(last);
    this.#sink(last);
  }

  #rise(deadline: Deadline): void {
    const heap = this.#heap;
    while (deadline.position > 0) {
      const above = heap[(deadline.position - 1) >> 1]!;
      if (above.heapMs <= deadline.heapMs) return;
      this.#swap(above, deadline);
    }
  }

  #sink(deadline: Deadline): void {
    const heap = this.#heap;
    for (;;) {
      const left = heap[2 * deadline.position + 1];
      const right = heap[2 * deadline.position + 2];
      if (left === undefined) return;
      const below = right !== undefined && right.heapMs < left.heapMs ? right : left;
      if (below.heapMs >= deadline.heapMs) return;
      this.#swap(deadline, below);
    }
  }

  /** @param above  The deadline nearer to the top. */
  #swap(above: Deadline, below: Deadline): void {
    const { position } = above;
    this.#heap[below.position] = above;
    this.#heap[position] = below;
    above.position = below.position;
    below.position = position;
  }
}
