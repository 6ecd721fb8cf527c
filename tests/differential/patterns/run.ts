/**
 * `npm run differential -- patterns [--count N] [--seed N]`: compares the translation of generated regular expressions
 * with `java.util.regex`. Every pattern must give Java's result or be rejected as unsupported.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isInstalled, runOk } from '../../../compat-tests/process';
import { PatternError, UnsupportedPatternError } from '../../../src/text/regex/java-parser';
import { JavaPattern } from '../../../src/text/regex/java-pattern';
import { compileJavaPattern, matchesCheaply } from '../../../src/text/regex/re2';
import { generatePattern, generateReplacement, generateText } from '../../fuzz/contents/patterns';
import { SeededRandom } from '../../sim/random';
import { NoPeerError } from '../peer';

type Case = readonly [source: string, replacement: string, text: string];

const TEXTS_PER_PATTERN = 8;
const COMPARED_SHARE_MIN = 0.6;
const SHOWN_MAX = 20;

/**
 * The maximum length of these lookbehinds overflows in Java, which then accepts them but never finds them. Java gets
 * a bounded pattern that means the same for the generated texts.
 */
const BOUNDED_FOR_JAVA = new Map(
  [String.raw`(?<=(a{2}|\p{Lu}){0,2}+.?1*)`, String.raw`((?<=\p{javaLetter}?,?1*)(?s)(\B|\\b\Z)+)A*`].map(
    (source) => [source, source.replace('1*', '1{0,999}')],
  ),
);

const AFTER_WORD = String.raw`(?<=_|[\p{L}\p{Nd}]\p{Mn}{0,99})`;
const BEFORE_WORD = String.raw`(?=[_\p{L}\p{Nd}]|\p{Mn}${AFTER_WORD})`;
const BOUNDARY = `(?:${AFTER_WORD}(?!${BEFORE_WORD})|(?!${AFTER_WORD})${BEFORE_WORD})`;
const BOUNDARIES: Readonly<Record<string, string>> = { '\\b': BOUNDARY, '\\B': `(?!${BOUNDARY})` };

/**
 * For `\b` and `\B`, the broker counts the letters and digits of all scripts as word characters, as Java did before
 * release 19. Java now counts only those of ASCII, so for a text with others it gets the earlier meaning spelled out.
 */
function forJava([source, replacement, text]: Case): Case {
  const bounded = BOUNDED_FOR_JAVA.get(source) ?? source;
  if (!/(?!\w)[\p{L}\p{Nd}]/u.test(text)) return [bounded, replacement, text];
  return [bounded.replace(/\\./g, (token) => BOUNDARIES[token] ?? token), replacement, text];
}

async function resultsOfJava(cases: readonly Case[]): Promise<readonly (readonly string[])[]> {
  if (!isInstalled('java')) throw new NoPeerError('java is not on the PATH');
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-patterns-'));
  const [input, output] = [join(folder, 'cases'), join(folder, 'results')];
  try {
    writeFileSync(
      input,
      cases.map((one) => one.map((text) => Buffer.from(text).toString('hex')).join()).join('\n'),
    );
    const args = ['-XX:TieredStopAtLevel=1', 'tests/differential/patterns/Results.java', input, output];
    await runOk('java', args, { timeoutMs: 600_000 });
    const lines = readFileSync(output, 'utf8').split('\n');
    return lines.map((line) => line.split(',').map((hex) => Buffer.from(hex, 'hex').toString()));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** null: unsupported. */
function attempt<T>(compute: () => T): T | 'invalid' | null {
  try {
    return compute();
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return error instanceof UnsupportedPatternError ? null : 'invalid';
  }
}

/** By operation: our result and Java's. */
function compare([source, replacement]: Case) {
  const pattern = attempt(() => new JavaPattern(source));
  const replace = pattern instanceof JavaPattern ? attempt(() => pattern.replacer(replacement)) : null;
  const linear = compileJavaPattern(source);
  // Patterns of clients may have lookbehinds without a maximum length, most of which Java rejects.
  const isLenient = (ofJava?: string): boolean => ofJava === 'invalid' && /\(\?<[=!]/.test(source);
  return (text: string, [matches, split, replaced]: readonly string[]) => ({
    matches: [pattern instanceof JavaPattern ? String(pattern.matches(text)) : pattern, matches],
    split: [pattern instanceof JavaPattern ? pattern.split(text).join('/') : pattern, split],
    // Java looks at a replacement only when it has a match.
    replaceAll: [
      typeof replace === 'function' ? replace(text) : replaced === text ? null : replace,
      replaced,
    ],
    // The translation to RE2 differs in line terminators and in what a word is.
    re2: [
      typeof linear !== 'string' && !isLenient(matches) && /^[ -~]*$/.test(text)
        ? String(matchesCheaply(linear, text))
        : null,
      matches,
    ],
  });
}

export async function comparePatterns(args: readonly string[]): Promise<number> {
  const options = { count: { type: 'string' }, seed: { type: 'string' } } as const;
  const { values } = parseArgs({ args: args.slice(1), options });
  const random = new SeededRandom(Number(values.seed ?? 1));
  const cases = Array.from({ length: Number(values.count ?? 5_000) }, () => {
    const [source, replacement] = [generatePattern(random), generateReplacement(random)];
    return Array.from({ length: TEXTS_PER_PATTERN }, (): Case => [source, replacement, generateText(random)]);
  }).flat();
  const ofJava = await resultsOfJava(cases.map(forJava));
  const differences = new Map<string, string>();
  let compared = 0;
  let resultsFor = compare(cases[0]!);
  for (const [at, one] of cases.entries()) {
    if (at % TEXTS_PER_PATTERN === 0) resultsFor = compare(one);
    for (const [operation, [ours, java]] of Object.entries(resultsFor(one[2], ofJava[at]!))) {
      if (ours === null) continue;
      compared++;
      if (ours !== java) differences.set(one[0], `${operation} ${JSON.stringify({ case: one, ours, java })}`);
    }
  }
  const shown = [...differences.values()].sort((one, other) => one.length - other.length).slice(0, SHOWN_MAX);
  for (const line of shown) console.log(line);
  console.log(`${compared} of ${4 * cases.length} results compared; ${differences.size} patterns differ`);
  return differences.size === 0 && compared >= 4 * cases.length * COMPARED_SHARE_MIN ? 0 : 1;
}
