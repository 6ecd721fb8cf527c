/** Tests records against a query. */
import { pointOf } from '../client/points';
import { MATCH_STEPS_MAX } from '../text/regex/re2';
import { invalid } from './errors';
import { contentOf, jsonAt } from './json-path';
import type { Operator, Term } from './query';
import type { ScanOptions } from './scan';
import type { StoredRecord } from './stored-record';

/** The record, with key and value as JSON where a schema has decoded them. */
export type Candidate = Pick<
  StoredRecord,
  'headers' | 'key' | 'offset' | 'partition' | 'timestamp' | 'value'
>;

const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;
const INTEGER = /^-?\d{1,40}$/;

/** Costs in steps of RE2, which are far slower than those of a native search or of skipping JSON. */
const STEPS_PER_TEXT = 10;
const SCAN_STEPS_PER_BYTE = 1 / 16;
const LITERAL_STEPS_PER_BYTE_AND_CHARACTER = 1 / 256;
/** The prefilter cannot pause, so a larger batch is tested record by record. */
const PREFILTERED_SIZE_BYTES_MAX = 2 * 1024 * 1024;

/** Finds a text in bytes that are read as Latin-1: in either case, and also as JSON would escape it. */
export function literalPattern(text: string): RegExp {
  const escaped = (form: string): string => Buffer.from(form).toString('hex').replace(/../g, '\\x$&');
  const parts = [...text].map((character) => {
    const cases = new Set([character, character.toLowerCase(), character.toUpperCase()]);
    if (/^[\w .:,@=-]$/.test(character)) return `[${[...cases].map(escaped).join('')}]`;
    const unicode = (form: string): string =>
      form
        .split('')
        .map(
          (unit) =>
            `\\\\u${unit
              .charCodeAt(0)
              .toString(16)
              .padStart(4, '0')
              .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`)}`,
        )
        .join('');
    // Alternatives that begin alike would make the search backtrack exponentially.
    if (character === '\\') return '\\\\';
    const short = character === '/' ? '\\/' : JSON.stringify(character).slice(1, -1);
    const forms = [...cases]
      .filter((form) => [...form].length === 1)
      .flatMap((form) => [escaped(form), unicode(form)]);
    return `(?:${[...new Set([...forms, ...(short.length === 2 ? [escaped(short)] : [])])].join('|')})`;
  });
  return new RegExp(parts.join(''), 'g');
}

/** Negative if `left` is less. Whole numbers are compared exactly. NaN if only one of them is a number. */
function compare(left: string, right: string): number {
  if (!NUMBER.test(right)) return left < right ? -1 : left > right ? 1 : 0;
  if (!NUMBER.test(left)) return Number.NaN;
  const isLong = left.length > 15 && INTEGER.test(left) && INTEGER.test(right);
  return isLong ? Number(BigInt(left) - BigInt(right)) : Number(left) - Number(right);
}

const holds = (operator: Operator, order: number): boolean =>
  order === 0
    ? operator === ':' || operator.endsWith('=')
    : order < 0
      ? operator[0] === '<'
      : order > 0 && operator[0] === '>';

export class Matcher {
  /** Texts that were not tested in full, because their record had used up its steps. */
  shortenedTexts = 0;
  readonly prefilter: ScanOptions['prefilter'];
  readonly #tests: readonly ((candidate: Candidate) => boolean)[];
  #stepsLeft = 0;

  /** @param hasSchemas  Records may name a schema, and then do not hold their text as it is. @throws ConsoleError */
  constructor(terms: readonly Term[], nowMs: number, hasSchemas: boolean) {
    this.#tests = terms.map((term) => {
      const test = this.#testOf(term, nowMs);
      return term.isNegated ? (candidate) => !test(candidate) : test;
    });
    const [literal] = terms.flatMap(requiredTexts).sort((left, right) => right.length - left.length);
    if (!literal) return;
    const wanted = literalPattern(literal.slice(0, 64).replace(/[\ud800-\udbff]$/, ''));
    this.prefilter = (records) => {
      if (records.length > PREFILTERED_SIZE_BYTES_MAX) return () => true;
      const text = records.toString('latin1');
      const find = (from: number): number => {
        wanted.lastIndex = from;
        return wanted.exec(text)?.index ?? text.length;
      };
      const hasSchemaHeaders = hasSchemas && text.includes('_schema_id');
      let hit = find(0);
      if (hit === text.length && !hasSchemas) return null;
      return (start, end, { keyAt, keyLength, valueAt, valueLength }) => {
        if (hit < start) hit = find(start);
        if (hit < end || hasSchemaHeaders) return true;
        return (
          hasSchemas &&
          ((valueLength > 4 && records[valueAt] === 0) || (keyLength > 4 && records[keyAt] === 0))
        );
      };
    };
  }

  /** One record gets `MATCH_STEPS_MAX`. Each term has an equal share, plus what the earlier terms have left. */
  matches(candidate: Candidate): boolean {
    this.#stepsLeft = 0;
    return this.#tests.every((test) => {
      this.#stepsLeft += MATCH_STEPS_MAX / this.#tests.length;
      return test(candidate);
    });
  }

  /** Charges for a text, and returns how many of its bytes may be tested; -1 if it must be skipped. */
  #allowedLength({ length }: Buffer, stepsPerByte: number): number {
    const steps = this.#stepsLeft - STEPS_PER_TEXT;
    const allowed = steps < 0 ? -1 : Math.min(length, Math.floor(steps / stepsPerByte));
    this.#stepsLeft = Math.max(0, steps - Math.max(0, allowed) * stepsPerByte);
    if (allowed < length) this.shortenedTexts++;
    return allowed;
  }

  /** For tests in which the beginning of a text could give a wrong match. */
  #allowsWhole(bytes: Buffer | null): bytes is Buffer {
    return bytes !== null && this.#allowedLength(bytes, SCAN_STEPS_PER_BYTE) === bytes.length;
  }

  #testOf(term: Term, nowMs: number): (candidate: Candidate) => boolean {
    const { field, operator, path, text } = term;
    if (field === 'offset' || field === 'partition' || field === 'time') {
      const point = pointOf(field === 'time' ? `@${text.replace(/^@/, '')}` : text, nowMs);
      const bound =
        point?.kind === 'time' && field === 'time'
          ? point.timestampMs
          : point?.kind === 'offset'
            ? point.offset
            : null;
      if (bound === null)
        throw invalid(
          `query: ${field} needs ${field === 'time' ? 'a time such as -15m or 2026-05-01T12:00Z' : 'a whole number'}`,
        );
      return (candidate) => holds(operator, candidate[field === 'time' ? 'timestamp' : field] - bound);
    }
    const test = this.#bytesTest(term);
    if (field === 'header')
      return ({ headers }) => headers.some(({ key, value }) => key === path[0] && test(value));
    // The value comes last, because it is the most likely to use up the steps.
    if (field === 'any')
      return ({ headers, key, value }) =>
        test(key) ||
        headers.some((header) => test(header.value) || test(Buffer.from(header.key))) ||
        test(value);
    if (path.length === 0) return (candidate) => test(candidate[field]);
    const isEquality = operator === ':' && term.pattern === null;
    const isNumeric = operator !== '~' && term.pattern === null && !term.isQuoted && NUMBER.test(text);
    const number = Number(text);
    return ({ [field]: bytes }) => {
      const json = this.#allowsWhole(bytes) ? jsonAt(bytes, path) : null;
      if (json === null) return false;
      // Most comparisons are of short numbers, which need no further checks.
      if (isNumeric && json.length <= 15 && json.charCodeAt(0) > 0x2c && json.charCodeAt(0) <= 0x39)
        return holds(operator, Number(json) - number);
      const content = contentOf(json);
      if (operator === '~' || term.pattern !== null) return test(Buffer.from(content));
      if (isEquality && (term.isQuoted || json.startsWith('"'))) return content === text;
      return holds(operator, compare(content, text));
    };
  }

  #bytesTest({ isQuoted, operator, pattern, text }: Term): (bytes: Buffer | null) => boolean {
    if (pattern !== null) {
      return (bytes) => {
        if (bytes === null) return false;
        const length = this.#allowedLength(bytes, pattern.size);
        return length >= 0 && pattern.matches(bytes.toString('utf8', 0, length));
      };
    }
    if (operator === '~') {
      const wanted = literalPattern(text);
      const stepsPerByte = SCAN_STEPS_PER_BYTE + text.length * LITERAL_STEPS_PER_BYTE_AND_CHARACTER;
      return (bytes) => {
        if (bytes === null) return false;
        const length = this.#allowedLength(bytes, stepsPerByte);
        return length >= 0 && bytes.toString('latin1', 0, length).search(wanted) >= 0;
      };
    }
    if (operator !== ':')
      return (bytes) =>
        this.#allowsWhole(bytes) && holds(operator, compare(contentOf(bytes.toString()), text));
    if (text === 'null' && !isQuoted) return (bytes) => bytes === null;
    const forms = [Buffer.from(text), Buffer.from(JSON.stringify(text))];
    return (bytes) => bytes !== null && forms.some((form) => form.equals(bytes));
  }
}

/** Texts that a record must contain to match the term. */
function requiredTexts({ field, isNegated, isQuoted, operator, path, pattern, text }: Term): string[] {
  if (isNegated || field === 'offset' || field === 'partition' || field === 'time') return [];
  // A number has several spellings in JSON, and an index or null has no text.
  const isLiteral =
    isQuoted || (text !== 'null' && !(path.length > 0 && field !== 'header' && NUMBER.test(text)));
  const own = pattern === null && (operator === '~' || (operator === ':' && isLiteral)) ? [text] : [];
  const texts = own.length > 0 ? own : path.filter((segment) => !/^\d+$/.test(segment));
  return texts.filter((one) => !/[\\"\ufffd]/.test(one));
}
