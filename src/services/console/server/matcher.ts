/** Tests records against a query. */
import { mayEmbedJson, unwrapJson } from '../../../text/embedded-json';
import { MATCH_STEPS_MAX } from '../../../text/regex/re2';
import { parseTime } from '../../../text/time';
import { compare, comparesNumbers, formsOf, holds, literalPattern, NUMBER } from './comparisons';
import { invalid } from './errors';
import { contentOf, jsonAt } from './json-path';
import { prefilterOf } from './prefilter';
import { keyColumnOf, type Term } from './query';
import type { ScanOptions } from './scan';
import type { StoredRecord } from './stored-record';
import { type Outcome, outcomeForText, timeTestOf } from './time-terms';

type Sides = Pick<StoredRecord, 'key' | 'value'>;

/** The record, with its key and value as they are shown. */
export interface Candidate
  extends Sides,
    Pick<StoredRecord, 'headers' | 'offset' | 'partition' | 'timestamp'> {
  /** Further forms of its JSON, in which paths are followed too. */
  readonly otherForms?: readonly Sides[];
}

/** The number that a term for `offset`, `partition` or `time` compares with. @throws ConsoleError */
export function boundOf({ field, text }: Term, nowMs: number): number {
  if (field !== 'time' && !/^\d+$/.test(text)) throw invalid(`query: ${field} needs a whole number`);
  const bound = field === 'time' ? parseTime(text.replace(/^@/, ''), nowMs) : Number(text);
  if (typeof bound !== 'number') throw invalid(`query: time needs a time, but ${bound.problem}`);
  return bound;
}

const NO_BYTES = Buffer.alloc(0);
const DECIMAL = /^-?\d{1,80}\.\d+$/;

/** Costs in steps of RE2, which are far slower than those of a native search or of skipping JSON. */
const STEPS_PER_TEXT = 10;
const SCAN_STEPS_PER_BYTE = 1 / 16;
const LITERAL_STEPS_PER_BYTE_AND_CHARACTER = 1 / 256;

const UNWRAPPED_SIZE_BYTES_MAX = 2 * 1024 * 1024;

export class Matcher {
  /** Texts that were not tested in full, because their record had used up its steps. */
  shortenedTexts = 0;
  /** The first reason why a term could not be applied to a record. Such a record matches neither it nor its negation. */
  refusal: string | null = null;
  readonly prefilter: ScanOptions['prefilter'];
  readonly #tests: readonly ((candidate: Candidate) => boolean)[];
  #stepsLeft = 0;
  /** Of the current term in the current record: whether any value was compared, or else why one was not. */
  #comparison: Outcome = false;

  /** @param hasSchemas  Records may name a schema, and then do not hold their text as it is. @throws ConsoleError */
  constructor(terms: readonly Term[], nowMs: number, hasSchemas: boolean) {
    this.#tests = terms.map((term) => {
      const test = this.#testOf(term, nowMs);
      return (candidate) => {
        this.#comparison = false;
        if (test(candidate)) return !term.isNegated;
        if (typeof this.#comparison !== 'string') return term.isNegated;
        this.refusal ??= this.#comparison;
        return false;
      };
    });
    this.prefilter = prefilterOf(terms, hasSchemas);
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

  /** null if no string holds JSON. */
  #unwrapped(bytes: Buffer | null): Buffer | null {
    if (bytes === null || !mayEmbedJson(bytes.toString('latin1', 0, UNWRAPPED_SIZE_BYTES_MAX))) return null;
    if (bytes.length <= UNWRAPPED_SIZE_BYTES_MAX)
      return this.#allowsWhole(bytes) ? Buffer.from(unwrapJson(bytes.toString())) : null;
    this.shortenedTexts++;
    return null;
  }

  /** A field with a logical type is tested both as a time and as its stored number, and one of them is enough. */
  #isMatch(outcome: Outcome): boolean {
    if (typeof outcome === 'string') this.#comparison ||= outcome;
    else this.#comparison = true;
    return outcome === true;
  }

  #testOf(term: Term, nowMs: number): (candidate: Candidate) => boolean {
    const { field, operator, path, text } = term;
    if (field === 'offset' || field === 'partition' || field === 'time') {
      const bound = boundOf(term, nowMs);
      return (candidate) => holds(operator, candidate[field === 'time' ? 'timestamp' : field] - bound);
    }
    const test = this.#bytesTest(term);
    if (field === 'header')
      return ({ headers }) => headers.some(({ key, value }) => key === path[0] && test(value));
    if (field === 'any') {
      const column = keyColumnOf(term);
      const hasColumn = column && this.#testOf(column, nowMs);
      // The value comes last, because it is the most likely to use up the steps.
      return (candidate) =>
        test(candidate.key) ||
        hasColumn?.(candidate) === true ||
        candidate.headers.some((header) => test(header.value) || test(Buffer.from(header.key))) ||
        test(candidate.value);
    }
    if (path.length === 0) return (candidate) => test(candidate[field]);
    const isEquality = operator === ':' && term.pattern === null;
    const [isNumeric, timeTest] = [comparesNumbers(term), timeTestOf(term)];
    const testJson = (json: string): boolean => {
      const content = contentOf(json);
      if (operator === '~' || term.pattern !== null) return test(Buffer.from(content));
      if (timeTest !== null) return this.#isMatch(timeTest(content));
      if (isNumeric) {
        const isNumber = NUMBER.test(content);
        this.#isMatch(isNumber || outcomeForText(term, content));
        if (!isNumber) return false;
      }
      // Avro's decimals are decoded as strings, with the zeros of their scale.
      const isDecimal = isNumeric && DECIMAL.test(content);
      if (isEquality && !isDecimal && (term.isQuoted || json.startsWith('"'))) return content === text;
      return holds(operator, compare(content, text));
    };
    const testForm = ({ [field]: bytes }: Sides): boolean =>
      testAt(bytes, path) || testAt(this.#unwrapped(bytes), path);
    const testAt = (bytes: Buffer | null, at: readonly string[]): boolean => {
      if (!this.#allowsWhole(bytes)) return false;
      for (const json of jsonAt(bytes, at)) {
        if (json !== '' && testJson(json)) return true;
        // A path that ends at an array stands for its elements too.
        if (at === path && json.startsWith('[') && testAt(Buffer.from(json), ['*'])) return true;
        if (json === '' && this.#allowedLength(NO_BYTES, 1) < 0) break;
      }
      return false;
    };
    return (candidate) => testForm(candidate) || candidate.otherForms?.some(testForm) === true;
  }

  #bytesTest(term: Term): (bytes: Buffer | null) => boolean {
    const [{ isQuoted, operator, pattern, text }, timeTest] = [term, timeTestOf(term)];
    if (timeTest !== null)
      return (bytes) => this.#allowsWhole(bytes) && this.#isMatch(timeTest(contentOf(bytes.toString())));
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
      return (bytes) => {
        if (!this.#allowsWhole(bytes)) return false;
        const content = contentOf(bytes.toString());
        const order = compare(content, text);
        return this.#isMatch(Number.isNaN(order) ? outcomeForText(term, content) : holds(operator, order));
      };
    if (text === 'null' && !isQuoted) return (bytes) => bytes === null;
    const forms = formsOf(text, isQuoted);
    return (bytes) => bytes !== null && forms.some((form) => form.equals(bytes));
  }
}
