import type { MonotonicClock, Timer } from '../host/host';

const TICK_MS = 5;
const SLOT_COUNT = 2048;
const SLOT_MASK = SLOT_COUNT - 1;

const NOT_WAITING = -1;
/** Removed from its slot and about to fire. Another deadline of the same tick may still cancel it. */
const PASSING = -2;

/** An object with a timeout. Only the wheel that it is in changes its fields. */
export abstract class Deadline {
  /** The tick of the wheel in which it is due, or one of the negative states above. */
  dueTick = NOT_WAITING;
  previous: Deadline | null = null;
  next: Deadline | null = null;

  /** Called once, after the wheel has removed it. */
  abstract onDeadline(): void;
}

/**
 * All deadlines of a broker behind one timer. Adding and removing cost a few writes, so that every request
 * can have one. A deadline is called at its time or up to 5 ms later, never earlier. Without deadlines no
 * timer runs.
 *
 * A hashed wheel (Varghese and Lauck, scheme 6): a deadline that is further away than one turn of the wheel
 * (10 s) stays in its slot and is checked once per turn.
 */
export class DeadlineWheel {
  readonly #clock: MonotonicClock;
  readonly #slots: (Deadline | null)[] = new Array<Deadline | null>(SLOT_COUNT).fill(null);
  #count = 0;
  /** All slots of earlier ticks have been checked. */
  #tick: number;
  #timer: Timer | null = null;
  #timerTick = Number.POSITIVE_INFINITY;
  readonly #onTimer = () => this.#advance();

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
    this.#tick = Math.floor(clock.nowMs() / TICK_MS);
  }

  /** The number of waiting deadlines. */
  get count(): number {
    return this.#count;
  }

  add(deadline: Deadline, delayMs: number): void {
    const nowMs = this.#clock.nowMs();
    if (this.#count === 0) this.#tick = Math.floor(nowMs / TICK_MS);
    const dueTick = Math.max(Math.ceil((nowMs + Math.max(delayMs, 0)) / TICK_MS), this.#tick);
    const slot = dueTick & SLOT_MASK;
    const first = this.#slots[slot]!;
    deadline.dueTick = dueTick;
    deadline.previous = null;
    deadline.next = first;
    if (first !== null) first.previous = deadline;
    this.#slots[slot] = deadline;
    this.#count++;
    if (dueTick < this.#timerTick) this.#arm(dueTick, nowMs);
  }

  /** No effect on a deadline that passed or was removed. */
  remove(deadline: Deadline): void {
    if (deadline.dueTick >= 0) this.#unlink(deadline);
    deadline.dueTick = NOT_WAITING;
  }

  #unlink(deadline: Deadline): void {
    if (deadline.previous === null) this.#slots[deadline.dueTick & SLOT_MASK] = deadline.next;
    else deadline.previous.next = deadline.next;
    if (deadline.next !== null) deadline.next.previous = deadline.previous;
    deadline.previous = null;
    deadline.next = null;
    this.#count--;
  }

  /** Cancels the timer; the waiting deadlines are never called. */
  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#timerTick = Number.NEGATIVE_INFINITY;
  }

  #arm(tick: number, nowMs: number): void {
    this.#timer?.cancel();
    this.#timerTick = tick;
    this.#timer = this.#clock.after(Math.max(tick * TICK_MS - nowMs, 0), this.#onTimer);
  }

  #advance(): void {
    this.#timer = null;
    this.#timerTick = Number.POSITIVE_INFINITY;
    const nowMs = this.#clock.nowMs();
    const nowTick = Math.floor(nowMs / TICK_MS);
    const passed: Deadline[] = [];
    const last = Math.min(nowTick, this.#tick + SLOT_MASK);
    for (let tick = this.#tick; tick <= last; tick++) {
      for (let deadline: Deadline | null = this.#slots[tick & SLOT_MASK]!; deadline !== null;) {
        const next: Deadline | null = deadline.next;
        if (deadline.dueTick <= nowTick) {
          this.#unlink(deadline);
          deadline.dueTick = PASSING;
          passed.push(deadline);
        }
        deadline = next;
      }
    }
    this.#tick = Math.max(nowTick, this.#tick);
    this.#armNext(nowMs);
    for (const deadline of passed) {
      if (deadline.dueTick !== PASSING) continue;
      deadline.dueTick = NOT_WAITING;
      deadline.onDeadline();
    }
  }

  #armNext(nowMs: number): void {
    if (this.#count === 0) return;
    for (let tick = this.#tick; tick < this.#tick + SLOT_COUNT; tick++) {
      if (this.#slots[tick & SLOT_MASK] === null) continue;
      // If all deadlines of the slot belong to later turns, this timer is too early, once per turn.
      if (tick < this.#timerTick) this.#arm(Math.max(tick, this.#tick + 1), nowMs);
      return;
    }
  }
}
