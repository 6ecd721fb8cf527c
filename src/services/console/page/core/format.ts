/** Numbers, sizes, times and users' text, for display. */

const INTEGER: Readonly<Intl.NumberFormat> = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const COMPACT: Readonly<Intl.NumberFormat> = new Intl.NumberFormat('en-US', {
  notation: 'compact',
  maximumFractionDigits: 1,
});

/** Stands for a value that is unknown or does not apply. */
export const NONE = '–';

export const integer = (value: number | null): string => (value === null ? NONE : INTEGER.format(value));

export const compact = (value: number): string => COMPACT.format(value);

export const counted = (count: number, noun: string): string =>
  `${integer(count)} ${noun}${count === 1 ? '' : 's'}`;

export const sum = <T>(items: readonly T[], term: (item: T) => number | null): number =>
  items.reduce((total, item) => total + (term(item) ?? 0), 0);

/** A total from which some terms may be missing. */
export const atLeast = (total: number, isPartial: boolean, format: (total: number) => string): string =>
  !isPartial ? format(total) : total === 0 ? 'unknown' : `≥ ${format(total)}`;

export function bytes(sizeBytes: number | null): string {
  if (sizeBytes === null) return NONE;
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let [value, unit] = [sizeBytes, 0];
  for (; value >= 1023.5 && unit < units.length - 1; unit++) value /= 1024;
  return `${value.toFixed(unit > 0 && value < 99.95 ? 1 : 0)} ${units[unit]}`;
}

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
] as const;

/** The largest unit, and the next one if `isExact`. */
export function duration(durationMs: number | null, isExact = true): string {
  if (durationMs === null) return NONE;
  const at = UNITS.findIndex(([, unitMs]) => durationMs >= unitMs);
  if (at === -1) return durationMs <= 0 ? '0 s' : `${Math.round(durationMs)} ms`;
  const [[name, unitMs], next] = [UNITS[at]!, UNITS[at + 1]];
  const rest = next === undefined || !isExact ? 0 : Math.floor((durationMs % unitMs) / next[1]);
  return `${integer(Math.floor(durationMs / unitMs))} ${name}${rest === 0 ? '' : ` ${rest} ${next![0]}`}`;
}

export function ago(atMs: number | null, nowMs: number): string {
  if (atMs === null) return NONE;
  if (atMs > nowMs + 60_000) return `in ${duration(atMs - nowMs, false)}`;
  return nowMs - atMs < 3000 ? 'just now' : `${duration(nowMs - atMs, false)} ago`;
}

const two = (value: number): string => String(value).padStart(2, '0');

/** A producer may send any 64-bit timestamp, also one that is not a date. */
function dateOf(atMs: number): Date | null {
  const date = new Date(atMs);
  return atMs < 0 || Number.isNaN(date.getTime()) ? null : date;
}

/** Local time of day. */
export function clock(atMs: number): string {
  const date = dateOf(atMs);
  return date === null
    ? String(atMs)
    : [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':');
}

/** Local date and time. */
export function dateTime(atMs: number): string {
  const date = dateOf(atMs);
  if (date === null) return String(atMs);
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock(atMs)}`;
}

/** With milliseconds on the day of `nowMs`, and with the date on others. */
export function timestamp(atMs: number, nowMs: number): string {
  const text = dateTime(atMs);
  if (text.slice(0, 10) !== dateTime(nowMs).slice(0, 10)) return text;
  return `${clock(atMs)}.${String(atMs % 1000).padStart(3, '0')}`;
}

export const isoTime = (atMs: number): string => dateOf(atMs)?.toISOString() ?? String(atMs);

/** Characters that are invisible or reorder their neighbours, except line feeds and tabs. */
const HIDDEN = /[^\P{Cc}\n\t]|[\u061c\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu;

export const visible = (text: string): string =>
  text.replace(HIDDEN, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return code.length <= 2 ? `\\x${code.padStart(2, '0')}` : `\\u${code.padStart(4, '0')}`;
  });

export const oneLine = (text: string): string => text.replaceAll('\n', '\\n').replaceAll('\t', '\\t');

/** Lines of 16 bytes, as `hexdump -C` prints them. @param binary  One character for each byte. */
export function hexDump(binary: string, lineBytes = 16): string {
  const lines: string[] = [];
  for (let at = 0; at < binary.length; at += lineBytes) {
    const line = binary.slice(at, at + lineBytes);
    const digits = [...line].map((byte) => byte.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
    lines.push(
      `${at.toString(16).padStart(5, '0')}  ${digits.padEnd(3 * lineBytes - 1)}  ${line.replace(/[^ -~]/g, '.')}`,
    );
  }
  return lines.join('\n');
}

/** `0–2, 5` for 0, 1, 2 and 5. */
export function ranges(numbers: readonly number[]): string {
  const runs: [number, number][] = [];
  for (const value of [...numbers].sort((a, b) => a - b)) {
    const last = runs.at(-1);
    if (last?.[1] === value - 1) last[1] = value;
    else runs.push([value, value]);
  }
  return runs.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(', ');
}
