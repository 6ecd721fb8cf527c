/**
 * Splits a stream into JSON values: one per line, pretty-printed one after another, or the elements of arrays. It
 * holds one value in memory at a time.
 */
import { InputError, Utf8Stream } from './encoding';
import { INCOMPLETE, JsonLimitError, type JsonNode, JsonParser } from './json-syntax';

export interface JsonItem {
  /** The line in which the value begins. */
  readonly line: number;
  readonly node: JsonNode;
}

/** An item beyond one of the limits ends the stream. */
export interface JsonStreamOptions {
  /** For the values of one item, nested ones included. */
  readonly valuesMax?: number;
  readonly sizeBytesMax?: number;
  /** See `JsonParser`. */
  readonly opaqueNames?: readonly string[];
  /** The next chunk may be long in coming, so a large item is returned as soon as its line has ended. */
  readonly isLive?: boolean;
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
  readonly #valuesMax: number;
  readonly #sizeBytesMax: number;
  readonly #opaqueNames: readonly string[] | undefined;
  readonly #isLive: boolean;

  constructor({ valuesMax, sizeBytesMax, opaqueNames, isLive }: JsonStreamOptions = {}) {
    this.#valuesMax = valuesMax ?? Number.POSITIVE_INFINITY;
    this.#sizeBytesMax = Math.min(sizeBytesMax ?? ITEM_SIZE_BYTES_MAX, ITEM_SIZE_BYTES_MAX);
    this.#opaqueNames = opaqueNames;
    this.#isLive = isLive ?? false;
  }

  /** Tells an empty array from input that is only blanks and comments. */
  get hadArray(): boolean {
    return this.#hadArray;
  }

  /** Returns the values that are now complete, and errors in their place. Nodes refer to the memory of `chunk`. */
  add(chunk: Buffer, isLast = false): readonly (JsonItem | InputError)[] {
    return [...this.items(chunk, isLast)];
  }

  /** Like `add`, but parses each value only when it is needed. Take them all before the next call. */
  *items(chunk: Buffer, isLast = false): Generator<JsonItem | InputError> {
    if (this.#state === 'ended') return;
    try {
      const text = this.#text.add(chunk, isLast);
      this.#chunks.push(text);
      this.#sizeBytes += text.length;
      // A writer that pauses has ended its line.
      const mayPause = this.#isLive && text.at(-1) === 0x0a;
      if (!isLast && this.#sizeBytes < this.#retrySizeBytes && !mayPause) return;
      let rest = this.#chunks.length === 1 ? text : Buffer.concat(this.#chunks);
      do {
        if (this.#state === 'skipping') rest = this.#skip(rest);
        if (this.#state === 'skipping') break;
        rest = yield* this.#read(rest, isLast);
      } while (this.#state !== 'reading');
      this.#checkSize(rest.length);
      if (isLast && this.#arrayLine > 0)
        throw new InputError(this.#arrayLine, 'invalid JSON: the array is not closed');
      this.#chunks = rest.length === 0 ? [] : [rest];
      this.#sizeBytes = rest.length;
      this.#retrySizeBytes =
        rest.length > EAGER_SIZE_BYTES_MAX ? Math.min(rest.length * 1.5, this.#sizeBytesMax + 1) : 0;
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      this.#state = 'ended';
      yield error;
    }
  }

  #checkSize(sizeBytes: number): void {
    if (sizeBytes > this.#sizeBytesMax)
      throw new JsonLimitError(this.#line, `the JSON exceeds the limit of ${this.#sizeBytesMax} bytes`);
  }

  /** Returns the bytes that it did not consume. @throws InputError  within an array, or at a limit. */
  *#read(bytes: Buffer, isLast: boolean): Generator<JsonItem | InputError, Buffer> {
    const parser = new JsonParser(bytes, isLast, this.#line, this.#valuesMax, this.#opaqueNames);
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
          const item = { line: parser.line, node: parser.value() };
          this.#checkSize(item.node.end - item.node.start);
          yield item;
        }
        consumed = parser.at;
        this.#line = parser.line;
      }
    } catch (error) {
      if (error !== INCOMPLETE) {
        if (!(error instanceof InputError) || error instanceof JsonLimitError || this.#arrayLine > 0)
          throw error;
        yield error;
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
