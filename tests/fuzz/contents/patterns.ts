/** Generates regular expressions in Java's syntax, and texts that they often match. */
import type { SeededRandom } from '../../sim/random';

const list = (text: string): readonly string[] => text.trim().split(/\s+/);

const ESCAPES = list(String.raw`
  \d \D \w \W \s \S \h \v \n \r \t \. \- \\ \x61 \x{62} \u0041 \0141 \cJ \e \Qa.\E \Q\E \p{Alpha} \p{Lower} \P{Upper}
  \p{Punct} \p{Alnum} \pL \p{Lu} \P{Ll} \p{IsLatin} \p{IsAlphabetic} \p{gc=Nd} \p{javaLetter} \p{IsLowercase}`);
const MEMBERS = list('a b A a-c A-Z 0-9 Z-a ^ - ] & . é , && &&');
const ANCHORS = list(String.raw`^ $ ^ $ \A \z \Z \b \B \1 \2 \k<n>`);
const FLAGS = list('(?i) (?s) (?m) (?x) (?d) (?-i) (?md)');
const OPENERS = list('( ( ( ( ( (?: (?: (?<n> (?i: (?> (?= (?! (?<= (?<!');
const QUANTIFIERS = list('* * + + ? ? {2} {0,2} {1,} {1,2} {0}');
const CHARACTERS: readonly string[] = [...'aaaaabbbAB1, é'];

/** For mutations. */
export const TOKENS: readonly string[] = [
  ...ESCAPES,
  ...ANCHORS,
  ...FLAGS,
  ...OPENERS,
  ...QUANTIFIERS,
  ...list(String.raw`[ [^ ] ) | { } - # \Q \E \x{ \p{ {1000} {0,999} .{99} [\x{0}-\x{10ffff}] [[:alpha:]]`),
];

const times = (count: number, make: () => string): string[] => Array.from({ length: count }, make);

function characterClass(random: SeededRandom, depth: number): string {
  const member = (): string =>
    depth > 0 && random.chance(0.2)
      ? characterClass(random, depth - 1)
      : random.pick(random.chance(0.25) ? ESCAPES : MEMBERS);
  return `[${random.chance(0.3) ? '^' : ''}${times(random.between(1, 3), member).join('')}]`;
}

function item(random: SeededRandom, depth: number): string {
  const roll = random.below(100);
  if (roll < 4) return random.pick(FLAGS);
  if (roll < 12) return random.pick(ANCHORS);
  let atom = random.pick([...CHARACTERS, '.', '.', '.']);
  if (roll < 22) atom = random.pick(ESCAPES);
  else if (roll < 34) atom = characterClass(random, 2);
  else if (roll < 65 && depth > 0) atom = `${random.pick(OPENERS)}${generatePattern(random, depth - 1)})`;
  return random.chance(0.45)
    ? atom + random.pick(QUANTIFIERS) + random.pick(['', '', '', '', '?', '+'])
    : atom;
}

export function generatePattern(random: SeededRandom, depth = 2): string {
  const sequence = (): string =>
    times(random.pick([0, 1, 1, 1, 1, 2, 2, 2, 3]), () => item(random, depth)).join('');
  return times(random.pick([1, 1, 1, 2]), sequence).join('|');
}

export function generateText(random: SeededRandom): string {
  const character = (): string =>
    random.pick(random.chance(0.8) ? CHARACTERS : [...'\n\r\n_.-&]^ÉcZ\u0301\u0085']);
  return times(random.below(6), character).join('');
}

export const generateReplacement = (random: SeededRandom): string =>
  `<${times(2, () => random.pick(['$0', '$0', '$0', '$1', '$1', '$1', '$2', '$11', '$' + '{n}', '\\$', 'x', 'x'])).join('|')}>`;
