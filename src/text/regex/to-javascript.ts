/** Translates a parsed Java pattern for JavaScript's engine (flag `u`), and rejects what the two engines do differently. */
import { bracketText, type CharSet } from './char-set';
import { type Anchor, type ParsedPattern, type RegexNode, unsupported } from './java-parser';

export interface Translation {
  /** Java's group N is called `gN`. */
  readonly source: string;
  /** Groups whose text may differ from Java's, although the match is the same. */
  readonly unreliableGroups: ReadonlySet<number>;
}

/** Java 17's word characters: also the letters and digits of other scripts, and their accents. */
const AFTER_WORD = String.raw`(?<=_|[\p{L}\p{Nd}]\p{Mn}*)`;
const BEFORE_WORD = String.raw`(?=[_\p{L}\p{Nd}]|\p{Mn}${AFTER_WORD})`;
const TERMINATOR = String.raw`[\n\r\x85\u2028\u2029]`;
const OUTSIDE_CRLF = String.raw`(?!(?<=\r)\n)`;

/** For all line terminators, and for `\n` alone. */
const anchors: Readonly<Record<Anchor, readonly [string, string?]>> = {
  start: ['^'],
  end: ['$'],
  finalTerminator: [String.raw`(?=(?:\r\n|${TERMINATOR})?$)${OUTSIDE_CRLF}`, String.raw`(?=\n?$)`],
  lineStart: [`(?<=^|${TERMINATOR})${OUTSIDE_CRLF}(?!$)`, String.raw`(?<=^|\n)(?!$)`],
  lineEnd: [`(?=${TERMINATOR}|$)${OUTSIDE_CRLF}`, String.raw`(?=\n|$)`],
  boundary: [`(?:${AFTER_WORD}(?!${BEFORE_WORD})|(?!${AFTER_WORD})${BEFORE_WORD})`],
  noBoundary: [`(?:${AFTER_WORD}${BEFORE_WORD}|(?!${AFTER_WORD})(?!${BEFORE_WORD}))`],
};

/** What surrounds a node. */
interface Scope {
  /** A match may skip the node. */
  readonly isOptional: boolean;
  readonly isInLoop: boolean;
  /** Java does not undo a capture here when it backtracks. */
  readonly isCommitted: boolean;
  readonly isInLookbehind: boolean;
  readonly isUnreliable: boolean;
}

/** @throws PatternError */
export function toJavaScript({ root }: ParsedPattern): Translation {
  const unreliableGroups = new Set<number>();
  /** The groups that have certainly matched at this point. */
  const matched: number[] = [];
  let atomicCount = 0;

  const emitOptional = (node: RegexNode, scope: Scope): string => {
    const before = matched.length;
    // JavaScript clears the groups of a loop in every iteration; Java keeps those of earlier iterations.
    const text = emit(node, {
      ...scope,
      isOptional: true,
      isUnreliable: scope.isUnreliable || scope.isInLoop,
    });
    matched.length = before;
    return text;
  };

  const emitRepeat = (node: RegexNode & { kind: 'repeat' }, scope: Scope): string => {
    const { body, isLazy, max, min } = node;
    if (scope.isInLookbehind && body.kind !== 'set' && max !== 1)
      throw unsupported('a repeated group in a lookbehind');
    // JavaScript backtracks into an iteration that matched nothing; Java accepts it and leaves the loop.
    const [shortest, longest] = lengthsOf(body);
    if (max > 1 && shortest === 0 && mayPreferEmpty(body))
      throw unsupported('a repetition of something that prefers to match the empty string');
    if (min > 1 && shortest === 0 && longest > 0 && hasCondition(body))
      throw unsupported('a counted repetition of something that matches the empty string only in places');
    const isLoop = max > 1;
    // Java's shortcut for bodies of fixed length does not restore their groups when it backtracks.
    const isShortcut = shortest === longest && (scope.isInLoop || hasInnerGroup(body));
    const before = matched.length;
    const text = emit(body, {
      ...scope,
      isOptional: scope.isOptional || min === 0,
      isInLoop: scope.isInLoop || isLoop,
      isUnreliable:
        scope.isUnreliable || (scope.isInLoop && min === 0) || (isLoop && (shortest === 0 || isShortcut)),
    });
    if (min === 0) matched.length = before;
    if (min === 0 && max === 1) return isLazy ? `(?:|${text})` : `(?:${text}|)`;
    return `(?:${text}){${min},${Number.isFinite(max) ? max : ''}}${isLazy ? '?' : ''}`;
  };

  const emit = (node: RegexNode, scope: Scope): string => {
    switch (node.kind) {
      case 'set':
        return setText(node.set);
      case 'anchor':
        return (node.isUnix && anchors[node.anchor][1]) || anchors[node.anchor][0];
      case 'sequence':
        return node.items.map((item) => emit(item, scope)).join('');
      case 'alternatives':
        return `(?:${node.items.map((item) => emitOptional(item, scope)).join('|')})`;
      case 'repeat':
        return emitRepeat(node, scope);
      case 'capture': {
        const text = emit(node.body, scope);
        if (scope.isUnreliable || (scope.isCommitted && (scope.isOptional || scope.isInLoop)))
          unreliableGroups.add(node.group);
        else matched.push(node.group);
        return `(?<g${node.group}>${text})`;
      }
      case 'backReference':
        // In JavaScript it would match the empty string; in Java it fails.
        if (!matched.includes(node.group))
          throw unsupported('a back reference to a group that may not have matched');
        return `\\k<g${node.group}>`;
      case 'atomic': {
        if (scope.isInLookbehind)
          throw unsupported('an atomic group or possessive quantifier in a lookbehind');
        const name = `a${atomicCount++}`;
        return `(?=(?<${name}>${emit(node.body, { ...scope, isCommitted: true })}))\\k<${name}>`;
      }
      case 'look': {
        const isInLookbehind = node.operator.startsWith('<');
        if (isInLookbehind && !Number.isFinite(lengthsOf(node.body)[1]))
          throw unsupported('a lookbehind without a maximum length');
        const isUnreliable = scope.isUnreliable || node.operator !== '=';
        return `(?${node.operator}${emit(node.body, { ...scope, isCommitted: true, isInLookbehind, isUnreliable })})`;
      }
    }
  };

  const scope = {
    isOptional: false,
    isInLoop: false,
    isCommitted: false,
    isInLookbehind: false,
    isUnreliable: false,
  };
  return { source: emit(root, scope), unreliableGroups };
}

