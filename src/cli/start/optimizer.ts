/**
 * Decides when V8's optimizing compiler may begin jobs. Each keeps a core for up to 8 ms, while a client or the event loop
 * may wait for that core. Code that is already optimized keeps running. See docs/internals/decisions/0034-v8-flags.md.
 */
import { setCompilerFlags } from '../../../protocol/batch';
import type { LoadEvents, MonotonicClock } from '../../host/host';
import { nodeClock } from '../../host/node/host';
import type { V8Flags } from './v8-flags';

/** Covers the transfers of a graceful shutdown. */
export const PAUSE_MS = 2_000;
/** From the start of one pause to the start of the next, so that a flapping peer cannot keep the broker slow. */
export const PAUSE_INTERVAL_MS = 4_000;

export const CHECK_MS = 100;
/** With fewer turns between two checks, there is no load: functions become hot so slowly that jobs are rare. */
const TURN_COUNT_MIN = 10;
/** An event loop that works for this share of the time gains more from faster code than it loses to the jobs. */
const BUSY_SHARE = 0.5;
/** A load is light after this many checks that have not found it busy. */
export const LIGHT_CHECK_COUNT = 5;
/** Under a light load the compiler gets one interval in this many, so that the code still becomes faster. */
export const LIGHT_PERIOD_COUNT = 40;
/** A broker is warm after this many checks with a load. Its jobs are rare by then, and holding them would only release them in bursts. */
export const NEW_CHECK_COUNT = 300;

/** The operator has chosen the compilers, and turning one on would override that. */
const COMPILER_OPTION =
  /--(no[-_]?)?(jitless|opt|turbofan|lite.mode|max.opt|disable.optimizing.compilers)(?![-\w])/;

/** Without the second flag, a function that Maglev compiles meanwhile would never be optimized further. */
const applyToV8 = (isOn: boolean): void =>
  setCompilerFlags(
    isOn
      ? '--turbofan --no-force-emit-interrupt-budget-checks'
      : '--force-emit-interrupt-budget-checks --no-turbofan',
  );

interface OptimizerHost {
  readonly clock: MonotonicClock;
  /** The time in which the event loop has worked. */
  activeMs(): number;
}

const nodeOptimizerHost = (): OptimizerHost => ({
  clock: nodeClock(),
  activeMs: () => performance.eventLoopUtilization?.().active ?? performance.now(),
});

/** Returns undefined if `nodeOptions` forbid any change. */
export const openOptimizer = (
  nodeOptions: string,
  flags: V8Flags,
  host = nodeOptimizerHost(),
): Optimizer | undefined =>
  COMPILER_OPTION.test(nodeOptions) ? undefined : new Optimizer(flags.add(applyToV8, true), host);

export class Optimizer {
  readonly events: Required<LoadEvents> = {
    onFailover: () => this.#pause(),
    onPartitionTurn: () => {
      if (this.#checksLeft > 0 && this.#turnCount++ === 0) this.#planCheck();
    },
  };
  readonly #setOn: (isOn: boolean) => void;
  readonly #host: OptimizerHost;
  #isPaused = false;
  #nextPauseMs = 0;
  /** The checks with a load until the broker is warm; 0 before its start is complete. */
  #checksLeft = 0;
  /** Since the last check; 0 while no check is planned. */
  #turnCount = 0;
  /** The checks in a row that have found a load, but no busy event loop. */
  #lightCount = 0;

  constructor(setOn: (isOn: boolean) => void, host: OptimizerHost) {
    this.#setOn = setOn;
    this.#host = host;
  }

  /** Called when the start is complete. Until then, the flags must not depend on timing, or no code cache would fit them. */
  watchLoad(): void {
    this.#checksLeft = NEW_CHECK_COUNT;
  }

  /**
   * Elections take branches that the optimized code has never seen, so V8 compiles the busiest functions again. On full
   * cores that took as much CPU time as the event loop, while clients waited.
   */
  #pause(): void {
    const { clock } = this.#host;
    const nowMs = clock.nowMs();
    if (nowMs < this.#nextPauseMs) return;
    this.#nextPauseMs = nowMs + PAUSE_INTERVAL_MS;
    this.#setPaused(true);
    clock.after(PAUSE_MS, () => this.#setPaused(false));
  }

  #setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#apply();
  }

  #planCheck(): void {
    const host = this.#host;
    const [beganMs, activeMs] = [host.clock.nowMs(), host.activeMs()];
    this.#turnCount = 1;
    host.clock.after(CHECK_MS, () => {
      const isWatched = this.#turnCount > TURN_COUNT_MIN && --this.#checksLeft > 0;
      const isBusy = host.activeMs() - activeMs >= BUSY_SHARE * (host.clock.nowMs() - beganMs);
      this.#lightCount = isWatched && !isBusy ? this.#lightCount + 1 : 0;
      this.#apply();
      if (isWatched) this.#planCheck();
      else this.#turnCount = 0;
    });
  }

  #apply(): void {
    const isHeld = this.#lightCount >= LIGHT_CHECK_COUNT && this.#lightCount % LIGHT_PERIOD_COUNT !== 0;
    this.#setOn(!this.#isPaused && !isHeld);
  }
}
