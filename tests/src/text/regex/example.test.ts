import { exampleText } from '../../../../src/text/regex/example';
import { parseJavaPattern } from '../../../../src/text/regex/java-parser';
import { SeededRandom } from '../../../sim/random';

test('a generated pattern matches its example', () => {
  const random = new SeededRandom(1);
  const oneOf = (...choices: string[]): string => choices[random.below(choices.length)]!;
  const patternOf = (depth: number): string =>
    (depth === 0
      ? oneOf('q', '\\d', '\\s', '[^\\w]', '[b-f]', '[#%]', '\\p{Lu}', 'é', '.')
      : `(${patternOf(depth - 1)}${oneOf('', '|')}${patternOf(random.below(depth))})`) +
    oneOf('', '', '?', '+', '{2}', '{1,2}');
  for (let round = 0; round < 300; round++) {
    const pattern = patternOf(2);
    const text = exampleText(parseJavaPattern(pattern).root, random.below(3), () => {});
    expect(text).toMatch(new RegExp(`^${pattern}$`, 'u'));
  }
});
