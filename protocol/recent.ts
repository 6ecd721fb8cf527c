/**
 * Readers that remember their last value. Consecutive requests mostly name the same client, topic or group. Comparing
 * the bytes is cheaper than making a string, and the old string already has its hash for the lookup that follows.
 */
import { readInt32, readText, readUuid } from './types';

/** Comparing a longer text would save nothing. */
const SIZE_BYTES_MAX = 64;

export class RecentText {
  /** Each character stands for one byte. */
  #text = '';

  /** Like `readText`. */
  read(b: Buffer, p: number, sizeBytes: number): string {
    const recent = this.#text;
    if (sizeBytes === recent.length) {
      // Similar names tend to differ at the end.
      let at = sizeBytes - 1;
      while (at >= 0 && recent.charCodeAt(at) === b[p + at]) at--;
      if (at < 0) return recent;
    }
    const text = readText(b, p, sizeBytes);
    if (sizeBytes <= SIZE_BYTES_MAX && text.length === sizeBytes) this.#text = text;
    return text;
  }
}

export class RecentUuid {
  readonly #words = new Int32Array(4);
  #text = '00000000-0000-0000-0000-000000000000';

  /** Like `readUuid`. */
  read(b: Buffer, p: number): string {
    let isSame = true;
    for (let at = 0; at < 4; at++) {
      const word = readInt32(b, p + 4 * at);
      isSame &&= word === this.#words[at];
      this.#words[at] = word;
    }
    if (!isSame) this.#text = readUuid(b, p);
    return this.#text;
  }
}
