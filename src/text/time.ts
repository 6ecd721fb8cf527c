/**
 * Times as people and programs write them. `Date.parse` is not used, because it guesses: it reads 12/02/2025 as
 * 2 December, 30 February as 2 March, and `Dec 26` as a day of 2001.
 */
import { durationMs } from './duration';

/** Unix milliseconds, or why the text is not a time. */
export type ParsedTime = number | { readonly problem: string };

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** The largest time of a `Date`. */
const TIME_MS_MAX = 8.64e15;
const TEXT_LENGTH_MAX = 100;
const EXAMPLE = '2026-05-01T12:00:00Z';
const UNKNOWN_FORM = { problem: `it is not in a known form, such as ${EXAMPLE}` };

/**
 * A time to search for: Unix seconds or milliseconds, a duration before now such as `-15m`, or a date. A date without a
 * time zone is local time, except that an ISO date without a time of day is midnight UTC.
 */
export function parseTime(text: string, nowMs: number): ParsedTime {
  if (/^\d+(?:\.\d+)?$/.test(text)) return unixTimeOf(text, nowMs);
  if (!text.startsWith('-')) return dateTimeOf(text, false);
  if (!/[a-z]/i.test(text)) return { problem: 'a duration needs a unit, as in -15m' };
  const agoMs = durationMs(text.slice(1));
  if (agoMs === null) return { problem: 'a duration has the units ms, s, m, h, d, w and y, as in -1h30m' };
  return agoMs > TIME_MS_MAX ? { problem: 'the duration is too long' } : Math.round(nowMs - agoMs);
}

/** A time in data, which must mean the same on every machine and every day: Unix milliseconds, or a date with its zone. */
export function parseTimestamp(text: string): ParsedTime {
  if (!/^\d+$/.test(text)) return dateTimeOf(text, true);
  const unit = wrongUnitOf(Number(text));
  if (unit !== null) return { problem: `it looks like ${unit}` };
  return Number(text) > TIME_MS_MAX ? { problem: 'the number is too large' } : Number(text);
}

/** In each of these units, the years 2001 to 2286. As milliseconds they would be in 1970, or in the far future. */
const otherUnits = Object.entries({ seconds: 1e9, microseconds: 1e15, nanoseconds: 1e18 });
/** From `2025` to `20250212120000`. */
const COMPACT_DATE =
  /^(?:19|20)\d\d(?:(?:0[1-9]|1[0-2])(?:(?:0[1-9]|[12]\d|3[01])(?:(?:[01]\d|2[0-3])(?:[0-5]\d){0,2})?)?)?$/;
/** `12022025` and `021220251200`, with day and month in either order. */
const COMPACT_DATE_YEAR_LAST = /^[0-3]\d[0-3]\d20\d\d(?:\d{4})?$/;
/** `250212`, `120225` and `021225`. As Unix seconds they would be in the first days of 1970. */
const COMPACT_DATE_SHORT = /^(?:\d\d(?:0[1-9]|1[0-2])|(?:0[1-9]|1[0-2])(?:[12]\d|3[01]))\d\d$/;
const COMPACT_DATE_NAME = 'a date without separators';

/** What a timestamp seems to be instead of Unix milliseconds; null if it can be milliseconds. */
export function wrongUnitOf(timestamp: number): string | null {
  for (const [unit, least] of otherUnits) if (timestamp >= least && timestamp < least * 10) return unit;
  return timestamp >= 1e13 && COMPACT_DATE.test(String(timestamp)) ? COMPACT_DATE_NAME : null;
}

