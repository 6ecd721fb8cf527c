/**
 * The regular expressions of `pattern` and `patternProperties`, in Java's syntax as in Confluent's registry. Matching
 * charges the work that it does to a budget, which neither V8's engine nor RE2JS can: they cannot be interrupted, and
 * charging their worst case would reject ordinary payloads.
 */
import { findWithin, PatternTooExpensiveError, StepBudget } from '../../text/regex/backtracking';
import { type CharSet, CODE_POINT_MAX, ofRanges } from '../../text/regex/char-set';
import { exampleText } from '../../text/regex/example';
import { propertyClass } from '../../text/regex/java-classes';
import {
  type ParsedPattern,
  PatternError,
  parseJavaPattern,
  type RegexNode,
  UnsupportedPatternError,
} from '../../text/regex/java-parser';
import type { Budget } from '../budget';
import { LimitError } from '../errors';
import { Automaton, countStates } from './automaton';
import { clip } from './values';

const PARSE_STEPS_PER_CHARACTER = 100;
/** Larger patterns backtrack, because writing out their repetitions would cost more than most matches. */
const STATES_MAX = 1_000;
/** If backtracking runs out of stack, an automaton of up to this size is built for the one match. */
const TRANSIENT_STATES_MAX = 100_000;
/** One step of the backtracking matcher, in steps of a budget. */
const BACKTRACKING_STEPS = 2;

/** JSON Schema specifies ECMAScript's patterns, which have more Unicode properties than Java's, and other names. */
function classOfProperty(name: string, ignoresCase: boolean): CharSet | null {
  const ofJava = propertyClass(name, ignoresCase);
  if (ofJava !== null) return ofJava;
  const unprefixed = name.replace(/^Is(?=[A-Z])/, '');
  try {
    new RegExp(`\\p{${unprefixed}}`, 'u');
    return { kind: 'property', type: 'binary', name: unprefixed };
  } catch {
    return null;
  }
}

export class Pattern {
  /** Why a new schema may not have the pattern, as the predicate of a sentence; null if it may. */
  readonly problem: string | null = null;
  /** A string says why the pattern cannot be matched. */
  readonly #parsed: ParsedPattern | string;
  /** null: the pattern backtracks. Built on first use. */
  #automaton: Automaton | null | undefined;

  constructor(
    readonly source: string,
    budget: Budget,
  ) {
    budget.spend(100 + PARSE_STEPS_PER_CHARACTER * source.length);
    try {
      this.#parsed = parseJavaPattern(source, classOfProperty);
    } catch (error) {
      if (!(error instanceof PatternError)) throw error;
      this.#parsed = error.message;
      const kind =
        error instanceof UnsupportedPatternError ? 'cannot be matched' : 'is not a valid regular expression';
      this.problem = `${kind}: ${error.message}`;
    }
  }

  /** Whether some part of the text matches. @throws LimitError */
  test(text: string, budget: Budget): boolean {
    const parsed = this.#parsed;
    if (typeof parsed === 'string')
      throw new LimitError('size', `the pattern ${clip(this.source)} cannot be matched: ${parsed}`);
    if (this.#automaton === undefined) {
      const stateCount = countStates(parsed.root);
      budget.spend(this.source.length + (stateCount <= STATES_MAX ? stateCount : 0));
      this.#automaton = stateCount <= STATES_MAX ? new Automaton(parsed.root) : null;
    }
    return this.#automaton?.test(text, budget) ?? this.#backtrack(parsed, text, budget);
  }

  /** A text of at least this length that matches; null if none was found. @throws LimitError */
  example(lengthMin: number, budget: Budget): string | null {
    const parsed = this.#parsed;
    for (let extra = 0; typeof parsed !== 'string' && extra <= lengthMin; extra++) {
      const text = exampleText(parsed.root, extra, (steps) => budget.spend(steps));
      const found = [text.padEnd(lengthMin, 'x'), text.padStart(lengthMin, 'x')].find((one) =>
        this.test(one, budget),
      );
      if (found !== undefined) return found;
    }
    return null;
  }

  #backtrack(parsed: ParsedPattern, text: string, budget: Budget): boolean {
    budget.spend(30 + text.length);
    const allowed = Math.floor(budget.remaining / BACKTRACKING_STEPS);
    const steps = new StepBudget(allowed);
    const root: RegexNode = { kind: 'sequence', items: [anyText(true), parsed.root, anyText(false)] };
    try {
      return findWithin(steps, { ...parsed, root }, text, true).length > 0;
    } catch (error) {
      if (!(error instanceof PatternTooExpensiveError)) throw error;
    } finally {
      // Throws if the budget was the cause of the error above.
      budget.spend((allowed - steps.stepsLeft) * BACKTRACKING_STEPS);
    }
    budget.spend(this.source.length);
    const stateCount = countStates(parsed.root);
    if (stateCount > TRANSIENT_STATES_MAX)
      throw new LimitError('depth', `the pattern ${clip(this.source)} exceeds the limit on backtracking`);
    budget.spend(2 * stateCount);
    return new Automaton(parsed.root).test(text, budget);
  }
}

const ANY_CHARACTER: RegexNode = { kind: 'set', set: ofRanges([[0, CODE_POINT_MAX]]) };

const anyText = (isLazy: boolean): RegexNode => ({
  kind: 'repeat',
  min: 0,
  max: Number.POSITIVE_INFINITY,
  isLazy,
  body: ANY_CHARACTER,
});
