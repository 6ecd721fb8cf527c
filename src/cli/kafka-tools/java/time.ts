/** Times and durations as Java reads them. */
import { illegal, JavaError } from './errors';

const refused = (message: string): JavaError =>
  new JavaError('java.lang.RuntimeException', `java.text.ParseException: ${message}`);

/** `2026-05-01T12:00:00.000`, with a zone or in UTC, as Unix milliseconds. @throws JavaError */
export function timeOf(text: string): number {
  if (!text.includes('T'))
    throw refused("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  const match = /^(\d+-\d+-\d+T\d+:\d+:\d+)\.(\d+)(Z|[+-]\d\d(?::?\d\d)?)?$/.exec(text);
  const [, seconds = '', fraction = '', zone = 'Z'] = match ?? [];
  const parts = seconds.split(/[-T:]/).map(Number) as [number, number, number, number, number, number];
  const [year, month, day, hour, minute, second] = parts;
  const utcMs = Date.UTC(year, month - 1, day, hour, minute, second, Number(fraction));
  const offset = /^([+-])(\d\d):?(\d\d)?$/.exec(zone);
  const offsetMinutes =
    offset === null ? 0 : Number(`${offset[1]}1`) * (Number(offset[2]) * 60 + Number(offset[3] ?? 0));
  const isReal =
    new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day && hour < 24 && minute < 60 && second < 60;
  if (match === null || !isReal)
    throw refused(`Unparseable date: "${text}${/Z|[+-]\d\d(:?\d\d)?$/.test(text) ? '' : 'Z'}"`);
  return utcMs - offsetMinutes * 60_000;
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

/** Formats local time with the numeric fields of a `SimpleDateFormat` pattern. @throws JavaError */
export function dateFormatOf(pattern: string): (timeMs: number) => string {
  const fields: Readonly<Record<string, (date: Date) => number>> = {
    y: (date) => date.getFullYear(),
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
    return (date: Date) => String(part === 'yy' ? field(date) % 100 : field(date)).padStart(part.length, '0');
  });
  return (timeMs) => parts.map((part) => part(new Date(timeMs))).join('');
}
