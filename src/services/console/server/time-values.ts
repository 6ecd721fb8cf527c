/** Dates and times within records, which are compared by what they mean and not as text. */
import { parseTimestamp } from '../../../text/time';

export interface TimeValue {
  /** A `clock` is a time of day, and a `date` stands for its midnight. */
  readonly kind: 'clock' | 'date' | 'instant';
  readonly seconds: number;
  /** Of a second. */
  readonly fraction: number;
}

const CLOCK = String.raw`(\d\d):([0-5]\d)(?::([0-5]\d|60)(?:[.,](\d{1,15}))?)? ?(?:Z|UTC|([+-])(\d\d)(?::?([0-5]\d))?)?`;
/** Java adds the name of the zone in brackets. */
const DATE_TIME = new RegExp(String.raw`^(\d{4})-(\d\d)(?:-(\d\d)(?:[T ]${CLOCK}(?:\[[\w/+-]+\])?)?)?$`, 'i');
const TIME_OF_DAY = new RegExp(`^${CLOCK}$`, 'i');
const TEXT_LENGTH_MAX = 100;

function clockOf([
  hours = '0',
  minutes = '0',
  seconds = '0',
  digits = '',
  sign,
  zoneHours,
  zoneMinutes = '0',
]: readonly (string | undefined)[]) {
  const east = sign === undefined ? 0 : Number(`${sign}1`) * (60 * Number(zoneHours) + Number(zoneMinutes));
  return {
    seconds: 3_600 * Number(hours) + 60 * (Number(minutes) - east) + Number(seconds),
    fraction: Number(`0.${digits}`),
  };
}

/** ISO 8601 and its variants in databases. Without a zone it is UTC, so that a search means the same everywhere. */
export function isoTimeOf(text: string): TimeValue | null {
  const match = DATE_TIME.exec(text);
  if (match === null) {
    const clock = TIME_OF_DAY.exec(text);
    return clock && { kind: 'clock', ...clockOf(clock.slice(1)) };
  }
  const [, year, month, day = '1', hours] = match;
  const date = new Date(0);
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day));
  if (date.getUTCMonth() !== Number(month) - 1 || Number(hours) > 24) return null;
  const { fraction, seconds } = clockOf(match.slice(4));
  return {
    kind: hours === undefined ? 'date' : 'instant',
    seconds: date.getTime() / 1_000 + seconds,
    fraction,
  };
}

/** Also reads PostgreSQL's infinities, and dates with the name of a month and a zone, as in RFC 2822. */
function timeValueOf(text: string): TimeValue | null {
  if (text.length > TEXT_LENGTH_MAX) return null;
  if (/^-?infinity$/.test(text))
    return { kind: 'instant', seconds: text[0] === '-' ? -Infinity : Infinity, fraction: 0 };
  const iso = isoTimeOf(text);
  const ms = iso === null && /\d:\d\d/.test(text) ? parseTimestamp(text) : null;
  if (typeof ms !== 'number') return iso;
  const seconds = Math.floor(ms / 1_000);
  return { kind: 'instant', seconds, fraction: (ms - 1_000 * seconds) / 1_000 };
}

/** Debezium's envelopes state the unit in the name, also where `ExtractNewRecordState` has moved the field. */
const EPOCH_FIELD = /^(?:__(?:source_)?)?ts_([mun])s$/;
const UNITS_PER_SECOND = { m: 1_000n, u: 1_000_000n, n: 1_000_000_000n } as const;

/** Returns the function that reads the values of a field or header with this name. */
export function timeReaderFor(name = ''): (text: string) => TimeValue | null {
  const unit = EPOCH_FIELD.exec(name)?.[1] as keyof typeof UNITS_PER_SECOND | undefined;
  if (unit === undefined) return timeValueOf;
  const perSecond = UNITS_PER_SECOND[unit];
  return (text) => {
    if (!/^-?\d{1,19}$/.test(text)) return timeValueOf(text);
    const count = BigInt(text);
    const part = ((count % perSecond) + perSecond) % perSecond;
    const seconds = Number((count - part) / perSecond);
    return { kind: 'instant', seconds, fraction: Number(part) / Number(perSecond) };
  };
}

/** Negative if `left` is earlier. NaN if only one of them is a time of day. */
export const compareTimes = (left: TimeValue, right: TimeValue): number =>
  (left.kind === 'clock') === (right.kind === 'clock')
    ? left.seconds - right.seconds || left.fraction - right.fraction
    : Number.NaN;
