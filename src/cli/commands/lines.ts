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
    const bytes = this.#rest.length === 1 ? chunk : Buffer.concat(this.#rest);
    const lines: Buffer[] = [];
    let from = 0;
    for (let at = bytes.length - recent.length; ; at = from) {
      at = bytes.indexOf(this.delimiter, at);
      if (at < 0) break;
      lines.push(bytes.subarray(from, at));
      from = at + this.delimiter.length;
    }
    this.#rest = from === bytes.length ? [] : [bytes.subarray(from)];
    this.#tail = overlap === 0 ? this.#tail : bytes.subarray(Math.max(from, bytes.length - overlap));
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
