/**
 * Matches the Java patterns that RE2 cannot express. It counts its steps, because JavaScript's engine cannot be
 * stopped and a pattern such as `(?!x)(a+)+` needs exponential time.
 */
import type { CharSet } from './char-set';
import { type Anchor, type ParsedPattern, PatternError, type RegexNode } from './java-parser';

export class PatternTooExpensiveError extends PatternError {}

/** Far below the size of the stack. A repeated single character does not count. */
const DEPTH_MAX = 1_000;
/** The charge for compiling the test of a Unicode property. */
const PROPERTY_STEPS = 100;

/** Tries the rest of the pattern from a position. */
type Rest = (at: number) => boolean;

/** The steps that several matches may take together. */
export class StepBudget {
  constructor(public stepsLeft: number) {}

  /** @throws PatternTooExpensiveError */
  spend(steps: number): void {
    this.stepsLeft -= steps;
    if (this.stepsLeft < 0) throw new PatternTooExpensiveError('it needs too many steps');
  }
}

/** One match within a text. Positions are in UTF-16 units. */
export interface Found {
  readonly start: number;
  readonly end: number;
  /** Group 0 is the whole match; a group that has not matched is empty. */
  group(number: number): string;
}

const codePointsOf = (text: string): number[] => Array.from(text, (character) => character.codePointAt(0)!);

/** Whether the whole text matches. As in the translation to RE2, `\b` knows only ASCII. @throws PatternTooExpensiveError */
export function matchesWithin(stepsMax: number, { root }: ParsedPattern, text: string): boolean {
  const characters = codePointsOf(text);
  return new Match(characters, new StepBudget(stepsMax), false).match(
    root,
    0,
    (at) => at === characters.length,
  );
}

/**
 * `Matcher.find` until it fails; or `Matcher.matches`, with at most one result, if `isWhole`.
 * @throws PatternTooExpensiveError
 */
export function findWithin(
  budget: StepBudget,
  { root }: ParsedPattern,
  text: string,
  isWhole: boolean,
): Found[] {
  budget.spend(text.length);
  const characters = codePointsOf(text);
  const offsets = [0];
  for (const character of characters) offsets.push(offsets.at(-1)! + (character > 0xffff ? 2 : 1));
  const matcher = new Match(characters, budget, true);
  const found: Found[] = [];
  for (let start = 0; start <= (isWhole ? 0 : characters.length);) {
    let end = start;
    const accept: Rest = (at) => {
      end = at;
      return !isWhole || at === characters.length;
    };
    if (matcher.match(root, start, accept)) {
      const groups = new Map(matcher.groups).set(0, [start, end]);
      const group = (number: number): string => {
        const [from, to] = groups.get(number) ?? [0, 0];
        return text.slice(offsets[from], offsets[to]);
      };
      found.push({ start: offsets[start]!, end: offsets[end]!, group });
      start = Math.max(end, start + 1);
    } else start++;
    matcher.groups.clear();
  }
  return found;
}

class Match {
  readonly #text: readonly number[];
  readonly groups = new Map<number, readonly [start: number, end: number] | undefined>();
  readonly #properties = new Map<string, RegExp>();
  readonly #budget: StepBudget;
  readonly #hasUnicodeWords: boolean;
  #depth = 0;

  constructor(text: readonly number[], budget: StepBudget, hasUnicodeWords: boolean) {
    this.#text = text;
    this.#budget = budget;
    this.#hasUnicodeWords = hasUnicodeWords;
  }

  match(node: RegexNode, at: number, rest: Rest): boolean {
    this.#budget.spend(1);
    if (++this.#depth > DEPTH_MAX) throw new PatternTooExpensiveError('it needs too much memory');
    const isMatch = this.#matchNode(node, at, rest);
    this.#depth--;
    return isMatch;
  }

  #matchNode(node: RegexNode, at: number, rest: Rest): boolean {
    switch (node.kind) {
      case 'set':
        return this.#isAt(node.set, at) && this.#resume(rest, at + 1);
      case 'anchor':
        return this.#isAnchor(node.anchor, node.isUnix, at) && this.#resume(rest, at);
      case 'sequence':
        return this.#sequence(node.items, 0, at, rest);
      case 'alternatives':
        return node.items.some((item) => this.match(item, at, rest));
      case 'repeat':
        return node.body.kind === 'set'
          ? this.#repeatSet(node, node.body.set, at, rest)
          : this.#repeat(node, 0, at, rest);
      case 'capture':
        return this.match(node.body, at, (end) => {
          const before = this.groups.get(node.group);
          this.groups.set(node.group, [at, end]);
          if (this.#resume(rest, end)) return true;
          this.groups.set(node.group, before);
          return false;
        });
      case 'backReference': {
        const [start, end] = this.groups.get(node.group) ?? [];
        if (start === undefined || end === undefined) return false;
        this.#budget.spend(end - start);
        const isSame = this.#text.slice(start, end).every((one, index) => one === this.#text[at + index]);
        return isSame && this.#resume(rest, at + end - start);
      }
      case 'atomic': {
        let end = at;
        const commit: Rest = (reached) => {
          end = reached;
          return true;
        };
        return this.match(node.body, at, commit) && this.#resume(rest, end);
      }
      case 'look': {
        const isFound = node.operator.startsWith('<')
          ? this.#endsAt(node.body, at)
          : this.match(node.body, at, () => true);
        return isFound === node.operator.endsWith('=') && this.#resume(rest, at);
      }
    }
  }

  /** Leaving nested groups takes steps and stack too. */
  #resume(rest: Rest, at: number): boolean {
    return this.match(END, at, rest);
  }

