/** Matches a pattern without backtracking, so neither time nor stack grows faster than the text. */
import type { CharSet, Range } from '../../text/regex/char-set';
import type { Anchor, RegexNode } from '../../text/regex/java-parser';
import type { Budget } from '../budget';

/** The charge for compiling the test of a Unicode property. */
const PROPERTY_STEPS = 100;
const SIMPLE_ANCHORS: readonly Anchor[] = ['start', 'end', 'finalTerminator'];

/** An upper bound on the states of the automaton; infinite if it cannot express the pattern. */
export function countStates(node: RegexNode): number {
  switch (node.kind) {
    case 'set':
      return 1;
    case 'anchor':
      return SIMPLE_ANCHORS.includes(node.anchor) && !node.isUnix ? 1 : Number.POSITIVE_INFINITY;
    case 'sequence':
    case 'alternatives':
      return node.items.reduce((sum, item) => sum + countStates(item), 1);
    case 'capture':
      return countStates(node.body);
    case 'look':
      return node.operator.startsWith('<') ? Number.POSITIVE_INFINITY : countStates(node.body) + 2;
    case 'repeat':
      return (countStates(node.body) + 1) * Math.max(1, Number.isFinite(node.max) ? node.max : node.min + 1);
    default:
      return Number.POSITIVE_INFINITY;
  }
}

/** Whether an anchor or a lookahead holds at a position. */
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
      return new State([next], null, (text, at) => isAtAnchor(node.anchor, text, at));
    case 'look': {
      const [ahead, isPositive] = [new Automaton(node.body), node.operator === '='];
      return new State([next], null, (text, at, budget) => ahead.test(text, budget, at) === isPositive);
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
export class Automaton {
  readonly #final = new State([]);
  readonly #start: State;
  /** The tests of Unicode properties, by name. */
  readonly #properties = new Map<string, RegExp>();
  #position = 0;

  /** @param root  Has a finite `countStates`. */
  constructor(root: RegexNode) {
    this.#start = build(root, this.#final);
  }

  /** @param from  Where the match must begin; by default anywhere. @throws LimitError */
  test(text: string, budget: Budget, from?: number): boolean {
    let pending: State[] = [];
    let following: State[] = [];
    for (let at = from ?? 0; at <= text.length; ) {
      const first = from === undefined || at === from ? this.#start : pending.pop();
      if (first === undefined) return false;
      const position = ++this.#position;
      const character = text.codePointAt(at) ?? -1;
      let visitCount = 0;
      for (let state: State | undefined = first; state !== undefined; state = pending.pop()) {
        visitCount++;
        if (state.reachedAt === position) continue;
        state.reachedAt = position;
        if (state === this.#final) {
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
      const emptied = pending;
      pending = following;
      following = emptied;
      at += character > 0xffff ? 2 : 1;
    }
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
