/** The numbers and strings of the Protobuf language. */
import { isUtf8 } from 'node:buffer';
import { SCALARS } from './model';

export const toByteString = (text: string): string => Buffer.from(text).toString('latin1');
export const fromByteString = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();

export const isIdentifier = (text: string): boolean => /^[A-Za-z_]\w*$/.test(text);

/** Longer than any 64-bit integer needs. Converting a long one to a bigint takes quadratic time. */
const INTEGER_LENGTH_MAX = 400;

/** Decimal, octal or hexadecimal. */
export function parseInteger(text: string): bigint | null {
  const match =
    text.length > INTEGER_LENGTH_MAX ? null : /^(-?)(?:0([0-7]+)|(0[xX][\da-fA-F]+|0|[1-9]\d*))$/.exec(text);
  if (match === null) return null;
  const magnitude = BigInt(match[3] ?? `0o${match[2]}`);
  return match[1] === '' ? magnitude : -magnitude;
}

/** Null unless the text is an integer in the range of the scalar type. */
export function parseIntegerOf(typeName: string, text: string): bigint | null {
  const [least, most] = SCALARS.get(typeName)!.range!;
  const value = least === 0n && text.startsWith('-') ? null : parseInteger(text);
  return value !== null && value >= least && value <= most ? value : null;
}

export function parseReal(text: string): number | null {
  const sign = text.startsWith('-') ? -1 : 1;
  const magnitude = sign < 0 ? text.slice(1) : text;
  if (magnitude === 'inf') return sign * Infinity;
  if (magnitude === 'nan') return NaN;
  const value = Number(parseInteger(magnitude) ?? (/^[\d.]/.test(magnitude) ? magnitude : NaN));
  return Number.isNaN(value) ? null : sign * value;
}

/** The number with the fewest digits that rounds to the same 32-bit float. */
export function shortestFloat(value: number): number {
  for (let digits = 1; digits < 10; digits++) {
    const rounded = Number(value.toPrecision(digits));
    if (Object.is(Math.fround(rounded), value)) return rounded;
  }
  return value;
}

const ESCAPED = '\x07\b\f\n\r\t\v\\\'"?';
const ESCAPES = 'abfnrtv\\\'"?';
const ESCAPE =
  /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|((?:u[\da-fA-F]{4})(?:\\u[\da-fA-F]{4})?)|U([\da-fA-F]{8})|(.?))/gs;

/**
 * Resolves the escapes of a byte string. Returns null if one is invalid.
 *
 * @param isLenient  Reads an unknown escape as its character, as Confluent and Karapace do.
 */
export function unescapeBytes(text: string, isLenient = false): string | null {
  let isValid = true;
  const bytes = text.replace(
    ESCAPE,
    (_, octal?: string, hex?: string, units?: string, point?: string, letter?: string) => {
      if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8) & 0xff);
      if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
      if (units !== undefined) return toByteString(JSON.parse(`"\\${units}"`));
      if (point !== undefined && Number.parseInt(point, 16) <= 0x10ffff)
        return toByteString(String.fromCodePoint(Number.parseInt(point, 16)));
      isValid &&= !!letter && ESCAPES.includes(letter);
      return ESCAPED[ESCAPES.indexOf(letter ?? '')] ?? letter ?? '';
    },
  );
  return isValid || isLenient ? bytes : null;
}

const octalEscape = (byte: string): string => `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`;
const letterEscape = (byte: string): string => `\\${ESCAPES[ESCAPED.indexOf(byte)]}`;

/** As a descriptor holds the default of a `bytes` field. */
export const escapeBytes = (bytes: string): string =>
  bytes.replace(/[^ -~]|[\\'"]/g, (byte) =>
    ('\n\r\t\\\'"'.includes(byte) ? letterEscape : octalEscape)(byte),
  );

/** A string literal as Confluent prints it, except that NUL and bytes that are not UTF-8 are escaped. */
export function quote(bytes: string): string {
  const isText = !/[\x80-\xff]/.test(bytes) || isUtf8(Buffer.from(bytes, 'latin1'));
  if (!isText) return `"${escapeBytes(bytes)}"`;
  const escaped = bytes.replace(/[^ -\xff]|[\\'"]/g, (byte) => {
    if (byte === '\0') return octalEscape(byte);
    return ESCAPED.includes(byte) ? letterEscape(byte) : byte;
  });
  return `"${fromByteString(escaped)}"`;
}

/** Confluent's spelling of a number, unless that has another value. */
export function normalizeNumber(text: string): string {
  const [rounded, value] = [roundNumber(text), parseReal(text)];
  if (Object.is(parseReal(rounded), value)) return rounded;
  return Object.is(value, -0) ? '-0' : String(value);
}

/** As Java's default `DecimalFormat` prints it: no exponent, and at most three decimals, rounded half to even. */
export function roundNumber(text: string): string {
  const integer = parseInteger(text);
  if (integer !== null) return String(integer);
  const written = parseReal(text);
  if (written === null || !Number.isFinite(written)) return text;
  // Confluent reads a number as a float if that loses no digits.
  const value = Math.abs(shortestFloat(Math.fround(written)) === written ? Math.fround(written) : written);
  const sign = text.startsWith('-') ? '-' : '';
  if (value >= 2 ** 53) {
    const [digits, exponent] = value.toExponential().split('e') as [string, string];
    return sign + digits.replace('.', '').padEnd(Number(exponent) + 1, '0');
  }
  const roundsDown = (value * 16) % 4 === 1;
  const shortest = String(value);
  const fixed = /^\d+(\.\d{1,3})?$/.test(shortest)
    ? shortest
    : (roundsDown ? value - 0.0004 : value).toFixed(3);
  return sign + (fixed.includes('.') ? fixed.replace(/\.?0*$/, '') : fixed);
}
