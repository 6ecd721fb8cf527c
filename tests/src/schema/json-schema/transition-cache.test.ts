import assert from 'node:assert/strict';
import { Budget, INLINE_STEPS } from '../../../../src/schema/budget';
import { Automaton } from '../../../../src/schema/json-schema/automaton';
import { TransitionCache } from '../../../../src/schema/json-schema/transition-cache';
import { parseJavaPattern } from '../../../../src/text/regex/java-parser';
import { SeededRandom } from '../../../sim/random';

const PIECES = [...'aaabbb ~\n\r\x1f\x7fé😀', 'ab'.repeat(40)];

test.each([
  '',
  '^$',
  '^a+b$',
  'a\\z',
  '(?m)^b$',
  '[^a]b',
  '^.{2}$',
  '^[ab]{80}$',
  'a[ab]{40} ',
  '\\ba',
  'a\\B',
  '(a(?=b))+',
  '(?<!a)b',
  '\\p{L} ',
])('an automaton for /%s/ that has been used often matches and charges like a new one', (pattern) => {
  const { root } = parseJavaPattern(pattern);
  const [used, random] = [new Automaton(root), new SeededRandom(1)];
  for (let count = 0; count < 400; count++) {
    const text = Array.from({ length: random.below(5) }, () => random.pick(PIECES)).join('');
    const [actual, expected] = [used, new Automaton(root)].map((automaton) => {
      const budget = new Budget(INLINE_STEPS);
      // The first use of a Unicode property costs more.
      automaton.test('a', new Budget(INLINE_STEPS));
      return `${JSON.stringify(text)} ${automaton.test(text, budget)} ${budget.remaining}`;
    });
    assert.equal(actual, expected);
  }
});

test.each([
  ['rows', (at: number) => [at], 64],
  ['states in a row', (at: number) => new Array<number>(at + 1).fill(0), 17],
])('each transition is computed once, up to the limit on %s', (_, statesAfter, lastAt) => {
  let stepCount = 0;
  const cache = new TransitionCache<number>(
    (_pending, following, _text, at, budget) => {
      stepCount++;
      budget.spend(1);
      following.push(...statesAfter(at));
      return false;
    },
    (_pending, _text, at) => at === lastAt,
  );
  expect([1, 2].map(() => cache.test(' ~'.repeat(50), new Budget(100)))).toEqual([true, true]);
  expect(stepCount).toBe(lastAt + 1);
});
