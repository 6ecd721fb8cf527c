import { repeatUntilComplete } from '../../../../src/migration/backup/cut';

const [PAUSE_MS, TIMEOUT_MS] = [500, 30_000];

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test.each([
  [0, 1, true],
  [2_000, 2, true],
  [TIMEOUT_MS, 5, true],
  [Infinity, 5, false],
])(
  'a marker that is stuck for %d ms makes a backup pause commits %d times',
  async (stuckMs, count, isWhole) => {
    const startMs = performance.now();
    const attempt = jest.fn(async () => {
      jest.advanceTimersByTime(PAUSE_MS);
      return { partitions: [], hasWholeTransactions: performance.now() - startMs > stuckMs };
    });
    const cut = repeatUntilComplete(attempt, TIMEOUT_MS);
    await jest.runAllTimersAsync();
    expect((await cut).hasWholeTransactions).toBe(isWhole);
    expect(attempt).toHaveBeenCalledTimes(count);
    expect(performance.now() - startMs).toBeLessThan(TIMEOUT_MS + 2 * PAUSE_MS);
  },
);
