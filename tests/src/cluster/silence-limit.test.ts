import { OwnStalls, SilenceLimit, type SilenceSettings } from '../../../src/cluster/silence-limit';
import { SeededRandom } from '../../sim/random';

const INTERVAL_MS = 50;
const defaults: SilenceSettings = {
  heartbeatIntervalMs: INTERVAL_MS,
  silenceMsMax: 250,
  silenceCeilingMs: 5_000,
};

/** Drives the limit as a contact does, with a peer whose heartbeats are late. */
class Watch {
  readonly own: OwnStalls;
  readonly limit: SilenceLimit;
  nowMs = 0;
  mistakes = 0;

  constructor(settings = defaults) {
    this.own = new OwnStalls(settings);
    this.limit = new SilenceLimit(settings, this.own);
  }

  get limitMs(): number {
    return (this.limit.ticksMax - 1) * INTERVAL_MS;
  }

  heartbeat(delayMs = 0): void {
    const ticks = 1 + Math.floor(delayMs / INTERVAL_MS);
    let isHeard = true;
    for (let silent = 0; silent < ticks && isHeard; silent++) {
      this.limit.tick(silent, this.nowMs + silent * INTERVAL_MS);
      isHeard = silent + 1 < this.limit.ticksMax;
    }
    this.nowMs += INTERVAL_MS + delayMs;
    if (isHeard) return this.limit.heard(ticks, this.nowMs);
    this.mistakes++;
    this.limit.misjudged(ticks);
  }

  run(durationMs: number, delayMs: () => number = () => 0): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs;) this.heartbeat(delayMs());
  }
}

test('jitter and the two stalls of a start leave the configured limit', () => {
  const watch = new Watch();
  const random = new SeededRandom(1);
  watch.heartbeat();
  for (const stallMs of [180, 150]) {
    watch.heartbeat(stallMs);
    watch.run(1_000);
  }
  expect(watch.limitMs).toBe(250);
  watch.run(120_000, () => random.below(12));
  expect([watch.limitMs, watch.mistakes]).toEqual([250, 0]);
});

test.each([1, 2, 3])('frequent short stalls prevent mistakes at rare long ones, seed %d', (seed) => {
  const watch = new Watch();
  const random = new SeededRandom(seed);
  watch.run(10_000, () => random.below(100));
  watch.run(600_000, () => (random.chance(0.002) ? random.below(1_500) : random.below(100)));
  expect(watch.mistakes).toBe(0);
  watch.run(61_000);
  expect(watch.limitMs).toBe(250);
});

test('the limit rises within the first second of overload', () => {
  const watch = new Watch();
  watch.run(1_000, () => 60);
  watch.heartbeat(600);
  expect(watch.mistakes).toBe(0);
});

test('stalls of this node raise the limit for a peer that is on time', () => {
  const watch = new Watch();
  for (let second = 0; second < 6; second++) {
    watch.own.add(watch.nowMs, 110);
    watch.run(1_000);
  }
  expect(watch.limitMs).toBe(2_000);
});

test('repeated pauses on an idle machine do not raise the limit', () => {
  const watch = new Watch();
  for (let pause = 0; pause < 10; pause++) {
    watch.run(2_000);
    watch.heartbeat(1_500);
    watch.own.add(watch.nowMs, 1_500);
  }
  watch.run(100);
  expect([watch.limitMs, watch.mistakes]).toEqual([250, 10]);
});

test.each([
  [defaults, 5_000],
  [{ heartbeatIntervalMs: INTERVAL_MS, silenceMsMax: 250 }, 1_150],
])('the limit has a ceiling: %j', (settings, ceilingMs) => {
  const watch = new Watch(settings);
  watch.run(60_000, () => 190);
  expect(watch.limitMs).toBe(ceilingMs);
});

test("a new process does not inherit its predecessor's stalls", () => {
  const watch = new Watch();
  watch.run(60_000, () => 190);
  watch.limit.restart();
  watch.heartbeat();
  expect(watch.limitMs).toBe(250);
});