/** Seconds up to the year 2286, or milliseconds from 1973 to 2286. */
function unixTimeOf(text: string, nowMs: number): ParsedTime {
  const value = Number(text);
  // Ten digits are also how Unix seconds look, so they count as a date only while they would be in the future.
  const hasYearFirst = COMPACT_DATE.test(text) && (text.length !== 10 || value * 1_000 > nowMs + DAY_MS);
  if (hasYearFirst || COMPACT_DATE_YEAR_LAST.test(text) || COMPACT_DATE_SHORT.test(text))
    return { problem: `it looks like ${COMPACT_DATE_NAME}; write it as in ${EXAMPLE}` };
  if (value < 1e10) return Math.floor(Number(`${text}e3`));
  if (value >= 1e11 && value < 1e13) return Math.floor(value);
  const unit = wrongUnitOf(value);
  const cause = unit === null ? 'it has a wrong number of digits' : `it looks like ${unit}`;
  return { problem: `${cause}; Unix seconds have 10 digits, and milliseconds 13` };
}

const MONTHS = 'january february march april may june july august september october november december'.split(
  ' ',
);
const WEEKDAYS = 'sunday monday tuesday wednesday thursday friday saturday'.split(' ');
/** The names of RFC 2822, in hours east of UTC. CST is left out, because it also stands for China Standard Time. */
const ZONES: ReadonlyMap<string, number> = new Map(
  Object.entries({
    z: 0,
    ut: 0,
    utc: 0,
    gmt: 0,
    est: -5,
    edt: -4,
    cdt: -5,
    mst: -7,
    mdt: -6,
    pst: -8,
    pdt: -7,
  }),
);

/** Also finds an abbreviation of at least three letters. -1 for other words. */
const indexIn = (names: readonly string[], word: string): number =>
  word.length < 3 ? -1 : names.findIndex((name) => name.startsWith(word));

const CLOCK =
  /(?:(?<=\d)[t:]|^|\s)(\d\d?):(\d\d?)(?::(\d\d?)(?:[.,](\d+))?)?(?!\d)(?:\s*([ap])m\b)?(?:\s*(?:gmt|utc)?([+-])(\d\d?)(?::?(\d\d))?(?!\d))?/;

/** ISO 8601, RFC 2822, and what `date`, git, databases and JavaScript print. */
function dateTimeOf(text: string, needsZone: boolean): ParsedTime {
  if (text.length > TEXT_LENGTH_MAX) return UNKNOWN_FORM;
  // JavaScript and mail programs repeat the offset as a name in parentheses.
  const lower = text
    .trim()
    .toLowerCase()
    .replace(/(?<=[+-]\d{4}) \(.*\)$/, '');
  // git prints the year between the time of day and its offset.
  const ordered = lower.replace(/(?<=:\d\d)( \d{4})( [+-]\d{4})$/, '$2$1');
  const clock = CLOCK.exec(ordered);
  const rest = ordered.replace(CLOCK, ' ');
  if (!/^\+?[a-z\d\s,./-]+$/.test(rest)) return UNKNOWN_FORM;
  const words = rest.match(/[a-z]+|\+?\d+/g) ?? [];
  const [zone, ...unknown] = words.filter(
    (word) => /[a-z]/.test(word) && indexIn(MONTHS, word) < 0 && indexIn(WEEKDAYS, word) < 0,
  );
  const dayMs = dayOf(words.filter((word) => word !== zone));
  // Elsewhere than after the time of day or at the end, the word is a week, a foreign month or a typing error.
  const afterClock = clock === null ? '' : ordered.slice(clock.index + clock[0].length).trimStart();
  const isMisplaced = zone !== undefined && !afterClock.startsWith(zone) && !ordered.endsWith(zone);
  if (unknown.length > 0 || isMisplaced) return UNKNOWN_FORM;
  if (typeof dayMs !== 'number') return dayMs;
  const clockMs = clock === null ? 0 : timeOfDay(clock);
  if (clockMs === null) return { problem: `${clock![0].replace(/^[t:\s]/, '')} is not a time of day` };
  const wallMs = dayMs + clockMs;
  const [sign, hours, minutes = '0'] = clock?.slice(6) ?? [];
  if (sign !== undefined) {
    if (Number(hours) > 23 || Number(minutes) > 59)
      return { problem: 'the offset of its time zone is out of range' };
    return wallMs - Number(`${sign}1`) * (60 * Number(hours) + Number(minutes)) * MINUTE_MS;
  }
  if (zone !== undefined)
    return ZONES.has(zone)
      ? wallMs - ZONES.get(zone)! * 60 * MINUTE_MS
      : {
          problem: `the time zone ${zone.toUpperCase()} is unknown or ambiguous; write an offset such as +01:00`,
        };
  if (needsZone) return { problem: `it has no time zone, as in ${EXAMPLE}` };
  return /^\d{4}-\d\d(?:-\d\d)?$/.test(lower) ? wallMs : localTimeOf(wallMs);
}

