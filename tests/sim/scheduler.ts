/**
 * One event queue ordered by (time, sequence), for everything in a simulated run, so that a seed replays it.
 * Time stands still during a call and jumps to the next event afterwards.
 */

import { crc32c } from '../../protocol/batch/crc32c';
import type { BrokerTime, MonotonicClock, Timer } from '../../src/host/host';

/** The lifetime of a process: its events are dropped once it has ended. */
export class Lifetime {
  alive = true;
  /** The process is suspended until then; events that become due meanwhile run afterwards, in order. */
  frozenUntilMs = 0;
  /** The current turn lasts until then, as in a busy process, so all events before that share it. */
  turnEndsAtMs = 0;

  end(): void {
    this.alive = false;
  }

  freezeUntil(timeMs: number): void {
    this.frozenUntilMs = Math.max(this.frozenUntilMs, timeMs);
  }
}

class ScheduledEvent implements Timer {
  cancelled = false;

  constructor(
    public timeMs: number,
    readonly sequence: number,
    readonly lifetime: Lifetime,
    readonly run: () => void,
  ) {}

  cancel(): void {
    this.cancelled = true;
  }
}

function isBefore(left: ScheduledEvent, right: ScheduledEvent): boolean {
  return left.timeMs < right.timeMs || (left.timeMs === right.timeMs && left.sequence < right.sequence);
}

export class Scheduler {
  /** Milliseconds since the start of the run. */
  nowMs = 0;
  /** Events run so far. A crash can be placed at any of these numbers. */
  eventCount = 0;
  tracesBytes = false;
  #sequence = 0;
  #traceLow = 0x2545f491;
  #traceHigh = 0x6c078965;
  readonly #heap: ScheduledEvent[] = [];
  #turnEnds: { readonly lifetime: Lifetime; readonly run: () => void }[] = [];

  /** Runs `run` at `timeMs`, or as the last event of this instant when that time has passed. */
  at(timeMs: number, lifetime: Lifetime, run: () => void): Timer {
    const event = new ScheduledEvent(Math.max(timeMs, this.nowMs), this.#sequence++, lifetime, run);
    this.#push(event);
    return event;
  }

  after(delayMs: number, lifetime: Lifetime, run: () => void): Timer {
    return this.at(this.nowMs + Math.max(delayMs, 0), lifetime, run);
  }

  /**
   * Runs `run` when nothing else is due at this instant; calls registered meanwhile belong to the next turn.
   */
  endOfTurn(lifetime: Lifetime, run: () => void): void {
    this.#turnEnds.push({ lifetime, run });
  }

  /** Runs one event or one batch of turn ends. False when nothing is left. */
  step(): boolean {
    const next = this.#peek();
    if (this.#turnEnds.length > 0 && (next === undefined || next.timeMs > this.nowMs)) {
      const ends = this.#turnEnds;
      this.#turnEnds = [];
      this.eventCount++;
      for (const end of ends) {
        const dueMs = Math.max(end.lifetime.frozenUntilMs, end.lifetime.turnEndsAtMs);
        if (dueMs > this.nowMs) this.at(dueMs, end.lifetime, end.run);
        else if (end.lifetime.alive) end.run();
      }
      return true;
    }
    if (next === undefined) return false;
    this.#pop();
    if (next.lifetime.frozenUntilMs > next.timeMs) {
      next.timeMs = next.lifetime.frozenUntilMs;
      this.#push(next);
      return true;
    }
    this.nowMs = next.timeMs;
    this.eventCount++;
    this.trace(next.sequence);
    next.run();
    return true;
  }

  /**
   * Runs events until `isDone` or until nothing is left; false when it never became true within `eventsMax`.
   */
  runUntil(isDone: () => boolean, eventsMax = 1_000_000): boolean {
    for (let count = 0; count < eventsMax; count++) {
      if (isDone()) return true;
      if (!this.step()) return isDone();
    }
    return isDone();
  }

  /** Runs everything due within the next `durationMs`; the time ends there. */
  advance(durationMs: number): void {
    const untilMs = this.nowMs + durationMs;
    for (;;) {
      const next = this.#peek();
      const turnEnds = this.#turnEnds.length > 0;
      if (!turnEnds && (next === undefined || next.timeMs > untilMs)) break;
      this.step();
    }
    this.nowMs = untilMs;
  }

  /** Mixes a word into the trace hash, which must be equal for equal seeds. */
  trace(word: number): void {
    this.#traceLow = Math.imul(this.#traceLow ^ word, 0x9e3779b1);
    this.#traceLow ^= this.#traceLow >>> 15;
    this.#traceHigh = (Math.imul(this.#traceHigh, 31) + this.#traceLow) | 0;
  }

  /** Mixes every byte of a message or a write into the trace hash, in runs that ask for it. */
  traceBytes(bytes: Buffer): void {
    if (this.tracesBytes) this.trace(crc32c(bytes, 0, bytes.length));
  }

  traceText(text: string): void {
    for (let at = 0; at < text.length; at++) this.trace(text.charCodeAt(at));
  }

  get traceHash(): string {
    return `${hex(this.#traceHigh)}${hex(this.#traceLow)}`;
  }

  #peek(): ScheduledEvent | undefined {
    for (;;) {
      const first = this.#heap[0];
      if (first === undefined || (!first.cancelled && first.lifetime.alive)) return first;
      this.#pop();
    }
  }

