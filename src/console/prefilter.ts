/** Drops most records that cannot match a query, before any object is made for them. */
import type { RecordCursor } from '../../protocol/batch';
import { binaryFormsOf, comparesNumbers, formsOf, holds, literalPattern, NUMBER } from './comparisons';
import { positionOf, SEVERAL, shortNumberAt } from './json-path';
import type { Term } from './query';
import type { ScanOptions } from './scan';

/** The prefilter cannot pause, so a larger batch is tested record by record. */
const PREFILTERED_SIZE_BYTES_MAX = 2 * 1024 * 1024;

function isAt(form: Buffer, bytes: Buffer, start: number): boolean {
  for (let at = form.length - 1; at >= 0; at--) if (bytes[start + at] !== form[at]) return false;
  return true;
}

/** A test that allocates nothing, and is false only for a record that cannot match the term; null if there is none. */
function quickTestOf(term: Term): ((cursor: RecordCursor) => boolean) | null {
  const { field, isNegated, isQuoted, operator, path, pattern, text } = term;
  if (isNegated || pattern !== null) return null;
  if (field === 'key' && path.length === 0 && operator === ':' && text !== 'null') {
    const forms = formsOf(text, isQuoted);
    return ({ bytes, keyAt, keyLength }) => {
      for (const form of forms) if (form.length === keyLength && isAt(form, bytes, keyAt)) return true;
      return false;
    };
  }
  if (field !== 'value' || path.length === 0 || !comparesNumbers(term)) return null;
  const bound = Number(text);
  return ({ bytes, valueAt, valueLength }) => {
    const at = positionOf(bytes, valueAt, valueAt + valueLength, path);
    if (at < 0) return at === SEVERAL;
    const number = shortNumberAt(bytes, at, valueAt + valueLength);
    return Number.isNaN(number) || holds(operator, number - bound);
  };
}

/** Looks for the longest text that a match must contain, in the whole batch at once, and then runs the quick tests. */
export function prefilterOf(terms: readonly Term[], hasSchemas: boolean): ScanOptions['prefilter'] {
  const quickTests = terms.flatMap((term) => quickTestOf(term) ?? []).slice(0, 2);
  const [literal = ''] = terms
    // The name of a field is usually in every record, so looking for it would only cost time.
    .filter((term) => term.path.length === 0 || quickTestOf(term) === null)
    .flatMap(requiredTexts)
    .sort((left, right) => right.length - left.length);
  if (literal === '' && quickTests.length === 0) return undefined;
  const wanted = literal === '' ? null : literalPattern(literal.slice(0, 64).replace(/[\ud800-\udbff]$/, ''));
  return (records) => {
    if (records.length > PREFILTERED_SIZE_BYTES_MAX || (hasSchemas && records.includes('_schema_id')))
      return () => true;
    const text = wanted === null ? '' : records.toString('latin1');
    const find = (from: number): number => {
      if (wanted === null) return from;
      wanted.lastIndex = from;
      return wanted.exec(text)?.index ?? text.length;
    };
    let hit = find(0);
    if (hit === records.length && !hasSchemas) return null;
    return (start, end, cursor) => {
      const { keyAt, keyLength, valueAt, valueLength } = cursor;
      if (
        hasSchemas &&
        ((valueLength > 4 && records[valueAt] === 0) || (keyLength > 4 && records[keyAt] === 0))
      )
        return true;
      if (hit < start) hit = find(start);
      if (hit >= end) return false;
      for (const test of quickTests) if (!test(cursor)) return false;
      return true;
    };
  };
}

/** Texts that a record must contain to match the term. */
function requiredTexts({ field, isNegated, isQuoted, operator, path, pattern, text }: Term): string[] {
  if (isNegated || field === 'offset' || field === 'partition' || field === 'time') return [];
  // A number has several spellings, and an index or null has no text.
  const isInJson = path.length > 0 && field !== 'header';
  const hasOtherForms = isInJson ? NUMBER.test(text) : operator === ':' && binaryFormsOf(text).length > 0;
  const isLiteral = isQuoted || (text !== 'null' && !hasOtherForms);
  const own = pattern === null && (operator === '~' || (operator === ':' && isLiteral)) ? [text] : [];
  const texts = own.length > 0 ? own : path.filter((segment) => !/^(?:\d+|\*)$/.test(segment));
  return texts.filter((one) => !/[\\"\ufffd]/.test(one));
}
