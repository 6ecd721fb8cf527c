/**
 * Broker time under test control: it passes like real time, and can be advanced, paused and resumed. The
 * monotonic clock is unaffected, so that connections and elections do not notice.
 */
import type { BrokerTime, PeriodicCheck, Timer } from '../host/host';

interface Waiting extends Timer {
  dueMs: number;
  readonly run: () => void;
  readonly check: PeriodicCheck | undefined;
}

/** A simultaneous reading of both real clocks. */
interface Moment {
  readonly unixMs: number;
  readonly elapsedMs: number;
}

export class MovedTime implements BrokerTime {
  readonly #real: BrokerTime;
  /** The offset of broker time from real time, per clock: a pause must not let one drift from the other. */
  #ahead: Moment = { unixMs: 0, elapsedMs: 0 };
  /** When time was paused; null while it runs. */
  #stopped: Moment | null = null;
  /** Ascending by `dueMs`; timers of the same moment run in the order in which they were set. */
  readonly #waiting: Waiting[] = [];
  #next: { readonly dueMs: number; readonly timer: Timer } | null = null;
  #isMoving = false;

  constructor(
    real: BrokerTime,
    readonly sparedUntilMs: NonNullable<BrokerTime['sparedUntilMs']> = () => 0,
  ) {
    this.#real = real;
  }

  get isFrozen(): boolean {
    return this.#stopped !== null;
  }