  #push(event: ScheduledEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parentAt = (at - 1) >> 1;
      const parent = heap[parentAt]!;
      if (!isBefore(event, parent)) break;
      heap[at] = parent;
      at = parentAt;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let childAt = 2 * at + 1;
      let child = heap[childAt];
      if (child === undefined) break;
      const right = heap[childAt + 1];
      if (right !== undefined && isBefore(right, child)) {
        child = right;
        childAt++;
      }
      if (!isBefore(child, last)) break;
      heap[at] = child;
      at = childAt;
    }
    heap[at] = last;
  }
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0');
}

/**
 * A shorter wait would vanish in the rounding of the sum, and a caller that waits
 * for the rest would never end.
 */
const TICK_MS_MIN = 0.001;

/** The monotonic clock of one process; `rate` is its speed relative to true time. */
export function simulatedMonotonicClock(scheduler: Scheduler, lifetime: Lifetime, rate = 1): MonotonicClock {
  const startedMs = scheduler.nowMs;
  return {
    nowMs: () => (scheduler.nowMs - startedMs) * rate,
    after: (delayMs, run) =>
      scheduler.after(delayMs > 0 ? Math.max(delayMs / rate, TICK_MS_MIN) : 0, lifetime, run),
  };
}

/** The time of one process as users see it. `advance` moves it without moving any monotonic timer. */
export class SimulatedBrokerTime implements BrokerTime {
  /** What the wall clock shows when `elapsedMs` is 0. */
  #startUnixMs: number;
  #advancedMs: number;
  readonly #pending = new Set<WallTimer>();

  constructor(
    readonly scheduler: Scheduler,
    readonly lifetime: Lifetime,
    startUnixMs: number,
  ) {
    // Elapsed time means nothing to the next process: with each it begins somewhat lower.
    this.#advancedMs = 2 ** 27 - 2 * Math.ceil(scheduler.nowMs);
    this.#startUnixMs = startUnixMs - this.elapsedMs();
  }

  nowMs(): number {
    return Math.floor(this.#startUnixMs + this.elapsedMs());
  }

  elapsedMs(): number {
    return this.scheduler.nowMs + this.#advancedMs;
  }

  after(delayMs: number, run: () => void): Timer {
    const timer: WallTimer = {
      deadlineMs: this.elapsedMs() + Math.max(delayMs, 0),
      run,
      event: null,
    };
    this.#pending.add(timer);
    this.#schedule(timer);
    return {
      cancel: () => {
        timer.event?.cancel();
        this.#pending.delete(timer);
      },
    };
  }

  /** Sets the wall clock: the time it shows jumps, and durations and timers go on. */
  set(differenceMs: number): void {
    this.#startUnixMs += differenceMs;
  }

  /** Lets `durationMs` pass at once. Timers that became due fire in the order of their deadlines. */
  advance(durationMs: number): void {
    this.#advancedMs += durationMs;
    const timers = [...this.#pending].sort((left, right) => left.deadlineMs - right.deadlineMs);
    for (const timer of timers) {
      timer.event?.cancel();
      this.#schedule(timer);
    }
  }

  #schedule(timer: WallTimer): void {
    timer.event = this.scheduler.at(timer.deadlineMs - this.#advancedMs, this.lifetime, () => {
      this.#pending.delete(timer);
      timer.run();
    });
  }
}

interface WallTimer {
  readonly deadlineMs: number;
  readonly run: () => void;
  event: Timer | null;
}
