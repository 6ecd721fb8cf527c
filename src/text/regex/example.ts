/** Makes a text from a pattern. It ignores lookarounds and anchors, so the caller tests whether the text matches. */
import { findWithin, StepBudget } from './backtracking';
import type { CharSet } from './char-set';
import type { RegexNode } from './java-parser';

const PREFERRED: readonly string[] = [...'xX0aA1-_. '];

function characterIn(set: CharSet, spend: (steps: number) => void): string {
  const pattern = { root: { kind: 'set', set }, groupCount: 0, groupsByName: new Map() } as const;
  const isIn = (character: string): boolean => {
    const budget = new StepBudget(Number.MAX_SAFE_INTEGER);
    const found = findWithin(budget, pattern, character, true);
    spend(Number.MAX_SAFE_INTEGER - budget.stepsLeft + 20);
    return found.length > 0;
  };
  const [first, last = 0] = (set.kind === 'ranges' && set.ranges.at(-1)) || [];
  return (
    PREFERRED.find(isIn) ??
    (first === undefined ? '' : String.fromCodePoint(Math.min(last, Math.max(first, 0x21))))
  );
}

/**
 * @param extra  The repetitions to make beyond the least number, where the pattern allows them.
 * @param spend  Is called with the cost of each step, and ends the work by throwing.
 */
export function exampleText(root: RegexNode, extra: number, spend: (steps: number) => void): string {
  const captures = new Map<number, string>();
  let left = extra;
  const repeated = (text: string, count: number): string => {
    spend(text.length * count);
    return text.repeat(count);
  };
  const textOf = (node: RegexNode): string => {
    spend(20);
    switch (node.kind) {
      case 'set':
        return characterIn(node.set, spend);
      case 'sequence':
        return node.items.map(textOf).join('');
      case 'alternatives':
        return textOf(node.items[0]!);
      case 'capture':
        return captures.set(node.group, textOf(node.body)).get(node.group)!;
      case 'atomic':
        return textOf(node.body);
      case 'backReference':
        return repeated(captures.get(node.group) ?? '', 1);
      case 'repeat': {
        const added = Math.min(left, node.max - node.min);
        left -= added;
        return repeated(textOf(node.body), node.min + added);
      }
      default:
        return '';
    }
  };
  return textOf(root);
}
