/**
 * Little-endian 32-bit integers. Buffer's methods validate their arguments in several calls, and each entry has about
 * twenty fields. So these functions call them only for invalid arguments, to throw their RangeError.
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

/** Writes two 16-bit fields that follow each other. */
export function writeUint16PairLittleEndian(into: Buffer, at: number, first: number, second: number): void {
  if ((first & 0xffff) === first && (second & 0xffff) === second) {
    writeUint32LittleEndian(into, at, first + second * 0x1_0000);
    return;
  }
  into.writeUInt16LE(first, at);
  into.writeUInt16LE(second, at + 2);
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
