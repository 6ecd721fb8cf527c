/** The page shows local times, so it reads typed ones as local too. The broker may be in another time zone. */

const LOCAL_TIME = /^(?:(\d{4}-\d\d-\d\d)(?:[T ]|$))?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)?$/;
const TIME_TERM = /"(?:[^"\\]|\\.)*"|(?<=^|\s)(-?time(?::|[<>]=?))(?:"@?([^"]*)"|@?(\S+))/g;

/** A date, a time of today, or both, as UTC; null for other text. */
function utcOf(text: string, today: string): string | null {
  const [found, day = today, clock = '00:00'] = LOCAL_TIME.exec(text.trim()) ?? [];
  const date = new Date(`${day}T${clock.replace(/^\d:/, '0$&')}`);
  return found && !Number.isNaN(date.getTime()) && date.getDate() === Number(day.slice(8))
    ? date.toISOString()
    : null;
}

/** Converts the positions and the query of a request. @param today  Such as `2026-05-01`. */
export function withUtcTimes(request: object, today: string): object {
  const converted = (name: string, text: string): string => {
    if (name === 'query')
      return text.replace(TIME_TERM, (term, field, quoted, plain) => {
        const time = field && utcOf(quoted ?? plain, today);
        return time ? `${field}${time}` : term;
      });
    if (!['position', 'from', 'to'].includes(name)) return text;
    // The @ may be left out where the text cannot be an offset.
    const time = /^-\d+[a-z]/i.test(text) ? text : utcOf(text.trim().replace(/^@/, ''), today);
    return time ? `@${time}` : text;
  };
  return Object.fromEntries(
    Object.entries(request).map(([name, value]) => [
      name,
      typeof value === 'string' ? converted(name, value) : value,
    ]),
  );
}
