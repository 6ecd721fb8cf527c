/** Durations as people write them. */
import { counted } from './counted';

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** There is no unit for months, whose length varies. `M` is rejected because it often means them. */
const units: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(?:ms|msecs?|millis|milliseconds?)$/i, 1],
  [/^(?:s|secs?|seconds?)$/i, SECOND_MS],
  [/^m$/, MINUTE_MS],
  [/^(?:mins?|minutes?)$/i, MINUTE_MS],
  [/^(?:h|hrs?|hours?)$/i, HOUR_MS],
  [/^(?:d|days?)$/i, DAY_MS],
  [/^(?:w|weeks?)$/i, 7 * DAY_MS],
  [/^(?:y|years?)$/i, 365 * DAY_MS],
];

const isoPattern = /^P((?:[\d.]+[YWD])*)(?:T((?:[\d.]+[HMS])+))?$/i;

/**
 * Milliseconds of `250`, `'250'`, `'1.5s'`, `'1h30m'`, `'2 weeks'` or ISO 8601's `'PT1H'`; null for anything
 * else. A number without a unit is milliseconds, and a year has 365 days.
 */
export function durationMs(value: unknown): number | null {
  if (typeof value === 'number') return Number.isFinite(value) && value >= 0 ? value : null;
  if (typeof value !== 'string') return null;
  const text = value.trim();
  if (/^\d+(?:\.\d+)?$/.test(text)) return durationMs(Number(text));
  const iso = isoPattern.exec(text);
  const terms = iso === null ? text : `${iso[1]}${iso[2] ?? ''}`.toLowerCase();
  const term = /(\d+(?:\.\d+)?|\.\d+)\s*([a-z]+)\s*/iy;
  let sumMs = 0;
  do {
    const [, count, name = ''] = term.exec(terms) ?? [];
    const unit = units.find(([names]) => names.test(name));
    if (unit === undefined) return null;
    sumMs += Number(count) * unit[1];
  } while (term.lastIndex < terms.length);
  // Removes the binary rounding error of terms such as 1.1s.
  return durationMs(Math.round(sumMs * 1_000) / 1_000);
}

/** Rounds down, to the largest unit of which there are at least two: `90 seconds`, `3 days`. */
export function durationText(ms: number): string {
  if (ms < 2 * MINUTE_MS) return counted(Math.floor(ms / SECOND_MS), 'second');
  if (ms < 2 * HOUR_MS) return counted(Math.floor(ms / MINUTE_MS), 'minute');
  return ms < 2 * DAY_MS
    ? counted(Math.floor(ms / HOUR_MS), 'hour')
    : counted(Math.floor(ms / DAY_MS), 'day');
}
