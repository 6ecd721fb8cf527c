/** Writes the primitives of Avro's binary encoding into a growing buffer. */
import { LimitError } from '../errors';

const SIZE_BYTES_MAX = 128 * 1024 * 1024;

export class Writer {
  #bytes = Buffer.allocUnsafe(256);
  /** Setting it back discards what was written since. */
  at = 0;

  /** Returns the start of `size` new bytes. It may replace the buffer. */
  #reserve(size: number): number {
    const { at } = this;
    if (at + size > SIZE_BYTES_MAX)
      throw new LimitError('size', `the payload exceeds the limit of ${SIZE_BYTES_MAX} bytes`);
    if (at + size > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, at + size));
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    this.at += size;
    return at;
  }

  byte(value: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
  }

  int(value: number): void {
    let zigzag = ((value << 1) ^ (value >> 31)) >>> 0;
    for (; zigzag >= 0x80; zigzag >>>= 7) this.byte((zigzag & 0x7f) | 0x80);
    this.byte(zigzag);
  }

  long(value: bigint): void {
    let zigzag = (value << 1n) ^ (value >> 63n);
    for (; zigzag >= 0x80n; zigzag >>= 7n) this.byte(Number(zigzag & 0x7fn) | 0x80);
    this.byte(Number(zigzag));
  }

  float(value: number): void {
    const at = this.#reserve(4);
    this.#bytes.writeFloatLE(value, at);
  }

  double(value: number): void {
    const at = this.#reserve(8);
    this.#bytes.writeDoubleLE(value, at);
  }

  fixed(bytes: Buffer): void {
    const at = this.#reserve(bytes.length);
    bytes.copy(this.#bytes, at);
  }

  bytes(bytes: Buffer): void {
    this.int(bytes.length);
    this.fixed(bytes);
  }

  finish(): Buffer {
    return this.#bytes.subarray(0, this.at);
  }
}
