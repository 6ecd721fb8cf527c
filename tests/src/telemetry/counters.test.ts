import { Durations, Rates, Spread } from '../../../src/telemetry/counters';

test('quantiles cover the time since the last call, within a sixteenth', () => {
  const durations = new Durations();
  for (let ms = 1; ms <= 1000; ms++) durations.add(ms * 1000);
  const [median, high, all] = durations.takeRecentMs([0.5, 0.99, 1]);
  for (const [found, exact] of [
    [median!, 500],
    [high!, 990],
    [all!, 1000],
  ] as const) {
    expect(found).toBeGreaterThanOrEqual(exact);
    expect(found).toBeLessThanOrEqual(exact * (1 + 1 / 16));
  }
  expect(durations.takeRecentMs([0.5])).toEqual([]);
  durations.add(3_000);
  expect(durations.takeRecentMs([0.5])[0]).toBeLessThan(3.2);
  expect(durations.count).toBe(1001);
});

test('the shortest and the longest durations have buckets', () => {
  const durations = new Durations();
  const all = [0, 1, 15, 16, 17, 31, 32, 2 ** 31 - 1];
  for (const us of all) durations.add(us);
  const quantiles = all.map((_, at) => (at + 1) / all.length);
  expect(durations.takeRecentMs(quantiles)).toEqual(
    [0, 1, 15, 16, 17, 31, 33, 2 ** 31 - 1].map((us) => us / 1000),
  );
});

test('a spread covers the time since the last call, and stays while there is nothing new', () => {
  const spread = new Spread();
  expect(spread.takeRecentMs()).toBeNull();
  spread.add(1);
  spread.add(5);
  expect(spread.takeRecentMs()).toEqual({ mean: 3, max: 5 });
  expect(spread.takeRecentMs()).toEqual({ mean: 3, max: 5 });
  spread.add(2);
  expect(spread.takeRecentMs()).toEqual({ mean: 2, max: 2 });
});

test('a rate covers the time since the last call', () => {
  const rates = new Rates();
  expect([rates.take('a', 10, 0), rates.take('a', 30, 5_000), rates.take('b', 7, 6_000)]).toEqual([0, 4, 0]);
});
