/** Matches a pattern without backtracking, so neither time nor stack grows faster than the text. */
import type { CharSet, Range } from '../../text/regex/char-set';
import type { RegexNode } from '../../text/regex/java-parser';
import { lengthsOf } from '../../text/regex/to-javascript';
import type { Budget } from '../budget';
import { TransitionCache } from './transition-cache';

/** The charge for compiling the test of a Unicode property. */
const PROPERTY_STEPS = 100;

/** Filling a cache takes more time and memory than the budget charges, so a pattern first has to be used this often. */
const UNCACHED_TEST_COUNT = 100;

type AnchorNode = Extract<RegexNode, { kind: 'anchor' }>;

/** An upper bound on the states of the automaton; infinite if it cannot express the pattern. */
export function countStates(node: RegexNode): number {
  switch (node.kind) {
    case 'set':
    case 'anchor':
      return 1;
    case 'sequence':
    case 'alternatives':
      return node.items.reduce((sum, item) => sum + countStates(item), 1);
    case 'capture':
      return countStates(node.body);
    case 'look':
      return countStates(node.body) + 2;
    case 'repeat':
      return (countStates(node.body) + 1) * Math.max(1, Number.isFinite(node.max) ? node.max : node.min + 1);
    default:
      return Number.POSITIVE_INFINITY;
  }
}

/** Whether a step depends on no other character than its own, in printable ASCII, and always costs the same. */
function isCacheable(node: RegexNode): boolean {
  if (node.kind === 'set') return node.set.kind === 'ranges';
  if (node.kind === 'anchor') return node.anchor !== 'boundary' && node.anchor !== 'noBoundary';
  if ('items' in node) return node.items.every(isCacheable);
  return (node.kind === 'repeat' || node.kind === 'capture') && isCacheable(node.body);
}

/** Whether an anchor or a lookaround holds at a position. */
type Condition = (text: string, at: number, budget: Budget) => boolean;

/** Consumes a character of `set`, tests a condition, or only branches. The final state has no successor. */
class State {
  /** The last position at which this state was reached, counted over all matches. */
  reachedAt = -1;

  constructor(
    readonly next: State[],
    readonly set: CharSet | null = null,
    readonly condition: Condition | null = null,
  ) {}
}

