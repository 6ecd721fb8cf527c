/** The translator of Java's regular expressions. `npm run differential -- patterns` compares its results with Java's. */
import assert from 'node:assert';
import { PatternTooExpensiveError } from '../../../src/text/regex/backtracking';
import { PatternError } from '../../../src/text/regex/java-parser';
import { JavaPattern } from '../../../src/text/regex/java-pattern';
import { compileJavaPattern, type Pattern } from '../../../src/text/regex/re2';
import { generatePattern, generateReplacement, generateText, TOKENS } from './patterns';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

/** Longer patterns can backtrack for ever, as in Java. Only operators write those; those of clients are bounded. */
const BACKTRACKING_LENGTH_MAX = 40;

export function createTarget(): FuzzTarget<{ source: string; replacement: string; text: string }> {
  return {
    generate(random) {
      let source = generatePattern(random);
      for (let count = random.below(3); count > 0; count--) source = mutateText(random, source, TOKENS);
      return { source, replacement: generateReplacement(random), text: generateText(random) };
    },
    run({ replacement, source, text }) {
      const linear = compileJavaPattern(source);
      const isMatch = typeof linear === 'string' ? null : resultOf(linear, text);
      if (source.length > BACKTRACKING_LENGTH_MAX) return isMatch === null ? 'rejected' : 'accepted';
      let pattern: JavaPattern | null = null;
      try {
        pattern = new JavaPattern(source);
        // The two engines differ in line terminators and in what a word is.
        if (isMatch !== null && /^[ -~]*$/.test(text)) assert.strictEqual(pattern.matches(text), isMatch);
        pattern.split(text);
        pattern.replacer(replacement)(text);
        return 'accepted';
      } catch (error) {
        if (!(error instanceof PatternError)) throw error;
        return pattern === null ? 'malformed' : 'rejected';
      }
    },
  };
}

/** null: too expensive. */
function resultOf(pattern: Pattern, text: string): boolean | null {
  try {
    return pattern.matches(text);
  } catch (error) {
    if (error instanceof PatternTooExpensiveError) return null;
    throw error;
  }
}
