/** Splits a byte stream at a delimiter. */
export class LineSplitter {
  /**
   * The bytes after the last delimiter. Joined only when the line is complete, since a line may be as long as
   * a file.
   */
  #rest: Buffer[] = [];
  /** Last bytes of `#rest`, in which a delimiter may have begun. */
  #tail: Buffer = Buffer.alloc(0);

  constructor(private readonly delimiter: Buffer) {}

  /** Returns the complete lines, without the delimiter. */
  add(chunk: Buffer): Buffer[] {
    const overlap = Math.max(0, this.delimiter.length - 1);
    const recent = this.#tail.length === 0 ? chunk : Buffer.concat([this.#tail, chunk]);
    this.#rest.push(chunk);
    if (this.delimiter.length === 0 || !recent.includes(this.delimiter)) {
      this.#tail = overlap === 0 ? this.#tail : recent.subarray(-overlap);
      return [];
    }
    // A search in a string costs a fraction of one in a buffer, which calls native code.
    const [text, delimiter] = [recent.toString('latin1'), this.delimiter.toString('latin1')];
    let at = text.indexOf(delimiter);
    const firstSizeBytes = this.#rest.reduce((sum, { length }) => sum + length, at - recent.length);
    const lines: Buffer[] = [Buffer.concat(this.#rest, firstSizeBytes)];
    let from = at + delimiter.length;
    for (at = text.indexOf(delimiter, from); at >= 0; at = text.indexOf(delimiter, from)) {
      lines.push(recent.subarray(from, at));
      from = at + delimiter.length;
    }
    this.#rest = from === recent.length ? [] : [recent.subarray(from)];
    this.#tail = overlap === 0 ? this.#tail : recent.subarray(Math.max(from, recent.length - overlap));
    return lines;
  }

  /** The text after the last delimiter, if any. */
  end(): Buffer[] {
    const rest = Buffer.concat(this.#rest);
    this.#rest = [];
    this.#tail = Buffer.alloc(0);
    return rest.length === 0 ? [] : [rest];
  }
}

const [LF, CR] = [0x0a, 0x0d];

/** Input without a line feed is held up to this size, which is far above that of an ordinary record. */
const UNDECIDED_SIZE_BYTES_MAX = 16 * 1024 * 1024;

/** Splits text at LF, CR LF and CR. A line is returned as soon as it is known to have ended. */
export class TextLines {
  readonly #splitter = new LineSplitter(Buffer.of(LF));
  /** Whether a CR alone ends a line; null until that is known. */
  #endsAtCr: boolean | null;
  #isAfterCr = false;
  /** The size of the chunks since the first CR, while `#endsAtCr` is null. */
  #undecidedSizeBytes = 0;

  /** @param loneCr  `without-lf`: a CR alone is data, unless the input has no line feed. */
  constructor(loneCr: 'always' | 'without-lf' = 'always') {
    this.#endsAtCr = loneCr === 'always' ? true : null;
  }

  /** Whether a CR has arrived that may yet turn out to be data. */
  get isUndecided(): boolean {
    return this.#endsAtCr === null && this.#undecidedSizeBytes > 0;
  }

  add(chunk: Buffer): Buffer[] {
    if (this.#endsAtCr === null) {
      if (chunk.includes(LF)) this.#endsAtCr = false;
      else if (this.isUndecided || chunk.includes(CR)) this.#undecidedSizeBytes += chunk.length;
    }
    const lines = this.#splitter.add(this.#endsAtCr ? this.#withLineFeeds(chunk) : chunk).map(withoutCr);
    return this.isUndecided && this.#undecidedSizeBytes > UNDECIDED_SIZE_BYTES_MAX ? this.decide() : lines;
  }

  /** Stops waiting for a line feed, and returns the lines that were held. */
  decide(): Buffer[] {
    if (!this.isUndecided) return [];
    this.#endsAtCr = true;
    return this.add(this.#splitter.end()[0]!);
  }

  end(): Buffer[] {
    return this.decide().concat(this.#splitter.end().map(withoutCr));
  }

  #withLineFeeds(chunk: Buffer): Buffer {
    if (!this.#isAfterCr && !chunk.includes(CR)) return chunk;
    const bytes = Buffer.allocUnsafe(chunk.length);
    let length = 0;
    for (const byte of chunk) {
      if (!(this.#isAfterCr && byte === LF)) bytes[length++] = byte === CR ? LF : byte;
      this.#isAfterCr = byte === CR;
    }
    return bytes.subarray(0, length);
  }
}

const withoutCr = (line: Buffer): Buffer => (line[line.length - 1] === CR ? line.subarray(0, -1) : line);
