/** Splits lines into headers, key and value, as `kafka-console-producer` does. */

import type { NewHeader } from '../../../../protocol/batch';
import { JavaPattern } from '../../../text/regex/java-pattern';
import { JavaError } from '../java/errors';
import type { Properties } from './properties';

export interface LineRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly NewHeader[];
}

/** The keys of `--reader-property`, with their defaults. */
const defaults = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
} as const;

const flags = ['parse.key', 'parse.headers', 'ignore.error'] as const;

type Key = keyof typeof defaults | (typeof flags)[number] | 'null.marker';

const refused = (message: string): JavaError =>
  new JavaError('org.apache.kafka.common.KafkaException', message);

export class LineReader {
  readonly #text: (key: Key) => string | undefined;
  readonly #is: (key: Key) => boolean;
  readonly #nullMarker: string | undefined;
  #line = 0;
  #headersSeparator: JavaPattern | null = null;

  /** @throws JavaError  for ambiguous separators */
  constructor(properties: Properties) {
    this.#text = (key) => properties.text(key) ?? (defaults as Partial<Record<Key, string>>)[key];
    const enabled: readonly Key[] = flags.filter((key) => properties.isTrue(key));
    this.#is = (key) => enabled.includes(key);
    this.#nullMarker = this.#text('null.marker');
    const distinct: readonly (readonly [Key, Key])[] = [
      ['headers.delimiter', 'headers.separator'],
      ['headers.delimiter', 'headers.key.separator'],
      ['headers.separator', 'headers.key.separator'],
      ['null.marker', 'key.separator'],
      ['null.marker', 'headers.separator'],
      ['null.marker', 'headers.delimiter'],
      ['null.marker', 'headers.key.separator'],
    ];
    for (const [one, other] of distinct)
      if (this.#text(one) === this.#text(other)) throw refused(`${one} and ${other} may not be equal`);
  }

  /** @throws JavaError  for a line that lacks a required separator */
  take(bytes: Uint8Array): LineRecord {
    this.#line++;
    const line = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const [headers, afterHeaders] = this.#cut(line, line, 'parse.headers', 'headers.delimiter');
    const [key, value] = this.#cut(line, afterHeaders, 'parse.key', 'key.separator');
    return {
      key: key === null ? null : this.#orNull(key),
      value: this.#orNull(value),
      headers: headers === null || this.#orNull(headers) === null ? [] : this.#headersOf(headers.toString()),
    };
  }

  /** Returns the bytes before the separator, and the rest. */
  #cut(line: Buffer, rest: Buffer, enabled: Key, separator: Key): readonly [Buffer | null, Buffer] {
    if (!this.#is(enabled)) return [null, rest];
    const mark = Buffer.from(this.#text(separator)!);
    const at = rest.indexOf(mark);
    if (at >= 0) return [rest.subarray(0, at), rest.subarray(at + mark.length)];
    if (this.#is('ignore.error')) return [null, rest];
    const name = separator.replace('.', ' ');
    throw refused(`No ${name} found on line number ${this.#line}: '${line.toString()}'`);
  }

  #orNull(bytes: Buffer): Buffer | null {
    return this.#nullMarker !== undefined && bytes.equals(Buffer.from(this.#nullMarker)) ? null : bytes;
  }

  #headersOf(text: string): readonly NewHeader[] {
    const separator = this.#text('headers.key.separator')!;
    this.#headersSeparator ??= new JavaPattern(this.#text('headers.separator')!);
    return this.#headersSeparator.split(text).map((pair) => {
      const at = pair.indexOf(separator);
      if (at < 0) {
        if (this.#is('ignore.error')) return { key: pair, value: null };
        throw refused(`No header key separator found in pair '${pair}' on line number ${this.#line}`);
      }
      const key = pair.slice(0, at);
      if (key === this.#nullMarker)
        throw refused(`Header keys should not be equal to the null marker '${key}' as they can't be null`);
      return { key, value: this.#orNull(Buffer.from(pair.slice(at + separator.length))) };
    });
  }
}