  #sequence(items: readonly RegexNode[], first: number, start: number, rest: Rest): boolean {
    let [index, at] = [first, start];
    for (let item = items[index]; item?.kind === 'set'; item = items[++index])
      if (!this.#isAt(item.set, at++)) return false;
    if (index === items.length) return rest(at);
    return this.match(items[index]!, at, (end) => this.#sequence(items, index + 1, end, rest));
  }

  #repeatSet({ isLazy, max, min }: Repeat, set: CharSet, at: number, rest: Rest): boolean {
    let count = 0;
    for (; count < (isLazy ? min : max) && this.#isAt(set, at + count); count++);
    while (count >= min) {
      if (this.#resume(rest, at + count)) return true;
      if (isLazy && (count === max || !this.#isAt(set, at + count))) break;
      count += isLazy ? 1 : -1;
    }
    return false;
  }

  #repeat(node: Repeat, count: number, at: number, rest: Rest): boolean {
    // As in Java, an iteration that matches nothing ends the loop.
    const again = (): boolean =>
      count < node.max &&
      this.match(node.body, at, (end) =>
        end === at ? this.#resume(rest, end) : this.#repeat(node, count + 1, end, rest),
      );
    if (count < node.min) return again();
    // Java does not capture an optional iteration of `()*` or `(\b)*`, although it does for `()?`.
    if (node.max > 1 && node.body.kind === 'capture' && this.#hasOnlyAnchors(node.body.body))
      return this.#resume(rest, at);
    return node.isLazy ? this.#resume(rest, at) || again() : again() || this.#resume(rest, at);
  }

  #hasOnlyAnchors(node: RegexNode): boolean {
    if (node.kind !== 'sequence') return node.kind === 'anchor';
    return node.items.every((item) => {
      this.#budget.spend(1);
      return this.#hasOnlyAnchors(item);
    });
  }

  #endsAt(body: RegexNode, at: number): boolean {
    for (let start = at; start >= 0; start--) if (this.match(body, start, (end) => end === at)) return true;
    return false;
  }

  #isAt(set: CharSet, at: number): boolean {
    const character = this.#text[at];
    return character !== undefined && this.#contains(set, character);
  }

  #contains(set: CharSet, character: number): boolean {
    this.#budget.spend(set.kind === 'ranges' ? 1 + (set.ranges.length >> 2) : 2);
    switch (set.kind) {
      case 'ranges':
        return set.ranges.some((range) => range[0] <= character && character <= range[1]);
      case 'property':
        return this.#property(set).test(String.fromCodePoint(character));
      case 'complement':
        return !this.#contains(set.set, character);
      case 'union':
        return set.sets.some((one) => this.#contains(one, character));
      case 'intersection':
        return set.sets.every((one) => this.#contains(one, character));
    }
  }

  #property({ name, type }: CharSet & { readonly kind: 'property' }): RegExp {
    if (!this.#properties.has(name)) {
      this.#budget.spend(PROPERTY_STEPS);
      this.#properties.set(name, new RegExp(`\\p{${type === 'script' ? 'Script=' : ''}${name}}`, 'u'));
    }
    return this.#properties.get(name)!;
  }

  /** In Java 17 these include the letters and digits of other scripts, and their accents. */
  #isWord(at: number): boolean {
    const character = (index: number): string => String.fromCodePoint(this.#text[index] ?? 0);
    if (/\w/.test(character(at))) return true;
    if (!this.#hasUnicodeWords) return false;
    let base = at;
    for (; /\p{Mn}/u.test(character(base)); base--) this.#budget.spend(1);
    return /[\p{L}\p{Nd}]/u.test(character(base));
  }

  #isAnchor(anchor: Anchor, isUnix: boolean, at: number): boolean {
    const text = this.#text;
    const isTerminator = (index: number): boolean =>
      isUnix ? text[index] === LF : TERMINATORS.includes(text[index]!);
    const isCrLf = (index: number): boolean => !isUnix && text[index] === CR && text[index + 1] === LF;
    const left = text.length - at;
    switch (anchor) {
      case 'start':
        return at === 0;
      case 'end':
        return left === 0;
      case 'finalTerminator':
        return left === 0 || (isTerminator(at) && !isCrLf(at - 1) && left === (isCrLf(at) ? 2 : 1));
      case 'lineStart':
        return left > 0 && (at === 0 || (isTerminator(at - 1) && !isCrLf(at - 1)));
      case 'lineEnd':
        return left === 0 || (isTerminator(at) && !isCrLf(at - 1));
      case 'boundary':
      case 'noBoundary':
        return (this.#isWord(at - 1) !== this.#isWord(at)) === (anchor === 'boundary');
    }
  }
}

type Repeat = RegexNode & { readonly kind: 'repeat' };

const END: RegexNode = { kind: 'sequence', items: [] };
const [LF, CR] = [0x0a, 0x0d];
const TERMINATORS: readonly number[] = [LF, CR, 0x85, 0x2028, 0x2029];
