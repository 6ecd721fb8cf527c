/** Parses the syntax of `java.util.regex.Pattern`. Flags are resolved here: no node depends on one. */
import {
  type CharSet,
  CODE_POINT_MAX,
  complement,
  intersection,
  ofRanges,
  ofText,
  type Range,
  union,
  withAsciiCases,
} from './char-set';
import { escapedClass, propertyClass } from './java-classes';

export class PatternError extends Error {
  override readonly name = 'PatternError';
}

/** Java may accept the expression, but it has no exact translation. The message names the construct. */
export class UnsupportedPatternError extends PatternError {}

export const unsupported = (construct: string): PatternError =>
  new UnsupportedPatternError(`${construct} is not supported`);

export type Anchor =
  'start' | 'end' | 'finalTerminator' | 'lineStart' | 'lineEnd' | 'boundary' | 'noBoundary';

export type RegexNode =
  | { readonly kind: 'set'; readonly set: CharSet }
  | { readonly kind: 'sequence' | 'alternatives'; readonly items: readonly RegexNode[] }
  | { readonly kind: 'capture'; readonly group: number; readonly body: RegexNode }
  | { readonly kind: 'atomic'; readonly body: RegexNode }
  | { readonly kind: 'look'; readonly operator: '=' | '!' | '<=' | '<!'; readonly body: RegexNode }
  | {
      readonly kind: 'repeat';
      readonly min: number;
      readonly max: number;
      readonly isLazy: boolean;
      readonly body: RegexNode;
    }
  | { readonly kind: 'backReference'; readonly group: number }
  /** `isUnix`: only `\n` ends a line. */
  | { readonly kind: 'anchor'; readonly anchor: Anchor; readonly isUnix: boolean };

export interface ParsedPattern {
  readonly root: RegexNode;
  readonly groupCount: number;
  readonly groupsByName: ReadonlyMap<string, number>;
}

const LENGTH_MAX = 65_536;
const DEPTH_MAX = 100;
const COUNT_MAX = 2 ** 31 - 1;

const EMPTY: RegexNode = { kind: 'sequence', items: [] };
const controls: Readonly<Record<string, number>> = { t: 9, n: 10, f: 12, r: 13, a: 7, e: 27 };
const anchors: Readonly<Record<string, Anchor>> = {
  A: 'start',
  z: 'end',
  Z: 'finalTerminator',
  b: 'boundary',
  B: 'noBoundary',
};

/** @throws PatternError */
export function parseJavaPattern(source: string, classOfProperty = propertyClass): ParsedPattern {
  if (source.length > LENGTH_MAX) throw new PatternError(`it is longer than ${LENGTH_MAX} characters`);
  return new Parser(withoutQuotations(source), classOfProperty).parse();
}

/** Like Java, replaces `\Q...\E` with escapes before parsing. */
function withoutQuotations(source: string): string {
  return source.replace(/\\Q(.*?)(?:\\E|$)|\\./gs, (whole, quoted: string | undefined) =>
    quoted === undefined
      ? whole
      : quoted
          .replace(/[^A-Za-z\n]/gu, (one) => `\\x{${one.codePointAt(0)!.toString(16)}}`)
          .replaceAll('\n', '\\\n'),
  );
}

class Parser {
  readonly #source: string;
  #at = 0;
  #depth = 0;
  /** The letters of the flags that are on. */
  #flags = '';
  #groupCount = 0;
  readonly #groupsByName = new Map<string, number>();

  constructor(
    source: string,
    private readonly classOfProperty: typeof propertyClass,
  ) {
    this.#source = source;
  }

  parse(): ParsedPattern {
    const root = this.#alternatives();
    if (this.#at < this.#source.length) throw new PatternError("unmatched closing ')'");
    return { root, groupCount: this.#groupCount, groupsByName: this.#groupsByName };
  }

  #has(flag: string): boolean {
    return this.#flags.includes(flag);
  }

  /** Consumes what a sticky expression matches here. */
  #take(expression: RegExp): RegExpExecArray | null {
    expression.lastIndex = this.#at;
    const match = expression.exec(this.#source);
    if (match !== null) this.#at = expression.lastIndex;
    return match;
  }

  /** The next code unit after whitespace and comments; '' at the end. */
  #peek(): string {
    if (this.#has('x'))
      while (
        this.#take(this.#has('d') ? /[\t-\r ]+|#[^\n]*/y : /[\t-\r ]+|#[^\n\r\x85\u2028\u2029]*/y) !== null
      );
    return this.#source[this.#at] ?? '';
  }

  #skip(character: string): boolean {
    const isNext = this.#peek() === character;
    if (isNext) this.#at++;
    return isNext;
  }

