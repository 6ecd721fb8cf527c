/**
 * Finds the end of a well-formed JSON token without allocating. For anything else these functions return -1, and the
 * general parser names the error.
 */

export const QUOTE = 0x22;
export const BACKSLASH = 0x5c;
export const COMMA = 0x2c;
export const COLON = 0x3a;
export const OPEN_ARRAY = 0x5b;
export const CLOSE_ARRAY = 0x5d;
export const OPEN_OBJECT = 0x7b;
export const CLOSE_OBJECT = 0x7d;
const ZERO = 0x30;
const MINUS = 0x2d;

const tableOf = (pattern: RegExp): Uint8Array =>
  Uint8Array.from({ length: 256 }, (_, byte) => Number(pattern.test(String.fromCharCode(byte))));
const VERBATIM = tableOf(/[ !#-[\]-\x7f]/);
const WORD = tableOf(/[\w.+-]/);
const DIGIT = tableOf(/\d/);

function skip(table: Uint8Array, bytes: Buffer, start: number): number {
  const { length } = bytes;
  let at = start;
  while (at < length && table[bytes[at]!] === 1) at++;
  return at;
}

/** The position of the closing quote, if the string is ASCII without escapes. `start` follows the opening quote. */
export function verbatimStringEnd(bytes: Buffer, start: number): number {
  const end = skip(VERBATIM, bytes, start);
  return bytes[end] === QUOTE ? end : -1;
}

/** The position of the closing quote. The caller checks the characters and the escapes. */
export function stringEnd(bytes: Buffer, start: number): number {
  for (let at = start, { length } = bytes; at < length; at++) {
    const byte = bytes[at];
    if (byte === QUOTE) return at;
    if (byte === BACKSLASH) at++;
  }
  return -1;
}

function digitsEnd(bytes: Buffer, start: number): number {
  const end = skip(DIGIT, bytes, start);
  return end > start ? end : -1;
}

const wordEnd = (bytes: Buffer, end: number): number => (end < 0 || skip(WORD, bytes, end) > end ? -1 : end);

/** Leaves numbers with an exponent to the general parser, as they are rare. */
export function decimalEnd(bytes: Buffer, start: number): number {
  const first = bytes[start] === MINUS ? start + 1 : start;
  const end = bytes[first] === ZERO ? first + 1 : digitsEnd(bytes, first);
  return wordEnd(bytes, end >= 0 && bytes[end] === 0x2e ? digitsEnd(bytes, end + 1) : end);
}

export function hasTextAt(bytes: Buffer, start: number, text: string): boolean {
  for (let at = 0; at < text.length; at++) if (bytes[start + at] !== text.charCodeAt(at)) return false;
  return true;
}

export const literalEnd = (bytes: Buffer, start: number, literal: string): number =>
  hasTextAt(bytes, start, literal) ? wordEnd(bytes, start + literal.length) : -1;
