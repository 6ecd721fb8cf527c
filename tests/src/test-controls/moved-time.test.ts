import { MovedTime } from '../../../src/test-controls/moved-time';
import { SeededRandom } from '../../sim/random';
import { Lifetime, Scheduler, SimulatedBrokerTime } from '../../sim/scheduler';

function frozenTime() {
  const scheduler = new Scheduler();
  const time = new MovedTime(new SimulatedBrokerTime(scheduler, new Lifetime(), 0));
  time.freeze();
  return { scheduler, time };
}

/** Periodic checks and plain timers, each of which creates work for a later run of another check. */
function play(seed: number, skips: boolean) {
  const random = new SeededRandom(seed);
  const { time } = frozenTime();
  const startMs = time.elapsedMs();
  const effects: string[] = [];
  // Distinct fractions keep two timers from being due at the same moment.
  const checks = [10, 70, 300].map((intervalMs, at) => ({
    intervalMs,
    firstMs: intervalMs + at / 8,
    workMs: Infinity,
  }));
  const work = (name: string): void => {
    effects.push(`${name} at ${time.elapsedMs() - startMs}`);
    random.pick(checks).workMs = time.elapsedMs() + random.below(20_000);
  };
  for (const [at, check] of checks.entries()) {
    const hasWorkIn = (aheadMs: number): boolean => time.elapsedMs() + aheadMs >= check.workMs;
    const run = (): void => {
      time.after(check.intervalMs, run, { ...check, hasWorkIn });
      if (!hasWorkIn(0)) return;
      check.workMs = Infinity;
      work(`check ${at}`);
    };
    time.after(check.firstMs, run, { ...check, hasWorkIn });
  }
  for (let count = 0; count < 3; count++) time.after(random.below(50_000) + 0.5, () => work('timer'));
  let runCount = 0;
  time.moving();
  for (const untilMs of [startMs + 33_333, startMs + 100_000]) {
    do {
      if (skips) time.skipIdleChecks(untilMs);
      runCount++;
    } while (time.runNext(untilMs));
    time.moveTo(untilMs);
  }
  return { effects, runCount };
}

test.each([1, 2, 3, 4, 5])(
  'skipping idle checks changes neither the order nor the times of effects, seed %i',
  (seed) => {
    const every = play(seed, false);
    const skipping = play(seed, true);
    expect(every.effects.length).toBeGreaterThan(3);
    expect(skipping.effects).toEqual(every.effects);
    expect(skipping.runCount).toBeLessThan(3 * every.effects.length + 10);
  },
);

test('a frozen clock runs the timers without a delay, and no others', () => {
  const { scheduler, time } = frozenTime();
  const delays: number[] = [];
  for (const delayMs of [0, 1]) time.after(delayMs, () => delays.push(delayMs));
  scheduler.advance(1_000);
  expect(delays).toEqual([0]);
});
