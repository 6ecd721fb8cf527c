/**
 * Regular expressions from clients. RE2 never backtracks: a match takes at most one step for each instruction and
 * character. The number of instructions is limited before the library, which is loaded on first use, sees the pattern.
 * What RE2 cannot express backtracks, within the same kind of bound.
 */
import { matchesWithin, PatternTooExpensiveError } from './backtracking';
import { type ParsedPattern, PatternError, parseJavaPattern, type RegexNode } from './java-parser';
import { toRe2 } from './to-re2';

export interface Pattern {
  /** An upper bound on the instructions of the compiled pattern, plus a charge for classes that are slow to build. */
  readonly size: number;
  /** Whether the whole text matches. @throws PatternTooExpensiveError only if the pattern backtracks. */
  matches(text: string): boolean;
}

export const PATTERN_LENGTH_MAX = 16_384;
/** Translating takes longer than parsing RE2's syntax. */
const JAVA_PATTERN_LENGTH_MAX = 4_096;
export const PATTERN_SIZE_MAX = 10_000;
/** The work of one turn of the event loop, in steps. Real patterns need a small part of their bound. */
const TURN_STEPS = 1_000_000;

/** One match cannot be interrupted. The largest pattern and the longest topic name stay within this. */
export const MATCH_STEPS_MAX = 2_500_000;

/** The steps for each character that a backtracking pattern may take, besides its length. */
const BACKTRACKING_SIZE = 500;

const PROPERTY_SIZE = 100;
/** Case folding visits every character of a range. */
const FOLDED_RANGE_SIZE = 2_000;

/** An upper bound on the steps of one match. */
export const matchSteps = ({ size }: Pick<Pattern, 'size'>, text: string): number => size * (text.length + 1);

/** The least that a match is charged: at most 500 of them run in one turn. */
const MATCH_STEPS_MIN = 2_000;

/**
 * Matches as many texts as fit in one turn of the event loop, and at least one. Callers compile the pattern again
 * for each turn: the automaton that it builds while matching takes up to 8 MB.
 *
 * @returns The index at which to continue.
 */
export function matchForOneTurn(
  pattern: Pattern,
  texts: readonly string[],
  start: number,
  onMatch: (text: string) => void,
): number {
  let next = start;
  for (let steps = 0; next < texts.length && steps < TURN_STEPS; next++) {
    const text = texts[next]!;
    steps += Math.max(MATCH_STEPS_MIN, matchSteps(pattern, text));
    if (pattern.matches(text)) onMatch(text);
  }
  return next;
}

/** Compiles RE2's syntax. Returns the reason if the expression is invalid or too large. */
export function compilePattern(expression: string): Pattern | string {
  if (expression.length > PATTERN_LENGTH_MAX) return `it is longer than ${PATTERN_LENGTH_MAX} characters`;
  const size = sizeOf(expression);
  if (size > PATTERN_SIZE_MAX)
    return `it needs more than ${PATTERN_SIZE_MAX} instructions, with repetitions written out`;
  const { RE2JS } = require('re2js') as typeof import('re2js');
  try {
    const compiled = RE2JS.compile(expression);
    return { size, matches: (text) => compiled.matches(text) };
  } catch (error) {
    return (error as Error).message;
  }
}

/** The same for Java's syntax. */
export function compileJavaPattern(expression: string): Pattern | string {
  const parsed = parsedOrReason(expression);
  if (typeof parsed === 'string') return parsed;
  try {
    const linear = compilePattern(toRe2(parsed));
    if (typeof linear !== 'string') return linear;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
  }
  return backtracking(expression, parsed);
}

/** RE2's syntax, or else Java's if the expression has a lookaround or a back reference. */
export function compileExtendedPattern(expression: string): Pattern | string {
  const linear = compilePattern(expression);
  if (typeof linear !== 'string') return linear;
  const parsed = parsedOrReason(expression);
  return typeof parsed !== 'string' && isExtended(parsed.root) ? backtracking(expression, parsed) : linear;
}

const isExtended = (node: RegexNode): boolean =>
  node.kind === 'look' ||
  node.kind === 'backReference' ||
  ('items' in node ? node.items.some(isExtended) : 'body' in node && isExtended(node.body));

function parsedOrReason(expression: string): ParsedPattern | string {
  if (expression.length > JAVA_PATTERN_LENGTH_MAX)
    return `it is longer than ${JAVA_PATTERN_LENGTH_MAX} characters`;
  try {
    return parseJavaPattern(expression);
  } catch (error) {
    if (error instanceof PatternError) return error.message;
    throw error;
  }
}

function backtracking(expression: string, parsed: ParsedPattern): Pattern {
  const size = BACKTRACKING_SIZE + expression.length;
  return { size, matches: (text) => matchesWithin(matchSteps({ size }, text), parsed, text) };
}

/** False also if the match would take too long. */
export function matchesCheaply(pattern: Pattern, text: string): boolean {
  try {
    return matchSteps(pattern, text) <= MATCH_STEPS_MAX && pattern.matches(text);
  } catch (error) {
    if (error instanceof PatternTooExpensiveError) return false;
    throw error;
  }
}

export const RE2_TOKEN = new RegExp(
  [
    String.raw`\\Q(?<quoted>.*?)(?:\\E|$)`,
    String.raw`(?<set>\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]\\])*\]?|\\[pPx]\{[^}]*\}?|\\[pP]?.)`,
    String.raw`\{(?<min>0|[1-9]\d*)(?:,(?<max>0|[1-9]\d*)?)?\}`,
    String.raw`(?<flags>\(\?[\w-]*\))`,
    '.',
  ].join('|'),
  'gs',
);

/** The result for an invalid expression does not matter: the library rejects it before it expands repetitions. */
function sizeOf(expression: string): number {
  const ignoresCase = /\(\?[a-zA-Z]*i/.test(expression);
  /** The sizes of the enclosing groups up to their open parenthesis. */
  const outer: number[] = [];
  let [size, last, charge] = [0, 0, 0];
  for (const { 0: text, groups } of expression.matchAll(RE2_TOKEN)) {
    const { flags, max, min, quoted, set } = groups!;
    // A quantifier after these applies to what came before them.
    if (flags !== undefined || quoted === '') continue;
    if (text === '(') {
      outer.push(size);
      size = last = 0;
    } else if (text === ')') {
      last = size + 3;
      size = (outer.pop() ?? 0) + last;
    } else if (min !== undefined || '?*+'.includes(text)) {
      const count = Math.max(1, Number(min ?? 1), Number(max ?? 1));
      const repeated = count * last + (count - Math.min(count, Number(min ?? 0))) + 2;
      size += repeated - last;
      last = repeated;
    } else {
      last = text === '|' ? 2 : 1;
      size += quoted?.length ?? last;
    }
    if (set !== undefined) {
      charge += PROPERTY_SIZE * (set.split(/\\p/i).length - 1) + (set.length >> 4);
      if (ignoresCase) charge += FOLDED_RANGE_SIZE * (set.split(/-(?:\\x\{|[^\0-\xff])/).length - 1);
    }
    if (size > PATTERN_SIZE_MAX) break;
  }
  return outer.reduce((sum, one) => sum + one, size + charge + 3);
}