/** Returns the first state of `node`, whose last states lead to `next`. */
function build(node: RegexNode, next: State): State {
  switch (node.kind) {
    case 'set':
      return new State([next], node.set);
    case 'anchor':
      return new State([next], null, (text, at, budget) => isAtAnchor(node, text, at, budget));
    case 'look': {
      const [body, isPositive] = [new Automaton(node.body), node.operator.endsWith('=')];
      if (!node.operator.startsWith('<'))
        return new State([next], null, (text, at, budget) => body.startsAt(text, at, budget) === isPositive);
      const [, lengthMax] = lengthsOf(node.body);
      return new State(
        [next],
        null,
        (text, at, budget) => body.endsAt(text, at, lengthMax, budget) === isPositive,
      );
    }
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

function isInRanges(ranges: readonly Range[], character: number): boolean {
  let low = 0;
  for (let high = ranges.length; low < high;) {
    const middle = (low + high) >> 1;
    if (ranges[middle]![1] < character) low = middle + 1;
    else high = middle;
  }
  return low < ranges.length && ranges[low]![0] <= character;
}

/** The start of the character that ends at `at`. */
const previous = (text: string, at: number): number =>
  (text.codePointAt(at - 2) ?? 0) > 0xffff ? at - 2 : at - 1;

const characterAt = (text: string, at: number): string => String.fromCodePoint(text.codePointAt(at) ?? 0);

/** In Java 17 these include the letters and digits of other scripts, and their accents. */
function isWord(text: string, at: number, budget: Budget): boolean {
  let base = at;
  budget.spend(2);
  for (; /\p{Mn}/u.test(characterAt(text, base)); base = previous(text, base)) budget.spend(2);
  return text[at] === '_' || /[\p{L}\p{Nd}]/u.test(characterAt(text, base));
}

function isAtAnchor({ anchor, isUnix }: AnchorNode, text: string, at: number, budget: Budget): boolean {
  if (anchor === 'start') return at === 0;
  if (anchor === 'boundary' || anchor === 'noBoundary')
    return (
      (isWord(text, previous(text, at), budget) !== isWord(text, at, budget)) === (anchor === 'boundary')
    );
  const left = text.length - at;
  if (left === 0) return anchor !== 'lineStart';
  if (anchor === 'end' || (!isUnix && text[at - 1] === '\r' && text[at] === '\n')) return false;
  const terminators = isUnix ? '\n' : '\n\r\x85\u2028\u2029';
  if (anchor === 'lineStart') return at === 0 || terminators.includes(text[at - 1]!);
  // Java's `$` also matches before a final line terminator.
  const isLast = left === 1 || (left === 2 && text.endsWith('\r\n'));
  return (anchor === 'lineEnd' || isLast) && terminators.includes(text[at]!);
}

/** Thompson's construction: each character visits each state at most once. */
export class Automaton {
  readonly #final = new State([]);
  readonly #start: State;
  /** The tests of Unicode properties, by name. */
  readonly #properties = new Map<string, RegExp>();
  #position = 0;
  readonly #isCacheable: boolean;
  #uncachedCount = 0;
  /** Weak, because no limit counts its memory, which is at most 50 kB. */
  #cache: WeakRef<TransitionCache<State>> | undefined;

  /** @param root  Has a finite `countStates`. */
  constructor(root: RegexNode) {
    this.#start = build(root, this.#final);
    this.#isCacheable = isCacheable(root);
  }

  /** Whether some part of the text matches. @throws LimitError */
  test(text: string, budget: Budget): boolean {
    const cache = this.#cache?.deref();
    if (cache !== undefined) return cache.test(text, budget);
    if (this.#isCacheable && ++this.#uncachedCount % UNCACHED_TEST_COUNT === 0)
      this.#cache = new WeakRef(this.#newCache());
    return this.#run(text, 0, false, null, budget);
  }

  #newCache(): TransitionCache<State> {
    return new TransitionCache(
      (pending, following, text, at, budget) =>
        this.#step([...pending, this.#start], following, text, at, true, budget),
      (pending, text, at, budget) => this.#run(text, at, false, null, budget, [...pending]),
    );
  }

  /** @throws LimitError */
  startsAt(text: string, at: number, budget: Budget): boolean {
    return this.#run(text, at, true, null, budget);
  }

  /** @param lengthMax  Of a match, in code points. @throws LimitError */
  endsAt(text: string, at: number, lengthMax: number, budget: Budget): boolean {
    let from = at;
    for (let count = 0; count < lengthMax && from > 0; count++) from = previous(text, from);
    budget.spend((at - from) >> 2);
    return this.#run(text, from, false, at, budget);
  }

  /** A match begins at `from`, or later unless `isAnchored`. It ends at `end`, or anywhere if that is null. */
  #run(
    text: string,
    from: number,
    isAnchored: boolean,
    end: number | null,
    budget: Budget,
    reached: State[] = [],
  ): boolean {
    let pending = reached;
    let following: State[] = [];
    for (let at = from; at <= (end ?? text.length); at += (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1) {
      if (!isAnchored || at === from) pending.push(this.#start);
      if (pending.length === 0) return false;
      if (this.#step(pending, following, text, at, at === (end ?? at), budget)) return true;
      const emptied = pending;
      pending = following;
      following = emptied;
    }
    return false;
  }

  /** Moves from `pending` to `following` over one character. Returns true instead if a match ends before it. */
  #step(
    pending: State[],
    following: State[],
    text: string,
    at: number,
    mayEnd: boolean,
    budget: Budget,
  ): boolean {
    const position = ++this.#position;
    const character = text.codePointAt(at) ?? -1;
    let visitCount = 0;
    for (let state = pending.pop(); state !== undefined; state = pending.pop()) {
      visitCount++;
      if (state.reachedAt === position) continue;
      state.reachedAt = position;
      if (state === this.#final && mayEnd) {
        budget.spend(visitCount);
        return true;
      }
      if (state.set !== null) {
        if (character >= 0 && this.#contains(state.set, character, budget)) following.push(state.next[0]!);
      } else if (state.condition === null || state.condition(text, at, budget)) {
        for (const next of state.next) pending.push(next);
      }
    }
    budget.spend(1 + (visitCount >> 1));
    return false;
  }

  #contains(set: CharSet, character: number, budget: Budget): boolean {
    if (set.kind === 'ranges') return isInRanges(set.ranges, character);
    budget.spend(set.kind === 'union' || set.kind === 'intersection' ? set.sets.length : 2);
    if (set.kind === 'complement') return !this.#contains(set.set, character, budget);
    if (set.kind !== 'property')
      return set.sets[set.kind === 'union' ? 'some' : 'every']((one) =>
        this.#contains(one, character, budget),
      );
    const name = set.type === 'script' ? `Script=${set.name}` : set.name;
    if (!this.#properties.has(name)) {
      budget.spend(PROPERTY_STEPS);
      this.#properties.set(name, new RegExp(`\\p{${name}}`, 'u'));
    }
    return this.#properties.get(name)!.test(String.fromCodePoint(character));
  }
}
