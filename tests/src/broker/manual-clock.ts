import { Lifetime, Scheduler, simulatedMonotonicClock } from '../../sim/scheduler';

/** A clock that is independent of the simulated machines, so that they stand still while it advances. */
export function manualClock(startMs = 100_000) {
  const scheduler = new Scheduler();
  const clock = simulatedMonotonicClock(scheduler, new Lifetime());
  scheduler.advance(startMs);
  return { clock, scheduler, elapsedMs: (): number => clock.nowMs() - startMs };
}
