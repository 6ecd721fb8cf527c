/** Exact arithmetic on JSON numbers. Doubles would round 64-bit integers, and 0.3 would be no multiple of 0.1. */
import type { Budget } from '../budget';
import type { JsonNumber } from '../json';

/** `sign * digits * 10^exponent`. The digits have no leading or trailing zeros, so zero has none. */
interface Decimal {
  readonly sign: -1 | 0 | 1;
  readonly digits: string;
  readonly exponent: number;
}

const ZERO: Decimal = { sign: 0, digits: '', exponent: 0 };
const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** Doubles hold every integer of this many digits. */
const EXACT_LENGTH_MAX = 15;

function decimalOf({ text }: JsonNumber, budget: Budget): Decimal {
  budget.spend(8 + (text.length >> 2));
  const [, minus, whole, fraction = '', exponent = '0'] = NUMBER.exec(text)!;
  const all = whole + fraction;
  let [start, end] = [0, all.length];
  while (all[start] === '0') start++;
  if (start === end) return ZERO;
  while (all[end - 1] === '0') end--;
  return {
    sign: minus === '' ? 1 : -1,
    digits: all.slice(start, end),
    exponent: Number(exponent) - fraction.length + (all.length - end),
  };
}

const isSmallInteger = (number: JsonNumber): boolean =>
  number.text.length <= EXACT_LENGTH_MAX && number.isInteger;

/** Negative, zero or positive as `left` is less than, equal to or greater than `right`. */
export function compareNumbers(left: JsonNumber, right: JsonNumber, budget: Budget): number {
  budget.spend(2 + ((left.text.length + right.text.length) >> 2));
  // Rounding keeps the order, so only numbers that round to the same double need their digits.
  const leftValue = left.value;
  const rightValue = right.value;
  if (leftValue !== rightValue) return leftValue < rightValue ? -1 : 1;
  if (left.text === right.text) return 0;
  const [one, other] = [decimalOf(left, budget), decimalOf(right, budget)];
  if (one.sign !== other.sign) return one.sign - other.sign;
  const magnitude = one.digits.length + one.exponent - (other.digits.length + other.exponent);
  if (magnitude !== 0) return one.sign * magnitude;
  return one.digits === other.digits ? 0 : one.sign * (one.digits < other.digits ? -1 : 1);
}

/** True also for `1.0` and `1e2`. */
export const isIntegral = (number: JsonNumber, budget: Budget): boolean =>
  number.isInteger || decimalOf(number, budget).exponent >= 0;

export const isZero = (number: JsonNumber, budget: Budget): boolean => decimalOf(number, budget).sign === 0;

/** @param divisor  Not zero. */
export function isMultipleOf(number: JsonNumber, divisor: JsonNumber, budget: Budget): boolean {
  if (isSmallInteger(number) && isSmallInteger(divisor)) return number.value % divisor.value === 0;
  const [one, other] = [decimalOf(number, budget), decimalOf(divisor, budget)];
  if (one.sign === 0) return true;
  if (!(one.exponent >= other.exponent)) return false;
  // A number of n digits has fewer than 4n factors of 2 or 5, so further zeros change nothing.
  const shift = Math.min(one.exponent - other.exponent || 0, 4 * other.digits.length);
  budget.spend(10 + 2 * (one.digits.length + other.digits.length + shift));
  return (BigInt(one.digits) * 10n ** BigInt(shift)) % BigInt(other.digits) === 0n;
}

/** The same text for equal numbers. */
export function canonicalNumber(number: JsonNumber, budget: Budget): string {
  const { digits, exponent, sign } = decimalOf(number, budget);
  return sign === 0 ? '0' : `${sign < 0 ? '-' : ''}${digits}e${exponent}`;
}

/** As Java's `BigDecimal` prints it: `1.50` stays, `1e3` becomes `1E+3`, and zero has no sign. */
export function printBigDecimal(number: JsonNumber, budget: Budget): string {
  const { text } = number;
  if (number.isInteger) return text === '-0' ? '0' : text;
  budget.spend(20 + text.length);
  const [, minus, whole, fraction = '', exponent = '0'] = NUMBER.exec(text)!;
  const digits = (whole + fraction).replace(/^0+(?=\d)/, '');
  const sign = digits === '0' ? '' : minus;
  const scale = BigInt(fraction.length) - BigInt(exponent);
  const adjusted = BigInt(digits.length - 1) - scale;
  if (scale === 0n) return sign + digits;
  if (scale > 0n && adjusted >= -6n) {
    const padded = digits.padStart(Number(scale) + 1, '0');
    return `${sign}${padded.slice(0, -Number(scale))}.${padded.slice(-Number(scale))}`;
  }
  const mantissa = digits.length > 1 ? `${digits[0]}.${digits.slice(1)}` : digits;
  return `${sign}${mantissa}E${adjusted >= 0n ? '+' : ''}${adjusted}`;
}
