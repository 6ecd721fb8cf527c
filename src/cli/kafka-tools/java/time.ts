/** Times and durations as Java reads them. */

import type { Int64 } from '../../../../protocol';
import { parseTimestamp } from '../../../text/time';
import { illegal, JavaError } from './errors';

const refused = (message: string): JavaError =>
  new JavaError('java.lang.RuntimeException', `java.text.ParseException: ${message}`);

/** `2026-05-01T12:00:00.000`, with a zone or in UTC, as Unix milliseconds. @throws JavaError */
export function timeOf(text: string): number {
  if (!text.includes('T'))
    throw refused("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  const match = /^(\d{4}-\d+-\d+T\d+:\d+:\d+)\.(\d+)(Z|[+-]\d\d(?::?\d\d)?)?$/.exec(text);
  const [, seconds = '', fraction = '', zone = 'Z'] = match ?? [];
  const timeMs = parseTimestamp(`${seconds}${zone}`);
  if (typeof timeMs !== 'number' || seconds.includes('T24'))
    throw refused(`Unparseable date: "${text}${/Z|[+-]\d\d(:?\d\d)?$/.test(text) ? '' : 'Z'}"`);
  // Java reads the fraction as a count of milliseconds: .5 is 5 ms.
  return timeMs + Number(fraction);
}

const DURATION =
  /^([+-]?)P(?:([+-]?\d+)D)?(T(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+(?:\.\d{0,9})?)S)?)?$/i;

/** `P1DT2H3M4.5S` in milliseconds. @throws JavaError */
export function durationOf(text: string): number {
  const match = DURATION.exec(text);
  const [, sign, days, time, hours, minutes, seconds] = match ?? [];
  const isEmpty = [days, hours, minutes, seconds].every((part) => part === undefined);
  if (match === null || isEmpty || time?.length === 1)
    throw new JavaError('java.time.format.DateTimeParseException', 'Text cannot be parsed to a Duration');
  const total =
    (((Number(days ?? 0) * 24 + Number(hours ?? 0)) * 60 + Number(minutes ?? 0)) * 60 +
      Number(seconds ?? 0)) *
    1000;
  return Math.round(sign === '-' ? -total : total);
}

/** The Gregorian calendar repeats itself after this time. */
const CYCLE = { years: 400, ms: 146_097n * 86_400_000n } as const;

/** Formats local time with the numeric fields of a `SimpleDateFormat` pattern. @throws JavaError */
export function dateFormatOf(pattern: string): (timeMs: Int64) => string {
  const fields: Readonly<Record<string, (date: Date, addedYears: number) => number>> = {
    y: (date, addedYears) => date.getFullYear() + addedYears,
    M: (date) => date.getMonth() + 1,
    d: (date) => date.getDate(),
    H: (date) => date.getHours(),
    m: (date) => date.getMinutes(),
    s: (date) => date.getSeconds(),
    S: (date) => date.getMilliseconds(),
  };
  const parts = (pattern.match(/'(?:[^']|'')*'|([A-Za-z])\1*|./gs) ?? []).map((part) => {
    if (part.length > 1 && part.startsWith("'")) return () => part.slice(1, -1).replaceAll("''", "'") || "'";
    if (!/^[A-Za-z']/.test(part)) return () => part;
    const field = fields[part[0]!];
    if (field === undefined || part.startsWith('MMM'))
      throw illegal(`Unsupported date pattern ${part}: Pyralog supports y, M, d, H, m, s and S as numbers`);
    return (date: Date, addedYears: number) => {
      const value = field(date, addedYears);
      return String(part === 'yy' ? value % 100 : value).padStart(part.length, '0');
    };
  });
  return (timeMs) => {
    // A Date ends long before Java's largest long, so it is moved back. One cycle remains, to keep today's zone rules.
    const cycles = timeMs < CYCLE.ms ? 0n : BigInt(timeMs) / CYCLE.ms - 1n;
    const date = new Date(Number(cycles === 0n ? timeMs : BigInt(timeMs) - cycles * CYCLE.ms));
    return parts.map((part) => part(date, Number(cycles) * CYCLE.years)).join('');
  };
}
