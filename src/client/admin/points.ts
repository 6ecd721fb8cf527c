/** Parses log positions: `start`, `end`, an offset, a record count from either end, or a time. */
import { durationMs } from '../../text/duration';

export type Point =
  | { readonly kind: 'start'; readonly plus: number }
  | { readonly kind: 'end'; readonly minus: number }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number };

/** null if the text is not a position. */
export function pointOf(word: string, nowMs: number): Point | null {
  if (/^(start|beginning|earliest|first)$/.test(word)) return { kind: 'start', plus: 0 };
  if (/^(end|latest|last)$/.test(word)) return { kind: 'end', minus: 0 };
  if (/^\+\d+$/.test(word)) return { kind: 'start', plus: Number(word) };
  if (/^-\d+$/.test(word)) return { kind: 'end', minus: -Number(word) };
  if (/^\d+$/.test(word)) return { kind: 'offset', offset: Number(word) };
  const time = /^s?@(.+)$/.exec(word)?.[1];
  const timestampMs = time === undefined ? null : parseTime(time, nowMs);
  return timestampMs === null ? null : { kind: 'time', timestampMs };
}

/** Smaller numbers are seconds: as seconds this is the year 5138, as milliseconds it is 1973. */
const MILLISECONDS_MIN = 1e11;

function parseTime(text: string, nowMs: number): number | null {
  if (/^\d+(?:\.\d+)?$/.test(text)) {
    const time = Number(text);
    return Math.floor(time < MILLISECONDS_MIN ? time * 1_000 : time);
  }
  if (text.startsWith('-')) {
    // A number alone could be seconds or milliseconds.
    const agoMs = /[a-z]/i.test(text) ? durationMs(text.slice(1)) : null;
    return agoMs === null ? null : Math.round(nowMs - agoMs);
  }
  const parsed = Date.parse(text);
  return Number.isNaN(parsed) ? null : parsed;
}
