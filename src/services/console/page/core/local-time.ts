/** The page shows local times, so it reads typed ones as local too. The broker may be in another time zone. */
import { parseTime } from '../../../../text/time';

const LOCAL_TIME = /^(?:(\d{4}-\d\d-\d\d)(?:[T ]|$))?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)?$/;
const TIME_TERM = /"(?:[^"\\]|\\.)*"|(?<=^|\s)(-?time(?::|[<>]=?))(?:"@?([^"]*)"|@?(\S+))/g;

/** A date, or a time of today, as UTC. null for numbers and durations, which the broker reads by its own clock. */
function utcOf(text: string, today: string, errorOf: (message: string) => Error): string | null {
  if (/^(?:-.*|\d*(?:\.\d+)?)$/.test(text)) return null;
  const [found, day = today, clock = '00:00'] = LOCAL_TIME.exec(text) ?? [];
  const time = parseTime(found ? `${day}T${clock}` : text, Date.now());
  if (typeof time !== 'number') throw errorOf(`${text}: expected a time, but ${time.problem}`);
  return new Date(time).toISOString();
}

/**
 * Converts the positions and the query of a request.
 *
 * @param today  Such as `2026-05-01`.
 * @param errorOf  Makes the error for a time that is ambiguous or impossible.
 */
export function withUtcTimes(
  request: object,
  today: string,
  errorOf: (message: string) => Error = Error,
): object {
  const converted = (name: string, text: string): string => {
    if (name === 'query')
      return text.replace(TIME_TERM, (term, field, quoted, plain) => {
        const time = field && utcOf((quoted ?? plain).trim(), today, errorOf);
        return time ? `${field}${time}` : term;
      });
    if (!['position', 'from', 'to', 'at'].includes(name)) return text;
    // The @ may be left out where the text cannot be an offset.
    if (/^-\d+[a-z]/i.test(text)) return `@${text}`;
    const word = text.trim();
    const time =
      (word.startsWith('@') || LOCAL_TIME.test(word)) && utcOf(word.replace(/^@/, ''), today, errorOf);
    return time ? `@${time}` : text;
  };
  return Object.fromEntries(
    Object.entries(request).map(([name, value]) => [
      name,
      typeof value === 'string' ? converted(name, value) : value,
    ]),
  );
}
