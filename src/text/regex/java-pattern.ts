/**
 * Java's regular expressions on JavaScript's engine, for patterns that an operator or the user of a tool has written.
 * Both engines backtrack, so a pattern from a client needs a budget, or belongs in `re2.ts`.
 */
import { type Found, findWithin, type StepBudget } from './backtracking';
import { type ParsedPattern, PatternError, parseJavaPattern, unsupported } from './java-parser';
import { type Translation, toJavaScript } from './to-javascript';

interface Engine {
  matches(text: string): boolean;
  find(text: string): readonly Found[];
}

/** @throws PatternError */
function nativeEngine(source: string): Engine {
  try {
    const whole = new RegExp(`^(?:${source})$`, 'u');
    const each = new RegExp(source, 'gu');
    // V8 compiles on first use.
    whole.test('');
    ''.match(each);
    return {
      matches: (text) => whole.test(text),
      find: (text) =>
        Array.from(text.matchAll(each), ({ 0: all, groups, index }) => ({
          start: index,
          end: index + all.length,
          group: (number) => (number === 0 ? all : (groups![`g${number}`] ?? '')),
        })),
    };
  } catch {
    throw new PatternError('it is too large');
  }
}

export class JavaPattern {
  readonly #parsed: ParsedPattern;
  readonly #translation: Translation;
  readonly #engine: Engine;
  readonly #budget: StepBudget | null;

  /**
   * @param budget  If set, matches and replacements are slower, and throw `PatternTooExpensiveError` when it is spent.
   * @throws PatternError
   */
  constructor(source: string, budget: StepBudget | null = null) {
    const parsed = parseJavaPattern(source);
    this.#parsed = parsed;
    this.#translation = toJavaScript(parsed);
    this.#budget = budget;
    this.#engine =
      budget === null
        ? nativeEngine(this.#translation.source)
        : {
            matches: (text) => findWithin(budget, parsed, text, true).length > 0,
            find: (text) => findWithin(budget, parsed, text, false),
          };
  }

  get groupCount(): number {
    return this.#parsed.groupCount;
  }

  /** `Matcher.matches`. */
  matches(text: string): boolean {
    return this.#engine.matches(text);
  }

  /** `Pattern.split`: groups are not part of the result, and neither are empty strings at its end. */
  split(text: string): readonly string[] {
    const parts: string[] = [];
    let start = 0;
    for (const separator of this.#engine.find(text)) {
      if (separator.end === 0) continue;
      parts.push(text.slice(start, separator.start));
      start = separator.end;
    }
    if (start === 0) return [text];
    parts.push(text.slice(start));
    while (parts.at(-1) === '') parts.pop();
    return parts;
  }

  /** Returns `Matcher.replaceAll` for this replacement. @throws PatternError */
  replacer(replacement: string): (text: string) => string {
    const parts = this.#parseReplacement(replacement);
    return (text) => {
      let result = '';
      let start = 0;
      for (const found of this.#engine.find(text)) {
        result += text.slice(start, found.start);
        for (const part of parts) {
          const added = typeof part === 'string' ? part : found.group(part);
          this.#budget?.spend(1 + added.length);
          result += added;
        }
        start = found.end;
      }
      return result + text.slice(start);
    };
  }

  /** Literal texts and numbers of groups. */
  #parseReplacement(replacement: string): readonly (string | number)[] {
    const tokens = replacement.matchAll(/([^\\$]+)|\\(.)|\$(\d+)|\$\{(\w+)\}|./gs);
    return [...tokens].flatMap(([token, plain, escaped, digits = '', name]) => {
      const literal = plain ?? escaped;
      if (literal !== undefined) return [literal];
      if (token.length === 1) throw new PatternError(`a literal ${token} in a replacement must be escaped`);
      // `$12` is group 12 if there are that many, otherwise group 1 and a 2.
      let length = 1;
      while (length < digits.length && Number(digits.slice(0, length + 1)) <= this.groupCount) length++;
      const group =
        name === undefined ? Number(digits.slice(0, length)) : this.#parsed.groupsByName.get(name);
      if (group === undefined || group > this.groupCount)
        throw new PatternError(`there is no group ${token}`);
      if (this.#translation.unreliableGroups.has(group))
        throw unsupported(`${token}, a group that a repetition or lookaround may skip,`);
      return [group, digits.slice(length)];
    });
  }
}
