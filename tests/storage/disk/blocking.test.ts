import { BlockingLimit } from '../../../storage/disk/blocking';

/** Runs operations back to back while they may block. Returns how many did, and the time after the last. */
function run(
  limit: BlockingLimit,
  durationsMs: readonly number[],
  nowMs = 0,
): [count: number, nowMs: number] {
  let count = 0;
  for (const tookMs of durationsMs) {
    if (!limit.allows(nowMs)) break;
    limit.blocked(nowMs, nowMs + tookMs);
    nowMs += tookMs;
    count++;
  }
  return [count, nowMs];
}

const repeated = (count: number, tookMs: number): number[] => new Array(count).fill(tookMs);

describe('BlockingLimit', () => {
  test.each([
    ['fast operations keep blocking', 1, repeated(100, 0.9), 100],
    ['one outlier does not end blocking', 1, [...repeated(50, 0.2), 20, ...repeated(49, 0.2)], 100],
    ['a slow disk ends it after a few operations', 1, repeated(100, 5), 5],
    ['a stall ends it at once', 1, [0.2, 50, 0.2], 2],
  ])('%s', (_, limitMs, durationsMs, count) => {
    expect(run(new BlockingLimit(limitMs), durationsMs)[0]).toBe(count);
  });

  test('no mix of slow and fast operations keeps blocking with a mean above the limit', () => {
    for (const slowMs of [3, 8, 20, 49]) {
      for (let period = 1; period <= 40; period++) {
        const durationsMs = repeated(2_000, 0.1).map((fastMs, at) => (at % period === 0 ? slowMs : fastMs));
        const [count, nowMs] = run(new BlockingLimit(1), durationsMs);
        expect({ slowMs, period, isWithinLimit: nowMs < count + 100 }).toMatchObject({ isWithinLimit: true });
      }
    }
  });

  test('rare outliers do not add up', () => {
    const durationsMs = repeated(2_000, 0.1).map((fastMs, at) => (at % 50 === 0 ? 20 : fastMs));
    expect(run(new BlockingLimit(1), durationsMs)[0]).toBe(2_000);
  });

  test('after a pause, two operations show whether the disk is still slow', () => {
    const limit = new BlockingLimit(1);
    const [, endedMs] = run(limit, repeated(100, 5));
    expect(limit.allows(endedMs + 1_999)).toBe(false);
    const [count, probedMs] = run(limit, repeated(100, 5), endedMs + 2_000);
    expect(count).toBe(2);
    expect(run(limit, repeated(100, 0.2), probedMs + 2_000)[0]).toBe(100);
  });

  test.each([1.1, 2, 5, 20])('after a pause, bursts that begin with %d ms block again', (firstMs) => {
    const limit = new BlockingLimit(1);
    run(limit, repeated(100, 5));
    const burst = [firstMs, ...repeated(99, 0.2)];
    expect([3_000, 6_000, 9_000].map((atMs) => run(limit, burst, atMs)[0])).toEqual([100, 100, 100]);
  });

  test('the pause grows with the stall', () => {
    const limit = new BlockingLimit(1);
    limit.blocked(0, 1_000);
    expect([limit.allows(20_999), limit.allows(21_000)]).toEqual([false, true]);
  });
});
