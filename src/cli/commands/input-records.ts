/** Parses records from standard input: lines of text, or with `--json` the records of a seed file. */

import type { NewHeader } from '../../../protocol/batch';
import { textOf } from '../../client/cdc/json-fields';
import {
  dataFields,
  expectFields,
  type Fields,
  fieldsOf,
  framingFields,
  framingIn,
  isDecodedIn,
  messageIn,
  recordFields,
  recordOf,
  subjectOf,
} from '../../client/produce/record-json';
import type { NumberedRecord } from '../../client/produce/upload';
import { InputError, Utf8Stream } from '../../text/encoding';
import type { Framing } from '../../text/framing-names';
import { type JsonItem, JsonStream } from '../../text/json-stream';
import { jsonBytesOf, knownText } from '../../text/json-syntax';
import type { Ranges } from '../../text/ranges';
import { wrongUnitOf } from '../../text/time';
import { LineSplitter, TextLines } from './lines';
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
  /** The keys or values that will be encoded with a schema. In a JSON record, a string then keeps its quotes. */
  readonly encoded?: readonly ('key' | 'value')[];
  /** The positions of the records to keep; all by default. */
  readonly only?: Ranges | undefined;
}

/** The position of a text record is its line. JSON records are counted from 1. */
export interface InputRecord extends NumberedRecord {
  /** The topic that the input names for this record. */
  readonly source?: string | undefined;
  /** What a decoded record says about its stored form. */
  readonly stored?: Readonly<Record<'key' | 'value', { framing: Framing | null; message: string | null }>>;
}

type ToRecord = (bytes: Buffer, timestamp: number, line: number) => InputRecord;

const [TAB, CARRIAGE_RETURN, SPACE] = [9, 13, 32];
/** Input is held until its format is known. Only comments, or one large value, can fill this. */
const HELD_SIZE_BYTES_MAX = 128 * 1024 * 1024;
/** If a stream has no line feed this long after its first carriage return, its lines end in carriage returns. */
const LINE_FEED_WAIT_MS = 2_000;
const AS_TEXT = "To send every line as text, add -D '\\n'";
const RECORD_START = `[[\\s]*\\{\\s*["'\\u201c]?(?:${recordFields.join('|')})["'\\u201d]?\\s*:`;
const beginsAsRecord = new RegExp(`^(?:\\s*(?:#|//).*[\\r\\n])*${RECORD_START}`);

const withLine = (error: unknown): unknown =>
  error instanceof InputError ? new ArgumentError(`Line ${error.line}: ${error.reason}`) : error;

export class InputRecords {
  readonly #options: InputOptions;
  readonly #warn: (message: string) => void;
  readonly #warned = new Set<string>();
  readonly #fromText: ToRecord;
  readonly #headers: readonly NewHeader[];
  readonly #json = new JsonStream({ isLive: true, opaqueNames: dataFields });
  readonly #text = new Utf8Stream(true);
  readonly #lines: LineSplitter | TextLines;
  /** null until the first JSON value, or the first thing that is not one, has arrived. */
  #format: 'json' | 'text' | null;
  #held: Buffer[] = [];
  #heldSizeBytes = 0;
  #line = 0;
  #jsonCount = 0;
  /** The topic of the last record, which is usually that of the next. */
  #sources: readonly string[] = [];
  #noun: 'line' | 'record' = 'line';
  /** Whether a line may contain a carriage return. */
  #mayHaveReturn = false;
  #dueMs: number | null = null;

