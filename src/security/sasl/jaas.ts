/** Parses JAAS configurations: the syntax of `sasl.jaas.config` and of Java's JAAS files. */
import { decodeText, InputError } from '../../text/encoding';

export interface LoginModule {
  readonly module: string;
  readonly options: ReadonlyMap<string, string>;
}

export const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';
export const OAUTH_MODULE = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule';

type Token = { readonly text: string; readonly isSign: boolean; readonly line: number };

const flags: readonly string[] = ['REQUIRED', 'REQUISITE', 'SUFFICIENT', 'OPTIONAL'];
/** The escapes that Java recognizes in quoted strings; other characters stand for themselves. */
const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** Parses the value of `sasl.jaas.config`. @throws with a message that contains no secrets. */
export function parseJaasLine(text: string): LoginModule {
  const tokens = new Tokens(text, false);
  const first = tokens.module();
  if (!tokens.isAtEnd) throw new Error('expected one login module');
  return first;
}

/** Parses a file into the login modules of each section. @throws with a message that contains no secrets. */
export function parseJaasFile(file: Uint8Array | string): ReadonlyMap<string, readonly LoginModule[]> {
  const tokens = new Tokens(typeof file === 'string' ? file : decodeText(file, 'latin1'), true);
  const sections = new Map<string, readonly LoginModule[]>();
  while (!tokens.isAtEnd) {
    const name = tokens.word('the name of a section');
    tokens.sign('{');
    const modules: LoginModule[] = [];
    while (!tokens.isSign('}')) modules.push(tokens.module());
    tokens.sign('}');
    tokens.sign(';');
    sections.set(name, modules);
  }
  return sections;
}

/** The value of an option, from the modules of one class. */
export function optionsOf(modules: readonly LoginModule[], module: string): ReadonlyMap<string, string> {
  // The first module that has an option wins.
  return new Map(
    modules
      .filter((one) => one.module === module)
      .reverse()
      .flatMap(({ options }) => [...options]),
  );
}

class Tokens {
  readonly #tokens: readonly Token[];
  #at = 0;

  /** @param isFile  Errors name their line. */
  constructor(
    text: string,
    private readonly isFile: boolean,
  ) {
    this.#tokens = tokensOf(
      isFile ? text.replace(/\r\n?/g, '\n').replace(/^[ \t]*#.*/gm, '') : text,
      (line, reason) => this.#error(reason, line),
    );
  }

  get isAtEnd(): boolean {
    return this.#at === this.#tokens.length;
  }

  isSign(sign: string): boolean {
    const token = this.#tokens[this.#at];
    return token?.isSign === true && token.text === sign;
  }

  sign(sign: string): void {
    if (!this.isSign(sign)) throw this.#error(`expected ${sign} ${this.#place()}`);
    this.#at++;
  }

  word(what: string): string {
    const token = this.#tokens[this.#at];
    if (token === undefined || token.isSign) throw this.#error(`expected ${what} ${this.#place()}`);
    this.#at++;
    return token.text;
  }

  /** `class flag name=value name=value;` */
  module(): LoginModule {
    const module = this.word('the class of a login module');
    const flag = this.word(`one of ${flags.join(', ').toLowerCase()}`);
    if (!flags.includes(flag.toUpperCase()))
      throw this.#error(`expected one of ${flags.join(', ').toLowerCase()} after ${module}`);
    const options = new Map<string, string>();
    while (!this.isSign(';')) {
      if (this.isAtEnd) throw this.#error(`expected ; at the end of ${module}`);
      const name = this.word('the name of an option');
      this.sign('=');
      const value = this.word(`a value for ${name}`);
      // Java would substitute a system property, and there are none here.
      if (/\$\{[^}]*\}/.test(value)) throw this.#error(`${name} contains a variable that cannot be resolved`);
      options.set(name, value);
    }
    this.sign(';');
    return { module, options };
  }

  /** By default the error is in the line of the last token that was read. */
  #error(reason: string, line = this.#tokens[Math.max(0, this.#at - 1)]?.line ?? 1): Error {
    return this.isFile ? new InputError(line, reason) : new Error(reason);
  }

  #place(): string {
    const before = this.#tokens[this.#at - 1];
    // The token before a punctuation mark may be a secret.
    return before === undefined
      ? 'at the beginning'
      : before.isSign
        ? `after ${before.text}`
        : 'after a word';
  }
}

const tokenPattern =
  /\s+|\/\/[^\n]*|\/\*[\s\S]*?\*\/|\/[^\n]*|"((?:\\[\s\S]|[^"\\\n])*)"|'((?:\\[\s\S]|[^'\\\n])*)'|([\w$.\-\u00a0-\uffff]+)|([\s\S])/gu;

function tokensOf(text: string, errorAt: (line: number, reason: string) => Error): readonly Token[] {
  const tokens: Token[] = [];
  let line = 1;
  for (const [whole, double, single, word, sign] of text.matchAll(tokenPattern)) {
    const quoted = double ?? single;
    // Java would make them part of the name or password.
    if (/^[\u2018-\u201f]/.test(word ?? '')) throw errorAt(line, 'a value is in typographic quotes: use "');
    if (quoted !== undefined) tokens.push({ text: unescaped(quoted), isSign: false, line });
    else if (word !== undefined) tokens.push({ text: word, isSign: false, line });
    else if (sign === '"' || sign === "'") throw errorAt(line, 'a quotation mark is not closed');
    else if (sign !== undefined) tokens.push({ text: sign, isSign: true, line });
    line += whole.split('\n').length - 1;
  }
  return tokens;
}

function unescaped(text: string): string {
  return text.replace(/\\([0-3]?[0-7]{1,2}|[\s\S])/g, (_, code: string) =>
    /^[0-7]/.test(code) ? String.fromCharCode(Number.parseInt(code, 8)) : (escapes[code] ?? code),
  );
}
