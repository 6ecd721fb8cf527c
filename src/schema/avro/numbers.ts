/** Numbers as text: Java's notation for floating point, and exact decimals. */

/** `1.5e+3` as Java writes it: `1500.0`, with an exponent only outside 10^-3 to 10^7. */
function javaNotation(exponential: string): string {
  const [mantissa, power] = exponential.split('e') as [string, string];
  const exponent = Number(power);
  if (exponent < -3 || exponent >= 7) return `${mantissa}E${exponent}`;
  const plain = String(Number(exponential));
  return plain.includes('.') ? plain : `${plain}.0`;
}

/** NaN and the infinities become JSON strings, as in Jackson. */
function specialText(value: number): string | null {
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  return Number.isFinite(value) ? null : `"${value}"`;
}

/** As `Double.toString` of Java 19 and newer: the shortest exact text of at least two digits. */
export function doubleJson(value: number): string {
  const special = specialText(value);
  if (special !== null) return special;
  const shortest = value.toExponential();
  return javaNotation(shortest.includes('.') ? shortest : value.toExponential(1));
}

/** As `Float.toString`. `value` must be a 32-bit float. */
export function floatJson(value: number): string {
  const special = specialText(value);
  if (special !== null) return special;
  let decimals = 1;
  while (decimals < 8 && Math.fround(Number(value.toExponential(decimals))) !== value) decimals++;
  return javaNotation(value.toExponential(decimals));
}

/** The number `digits` × 10^-`scale`. */
export interface Decimal {
  readonly digits: bigint;
  readonly scale: number;
}

/** Converting between text and binary takes quadratic time. */
export const DIGITS_MAX = 1000;

export function parseDecimal(text: string): Decimal | null {
  const match =
    text.length > DIGITS_MAX + 20 ? null : /^(-?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,10}))?$/.exec(text);
  if (match === null) return null;
  const [, whole, fraction = '', exponent = '0'] = match;
  return { digits: BigInt(whole! + fraction), scale: fraction.length - Number(exponent) };
}

/** The digits at another scale; null if that would round, or add more than `DIGITS_MAX` of them. */
export function rescale({ digits, scale }: Decimal, newScale: number): bigint | null {
  if (digits === 0n || scale === newScale) return digits;
  if (Math.abs(newScale - scale) > DIGITS_MAX) return null;
  const factor = 10n ** BigInt(Math.abs(newScale - scale));
  if (newScale > scale) return digits * factor;
  return digits % factor === 0n ? digits / factor : null;
}

export function decimalText({ digits, scale }: Decimal): string {
  if (scale === 0) return String(digits);
  if (scale < 0 || scale >= DIGITS_MAX) return `${digits}E${-scale}`;
  const text = String(digits < 0n ? -digits : digits).padStart(scale + 1, '0');
  return `${digits < 0n ? '-' : ''}${text.slice(0, -scale)}.${text.slice(-scale)}`;
}

/** Reads big-endian two's complement. */
export const signedOf = (bytes: Buffer): bigint =>
  bytes.length === 0 ? 0n : BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`));

/** The shortest big-endian two's complement. */
export function signedBytes(value: bigint): Buffer {
  const magnitude = value < 0n ? ~value : value;
  const size = magnitude === 0n ? 1 : Math.floor(magnitude.toString(2).length / 8) + 1;
  const hex = BigInt.asUintN(8 * size, value).toString(16);
  return Buffer.from(hex.padStart(2 * size, '0'), 'hex');
}
