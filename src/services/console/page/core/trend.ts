/** How the lag of a group develops. */
import type { GroupDetail } from '../../server/api';
import { compact } from './format';

const RATE_WINDOW_MS = 60_000;
/** Longer than the usual interval between commits. */
const STEADY_MS = 10_000;

/** null without two recent samples. A large lag looks flat in a chart, however fast it changes. */
export function rateText(trend: GroupDetail['trend']): string | null {
  const last = trend.at(-1);
  const first = trend.find(({ atMs }) => atMs >= last!.atMs - RATE_WINDOW_MS);
  if (first === undefined || last === undefined || first === last) return null;
  // A single step, such as a reset of the offsets, is no trend.
  const steadySince = trend[trend.findLastIndex(({ lag }) => lag !== last.lag) + 1]!;
  const rate = (1000 * (last.lag - first.lag)) / Math.max(1, last.atMs - first.atMs);
  if (rate === 0 || last.atMs - steadySince.atMs >= STEADY_MS) return 'steady';
  const amount = Math.abs(rate) < 1 ? `${compact(60 * Math.abs(rate))}/min` : `${compact(Math.abs(rate))}/s`;
  return `${rate > 0 ? 'growing' : 'shrinking'} by ${amount}`;
}
