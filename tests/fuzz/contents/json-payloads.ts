/** JSON texts around the limits of the parser's fast paths. */
import type { SeededRandom } from '../../sim/random';
import { mutateText } from './text';

const NAMES = [
  'a',
  'b',
  'c',
  '',
  'ab',
  'ac',
  'é',
  '\\u0061',
  'n'.repeat(64),
  'n'.repeat(65),
  'n'.repeat(600),
];
const SCALARS = [
  ...'null true false 0 -0 7 -9 10 1.5 1.0 1e2 1E-2 12345678 1234567.5 -0.25'.split(' '),
  ...['', 'a', 'longer than a slice', 'é€😀', '\\"\\\\\\n', '\\ud800', '\x7f'].map((text) => `"${text}"`),
];
const TOKENS = [...'{}[]:,"\\e.-+0_/ \n\t\r\0', 'null', '\\u00'];

function generateText(random: SeededRandom, depth: number): string {
  if (depth === 0 || random.chance(0.2)) return random.pick(SCALARS);
  const length = random.below(4);
  const values = Array.from({ length }, () => generateText(random, depth - 1));
  const comma = random.pick([',', ',', ' ,\n']);
  if (random.chance(0.3)) return `[${values.join(comma)}]`;
  return `{${values.map((value) => `"${random.pick(NAMES)}":${value}`).join(comma)}}`;
}

/** A third of the payloads is damaged. */
export function generatePayload(random: SeededRandom): Buffer {
  const text = generateText(random, random.between(1, 3));
  return Buffer.from(random.chance(0.33) ? mutateText(random, text, TOKENS) : text);
}