function setText(set: CharSet): string {
  const inside = bracketText(
    set,
    (value) => `\\u{${value.toString(16)}}`,
    ({ name, type }) => (type === 'script' ? `Script=${name}` : name),
  );
  if (inside !== null) return `[${inside}]`;
  if (set.kind === 'complement') return `(?:(?!${setText(set.set)})[^])`;
  const parts = 'sets' in set ? set.sets.map(setText) : [];
  // Lookaheads leave nothing to backtrack into where the members of a union overlap.
  return `(?:(?=${parts.join(set.kind === 'union' ? '|' : ')(?=')})[^])`;
}

/** The least and the greatest number of characters that a node matches. */
export function lengthsOf(node: RegexNode): readonly [number, number] {
  switch (node.kind) {
    case 'set':
      return [1, 1];
    case 'anchor':
    case 'look':
      return [0, 0];
    case 'backReference':
      return [0, Number.POSITIVE_INFINITY];
    case 'capture':
    case 'atomic':
      return lengthsOf(node.body);
    case 'repeat': {
      const [shortest, longest] = lengthsOf(node.body);
      return [shortest * node.min, longest === 0 || node.max === 0 ? 0 : longest * node.max];
    }
    case 'sequence':
      return node.items.map(lengthsOf).reduce((sum, one) => [sum[0] + one[0], sum[1] + one[1]], [0, 0]);
    case 'alternatives':
      return node.items
        .map(lengthsOf)
        .reduce((all, one) => [Math.min(all[0], one[0]), Math.max(all[1], one[1])]);
  }
}

const childrenOf = (node: RegexNode): readonly RegexNode[] =>
  'items' in node ? node.items : 'body' in node ? [node.body] : [];

const hasGroup = (node: RegexNode): boolean => node.kind === 'capture' || childrenOf(node).some(hasGroup);
const hasCondition = (node: RegexNode): boolean =>
  ['anchor', 'look', 'atomic', 'backReference'].includes(node.kind) || childrenOf(node).some(hasCondition);
const hasInnerGroup = (node: RegexNode): boolean => childrenOf(node).some(hasGroup);

/** Whether a node may match nothing although it could match more. Errs towards true. */
function mayPreferEmpty(node: RegexNode): boolean {
  const isNullable = (one: RegexNode): boolean => lengthsOf(one)[0] === 0;
  if (!isNullable(node) || lengthsOf(node)[1] === 0) return false;
  if (node.kind === 'repeat' && node.isLazy) return true;
  if (node.kind === 'alternatives' && node.items.slice(0, -1).some(isNullable)) return true;
  return childrenOf(node).some(mayPreferEmpty);
}
