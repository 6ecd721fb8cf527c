/** Patterns of clients. The size that is computed before compiling must bound the size of the compiled program. */
import assert from 'node:assert';
import { RE2JS } from 're2js';
import { compilePattern } from '../../../src/text/regex/re2';
import { generatePattern, generateText, TOKENS } from './patterns';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

export function createTarget(): FuzzTarget<{ source: string; text: string }> {
  return {
    generate(random) {
      let source = generatePattern(random, 1);
      for (let count = random.below(4); count > 0; count--) source = mutateText(random, source, TOKENS);
      return {
        source,
        text: generateText(random)
          .repeat(random.pick([1, 1, 50]))
          .slice(0, 249),
      };
    },
    run({ source, text }) {
      const pattern = compilePattern(source);
      if (typeof pattern === 'string') return pattern.startsWith('it ') ? 'rejected' : 'malformed';
      pattern.matches(text);
      const size = RE2JS.compile(source).programSize();
      assert(size <= pattern.size, `${size} instructions, estimated at ${pattern.size}`);
      return 'accepted';
    },
  };
}
