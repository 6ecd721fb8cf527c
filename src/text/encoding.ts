/** Decodes text files as editors and shells save them: UTF-8, or what a byte order mark names. */
import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';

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

/** Longer marks come first, because that of UTF-32LE begins with that of UTF-16LE. */
const MARKS: readonly (readonly [bytes: Buffer, encoding: string])[] = [
  [Buffer.of(0xff, 0xfe, 0, 0), 'utf-32'],
  [Buffer.of(0, 0, 0xfe, 0xff), 'utf-32'],
  [Buffer.of(0xef, 0xbb, 0xbf), 'utf-8'],
  [Buffer.of(0xff, 0xfe), 'utf-16le'],
  [Buffer.of(0xfe, 0xff), 'utf-16be'],
];
const NO_BYTES: Buffer = Buffer.alloc(0);

const beginsWith = (bytes: Buffer, start: Buffer): boolean => start.equals(bytes.subarray(0, start.length));

/**
 * Converts a stream to UTF-8 without a byte order mark. Input that is not UTF-16 passes unchanged, even if it is
 * not valid UTF-8.
 */
export class Utf8Stream {
  /** The first bytes, while they may be a part of a mark. */
  #head: Buffer | null = NO_BYTES;
  #utf16: TextDecoder | null = null;

  constructor(private readonly mayBeBinary = false) {}

  /** @throws InputError  for UTF-32, and for UTF-16 that is invalid or has no mark. */
  add(chunk: Buffer, isLast = false): Buffer {
    const bytes = this.#head === null ? chunk : this.#afterMark(Buffer.concat([this.#head, chunk]), isLast);
    try {
      return this.#utf16 === null ? bytes : Buffer.from(this.#utf16.decode(bytes, { stream: !isLast }));
    } catch {
      throw new InputError(1, 'the text begins as UTF-16, but is not valid UTF-16: save it as UTF-8');
    }
  }

  #afterMark(head: Buffer, isLast: boolean): Buffer {
    const isPartial = !isLast && MARKS.some(([mark]) => mark.length > head.length && beginsWith(mark, head));
    this.#head = isPartial ? head : null;
    if (isPartial) return NO_BYTES;
    const [mark, encoding] = MARKS.find(([bytes]) => beginsWith(head, bytes)) ?? [NO_BYTES, null];
    if (encoding === 'utf-32') throw new InputError(1, 'the text is UTF-32: save it as UTF-8');
    if (encoding === null && !this.mayBeBinary && head.subarray(0, 2).includes(0))
      throw new InputError(
        1,
        'the text has null bytes, like UTF-16 without a byte order mark: save it as UTF-8',
      );
    if (encoding?.startsWith('utf-16')) this.#utf16 = new TextDecoder(encoding, { fatal: true });
    return head.subarray(mark.length);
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
