/**
 * Pauses V8's optimizing compiler during a failover. Elections take branches that the optimized code has never seen,
 * so V8 discards the code of the busiest functions and compiles it again on other threads. On full cores those threads
 * took as much CPU time as the event loop, while clients waited for it. Code that is already optimized keeps running.
 */
import { nodeClock } from '../host/node/host';

/** Covers the transfers of a graceful shutdown. */
export const PAUSE_MS = 2_000;
/** From the start of one pause to the start of the next, so that a flapping peer cannot keep the broker slow. */
export const PAUSE_INTERVAL_MS = 4_000;

/** The operator has chosen the compilers, and the end of a pause would override that. */
const COMPILER_OPTION =
  /--(no[-_]?)?(jitless|opt|turbofan|lite.mode|max.opt|disable.optimizing.compilers)(?![-\w])/;

/**
 * Returns the function that starts a pause, or undefined if `nodeOptions` forbid it. The flags belong to the process:
 * its brokers share one such function, and an embedded broker has none.
 */
export function optimizerPause(
  nodeOptions: string,
  setFlags: (flags: string) => void,
  clock = nodeClock(),
): (() => void) | undefined {
  if (COMPILER_OPTION.test(nodeOptions)) return undefined;
  let nextPauseMs = 0;
  return () => {
    const nowMs = clock.nowMs();
    if (nowMs < nextPauseMs) return;
    nextPauseMs = nowMs + PAUSE_INTERVAL_MS;
    // Without the second flag, a function that Maglev (Node 24) compiles meanwhile would never be optimized further.
    setFlags('--no-turbofan --force-emit-interrupt-budget-checks');
    clock.after(PAUSE_MS, () => setFlags('--turbofan --no-force-emit-interrupt-budget-checks'));
  };
}