  /** @throws ArgumentError  for invalid options. */
  constructor(options: InputOptions, warn: (message: string) => void) {
    this.#options = options;
    this.#warn = warn;
    // Node has already replaced the invalid bytes of an argument, so they cannot be sent as they were.
    const garbled = [options.key, ...options.header].find((text) => text?.includes('\ufffd'));
    if (garbled !== undefined)
      throw new ArgumentError(`The argument ${garbled} is not valid UTF-8: use a UTF-8 locale`);
    this.#headers = options.header.map((word) => {
      const at = word.search(/[=:]/);
      if (at <= 0) throw new ArgumentError(`--header ${word}: expected name=value`);
      return { key: word.slice(0, at), value: Buffer.from(word.slice(at + 1)) };
    });
    this.#fromText = textReader(options, this.#headers);
    const { delimiter, json, key, keyDelimiter, nullOnEmpty, timestamp = 0 } = options;
    this.#lines =
      delimiter === undefined ? new TextLines('without-lf') : new LineSplitter(unescaped(delimiter));
    // Options for splitting a line imply text input.
    const splits = nullOnEmpty || [delimiter, key, keyDelimiter].some((option) => option !== undefined);
    this.#format = json && !splits ? null : 'text';
    const unit = wrongUnitOf(timestamp);
    if (unit !== null) warn(`--timestamp ${timestamp} looks like ${unit}, but is taken as Unix milliseconds`);
  }

  /** When `add` must be called even if no input has arrived; null if nothing waits. */
  get dueMs(): number | null {
    return this.#dueMs;
  }

  /** What the positions so far count. */
  get noun(): 'line' | 'record' {
    return this.#noun;
  }

  /**
   * Returns the records that are now complete.
   * @throws ArgumentError  with the number of the line, after the records before it.
   */
  add(chunk: Buffer, isLast: boolean, nowMs: number): Iterable<InputRecord> {
    // Each value is parsed only when it is needed, so that it dies young.
    let items: Iterable<JsonItem | InputError> = this.#json.items(chunk, isLast);
    let chunks = [chunk];
    if (this.#format === null) {
      const parsed = [...items];
      items = parsed;
      this.#held.push(chunk);
      this.#heldSizeBytes += chunk.length;
      if (parsed[0] !== undefined) this.#format = this.#formatOf(parsed[0]);
      else if (isLast) this.#format = this.#json.hadArray ? 'json' : 'text';
      else if (this.#heldSizeBytes > HELD_SIZE_BYTES_MAX) this.#format = 'text';
      else return [];
      chunks = this.#held.splice(0);
    }
    if (this.#format === 'json') return this.#jsonRecords(items, nowMs);
    try {
      return this.#textRecords(chunks.length === 1 ? chunk : Buffer.concat(chunks), isLast, nowMs);
    } catch (error) {
      throw withLine(error);
    }
  }

  /** `--json` also selects the output format, so the input may be text, unless it begins with an object. */
  #formatOf(first: JsonItem | InputError): 'json' | 'text' {
    if (first instanceof InputError) {
      if (!beginsAsRecord.test(this.#heldText())) return 'text';
      throw new ArgumentError(`Line ${first.line}: ${first.reason}. ${AS_TEXT}`);
    }
    if (first.node.kind !== 'object') return 'text';
    try {
      expectRecord(fieldsOf(first.node));
      return 'json';
    } catch (error) {
      throw new ArgumentError(`Line ${first.line}: not a record (${(error as Error).message}). ${AS_TEXT}`);
    }
  }

  #heldText(): string {
    try {
      return new Utf8Stream()
        .add(Buffer.concat(this.#held, Math.min(this.#heldSizeBytes, 65_536)))
        .toString();
    } catch {
      // The text reader reports the encoding.
      return '';
    }
  }

  *#jsonRecords(items: Iterable<JsonItem | InputError>, nowMs: number): Generator<InputRecord> {
    try {
      for (const item of items) {
        if (item instanceof InputError) throw item;
        const record = this.#jsonRecord(item, nowMs);
        if (record === null) continue;
        if (record.position !== record.line) this.#noun = 'record';
        if (this.#options.only?.has(record.position) !== false) yield record;
      }
    } catch (error) {
      throw withLine(error);
    }
  }

  #jsonRecord({ line, node }: JsonItem, nowMs: number): InputRecord | null {
    try {
      const fields = fieldsOf(node);
      if (isSeedDefinition(fields)) {
        this.#warnOnce(
          'seed',
          line,
          'topics and group offsets are skipped; pyralog start --seed applies them',
        );
        return null;
      }
      const record = recordOf(fields, nowMs, (kind, message) => this.#warnOnce(kind, line, message));
      const { partition } = record;
      const topic = fields.get('topic');
      if (topic?.kind === 'string')
        this.#sources = [(topic.isVerbatim && knownText(topic, this.#sources)) || textOf(topic)];
      const bytesOf = (side: 'key' | 'value'): Buffer | null => {
        const own = fields.get(side);
        if (this.#options.encoded?.includes(side))
          return own?.kind === 'string' ? jsonBytesOf(own) : record[side];
        if (isDecodedIn(fields, record, side))
          this.#warnOnce(
            side,
            line,
            `the ${side} was decoded with a schema, but is written as JSON; encode it with --${side}-subject`,
          );
        return record[side];
      };
      const [key, value] = [bytesOf('key'), bytesOf('value')];
      const headers = [...(record.headers ?? []), ...this.#headers];
      const copy = {
        timestamp: this.#options.timestamp ?? record.timestamp,
        partition,
        source: topic?.kind === 'string' ? this.#sources[0] : undefined,
        key,
        value,
        headers,
        line,
        position: ++this.#jsonCount,
      };
      if (!this.#options.encoded?.length) return copy;
      const storedOf = (side: 'key' | 'value') => ({
        framing: framingIn(fields, side),
        message: messageIn(fields, side),
      });
      return { ...copy, stored: { key: storedOf('key'), value: storedOf('value') } };
    } catch (error) {
      throw new InputError(line, (error as Error).message);
    }
  }

  /** Unless `-D` sets the delimiter, a byte order mark and the carriage return of a line end are not data. */
  #textRecords(chunk: Buffer, isLast: boolean, nowMs: number): InputRecord[] {
    const isRaw = this.#options.delimiter !== undefined;
    // A blank line is not JSON, so it cannot be a value that is encoded.
    const skipsBlanks = this.#options.encoded?.includes('value') === true && !this.#options.nullOnEmpty;
    const text = isRaw ? chunk : this.#text.add(chunk, isLast);
    this.#mayHaveReturn ||= !isRaw && text.includes(CARRIAGE_RETURN);
    let lines = this.#lines.add(text);
    if (isLast) lines = lines.concat(this.#lines.end());
    if (this.#lines instanceof TextLines && this.#lines.isUndecided) {
      this.#dueMs ??= nowMs + LINE_FEED_WAIT_MS;
      if (nowMs >= this.#dueMs) {
        this.#warn(
          "No line feed has arrived, so carriage returns end the lines. To choose, add -D '\\r' or -D '\\n'",
        );
        lines = this.#lines.decide();
      }
    }
    if (lines.length > 0) this.#dueMs = null;
    if (this.#options.json && !isRaw) this.#expectNoRecord(lines);
    const records: InputRecord[] = [];
    for (const bytes of lines) {
      const line = ++this.#line;
      if (this.#options.only?.has(line) === false) continue;
      if (this.#mayHaveReturn && bytes.includes(CARRIAGE_RETURN))
        this.#warnOnce(
          'return',
          line,
          'a carriage return is sent as data, because the first line ends in a line feed',
        );
      if (skipsBlanks && bytes.every((byte) => byte === SPACE || byte === TAB)) continue;
      records.push(this.#fromText(bytes, this.#options.timestamp ?? nowMs, line));
    }
    return records;
  }

  /** Checks the lines together, so that a file of records below a stray first line stores nothing. */
  #expectNoRecord(lines: readonly Buffer[]): void {
    const index = lines.findIndex((bytes) => beginsAsRecord.test(bytes.toString('latin1', 0, 32)));
    if (index < 0) return;
    throw new InputError(
      this.#line + index + 1,
      `this looks like a record, but --json reads records only if the input begins with one, and without -k, -K and -Z. ${AS_TEXT}`,
    );
  }

  #warnOnce(kind: string, line: number, message: string): void {
    if (!this.#warned.has(kind)) this.#warn(`Line ${line}: ${message}`);
    this.#warned.add(kind);
  }
}

function isSeedDefinition(fields: Fields): boolean {
  const subject = subjectOf(fields);
  const known =
    subject === 'topic'
      ? ['topic', 'partitions', 'replicas', 'configs']
      : ['group', 'topic', 'partition', 'offset'];
  return (
    subject !== 'record' && fields.has('topic') && [...fields.keys()].every((name) => known.includes(name))
  );
}

/** @throws with the reason why an object is not meant as a record. */
function expectRecord(fields: Fields): void {
  const hasValue = fields.has('value') || fields.has('valueBase64');
  // With these fields it is a record even if another field is misspelled, which is then an error.
  if (isSeedDefinition(fields) || (fields.has('topic') && (hasValue || fields.has('tstype')))) return;
  expectFields(fields, recordFields, [
    ...framingFields,
    ...(fields.has('topic') ? ['ts', 'payload', 'broker'] : []),
  ]);
  if (!hasValue && !(fields.has('topic') && subjectOf(fields) === 'record'))
    throw new Error('it has no value');
}

function textReader(options: InputOptions, headers: readonly NewHeader[]): ToRecord {
  const delimiter = options.keyDelimiter === undefined ? null : unescaped(options.keyDelimiter);
  if (delimiter?.length === 0) throw new ArgumentError('--key-delimiter: expected at least one character');
  const fixedKey = options.key === undefined ? null : Buffer.from(options.key);
  const orNull = (bytes: Buffer): Buffer | null => (options.nullOnEmpty && bytes.length === 0 ? null : bytes);
  return (bytes, timestamp, line) => {
    const at = delimiter === null ? -1 : bytes.indexOf(delimiter);
    if (at < 0) return { timestamp, key: fixedKey, value: orNull(bytes), headers, line, position: line };
    const value = orNull(bytes.subarray(at + delimiter!.length));
    return { timestamp, key: orNull(bytes.subarray(0, at)), value, headers, line, position: line };
  };
}
