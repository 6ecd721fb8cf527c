/**
 * The page shows local times, so it reads typed ones as local too. The broker, and a user who opens a shared URL, may be in
 * another time zone and on another day, so both get the time with its date and its offset from UTC.
 */
import { termsIn } from '../../../../text/search-syntax';
import { type ParsedTime, parseTime, parseTimestamp } from '../../../../text/time';

const DAY = /^\d{4}-\d\d-\d\d$/;
const CLOCK = /^\d\d?:\d\d/;
/** The fields of requests, and the parameters of URLs, that hold a search or a position. */
const QUERIES: readonly string[] = ['query', 'q'];
const POSITIONS: readonly string[] = ['position', 'from', 'to', 'at'];

type ErrorOf = (message: string) => Error;

function zonedText(timeMs: number): string {
  const minutes = -new Date(timeMs).getTimezoneOffset();
  // Before the time zones of today, offsets had seconds.
  const east = Number.isInteger(minutes) ? minutes : 0;
  const wall = new Date(timeMs + east * 60_000).toISOString().replace(/(?:(?::00)?\.000)?Z$/, '');
  const offset = new Date(Math.abs(east) * 60_000).toISOString().slice(11, 16);
  return east === 0 ? `${wall}Z` : `${wall}${east < 0 ? '-' : '+'}${offset}`;
}

/** null if the text means the same everywhere: a number, a duration, or a date with its zone. */
function zoned(text: string, today: string, errorOf: ErrorOf): string | null {
  if (/^(?:-.*|\d*(?:\.\d+)?)$/.test(text) || typeof parseTimestamp(text) === 'number') return null;
  const whole = CLOCK.test(text) ? `${today} ${text}` : DAY.test(text) ? `${text} 00:00` : text;
  const time: ParsedTime = parseTime(whole, Date.now());
  if (typeof time !== 'number') throw errorOf(`${text}: expected a time, but ${time.problem}`);
  return zonedText(time);
}

function zonedQuery(query: string, today: string, errorOf: ErrorOf): string {
  return [...termsIn(query)].reduceRight((text, { field, isQuoted, operand, operandAt, regex }) => {
    const typed = (isQuoted ? operand.slice(1, -1) : operand).trim().replace(/^@/, '');
    const time = field === 'time' && regex === null && zoned(typed, today, errorOf);
    return time ? `${text.slice(0, operandAt)}${time}${text.slice(operandAt + operand.length)}` : text;
  }, query);
}

function zonedPosition(text: string, today: string, errorOf: ErrorOf): string {
  const word = text.trim();
  // The @ may be left out where the text cannot be an offset.
  if (!/^(?:@|-\d+[a-z]|\d+[-:/ ])/i.test(word)) return text;
  const time = word.replace(/^@/, '');
  return `@${zoned(time, today, errorOf) ?? time}`;
}

/**
 * Converts the positions and the search of a request, or of the parameters of a URL.
 *
 * @param today  Such as `2026-05-01`.
 * @param errorOf  Makes the error for a time that is ambiguous or impossible.
 */
export function withTimeZones<T extends object>(request: T, today: string, errorOf: ErrorOf = Error): T {
  const converted = (name: string, text: string): string =>
    QUERIES.includes(name)
      ? zonedQuery(text, today, errorOf)
      : POSITIONS.includes(name)
        ? zonedPosition(text, today, errorOf)
        : text;
  return Object.fromEntries(
    Object.entries(request).map(([name, value]) => [
      name,
      typeof value === 'string' ? converted(name, value) : value,
    ]),
  ) as T;
}
