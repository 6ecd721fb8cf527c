/** Finds words that every match of an RE2 expression contains, so that a search can skip other texts cheaply. */
import { RE2_TOKEN } from './re2';

/** A match contains at least one of these, if case is ignored. */
export type Alternatives = readonly string[];

const ALTERNATIVES_MAX = 8;
/** The digits of a numeric escape are tokens of their own, which would be taken for a word. */
const NUMERIC_ESCAPE = /^\\[x\d]$/;
const GROUP_PREFIX = /^\?(?:P?<\w+>|[a-zA-Z-]*:)/;

interface Group {
  /** What each finished branch requires. */
  readonly branches: Alternatives[][];
  /** What the current branch requires, before `word`. */
  required: Alternatives[];
  word: string;
  /** What a quantifier applies to: the last character of `word`, or this many of the last `required`. */
  operand: 'character' | number;
}

const newGroup = (): Group => ({ branches: [], required: [], word: '', operand: 0 });

/** Longer words are likely to be rarer. */
export const bySelectivity = (left: Alternatives, right: Alternatives): number =>
  Math.min(...right.map(({ length }) => length)) - Math.min(...left.map(({ length }) => length));

function endWord(group: Group): void {
  if (group.word !== '') group.required.push([group.word]);
  group.word = '';
  group.operand = 0;
}

function endBranch(group: Group): void {
  endWord(group);
  group.branches.push(group.required);
  group.required = [];
}

function requirementsOf(group: Group): Alternatives[] {
  endBranch(group);
  const { branches } = group;
  if (branches.length === 1) return branches[0]!;
  if (branches.some(({ length }) => length === 0)) return [];
  const words = branches.flatMap((required) => required.toSorted(bySelectivity)[0]!);
  return words.length > ALTERNATIVES_MAX ? [] : [words];
}

/** A further quantifier may follow one, after flags, so even a repeated operand is given up. */
function dropOperand(group: Group): void {
  if (group.operand === 'character') group.word = group.word.slice(0, -1);
  else group.required.length -= group.operand;
  endWord(group);
}

/**
 * A match satisfies all of the returned requirements.
 *
 * @param expression  Valid.
 * @param isUsable  Whether a word may contain this UTF-16 code unit. It must be false for surrogates.
 */
export function requiredWords(expression: string, isUsable: (character: string) => boolean): Alternatives[] {
  const outer: Group[] = [];
  let group = newGroup();
  const add = (character: string): void => {
    if (isUsable(character)) {
      group.word += character;
      group.operand = 'character';
    } else endWord(group);
  };
  let skippedEnd = 0;
  for (const { 0: text, groups, index } of expression.matchAll(RE2_TOKEN)) {
    const { flags, min, quoted, set } = groups!;
    if (index < skippedEnd || flags !== undefined) continue;
    // In a class, `-[:` may end a range or precede a named class, so the end of the token is uncertain.
    if (NUMERIC_ESCAPE.test(text) || set?.includes('-[:')) return [];
    if (quoted !== undefined) for (const character of quoted.split('')) add(character);
    else if (/^\\[^a-z\d]$/i.test(text)) add(text[1]!);
    else if (set !== undefined || '.^$'.includes(text)) endWord(group);
    else if (min !== undefined || '?*+'.includes(text)) dropOperand(group);
    else if (text === '|') endBranch(group);
    else if (text === '(') {
      endWord(group);
      outer.push(group);
      group = newGroup();
      skippedEnd = index + 1 + (GROUP_PREFIX.exec(expression.slice(index + 1))?.[0].length ?? 0);
    } else if (text === ')') {
      const inner = requirementsOf(group);
      const enclosing = outer.pop();
      if (enclosing === undefined) return [];
      group = enclosing;
      group.required.push(...inner);
      group.operand = inner.length;
    } else add(text);
  }
  return outer.length === 0 ? requirementsOf(group) : [];
}
