/**
 * Little-endian 32-bit integers. Buffer's methods validate their arguments in several calls, so these functions
 * call them only for invalid arguments, to throw their RangeError.
 */

export function writeUint32LittleEndian(into: Buffer, at: number, value: number): void {
  if (value >>> 0 !== value || !(at >= 0 && at + 4 <= into.length)) {
    into.writeUInt32LE(value, at);
    return;
  }
  into[at] = value;
  into[at + 1] = value >>> 8;
  into[at + 2] = value >>> 16;
  into[at + 3] = value >>> 24;
}

export function writeInt32LittleEndian(into: Buffer, at: number, value: number): void {
  if ((value | 0) === value) writeUint32LittleEndian(into, at, value >>> 0);
  else into.writeInt32LE(value, at);
}

export function readInt32LittleEndian(from: Buffer, at: number): number {
  if (!(at >= 0 && at + 4 <= from.length)) return from.readInt32LE(at);
  return from[at]! | (from[at + 1]! << 8) | (from[at + 2]! << 16) | (from[at + 3]! << 24);
}

export const readUint32LittleEndian = (from: Buffer, at: number): number =>
  readInt32LittleEndian(from, at) >>> 0;