  nowMs(): number {
    return Math.floor((this.#stopped ?? this.#realNow()).unixMs + this.#ahead.unixMs);
  }

  elapsedMs(): number {
    return (this.#stopped?.elapsedMs ?? this.#real.elapsedMs()) + this.#ahead.elapsedMs;
  }

  after(delayMs: number, run: () => void, check?: PeriodicCheck): Timer {
    const dueMs = this.elapsedMs() + delayMs;
    const waiting: Waiting = {
      dueMs,
      run,
      check,
      cancel: () => {
        const at = this.#waiting.indexOf(waiting);
        if (at >= 0) this.#waiting.splice(at, 1);
        this.#setTimer();
      },
    };
    let at = this.#waiting.length;
    while (at > 0 && this.#waiting[at - 1]!.dueMs > dueMs) at--;
    this.#waiting.splice(at, 0, waiting);
    this.#setTimer();
    return waiting;
  }

  afterRealTime(delayMs: number, run: () => void): Timer {
    return this.#real.after(delayMs, run);
  }

  freeze(): void {
    this.#stopped ??= this.#realNow();
    this.#setTimer();
  }

  /** Continues from the moment at which time was paused. */
  resume(): void {
    if (this.#stopped === null) return;
    const now = this.#realNow();
    this.#moveBy(this.#stopped.unixMs - now.unixMs, this.#stopped.elapsedMs - now.elapsedMs);
    this.#stopped = null;
    this.#setTimer();
  }

  /** Until `moved`, timers run only when `runNext` calls them. */
  moving(): void {
    this.#isMoving = true;
    this.#setTimer();
  }

  moved(): void {
    this.#isMoving = false;
    this.#setTimer();
  }

  /**
   * Postpones periodic checks, by whole intervals, past all runs that would find nothing to do. It stops at
   * `untilMs`, and at the first timer that has an effect, which may create work for the others.
   */
  skipIdleChecks(untilMs: number): void {
    const nowMs = this.elapsedMs();
    const other = this.#waiting.find(({ check }) => check === undefined);
    let idleUntilMs = Math.min(untilMs, other?.dueMs ?? untilMs);
    for (const { check, dueMs } of this.#waiting) {
      if (dueMs >= idleUntilMs) break;
      idleUntilMs = Math.min(idleUntilMs, firstWorkMs(check!, dueMs, idleUntilMs, nowMs));
    }
    for (const waiting of this.#waiting) {
      if (waiting.dueMs >= idleUntilMs) break;
      const { intervalMs } = waiting.check!;
      waiting.dueMs += runsBefore(idleUntilMs, waiting.dueMs, intervalMs) * intervalMs;
    }
    this.#waiting.sort((one, another) => one.dueMs - another.dueMs);
  }

  /** Advances to the next timer due by `untilMs` and runs it; false if there is none. */
  runNext(untilMs: number): boolean {
    const next = this.#waiting[0];
    if (next === undefined || next.dueMs > untilMs) return false;
    this.moveTo(next.dueMs);
    this.#waiting.shift();
    next.run();
    return true;
  }

  /** Never moves back. */
  moveTo(elapsedMs: number): void {
    const ms = Math.max(0, elapsedMs - this.elapsedMs());
    this.#moveBy(ms, ms);
  }

  /** How far broker time is ahead of real time. */
  get aheadMs(): number {
    return this.#ahead.unixMs;
  }

  /** Sets the wall clock back to real time while brokers run. Elapsed time continues from where it is. */
  returnToRealTime(): void {
    this.resume();
    this.#moveBy(-this.#ahead.unixMs, 0);
  }

  /** Call only while no broker is running: a broker must never see elapsed time go backwards. */
  setAhead(ms: number): void {
    this.#stopped = null;
    this.#ahead = { unixMs: ms, elapsedMs: ms };
  }

  /** Forgets the timers of brokers that have stopped. */
  close(): void {
    this.#waiting.length = 0;
    this.#setTimer();
  }

  #moveBy(unixMs: number, elapsedMs: number): void {
    const { unixMs: unix, elapsedMs: elapsed } = this.#ahead;
    this.#ahead = { unixMs: unix + unixMs, elapsedMs: elapsed + elapsedMs };
  }

  #realNow(): Moment {
    return { unixMs: this.#real.nowMs(), elapsedMs: this.#real.elapsedMs() };
  }

  /** Sets a single real timer for the earliest pending one. */
  #setTimer(): void {
    const first = this.#waiting[0];
    // A timer without a delay is due on a frozen clock too.
    const isStill =
      first === undefined || this.#isMoving || (this.isFrozen && first.dueMs > this.elapsedMs());
    const dueMs = isStill ? null : first.dueMs - this.#ahead.elapsedMs;
    if (this.#next !== null && this.#next.dueMs === dueMs) return;
    this.#next?.timer.cancel();
    this.#next = null;
    if (dueMs === null) return;
    const delayMs = Math.max(0, dueMs - this.#real.elapsedMs());
    this.#next = { dueMs, timer: this.#real.after(delayMs, () => this.#ring()) };
  }

  #ring(): void {
    this.#next = null;
    const nowMs = this.elapsedMs();
    while (this.runNext(nowMs));
    this.#setTimer();
  }
}

/** Less than this fraction of an interval is a rounding error, which must not skip the run that has work. */
const ROUNDING = 1e-4;

/** The number of runs at `dueMs` and at every interval after it that come before `endMs`. */
const runsBefore = (endMs: number, dueMs: number, intervalMs: number): number =>
  Math.max(0, Math.ceil((endMs - dueMs) / intervalMs - ROUNDING));

/** The time of the first run of a check that has work, or infinity if none before `endMs` has. */
function firstWorkMs(check: PeriodicCheck, dueMs: number, endMs: number, nowMs: number): number {
  const { intervalMs } = check;
  // One millisecond more, because the wall clock is rounded down.
  const hasWork = (run: number): boolean =>
    check.hasWorkIn(Math.max(0, dueMs + run * intervalMs - nowMs) + 1);
  if (intervalMs <= 0 || hasWork(0)) return dueMs;
  let idle = 0;
  let busy = runsBefore(endMs, dueMs, intervalMs) - 1;
  if (busy <= idle || !hasWork(busy)) return Number.POSITIVE_INFINITY;
  while (busy - idle > 1) {
    const middle = Math.floor((idle + busy) / 2);
    if (hasWork(middle)) busy = middle;
    else idle = middle;
  }
  return dueMs + busy * intervalMs;
}
