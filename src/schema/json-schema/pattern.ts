/**
 * The regular expressions of `pattern` and `patternProperties`, in Java's syntax as in Confluent's registry. Matching
 * charges the work that it does to a budget, which neither V8's engine nor RE2JS can: they cannot be interrupted, and
 * charging their worst case would reject ordinary payloads.
 */
import { findWithin, PatternTooExpensiveError, StepBudget } from '../../text/regex/backtracking';
import { CODE_POINT_MAX, ofRanges, type Range } from '../../text/regex/char-set';
import {
  type Anchor,
  type ParsedPattern,
  PatternError,
  parseJavaPattern,
  type RegexNode,
  UnsupportedPatternError,
} from '../../text/regex/java-parser';
import type { Budget } from '../budget';
import { LimitError } from '../errors';
import { clip } from './values';

const PARSE_STEPS_PER_CHARACTER = 100;
/** Larger patterns backtrack, because writing out their repetitions would cost more than most matches. */
const STATES_MAX = 1_000;
/** One step of the backtracking matcher, in steps of a budget. */
const BACKTRACKING_STEPS = 2;

const CATEGORIES: Readonly<Record<string, string>> = {
  Letter: 'L',
  Uppercase_Letter: 'Lu',
  Lowercase_Letter: 'Ll',
  Mark: 'M',
  Number: 'N',
  Decimal_Number: 'Nd',
  Punctuation: 'P',
  Symbol: 'S',
  Separator: 'Z',
};

/** JSON Schema specifies ECMAScript's patterns, which have other names for some Unicode properties. */
const withJavaProperties = (source: string): string =>
  source.replace(
    /\\([pP])\{(Script=)?(\w{1,30})\}|\\./gs,
    (all, letter?: string, script?: string, name = '') => {
      if (script !== undefined) return `\\${letter}{script=${name}}`;
      return Object.hasOwn(CATEGORIES, name) ? `\\${letter}{${CATEGORIES[name]}}` : all;
    },
  );

export class Pattern {
  /** Why Java would reject the pattern; null if it is valid. */
  readonly syntaxError: string | null = null;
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
      this.#parsed = parseJavaPattern(withJavaProperties(source));
    } catch (error) {
      if (!(error instanceof PatternError)) throw error;
      this.#parsed = error.message;
      if (!(error instanceof UnsupportedPatternError)) this.syntaxError = error.message;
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

  #backtrack(parsed: ParsedPattern, text: string, budget: Budget): boolean {
    budget.spend(30 + text.length);
    const allowed = Math.floor(budget.remaining / BACKTRACKING_STEPS);
    const steps = new StepBudget(allowed);
    const root: RegexNode = { kind: 'sequence', items: [anyText(true), parsed.root, anyText(false)] };
    try {
      return findWithin(steps, { ...parsed, root }, text, true).length > 0;
    } catch (error) {
      if (!(error instanceof PatternTooExpensiveError)) throw error;
      throw new LimitError('depth', `the pattern ${clip(this.source)} exceeds the limit on backtracking`);
    } finally {
      // Throws in place of the error above if the budget was the cause.
      budget.spend((allowed - steps.stepsLeft) * BACKTRACKING_STEPS);
    }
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

const SIMPLE_ANCHORS: readonly Anchor[] = ['start', 'end', 'finalTerminator'];

/** An upper bound on the states of the automaton; infinite if it cannot express the pattern. */
function countStates(node: RegexNode): number {
  switch (node.kind) {
    case 'set':
      return node.set.kind === 'ranges' ? 1 : Number.POSITIVE_INFINITY;
    case 'anchor':
      return SIMPLE_ANCHORS.includes(node.anchor) && !node.isUnix ? 1 : Number.POSITIVE_INFINITY;
    case 'sequence':
    case 'alternatives':
      return node.items.reduce((sum, item) => sum + countStates(item), 1);
    case 'capture':
      return countStates(node.body);
    case 'repeat':
      return (countStates(node.body) + 1) * Math.max(1, Number.isFinite(node.max) ? node.max : node.min + 1);
    default:
      return Number.POSITIVE_INFINITY;
  }
}

/** Consumes a character of `ranges`, tests an anchor, or only branches. The final state has no successor. */
class State {
  /** The last position at which this state was reached, counted over all matches. */
  reachedAt = -1;

  constructor(
    readonly next: State[],
    readonly ranges: readonly Range[] | null = null,
    readonly anchor: Anchor | null = null,
  ) {}
}

/** Returns the first state of `node`, whose last states lead to `next`. */
function build(node: RegexNode, next: State): State {
  switch (node.kind) {
    case 'set':
      return new State([next], node.set.kind === 'ranges' ? node.set.ranges : []);
    case 'anchor':
      return new State([next], null, node.anchor);
    case 'sequence':
      return node.items.reduceRight((rest, item) => build(item, rest), next);
    case 'alternatives':
      return new State(node.items.map((item) => build(item, next)));
    case 'repeat': {
      let first = next;
      if (Number.isFinite(node.max)) {
        for (let count = node.min; count < node.max; count++)
          first = new State([build(node.body, first), next]);
      } else {
        first = new State([next]);
        first.next.push(build(node.body, first));
      }
      for (let count = 0; count < node.min; count++) first = build(node.body, first);
      return first;
    }
    default:
      return 'body' in node ? build(node.body, next) : next;
  }
}

function contains(ranges: readonly Range[], character: number): boolean {
  let low = 0;
  for (let high = ranges.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (ranges[middle]![1] < character) low = middle + 1;
    else high = middle;
  }
  return low < ranges.length && ranges[low]![0] <= character;
}

function isAtAnchor(anchor: Anchor, text: string, at: number): boolean {
  if (anchor === 'start') return at === 0;
  if (at === text.length) return true;
  if (anchor === 'end' || at < text.length - 2) return false;
  // Java's `$` also matches before a final line terminator.
  const rest = text.slice(at);
  return rest === '\n' ? text[at - 1] !== '\r' : /^(?:\r\n|[\r\x85\u2028\u2029])$/.test(rest);
}

/** Thompson's construction: each character visits each state at most once. */
class Automaton {
  readonly #final = new State([]);
  readonly #start: State;
  #position = 0;

  constructor(root: RegexNode) {
    this.#start = build(root, this.#final);
  }

  test(text: string, budget: Budget): boolean {
    let pending: State[] = [];
    let following: State[] = [];
    for (let at = 0; at <= text.length; ) {
      const position = ++this.#position;
      const character = text.codePointAt(at) ?? -1;
      let visitCount = 0;
      for (let state: State | undefined = this.#start; state !== undefined; state = pending.pop()) {
        visitCount++;
        if (state.reachedAt === position) continue;
        state.reachedAt = position;
        if (state === this.#final) {
          budget.spend(visitCount);
          return true;
        }
        if (state.ranges !== null) {
          if (contains(state.ranges, character)) following.push(state.next[0]!);
        } else if (state.anchor === null || isAtAnchor(state.anchor, text, at)) {
          for (const next of state.next) pending.push(next);
        }
      }
      budget.spend(1 + (visitCount >> 1));
      const emptied = pending;
      pending = following;
      following = emptied;
      at += character > 0xffff ? 2 : 1;
    }
    return false;
  }
}
