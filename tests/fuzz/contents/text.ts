/** Mutations of text, for parsers whose inputs are mostly readable. */
import type { SeededRandom } from '../../sim/random';

/** Characters and names that parsers and JavaScript objects tend to mishandle. */
const ODD_TEXTS: readonly string[] = [
  ...'\0\x01\t\n\r "\\,=.%$\x7f\xe9\u2028\ud800\ufeff\uffff',
  '',
  '\u{1f600}',
  '__proto__',
  'constructor',
  'toString',
];
const LENGTH_MAX = 512 * 1024;

export const oddText = (random: SeededRandom): string => random.pick(ODD_TEXTS);

/**
 * Inserts, deletes, repeats or cuts off a part of `text`.
 *
 * @param tokens  Pieces of the parser's own grammar.
 */
export function mutateText(random: SeededRandom, text: string, tokens: readonly string[] = []): string {
  const start = random.between(0, text.length);
  const end = Math.min(text.length, start + random.between(1, 8));
  const [before, part, after] = [text.slice(0, start), text.slice(start, end), text.slice(end)];
  const token = tokens.length > 0 && random.chance(0.6) ? random.pick(tokens) : oddText(random);
  switch (random.below(6)) {
    case 0:
      return before + after;
    case 1:
      return before + token + after;
    case 2:
      return before;
    case 3: {
      // Long runs find quadratic time and deep recursion. They are rare because they are slow to build.
      const count = random.chance(0.005) ? random.between(1000, 60_000) : random.between(2, 20);
      return before + random.pick([part, token]).repeat(count).slice(0, LENGTH_MAX) + after;
    }
    default:
      return before + token + part + after;
  }
}
