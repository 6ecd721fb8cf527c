/** Which changes of settings make a broker delete records that it would have kept. */
const LIMIT_OF_DATA = /(?:^|\.)retention\.(?:ms|minutes|hours|bytes)$/;

const limitOf = (value: string | null): number =>
  value === null || Number(value) < 0 ? Infinity : Number(value);

/**
 * What would delete them: a lower limit or an added cleanup policy. Returns null for a harmless change.
 *
 * @param after  null for a default that the caller does not know.
 */
export function recordLossOf(
  name: string,
  before: string | null,
  after: string | null,
): 'limit' | 'delete' | 'compact' | null {
  if (LIMIT_OF_DATA.test(name)) return after !== null && limitOf(after) >= limitOf(before) ? null : 'limit';
  if (!name.endsWith('cleanup.policy')) return null;
  const isAdded = (policy: string): boolean =>
    (after ?? policy).includes(policy) && !before?.includes(policy);
  return (['delete', 'compact'] as const).find(isAdded) ?? null;
}
