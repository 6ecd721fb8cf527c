/**
 * Splits a stream into JSON values: one per line, pretty-printed one after another, or the elements of arrays. It
 * holds one value in memory at a time.
 */
import { InputError, Utf8Stream } from './encoding';
import { INCOMPLETE, type JsonNode, JsonParser } from './json-syntax';

export interface JsonItem {
  /** The line in which the value begins. */
  readonly line: number;
  readonly node: JsonNode;
}

const ITEM_SIZE_BYTES_MAX = 64 * 1024 * 1024;
/** An incomplete value is parsed again from its start. Above this size that waits until it has grown by half. */
const EAGER_SIZE_BYTES_MAX = 256 * 1024;
const [COMMA, OPEN_ARRAY, CLOSE_ARRAY] = Buffer.from(',[]');

export class JsonStream {
  readonly #text = new Utf8Stream();
  /** Bytes that are not consumed yet. */
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #retrySizeBytes = 0;
  #line = 1;
  /** The line of the open top-level array; 0: none. */
  #arrayLine = 0;
  #hadArray = false;
  /** After an error the stream skips to the next line that begins an object, or ends if there is no such way. */
  #state: 'reading' | 'skipping' | 'ended' = 'reading';

  /** @param valuesMax  For the values, nested ones included, that one call of `add` parses. */
  constructor(private readonly valuesMax = Number.POSITIVE_INFINITY) {}

  /** Tells an empty array from input that is only blanks and comments. */
  get hadArray(): boolean {
    return this.#hadArray;
  }

  /** Returns the values that are now complete, and errors in their place. Nodes refer to the memory of `chunk`. */
  add(chunk: Buffer, isLast = false): readonly (JsonItem | InputError)[] {
    const items: (JsonItem | InputError)[] = [];
    if (this.#state === 'ended') return items;
    try {
      const text = this.#text.add(chunk, isLast);
      this.#chunks.push(text);
      this.#sizeBytes += text.length;
      if (!isLast && this.#sizeBytes < this.#retrySizeBytes && text.at(-1) !== 0x0a) return items;
      let rest = this.#chunks.length === 1 ? text : Buffer.concat(this.#chunks);
      do {
        if (this.#state === 'skipping') rest = this.#skip(rest);
        if (this.#state === 'skipping') break;
        rest = this.#read(rest, isLast, items);
      } while (this.#state !== 'reading');
      if (rest.length > ITEM_SIZE_BYTES_MAX)
        throw new InputError(this.#line, `a JSON value may have up to ${ITEM_SIZE_BYTES_MAX / 2 ** 20} MiB`);
      if (isLast && this.#arrayLine > 0)
        throw new InputError(this.#arrayLine, 'invalid JSON: the array is not closed');
      this.#chunks = rest.length === 0 ? [] : [rest];
      this.#sizeBytes = rest.length;
      this.#retrySizeBytes = rest.length > EAGER_SIZE_BYTES_MAX ? rest.length * 1.5 : 0;
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      items.push(error);
      this.#state = 'ended';
    }
    return items;
  }

  /** Returns the bytes that it did not consume. @throws InputError  within an array. */
  #read(bytes: Buffer, isLast: boolean, items: (JsonItem | InputError)[]): Buffer {
    const parser = new JsonParser(bytes, isLast, this.#line, this.valuesMax);
    let consumed = 0;
    try {
      for (;;) {
        const byte = parser.peek();
        consumed = parser.at;
        this.#line = parser.line;
        if (byte === undefined) break;
        if (byte === COMMA) {
          parser.at++;
        } else if (byte === (this.#arrayLine === 0 ? OPEN_ARRAY : CLOSE_ARRAY)) {
          this.#arrayLine = byte === OPEN_ARRAY ? parser.line : 0;
          this.#hadArray = true;
          parser.at++;
        } else {
          items.push({ line: parser.line, node: parser.value() });
        }
        consumed = parser.at;
        this.#line = parser.line;
      }
    } catch (error) {
      if (error !== INCOMPLETE) {
        if (!(error instanceof InputError) || this.#arrayLine > 0) throw error;
        items.push(error);
        this.#state = 'skipping';
      }
    }
    return bytes.subarray(consumed);
  }

  #skip(bytes: Buffer): Buffer {
    const found = bytes.indexOf('\n{');
    // The last byte is kept, because it may be the line end.
    const end = found < 0 ? Math.max(0, bytes.length - 1) : found + 1;
    for (let at = 0; at < end; at++) if (bytes[at] === 0x0a) this.#line++;
    if (found >= 0) this.#state = 'reading';
    return bytes.subarray(end);
  }
}
