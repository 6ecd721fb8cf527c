/** Reads the primitives of Avro's binary encoding. Every method throws `Mismatch` for malformed bytes. */
import { isUtf8 } from 'node:buffer';
import { Mismatch } from './mismatch';

const NO_BYTES = Buffer.alloc(0);
const TRUNCATED = 'the payload ends too early';
/** From this size on, Node's check is worth the view that it needs. */
const NATIVE_CHECK_BYTES_MIN = 512;

export class Reader {
  bytes: Buffer = NO_BYTES;
  at = 0;
  end = 0;
  /** The size that the last block header declared, or -1. */
  blockSize = -1;

  /** Without arguments it releases the payload. */
  reset(bytes: Buffer = NO_BYTES, start = 0, end = bytes.length): void {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
  }

  /** Moves past `size` bytes and returns their start. */
  skip(size: number): number {
    const { at } = this;
    if (size > this.end - at) throw new Mismatch(TRUNCATED);
    this.at = at + size;
    return at;
  }

  boolean(): boolean {
    const byte = this.bytes[this.skip(1)]!;
    if (byte > 1) throw new Mismatch(`a boolean must be 0 or 1, not ${byte}`);
    return byte === 1;
  }

  int(): number {
    let zigzag = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.bytes[this.skip(1)]!;
      if (shift === 28 && byte > 0x0f) throw new Mismatch('an int exceeds 32 bits');
      zigzag |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (zigzag >>> 1) ^ -(zigzag & 1);
    }
  }

  /** Moves past a long and returns its start. */
  skipLong(): number {
    const { at, bytes, end } = this;
    for (let next = at; next < end; next++) {
      if (next - at === 9 && bytes[next]! > 1) throw new Mismatch('a long exceeds 64 bits');
      if (bytes[next]! >= 0x80) continue;
      this.at = next + 1;
      return at;
    }
    throw new Mismatch(TRUNCATED);
  }

  /** A long that is a count or a length. Rounded above 2^52, where it exceeds every limit. */
  count(): number {
    const start = this.skipLong();
    let magnitude = 0;
    for (let at = this.at - 1; at > start; at--) magnitude = magnitude * 128 + (this.bytes[at]! & 0x7f);
    const first = this.bytes[start]!;
    magnitude = magnitude * 64 + ((first & 0x7f) >> 1);
    return first & 1 ? -magnitude - 1 : magnitude;
  }

  long(): bigint {
    const start = this.skipLong();
    let zigzag = 0n;
    for (let at = this.at - 1; at >= start; at--) zigzag = (zigzag << 7n) | BigInt(this.bytes[at]! & 0x7f);
    return (zigzag >> 1n) ^ -(zigzag & 1n);
  }

  /** The index of an enum's symbol or a union's branch. */
  index(count: number, what: 'symbol' | 'union branch'): number {
    const index = this.int();
    if (index < 0 || index >= count)
      throw new Mismatch(`${what} ${index} does not exist; there are ${count}`);
    return index;
  }

  /** Moves past a length and that many bytes, and returns their start. */
  skipBytes(): number {
    const size = this.count();
    const left = this.end - this.at;
    if (size < 0) throw new Mismatch(`the length ${size} is negative`);
    if (size > left) throw new Mismatch(`the length ${size} exceeds the ${left} bytes that remain`);
    return this.skip(size);
  }

  skipString(): number {
    const start = this.skipBytes();
    if (!isText(this.bytes, start, this.at)) throw new Mismatch('the string is not valid UTF-8');
    return start;
  }

  /** Reads the header of a block of an array or map, and returns its count. 0 ends the collection. */
  block(): number {
    const count = this.count();
    this.blockSize = count < 0 ? this.count() : -1;
    if (count < 0 && this.blockSize < 0) throw new Mismatch(`the block size ${this.blockSize} is negative`);
    return Math.abs(count);
  }

  /** Readers that skip a field trust the declared size, so it must be right. */
  checkBlockSize(start: number, declaredSize: number): void {
    if (declaredSize >= 0 && declaredSize !== this.at - start)
      throw new Mismatch(`a block declares ${declaredSize} bytes but has ${this.at - start}`);
  }

  checkEnd(): void {
    const left = this.end - this.at;
    if (left > 0) throw new Mismatch(`${left} ${left === 1 ? 'byte follows' : 'bytes follow'} the value`);
  }
}

/** Well-formed UTF-8, by table 3-7 of the Unicode Standard. */
function isText(bytes: Buffer, start: number, end: number): boolean {
  if (end - start >= NATIVE_CHECK_BYTES_MIN) return isUtf8(bytes.subarray(start, end));
  for (let at = start; at < end;) {
    const lead = bytes[at++]!;
    if (lead < 0x80) continue;
    const next = at + (lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3);
    if (lead < 0xc2 || lead > 0xf4 || next > end) return false;
    const second = bytes[at]!;
    if (second < (lead === 0xe0 ? 0xa0 : lead === 0xf0 ? 0x90 : 0x80)) return false;
    if (second > (lead === 0xed ? 0x9f : lead === 0xf4 ? 0x8f : 0xbf)) return false;
    for (at++; at < next; at++) if ((bytes[at]! & 0xc0) !== 0x80) return false;
  }
  return true;
}