/** Midnight UTC of a date that is split into numbers and names. A month without a day stands for its first day. */
function dayOf(words: readonly string[]): ParsedTime {
  const weekday = words.find((word) => indexIn(WEEKDAYS, word) >= 0);
  const parts = words.filter((word) => word !== weekday);
  if (parts.length < 2 || parts.length > 3) return UNKNOWN_FORM;
  const yearAt = parts.findIndex((part) => /^(?:\d{4}|\+\d{6})$/.test(part));
  if (yearAt < 0) return { problem: 'it has no year of four digits' };
  const year = Number(parts.splice(yearAt, 1)[0]);
  const nameAt = parts.findIndex((part) => indexIn(MONTHS, part) >= 0);
  if (parts.some((part, at) => at !== nameAt && !/^\d\d?$/.test(part))) return UNKNOWN_FORM;
  let [month = 1, day = 1] = parts.map(Number);
  if (nameAt >= 0) [month, day] = [indexIn(MONTHS, parts[nameAt]!) + 1, Number(parts[1 - nameAt] ?? 1)];
  else if (yearAt === 1) return UNKNOWN_FORM;
  else if (yearAt === 2 && month > 12) [month, day] = [day, month];
  else if (yearAt === 2 && day <= 12 && day !== month)
    return { problem: 'the order of day and month is ambiguous; write the date as YYYY-MM-DD' };
  if (month < 1 || month > 12) return { problem: `there is no month ${month}` };
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (!(date.getTime() < TIME_MS_MAX - 2 * DAY_MS)) return { problem: 'the year is too large' };
  if (date.getUTCDate() !== day) return { problem: `month ${month} of ${year} has no day ${day}` };
  if (weekday !== undefined && indexIn(WEEKDAYS, weekday) !== date.getUTCDay())
    return { problem: 'the day of the week does not match the date' };
  return date.getTime();
}

/** Milliseconds since midnight for a match of `CLOCK`; null if there is no such time. 24:00 ends the day. */
function timeOfDay([, hours, minutes, seconds = '0', fraction = '', half]: RegExpExecArray): number | null {
  if (Number(minutes) > 59 || Number(seconds) > 59 || (half !== undefined && Number(hours) > 12)) return null;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half === 'p' ? 12 : 0);
  const ms =
    (60 * hour + Number(minutes)) * MINUTE_MS +
    1_000 * Number(seconds) +
    Number(fraction.slice(0, 3).padEnd(3, '0'));
  return ms > DAY_MS ? null : ms;
}

/** @param wallMs  The reading of a local clock, as if it were UTC. */
function localTimeOf(wallMs: number): ParsedTime {
  const offsetAt = (timeMs: number): number => Math.round(new Date(timeMs).getTimezoneOffset() * MINUTE_MS);
  const nearby = new Set([offsetAt(wallMs - DAY_MS), offsetAt(wallMs + DAY_MS)]);
  const offsets = [...nearby].filter((offsetMs) => offsetAt(wallMs + offsetMs) === offsetMs);
  if (offsets.length === 1) return wallMs + offsets[0]!;
  const what = offsets.length === 0 ? 'does not exist' : 'occurs twice';
  return {
    problem: `this local time ${what}, because the clocks change; add a time zone such as Z or +01:00`,
  };
}
