/** Mutations of JSON objects. */
import type { SeededRandom } from '../../sim/random';
import { mutateText, oddText } from './text';

/** As text, because some have no JavaScript value that `JSON.stringify` would write this way. */
const ODD_VALUES: readonly string[] = [
  'null',
  'true',
  'false',
  '0',
  '-1',
  '-0',
  '0.5',
  '1e17',
  '1e999',
  '-1e999',
  '""',
  '"1"',
  '" "',
  '[]',
  '[[]]',
  '[null]',
  '["b64"]',
  '[{"toString":0}]',
  '{}',
  '{"toString":0}',
  '{"valueOf":0,"toString":0}',
  '{"__proto__":null}',
  '{"length":1e9}',
];

function oddValue(random: SeededRandom): string {
  if (!random.chance(0.002))
    return random.chance(0.8) ? random.pick(ODD_VALUES) : JSON.stringify(oddText(random));
  const depth = random.between(100, 50_000);
  return '['.repeat(depth) + ']'.repeat(depth);
}

/**
 * Returns `object` as JSON after `count` changes to its members.
 *
 * @param choices  Plausible values by member name, including members that `object` lacks.
 */
export function mutatedJson(
  random: SeededRandom,
  object: object,
  choices: Readonly<Record<string, readonly unknown[]>>,
  count: number,
): string {
  const members = new Map(Object.entries(object).map(([name, value]) => [name, JSON.stringify(value)]));
  const names = [...members.keys(), ...Object.keys(choices), '__proto__'];
  for (let left = count; left > 0; left--) {
    const name = random.pick(names);
    const old = members.get(name);
    const kind = random.below(6);
    if (kind === 0) members.delete(name);
    else if (kind === 1 && old?.startsWith('"'))
      members.set(name, JSON.stringify(mutateText(random, JSON.parse(old))));
    else if (kind < 4 && Object.hasOwn(choices, name))
      members.set(name, JSON.stringify(random.pick(choices[name]!)));
    else members.set(name, oddValue(random));
  }
  const text = `{${[...members].map(([name, value]) => `"${name}":${value}`).join()}}`;
  if (count === 0 || random.chance(0.95)) return text;
  return random.chance(0.3) ? oddValue(random) : mutateText(random, text, [...'{}[]:,']);
}
