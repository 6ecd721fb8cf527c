/** Translates a parsed Java pattern to RE2's syntax, for matching whole texts. */
import { bracketText, type CharSet } from './char-set';
import { type Anchor, type ParsedPattern, type RegexNode, unsupported } from './java-parser';

/** Unlike Java's, this `$` does not match before a final line terminator, and `\b` knows only ASCII, as in Java 19. */
const anchors: Readonly<Partial<Record<Anchor, string>>> = {
  start: '\\A',
  end: '\\z',
  finalTerminator: '\\z',
  boundary: '\\b',
  noBoundary: '\\B',
};

/** @throws PatternError */
export const toRe2 = ({ root }: ParsedPattern): string => emit(root);

function emit(node: RegexNode): string {
  switch (node.kind) {
    case 'set':
      return setText(node.set);
    case 'sequence':
      return node.items.map(emit).join('');
    case 'alternatives':
      return `(?:${node.items.map(emit).join('|')})`;
    case 'capture':
      return emit(node.body);
    case 'repeat':
      return `(?:${emit(node.body)}){${node.min},${Number.isFinite(node.max) ? node.max : ''}}`;
    case 'anchor':
      if (anchors[node.anchor] === undefined) throw unsupported('a line anchor with the flag (?m)');
      return anchors[node.anchor]!;
    case 'look':
      throw unsupported('a lookahead or lookbehind');
    case 'atomic':
      throw unsupported('an atomic group or possessive quantifier');
    case 'backReference':
      throw unsupported('a back reference');
  }
}

function setText(set: CharSet): string {
  const insideOf = (one: CharSet): string | null =>
    bracketText(
      one,
      (value) => `\\x{${value.toString(16)}}`,
      ({ name, type }) => {
        if (type === 'binary') throw unsupported(`the character property ${name}`);
        return name;
      },
    );
  const inside = insideOf(set);
  if (inside === '') return '[^\\x{0}-\\x{10ffff}]';
  if (inside !== null) return /^\w$/.test(inside) ? inside : `[${inside}]`;
  const negated = set.kind === 'complement' ? insideOf(set.set) : null;
  if (negated === null) throw unsupported('an intersection or nested negation with a character property');
  return `[^${negated}]`;
}
