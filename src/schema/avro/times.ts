/** Dates, times and timestamps as ISO 8601 text. */

export interface TimeType {
  readonly kind: 'int' | 'long';
  readonly form: 'date' | 'time' | 'instant' | 'local';
  /** The decimals of a second. */
  readonly decimals: number;
}

/** By the name of the logical type. */
export const timeTypes: ReadonlyMap<string, TimeType> = new Map<string, TimeType>([
  ['date', { kind: 'int', form: 'date', decimals: 0 }],
  ['time-millis', { kind: 'int', form: 'time', decimals: 3 }],
  ['time-micros', { kind: 'long', form: 'time', decimals: 6 }],
  ['timestamp-millis', { kind: 'long', form: 'instant', decimals: 3 }],
  ['timestamp-micros', { kind: 'long', form: 'instant', decimals: 6 }],
  ['timestamp-nanos', { kind: 'long', form: 'instant', decimals: 9 }],
  ['local-timestamp-millis', { kind: 'long', form: 'local', decimals: 3 }],
  ['local-timestamp-micros', { kind: 'long', form: 'local', decimals: 6 }],
  ['local-timestamp-nanos', { kind: 'long', form: 'local', decimals: 9 }],
]);

export const timeExamples: Readonly<Record<TimeType['form'], string>> = {
  date: '2026-05-01',
  time: '12:00:00',
  instant: '2026-05-01T12:00:00Z',
  local: '2026-05-01T12:00:00',
};

const SECONDS_PER_DAY = 86_400;
/** The years 0000 to 9999. */
const SECONDS_MIN = -62_167_219_200;
const SECONDS_MAX = 253_402_300_799;

/** Returns null for a value that has no such text, such as the year 10000 or the 25th hour. */
export function timeText({ decimals, form }: TimeType, value: bigint): string | null {
  const unit = 10n ** BigInt(decimals);
  const fraction = ((value % unit) + unit) % unit;
  const seconds = Number((value - fraction) / unit) * (form === 'date' ? SECONDS_PER_DAY : 1);
  if (seconds < SECONDS_MIN || seconds > SECONDS_MAX) return null;
  if (form === 'time' && (seconds < 0 || seconds >= SECONDS_PER_DAY)) return null;
  const iso = new Date(seconds * 1000).toISOString();
  if (form === 'date') return iso.slice(0, 10);
  const text = `${iso.slice(form === 'time' ? 11 : 0, 20)}${String(fraction).padStart(decimals, '0')}`;
  return form === 'instant' ? `${text}Z` : text;
}

const TIMESTAMP =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(?:(:\d\d)(?:\.(\d{1,12}))?)?(?:(Z)|([+-])([01]\d):?([0-5]\d))?$/;

/** Returns null for other text, and for more decimals than the type has. */
export function parseTime({ decimals, form }: TimeType, text: string): bigint | null {
  const whole = form === 'date' ? `${text}T00:00` : form === 'time' ? `1970-01-01T${text}` : text;
  const match = TIMESTAMP.exec(whole);
  if (match === null) return null;
  const [, day, minute, second = ':00', fraction = '', utc, sign, zoneHours, zoneMinutes] = match;
  if (((utc ?? sign) !== undefined) !== (form === 'instant')) return null;
  const iso = `${day}T${minute}${second}.000Z`;
  const date = new Date(iso);
  // Date would turn February 30 into March 2.
  if (Number.isNaN(date.getTime()) || date.toISOString() !== iso) return null;
  if (/[1-9]/.test(fraction.slice(decimals))) return null;
  const zoneSeconds =
    sign === undefined ? 0 : Number(`${sign}60`) * (Number(zoneHours) * 60 + Number(zoneMinutes));
  const seconds = date.getTime() / 1000 - zoneSeconds;
  if (form === 'date') return BigInt(seconds / SECONDS_PER_DAY);
  return (
    BigInt(seconds) * 10n ** BigInt(decimals) + BigInt(fraction.slice(0, decimals).padEnd(decimals, '0'))
  );
}
