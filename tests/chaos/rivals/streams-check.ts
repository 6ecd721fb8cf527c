/** Compares the output of `PaymentTotals.java` with its input. Payment N has the amount N. */
import { ACCOUNTS, totalsOf } from '../exactly-once/pipeline';
import type { TextRecord } from './committed-records';

/**
 * The payments of an account share a partition, and Streams forwards every sum. So the totals of an account must be
 * exactly the sums of its first payments, each once and in order.
 */
export function totalProblems(paymentCount: number, totals: readonly TextRecord[]): string[] {
  const problems = new Map<string, string>();
  const expected = totalsOf(paymentCount);
  const seen = new Map<string, { count: number; sum: number }>();
  for (const { key, value } of totals) {
    const { count, sum } = seen.get(key) ?? { count: 0, sum: 0 };
    const payment = Number(key) + count * ACCOUNTS;
    const next = expected.has(key) && payment < paymentCount ? `${sum + payment}` : 'nothing';
    // All later totals of the account are then wrong too.
    if (value !== next && !problems.has(key))
      problems.set(key, `account ${key} has ${value} instead of ${next} after ${count} payments`);
    seen.set(key, { count: count + 1, sum: sum + payment });
  }
  for (const [key, total] of expected) {
    const sum = seen.get(key)?.sum;
    if (sum !== total && !problems.has(key))
      problems.set(key, `account ${key} ends at ${sum ?? 'nothing'} instead of ${total}`);
  }
  return [...problems.values()];
}
