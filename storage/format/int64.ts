/** Little-endian 64-bit integers as numbers: exact within ±2^53, the nearest double beyond. */

import {
  readInt32LittleEndian,
  readUint32LittleEndian,
  writeInt32LittleEndian,
  writeUint32LittleEndian,
} from './int32';

const TWO_POW_32 = 0x1_0000_0000;
const HIGH_MAX = 0x7fff_ffff;

export function writeInt64LittleEndian(into: Buffer, at: number, value: number): void {
  const high = Math.floor(value / TWO_POW_32);
  // As a number, 2^63 - 1 is rounded to 2^63, which does not fit an int64.
  writeUint32LittleEndian(into, at, high > HIGH_MAX ? 0xffff_ffff : value - high * TWO_POW_32);
  writeInt32LittleEndian(into, at + 4, Math.min(high, HIGH_MAX));
}

/** Like `writeInt64LittleEndian`, for a view. */
export function setInt64LittleEndian(view: DataView, at: number, value: number): void {
  const high = Math.floor(value / TWO_POW_32);
  if (high < -HIGH_MAX - 1) throw new RangeError(`${value} does not fit an int64`);
  view.setUint32(at, high > HIGH_MAX ? 0xffff_ffff : value - high * TWO_POW_32, true);
  view.setInt32(at + 4, Math.min(high, HIGH_MAX), true);
}

export const readInt64LittleEndian = (from: Buffer, at: number): number =>
  joined(readInt32LittleEndian(from, at + 4), readUint32LittleEndian(from, at));

/**
 * Joins two halves. V8 stores a product with 2^32 as a double, even if it is 0. A field that held one double
 * is a double in all objects of its class, which would take twice the memory.
 */
export const joined = (high: number, low: number): number => (high === 0 ? low : high * TWO_POW_32 + low);
