/** The names that `payments.py` and `PaymentTotals.java` use, and the results that they must produce. */
import { type WaitOptions, waitUntil } from '../../support/wait';

export const ACCOUNTS = 40;
/** The transactional id and the group of the librdkafka producer. */
export const PAYER = 'payer';
/** The application id. */
export const STREAMS = 'streams';

export const OWN_TOPICS = ['payments', 'balances', 'totals'];
export const CHANGELOG = 'streams-sums-changelog';
export const REPARTITION = 'streams-sums-repartition';
export const DATA_TOPICS = [...OWN_TOPICS, CHANGELOG, REPARTITION];
export const TRANSACTIONAL_TOPICS = [...DATA_TOPICS, '__consumer_offsets'];
export const ALL_TOPICS = [...TRANSACTIONAL_TOPICS, '__transaction_state'];
export const COMPACTED_TOPICS = ALL_TOPICS.filter((topic) => topic !== REPARTITION);

export type Table = ReadonlyMap<string, number>;

export const paymentsOf = (count: number): Table =>
  new Map(Array.from({ length: count }, (_, number) => [`${number % ACCOUNTS}/${number}`, number]));

export function totalsOf(count: number): Table {
  const totals = new Map<string, number>();
  for (let number = 0; number < count; number++) {
    const account = `${number % ACCOUNTS}`;
    totals.set(account, (totals.get(account) ?? 0) + number);
  }
  return totals;
}

/** This limit only ends a run that hangs. */
export const HANG_MS = 300_000;

export const until: typeof waitUntil = (description, check, options?: WaitOptions) =>
  waitUntil(description, check, { timeoutMs: HANG_MS, intervalMs: 200, ...options });
