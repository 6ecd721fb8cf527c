/** Output formats of `consume`: `%` placeholders as in kcat and rpk, or JSON. */

import type { ReadRecord } from '../../client/consume/reader';
import type { DecodedParts } from '../../client/consume/record-lines';
import { printable } from '../../text/printable';
import { ArgumentError } from './output';

export const FORMAT_HELP =
  '%v value, %k key, %t topic, %p partition, %o offset, %T timestamp in ms, %h headers, %V and %K their lengths ' +
  '(-1 for null), %e leader epoch, %% a percent sign; \\n \\t \\r \\0 \\xHH';

/** A record whose key or value may have been decoded to JSON text on one line. */
export type ShownRecord = ReadRecord & DecodedParts;

type Part = Buffer | ((record: ReadRecord) => Buffer | string);

const words: Readonly<Record<string, (record: ReadRecord) => Buffer | string>> = {
  v: ({ value }) => value ?? '',
  s: ({ value }) => value ?? '',
  V: ({ value }) => String(value?.length ?? -1),
  S: ({ value }) => String(value?.length ?? -1),
  k: ({ key }) => key ?? '',
  K: ({ key }) => String(key?.length ?? -1),
  t: ({ topic }) => topic,
  p: ({ partition }) => String(partition),
  o: ({ offset }) => String(offset),
  T: ({ timestamp }) => String(timestamp),
  d: ({ timestamp }) => String(timestamp),
  h: ({ headers }) => headers.map(({ key, value }) => `${key}=${value?.toString() ?? 'NULL'}`).join(','),
  e: ({ leaderEpoch }) => String(leaderEpoch),
};

const escapes: Readonly<Record<string, number>> = { n: 10, t: 9, r: 13, '0': 0, '\\': 92 };

/** Handles `\n`, `\t`, `\r`, `\0`, `\\`, and `\xHH` for any byte; other text stays as it is. */
export function unescaped(text: string): Buffer {
  const parts: Buffer[] = [];
  for (const [literal, escaped, hex] of text.matchAll(/\\(x([0-9a-fA-F]{2})|[ntr0\\])|[^\\]+|\\/g)) {
    if (escaped === undefined) parts.push(Buffer.from(literal));
    else parts.push(Buffer.from([hex === undefined ? escapes[escaped]! : Number.parseInt(hex, 16)]));
  }
  return Buffer.concat(parts);
}

/**
 * @param isForTerminal  Control characters in record fields are escaped; those in `format` are not.
 * @throws ArgumentError  for an unknown placeholder.
 */
export function recordFormat(format: string, isForTerminal = false): (record: ReadRecord) => Buffer {
  const parts: Part[] = [];
  for (const [, literal, word] of format.matchAll(/([^%]+)|%(.?)/gs)) {
    if (literal !== undefined) {
      parts.push(unescaped(literal));
      continue;
    }
    if (word === '%') {
      parts.push(Buffer.from('%'));
      continue;
    }
    const part = Object.hasOwn(words, word!) ? words[word!] : undefined;
    if (part === undefined) throw new ArgumentError(`--format: %${word} is unknown; expected ${FORMAT_HELP}`);
    parts.push(isForTerminal ? (record) => printable(part(record).toString()) : part);
  }
  return (record) =>
    Buffer.concat(
      parts.map((part) => {
        const text = typeof part === 'function' ? part(record) : part;
        return typeof text === 'string' ? Buffer.from(text) : text;
      }),
    );
}
