/**
 * Java's regular expressions on JavaScript's engine, for patterns that an operator or the user of a tool has written.
 * Both engines backtrack, so a pattern from a client belongs in `re2.ts` instead.
 */
import { type ParsedPattern, PatternError, parseJavaPattern, unsupported } from './java-parser';
import { type Translation, toJavaScript } from './to-javascript';

export class JavaPattern {
  readonly #parsed: ParsedPattern;
  readonly #translation: Translation;
  readonly #whole: RegExp;
  readonly #each: RegExp;

  /** @throws PatternError */
  constructor(source: string) {
    this.#parsed = parseJavaPattern(source);
    this.#translation = toJavaScript(this.#parsed);
    try {
      this.#whole = new RegExp(`^(?:${this.#translation.source})$`, 'u');
      this.#each = new RegExp(this.#translation.source, 'gu');
      // V8 compiles on first use.
      this.matches('');
      ''.match(this.#each);
    } catch {
      throw new PatternError('it is too large');
    }
  }

  get groupCount(): number {
    return this.#parsed.groupCount;
  }

  /** `Matcher.matches`. */
  matches(text: string): boolean {
    return this.#whole.test(text);
  }

  /** `Pattern.split`: groups are not part of the result, and neither are empty strings at its end. */
  split(text: string): readonly string[] {
    const parts: string[] = [];
    let start = 0;
    for (const { 0: separator, index } of text.matchAll(this.#each)) {
      if (index === 0 && separator === '') continue;
      parts.push(text.slice(start, index));
      start = index + separator.length;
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
      for (const { 0: whole, groups, index } of text.matchAll(this.#each)) {
        result += text.slice(start, index);
        for (const part of parts)
          result += typeof part === 'string' ? part : part === 0 ? whole : (groups![`g${part}`] ?? '');
        start = index + whole.length;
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