  #codePoint(): number {
    const value = this.#source.codePointAt(this.#at);
    if (value === undefined) throw new PatternError('it ends within an escape sequence');
    this.#at += value > 0xffff ? 2 : 1;
    return value;
  }

  #nested<T>(parse: () => T): T {
    if (++this.#depth > DEPTH_MAX) throw unsupported(`nesting deeper than ${DEPTH_MAX} levels`);
    const result = parse();
    this.#depth--;
    return result;
  }

  #alternatives(): RegexNode {
    const items = [this.#sequence()];
    while (this.#skip('|')) items.push(this.#sequence());
    return items.length === 1 ? items[0]! : { kind: 'alternatives', items };
  }

  #sequence(): RegexNode {
    const items: RegexNode[] = [];
    while (!['', '|', ')'].includes(this.#peek())) {
      const atom = this.#atom();
      if (atom !== null) items.push(this.#quantified(atom));
    }
    return items.length === 1 ? items[0]! : { kind: 'sequence', items };
  }

  #anchor(anchor: Anchor): RegexNode {
    return { kind: 'anchor', anchor, isUnix: this.#has('d') };
  }

  /** null: only flags were set. */
  #atom(): RegexNode | null {
    const next = this.#peek();
    if ('?*+'.includes(next)) throw new PatternError(`dangling meta character '${next}'`);
    // Java applies such a quantifier to the empty string.
    if (next === '{') return EMPTY;
    const value = this.#codePoint();
    switch (next) {
      case '(':
        return this.#nested(() => this.#group());
      case '[':
        return { kind: 'set', set: this.#class() };
      case '^':
        return this.#anchor(this.#has('m') ? 'lineStart' : 'start');
      case '$':
        return this.#anchor(this.#has('m') ? 'lineEnd' : 'finalTerminator');
      case '.': {
        const terminators = this.#has('d') ? '\n' : '\n\r\x85\u2028\u2029';
        return { kind: 'set', set: complement(ofText(this.#has('s') ? '' : terminators)) };
      }
      case '\\':
        return this.#escapedAtom();
      default:
        return { kind: 'set', set: this.#range([value, value]) };
    }
  }

  #quantified(body: RegexNode): RegexNode {
    const isCounted = this.#peek() === '{';
    const match = this.#take(/[?*+]|\{(\d+)(,(\d*))?\}/y);
    if (match === null) {
      if (isCounted) throw new PatternError('illegal repetition');
      return body;
    }
    const [symbol, least, comma, most] = match;
    const min = Number(least ?? (symbol === '+' ? 1 : 0));
    const max =
      symbol === '?' ? 1 : isCounted && !comma ? min : most ? Number(most) : Number.POSITIVE_INFINITY;
    if (max < min || min > COUNT_MAX || Number(most) > COUNT_MAX)
      throw new PatternError('illegal repetition range');
    const isLazy = this.#skip('?');
    if (isLazy || !this.#skip('+')) return { kind: 'repeat', min, max, isLazy, body };
    // Java gives up no part of a single iteration either.
    const once: RegexNode = body.kind === 'set' ? body : { kind: 'atomic', body };
    return { kind: 'atomic', body: { kind: 'repeat', min, max, isLazy, body: once } };
  }

  #group(): RegexNode | null {
    const outerFlags = this.#flags;
    const body = (): RegexNode => {
      const node = this.#alternatives();
      if (!this.#skip(')')) throw new PatternError('unclosed group');
      this.#flags = outerFlags;
      return node;
    };
    if (!this.#skip('?')) return { kind: 'capture', group: ++this.#groupCount, body: body() };
    const [operator] = this.#take(/<?[=!]|>/y) ?? [];
    if (operator === '>') return { kind: 'atomic', body: body() };
    if (operator !== undefined) return { kind: 'look', operator: operator as '=', body: body() };
    if (this.#source[this.#at] === '<') {
      const name = this.#groupName();
      if (this.#groupsByName.has(name)) throw new PatternError(`the group <${name}> is defined twice`);
      this.#groupsByName.set(name, ++this.#groupCount);
      return { kind: 'capture', group: this.#groupCount, body: body() };
    }
    const [, on, off = '', end] = this.#take(/([idmsuxUc]*)(?:-([idmsuxUc]*))?([:)])/y) ?? [];
    if (on === undefined) throw new PatternError('unknown inline modifier');
    this.#flags = [...new Set(this.#flags + on)].filter((flag) => !off.includes(flag)).join('');
    for (const flag of 'Uc') if (this.#has(flag)) throw unsupported(`the flag (?${flag})`);
    if (this.#has('i') && this.#has('u')) throw unsupported('Unicode case folding (?iu)');
    return end === ':' ? body() : null;
  }

  #groupName(): string {
    const name = this.#take(/<([A-Za-z][A-Za-z\d]*)>/y)?.[1];
    if (name === undefined)
      throw new PatternError('a group name must be a letter followed by letters and digits');
    return name;
  }

  #escapedAtom(): RegexNode {
    const [construct] = this.#take(/[GRX]|b\{g\}/y) ?? [];
    if (construct !== undefined) throw unsupported(`\\${construct}`);
    const [letter] = this.#take(/[AzZbB]/y) ?? [];
    if (letter !== undefined) return this.#anchor(anchors[letter]!);
    if (/[1-9k]/.test(this.#source[this.#at] ?? '')) return this.#backReference();
    const escaped = this.#escape();
    return { kind: 'set', set: typeof escaped === 'number' ? this.#range([escaped, escaped]) : escaped };
  }

  #backReference(): RegexNode {
    if (this.#has('i')) throw unsupported('a case-insensitive back reference');
    const first = this.#source[this.#at++];
    let group = first === 'k' ? this.#groupsByName.get(this.#groupName()) : Number(first);
    if (group === undefined) throw new PatternError('a back reference names an unknown group');
    while (first !== 'k' && /\d/.test(this.#peek()) && group * 10 + Number(this.#peek()) <= this.#groupCount)
      group = group * 10 + Number(this.#source[this.#at++]);
    return { kind: 'backReference', group };
  }

  /** After a backslash: a code point or a class. */
  #escape(): number | CharSet {
    const octal = this.#take(/0([0-3][0-7]{2}|[0-7]{1,2})/y);
    if (octal !== null) return Number.parseInt(octal[1]!, 8);
    const pair = this.#take(/u([dD][89abAB][\da-fA-F]{2})\\u([dD][c-fC-F][\da-fA-F]{2})/y);
    if (pair !== null)
      return String.fromCharCode(Number(`0x${pair[1]}`), Number(`0x${pair[2]}`)).codePointAt(0)!;
    const hex = this.#take(/x([\da-fA-F]{2})|x\{([\da-fA-F]+)\}|u([\da-fA-F]{4})/y);
    if (hex !== null) {
      const value = Number.parseInt(hex[1] ?? hex[2] ?? hex[3]!, 16);
      if (value > CODE_POINT_MAX) throw new PatternError(`\\${hex[0]} is not a valid code point`);
      return value;
    }
    const property = this.#take(/([pP])(?:\{([^}]*)\}|([A-Z]))/y);
    if (property !== null) {
      const set = this.classOfProperty(property[2] ?? property[3]!, this.#has('i'));
      if (set === null) throw unsupported(`the character property \\${property[0]}`);
      return property[1] === 'P' ? complement(set) : set;
    }
    const value = this.#codePoint();
    const letter = String.fromCodePoint(value);
    if (!/^[\dA-Za-z]$/.test(letter)) return value;
    if (letter === 'c' && this.#peek() !== '') return this.#codePoint() ^ 0x40;
    if (letter === 'N') throw unsupported('\\N');
    const found = controls[letter] ?? escapedClass(letter);
    if (found === null) throw new PatternError(`illegal escape sequence \\${letter}`);
    return found;
  }

  #range(range: Range): CharSet {
    return this.#has('i') ? withAsciiCases(range) : ofRanges([range]);
  }

  /** After `[`. */
  #class(): CharSet {
    const isNegated = this.#take(/\^/y) !== null;
    const operands: CharSet[][] = [[]];
    // As the first member, `]` is a literal.
    for (let isFirst = true; isFirst || !this.#skip(']'); isFirst = false) {
      if (this.#peek() === '') throw new PatternError('unclosed character class');
      if (this.#has('x') && /^&[\s#]/.test(this.#source.slice(this.#at, this.#at + 2)))
        throw unsupported('whitespace after & in a character class');
      if (this.#skip('[')) operands.at(-1)!.push(this.#nested(() => this.#class()));
      else if (this.#take(/&&/y) === null) operands.at(-1)!.push(this.#classMember());
      else if (operands.at(-1)!.length === 0 || '&]'.includes(this.#peek()))
        throw unsupported('&& with an empty operand');
      else operands.push([]);
    }
    const set = intersection(operands.map(union));
    return isNegated ? complement(set) : set;
  }

  #classMember(): CharSet {
    const single = (): number | CharSet => (this.#skip('\\') ? this.#escape() : this.#codePoint());
    if (this.#source.startsWith('\\v-', this.#at)) throw unsupported('\\v in a range');
    const first = single();
    if (typeof first !== 'number') return first;
    if (this.#peek() !== '-' || this.#take(/-(?=[^[\]])/y) === null) return this.#range([first, first]);
    if (this.#source.startsWith('\\v', this.#at)) throw unsupported('\\v in a range');
    const last = single();
    if (typeof last !== 'number' || last < first) throw new PatternError('illegal character range');
    return this.#range([first, last]);
  }
}
