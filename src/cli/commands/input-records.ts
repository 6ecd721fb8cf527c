/** Parses records from the lines of standard input: plain text, or the output of `consume --json`. */
import type { NewHeader } from '../../../protocol/batch';
import type { ProducedRecord } from '../../client/producer';
import { isRecordJson, recordOfJson } from '../../client/record-json';
import { ArgumentError } from './output';
import { unescaped } from './record-format';

export interface InputOptions {
  readonly json: boolean;
  readonly key: string | undefined;
  readonly keyDelimiter: string | undefined;
  readonly delimiter: string | undefined;
  readonly header: readonly string[];
  readonly timestamp: number | undefined;
  readonly nullOnEmpty: boolean;
}

/** A record with the number of its line, for error messages. */
export interface InputRecord extends ProducedRecord {
  readonly line: number;
}

type ToRecord = (bytes: Buffer, timestamp: number, line: number) => InputRecord;

const BYTE_ORDER_MARK = Buffer.from('\ufeff');
const CARRIAGE_RETURN = 13;
/** UTF-16 byte order marks. These bytes never occur in UTF-8. */
const wideMarks: readonly Buffer[] = [Buffer.from([0xff, 0xfe]), Buffer.from([0xfe, 0xff])];

export class InputRecords {
  readonly #options: InputOptions;
  readonly #fromText: ToRecord;
  readonly #headers: readonly NewHeader[];
  /** Decided by the first line. */
  #areJson = false;
  #line = 0;

  /** @throws ArgumentError  for invalid options. */
  constructor(options: InputOptions) {
    this.#options = options;
    this.#headers = options.header.map((word) => {
      const at = word.search(/[=:]/);
      if (at <= 0) throw new ArgumentError(`--header ${word}: expected name=value`);
      return { key: word.slice(0, at), value: Buffer.from(word.slice(at + 1)) };
    });
    this.#fromText = textReader(options, this.#headers);
  }

  /** null: an empty line between JSON records. @throws ArgumentError  with the number of the line. */
  take(bytes: Buffer, nowMs: number): InputRecord | null {
    const line = ++this.#line;
    const own = this.#options.delimiter === undefined ? plainLine(bytes, line === 1) : bytes;
    if (line === 1) this.#areJson = this.#mayBeJson && isRecordJson(own);
    const timestamp = this.#options.timestamp ?? nowMs;
    if (!this.#areJson) return this.#fromText(own, timestamp, line);
    if (own.length === 0) return null;
    try {
      const record = recordOfJson(JSON.parse(own.toString()), nowMs);
      const headers = [...(record.headers ?? []), ...this.#headers];
      return { ...record, headers, timestamp: this.#options.timestamp ?? record.timestamp, line };
    } catch (error) {
      throw new ArgumentError(
        `Line ${line} is not a record in the format of consume --json: ${(error as Error).message}`,
      );
    }
  }

  /** Options for splitting a line imply text input. */
  get #mayBeJson(): boolean {
    const { delimiter, json, key, keyDelimiter, nullOnEmpty } = this.#options;
    return json && !nullOnEmpty && [delimiter, key, keyDelimiter].every((option) => option === undefined);
  }
}

/**
 * Strips a trailing carriage return and a leading byte order mark, which Windows adds.
 *
 * @throws ArgumentError  for UTF-16 text, as produced by PowerShell redirection
 */
function plainLine(line: Buffer, isFirst: boolean): Buffer {
  if (isFirst && wideMarks.some((mark) => line.subarray(0, mark.length).equals(mark)))
    throw new ArgumentError("The input is in UTF-16: save it as UTF-8, or send its raw bytes with -D '\\n'");
  const isMarked = isFirst && line.subarray(0, BYTE_ORDER_MARK.length).equals(BYTE_ORDER_MARK);
  const hasReturn = line[line.length - 1] === CARRIAGE_RETURN;
  if (!isMarked && !hasReturn) return line;
  return line.subarray(isMarked ? BYTE_ORDER_MARK.length : 0, hasReturn ? -1 : line.length);
}

function textReader(options: InputOptions, headers: readonly NewHeader[]): ToRecord {
  const delimiter = options.keyDelimiter === undefined ? null : unescaped(options.keyDelimiter);
  if (delimiter?.length === 0) throw new ArgumentError('--key-delimiter: expected at least one character');
  const fixedKey = options.key === undefined ? null : Buffer.from(options.key);
  const orNull = (bytes: Buffer): Buffer | null => (options.nullOnEmpty && bytes.length === 0 ? null : bytes);
  return (bytes, timestamp, line) => {
    const at = delimiter === null ? -1 : bytes.indexOf(delimiter);
    if (at < 0) return { timestamp, key: fixedKey, value: orNull(bytes), headers, line };
    const value = orNull(bytes.subarray(at + delimiter!.length));
    return { timestamp, key: orNull(bytes.subarray(0, at)), value, headers, line };
  };
}
