/** Decodes text files as editors and shells save them: UTF-8 or UTF-16, with or without a byte order mark. */
import { isUtf8 } from 'node:buffer';

/** Input that cannot be read. The caller adds the name of the file. */
export class InputError extends Error {
  override readonly name = 'InputError';
  readonly code = 'INPUT';

  constructor(
    readonly line: number,
    readonly reason: string,
  ) {
    super(`line ${line}: ${reason}`);
  }
}

export const NOT_UTF8 = 'neither UTF-8 nor UTF-16 (perhaps Latin-1 or Windows-1252)';

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be' | 'utf-32';

/** Longer marks come first, because that of UTF-32LE begins with that of UTF-16LE. */
const marks: readonly (readonly [bytes: readonly number[], encoding: Encoding])[] = [
  [[0xff, 0xfe, 0, 0], 'utf-32'],
  [[0, 0, 0xfe, 0xff], 'utf-32'],
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
];
const HEAD_SIZE_BYTES = 4;
const NO_BYTES: Buffer = Buffer.alloc(0);

/** Without a mark, UTF-16 is recognized by two ASCII characters at the start. */
function detect(head: Uint8Array, needsMark: boolean): readonly [encoding: Encoding, markSizeBytes: number] {
  const mark = marks.find(([bytes]) => bytes.every((byte, at) => head[at] === byte));
  if (mark !== undefined) return [mark[1], mark[0].length];
  if (needsMark) return ['utf-8', 0];
  const kindOf = (byte: number): string => (byte === 0 ? '0' : byte < 0x80 ? 'a' : '?');
  const shape = Array.from(head.subarray(0, HEAD_SIZE_BYTES), kindOf).join('');
  if (shape === 'a000' || shape === '000a') return ['utf-32', 0];
  return [shape === 'a0a0' ? 'utf-16le' : shape === '0a0a' ? 'utf-16be' : 'utf-8', 0];
}

/**
 * Converts a stream to UTF-8 without a byte order mark. Input that is not UTF-16 passes unchanged, even if it is
 * not valid UTF-8.
 */
export class Utf8Stream {
  #encoding: Encoding | null = null;
  /** The first bytes of the stream, or the first bytes of a UTF-16 character. */
  #rest = NO_BYTES;
  #line = 1;

  /** @param needsMark  For input that may be binary: it is UTF-16 only if it has a byte order mark. */
  constructor(private readonly needsMark = false) {}

  /** @throws InputError  for UTF-32 and for invalid UTF-16. */
  add(chunk: Buffer, isLast = false): Buffer {
    let bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    this.#rest = NO_BYTES;
    if (this.#encoding === null) {
      // A short line from a terminal must not wait for more input.
      const isTypedLine = bytes.length > 1 && bytes.at(-1) === 0x0a && bytes[0]! < 0xfe && !bytes.includes(0);
      const isPlain = isTypedLine || (this.needsMark && bytes[0]! > 0 && bytes[0]! < 0xef);
      if (bytes.length < HEAD_SIZE_BYTES && !isLast && !isPlain) {
        this.#rest = bytes;
        return NO_BYTES;
      }
      const [encoding, markSizeBytes] = detect(bytes, this.needsMark);
      this.#encoding = encoding;
      bytes = bytes.subarray(markSizeBytes);
    }
    if (this.#encoding === 'utf-32') throw new InputError(1, 'the text is UTF-32: save it as UTF-8');
    return this.#encoding === 'utf-8' ? bytes : this.#fromUtf16(bytes, isLast);
  }

  #fromUtf16(bytes: Buffer, isLast: boolean): Buffer {
    const units = Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2)));
    if (this.#encoding === 'utf-16be') units.swap16();
    const text = units.toString('utf16le').replace(/[\ud800-\udbff]$/, '');
    this.#rest = bytes.subarray(text.length * 2);
    const invalidAt = text.search(/\p{Surrogate}/u);
    this.#line += (invalidAt < 0 ? text : text.slice(0, invalidAt)).split('\n').length - 1;
    if (invalidAt >= 0 || (isLast && this.#rest.length > 0))
      throw new InputError(
        this.#line,
        'the text begins as UTF-16, but is not valid UTF-16: save it as UTF-8',
      );
    return Buffer.from(text);
  }
}

/**
 * Decodes a whole file.
 *
 * @param otherwise  What to do with bytes that are not UTF-8: fail, read the file as Latin-1, or replace them with
 *   U+FFFD. The last is for callers that ignore parts of the file, and look for U+FFFD in the rest.
 * @throws InputError
 */
export function decodeText(file: Uint8Array, otherwise: 'reject' | 'latin1' | 'replace' = 'reject'): string {
  const bytes = new Utf8Stream().add(Buffer.from(file.buffer, file.byteOffset, file.length), true);
  if (otherwise === 'replace' || isUtf8(bytes)) return bytes.toString();
  const text = bytes.toString('latin1');
  if (otherwise === 'latin1') return text;
  const line = text.split(/\r\n|\r|\n/).findIndex((one) => !isUtf8(Buffer.from(one, 'latin1'))) + 1;
  throw new InputError(line, `the text is ${NOT_UTF8}: save it as UTF-8`);
}
