/** Applies a query to records as the decoder shows them. */
import { MATCH_STEPS_MAX } from '../../../text/regex/re2';
import type { RecordRow } from './api';
import { holds } from './comparisons';
import type { Context } from './context';
import { type Decoder, hasSchemas } from './decoder';
import { boundOf, Matcher } from './matcher';
import type { Decoded } from './payloads';
import { isPosition, type Term } from './query';
import { offsetsOf, type Range } from './ranges';
import type { ScanOptions } from './scan';
import type { StoredRecord } from './stored-record';

export interface Filter {
  readonly prefilter?: ScanOptions['prefilter'];
  readonly mayMatch?: ScanOptions['mayMatch'];
  /** For records that have passed the other two. */
  matches(record: StoredRecord): boolean | Promise<boolean>;
  /** Why matches may have been missed. */
  problems?(): string[];
}

/** Characters before and after a match. */
const CONTEXT_LENGTH = 24;
const EXCERPTED_SIZE_BYTES_MAX = 1024 * 1024;

/** Paths may name the `payload` that the decoder has taken out of its envelope. */
const inEnvelope = (decoded: Decoded | null): Buffer | null =>
  decoded?.format === 'connect-json' ? Buffer.from(`{"payload":${decoded.bytes}}`) : null;

export function filterOf(
  terms: readonly Term[],
  decoder: Decoder,
  topics: readonly string[],
  context: Context,
): Filter {
  if (terms.length === 0) return { matches: () => true };
  const isDecoding = hasSchemas(context);
  const matcher = new Matcher(terms, context.nowMs, isDecoding);
  if (terms.every(({ field }) => isPosition(field)))
    return { mayMatch: (record) => matcher.matches(record), matches: () => true };
  const hasPaths = terms.some(({ path }) => path.length > 0);
  let undecoded = '';
  const decodeAndMatch = async (record: StoredRecord): Promise<boolean> => {
    const [key, value] = [await decoder.decode(record, 'key'), await decoder.decode(record, 'value')];
    undecoded ||= value?.problem ?? '';
    const { headers, offset, partition, timestamp } = record;
    const otherForms = hasPaths
      ? [
          { key: inEnvelope(key), value: inEnvelope(value) },
          { key: key?.source ?? null, value: value?.source ?? null },
        ]
      : [];
    return matcher.matches({
      headers,
      offset,
      partition,
      timestamp,
      key: key?.bytes ?? null,
      value: value?.bytes ?? null,
      otherForms,
    });
  };
  return {
    prefilter: topics.some((topic) => decoder.transformsAll(topic)) ? undefined : matcher.prefilter,
    mayMatch: (record) => decoder.mayTransform(record, isDecoding) || matcher.matches(record),
    matches: (record) => !decoder.mayTransform(record, isDecoding) || decodeAndMatch(record),
    problems: () => [
      ...(undecoded === '' ? [] : [`Some values were searched as bytes: ${undecoded}`]),
      ...(matcher.refusal === null ? [] : [matcher.refusal]),
      ...(matcher.shortenedTexts === 0
        ? []
        : [
            `${matcher.shortenedTexts === 1 ? '1 text was' : `${matcher.shortenedTexts} texts were`} not searched in full: a record may take ${MATCH_STEPS_MAX} steps`,
          ]),
    ],
  };
}

/** Leaves out what the terms for `partition`, `offset` and `time` exclude. Old timestamps can be at any offset. */
export async function narrowed(
  logs: readonly Range[],
  terms: readonly Term[],
  context: Context,
): Promise<Range[]> {
  let ranges = logs.map((log) => ({ ...log }));
  for (const term of terms) {
    const { field, isNegated, operator } = term;
    if (!isPosition(field)) continue;
    const bound = boundOf(term, context.nowMs);
    if (field === 'partition')
      ranges = ranges.filter(({ partition }) => holds(operator, partition - bound) !== isNegated);
    if (field === 'partition' || isNegated) continue;
    const starts =
      field === 'time' && operator[0] !== '<'
        ? await offsetsOf(context, ranges, { kind: 'time', timestampMs: bound })
        : null;
    for (const [at, range] of ranges.entries()) {
      const first =
        field === 'time' ? (starts?.[at] ?? 0) : operator[0] === '<' ? 0 : bound + Number(operator === '>');
      if (field === 'offset' && operator[0] !== '>')
        range.endOffset = Math.min(range.endOffset, bound + Number(operator !== '<'));
      range.startOffset = Math.min(range.endOffset, Math.max(range.startOffset, first));
    }
  }
  return ranges;
}

/** The first text that a term looks for, with its surroundings. undefined if there is none, as for a comparison. */
export async function excerptOf(
  record: StoredRecord,
  terms: readonly Term[],
  decoder: Decoder,
): Promise<RecordRow['match']> {
  for (const { field, isNegated, operator, path, pattern, text } of terms) {
    if (isNegated || pattern !== null || (operator !== '~' && operator !== ':') || text === '') continue;
    const isHeader = (name: string): boolean => field === 'any' || (field === 'header' && name === path[0]);
    const places: [string, Buffer | null | undefined][] = record.headers
      .filter(({ key }) => isHeader(key))
      .map(({ key, value }) => [`header.${key.slice(0, CONTEXT_LENGTH)}`, value]);
    for (const side of ['value', 'key'] as const)
      if (field === 'any' || field === side)
        places.unshift([side, (await decoder.decode(record, side))?.bytes]);
    const wanted = new RegExp(
      text.slice(0, 256).replace(/[^\w ]/g, (one) => (one < '\x80' ? `\\${one}` : one)),
      operator === '~' ? 'gi' : 'g',
    );
    for (const [place, bytes] of places) {
      const all = bytes?.toString('utf8', 0, EXCERPTED_SIZE_BYTES_MAX) ?? '';
      const name =
        field === 'header' ? undefined : path.findLast((segment) => /\D/.test(segment) && segment !== '*');
      wanted.lastIndex = name === undefined ? 0 : Math.max(0, all.indexOf(`"${name}"`));
      const found = wanted.exec(all);
      if (found === null) continue;
      const [start, end] = [Math.max(0, found.index - CONTEXT_LENGTH), found.index + found[0].length];
      // Copied, because a slice would keep the whole text in memory.
      const part = (from: number, to: number): string => Buffer.from(all.slice(from, to)).toString();
      return {
        place,
        before: `${start > 0 ? '…' : ''}${part(start, found.index)}`,
        text: part(found.index, end),
        after: `${part(end, end + CONTEXT_LENGTH)}${end + CONTEXT_LENGTH < all.length ? '…' : ''}`,
      };
    }
  }
  return undefined;
}
