/**
 * Parses arguments as Kafka's tools do: `--name value` or `--name=value`, also with one dash. Unknown options
 * and missing values are rejected with the messages that scripts expect.
 */

export interface Option {
  /** `optional`: the value may be missing. `several`: all arguments up to the next option are values. */
  readonly takes: 'nothing' | 'text' | 'whole' | 'optional' | 'several';
  /** Placeholder for the value in the help. */
  readonly value: string;
  readonly describe: string;
  /** The option for which this is a legacy alias. */
  readonly means?: string;
  /** Why the option is not supported. */
  readonly refused?: string;
  /** Valid only together with one of these options. */
  readonly beside?: readonly string[];
}

export type OptionTable = Readonly<Record<string, Option>>;

type More = Pick<Option, 'means' | 'refused' | 'beside'>;

export const flag = (describe: string, more: More = {}): Option => ({
  takes: 'nothing',
  value: '',
  describe,
  ...more,
});
export const text = (value: string, describe: string, more: More = {}): Option => ({
  takes: 'text',
  value,
  describe,
  ...more,
});
export const whole = (value: string, describe: string, more: More = {}): Option => ({
  takes: 'whole',
  value,
  describe,
  ...more,
});
export const optional = (value: string, describe: string, more: More = {}): Option => ({
  takes: 'optional',
  value,
  describe,
  ...more,
});
export const several = (value: string, describe: string, more: More = {}): Option => ({
  takes: 'several',
  value,
  describe,
  ...more,
});

/** A usage error, printed with the list of options. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** The arguments cannot be parsed for this tool. */
export class OptionError extends Error {
  override readonly name = 'OptionError';
}

const common: OptionTable = {
  help: flag('Print this text'),
  version: flag('Print the version of Kafka that this tool follows'),
};

export class ParsedOptions<Name extends string = string> {
  readonly #options: OptionTable;
  readonly #values = new Map<string, (string | null)[]>();
  readonly #order: (readonly [name: string, value: string | null])[] = [];
  readonly isEmpty: boolean;
  readonly words: readonly string[];
  /** Arguments that are neither options nor their values. */
  readonly others: readonly string[];

  /** @throws OptionError */
  constructor(options: Readonly<Record<Name, Option>>, args: readonly string[]) {
    this.#options = { ...options, ...common };
    this.isEmpty = args.length === 0;
    this.words = args;
    const others: string[] = [];
    this.others = others;
    for (let at = 0; at < args.length; at++) {
      const word = args[at]!;
      if (word === '--') break;
      if (!isOption(word)) {
        others.push(word);
        continue;
      }
      const [name, written] = this.#split(word);
      const option = this.#options[name]!;
      if (option.refused !== undefined)
        throw new OptionError(`Option "[${name}]" is not supported by Pyralog: ${option.refused}`);
      let value = written;
      if (option.takes === 'nothing') value = null;
      else if (value === null && option.takes === 'optional') {
        const next = args[at + 1];
        if (next !== undefined && !isOption(next)) value = args[++at]!;
      } else if (value === null) {
        if (at + 1 === args.length) throw new OptionError(`Option ${name} requires an argument`);
        value = args[++at]!;
      }
      const own = option.means ?? name;
      const values = this.#values.get(own) ?? [];
      values.push(value);
      while (option.takes === 'several' && at + 1 < args.length && !isOption(args[at + 1]!))
        values.push(args[++at]!);
      this.#values.set(own, values);
      this.#order.push([own, value]);
    }
    this.#checkCompany();
  }

  has(name: Name | 'help' | 'version'): boolean {
    return this.#values.has(name);
  }

  /** null: not given, or without a value. @throws OptionError  when it is given several times */
  text(name: Name): string | null {
    const values = this.#values.get(name) ?? [];
    if (values.length > 1)
      throw new OptionError(`Found multiple arguments for option ${name}, but you asked for only one`);
    return values[0] ?? null;
  }

  texts(name: Name): readonly string[] {
    return (this.#values.get(name) ?? []).filter((value) => value !== null);
  }

  /** The given options with their values, in command-line order. */
  inOrder(...names: readonly Name[]): readonly (readonly [name: string, value: string | null])[] {
    return this.#order.filter(([name]) => (names as readonly string[]).includes(name));
  }

  /** @throws OptionError  if the text is not an integer of `bits` bits */
  whole(name: Name, bits: 32 | 64 = 32): number | null {
    const value = this.text(name);
    if (value === null) return null;
    const number = Number(value);
    const most = bits === 32 ? 2 ** 31 - 1 : Number.MAX_SAFE_INTEGER;
    if (!/^[+-]?\d+$/.test(value) || Math.abs(number) > most)
      throw new OptionError(`Cannot parse argument '${value}' of option ${name}`);
    return number;
  }

  #split(word: string): [name: string, value: string | null] {
    const equals = word.indexOf('=');
    const dashes = word.startsWith('--') ? 2 : 1;
    const name = word.slice(dashes, equals < 0 ? undefined : equals);
    // A single dash could also introduce several one-letter options, but no Kafka tool has any.
    if (!Object.hasOwn(this.#options, name))
      throw new OptionError(`${dashes === 1 ? name.slice(0, 1) : name} is not a recognized option`);
    return [name, equals < 0 ? null : word.slice(equals + 1)];
  }

  #checkCompany(): void {
    const alone = [...this.#values.keys()].filter((name) => {
      const beside = this.#options[name]!.beside;
      return beside !== undefined && !beside.some((other) => this.#values.has(other));
    });
    if (alone.length > 0)
      throw new OptionError(
        `Option(s) [${alone.join(', ')}] are unavailable given other options on the command line`,
      );
  }
}

const isOption = (word: string): boolean => word.startsWith('-') && word !== '-';

/** @throws UsageError  unless all are given */
export function require<Name extends string>(options: ParsedOptions<Name>, ...names: readonly Name[]): void {
  for (const name of names)
    if (!options.has(name)) throw new UsageError(`Missing required argument "[${name}]"`);
}

/** @throws UsageError  when `used` is given together with one of `others` */
export function exclude<Name extends string>(
  options: ParsedOptions<Name>,
  used: Name,
  ...others: readonly Name[]
): void {
  const other = options.has(used) ? others.find((name) => options.has(name)) : undefined;
  if (other !== undefined) throw new UsageError(`Option "[${used}]" can't be used with option "[${other}]"`);
}

const DESCRIPTION_WIDTH = 60;

/** The list of options, in two columns. */
export function usage(options: OptionTable): string {
  const rows = Object.entries({ ...options, ...common })
    .filter(([, { means }]) => means === undefined)
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([name, { describe, refused, takes, value }]) => {
      const written = takes === 'nothing' ? '' : takes === 'optional' ? ` [${value}]` : ` <${value}>`;
      return [`--${name}${written}`, refused === undefined ? describe : `Not supported: ${refused}`] as const;
    });
  const width = Math.max(...rows.map(([option]) => option.length));
  const line = (left: string, right: string): string => `${left.padEnd(width)}  ${right}`.trimEnd();
  const lines = [line('Option', 'Description'), line('------', '-----------')];
  for (const [option, describe] of rows) {
    const parts = describe.match(new RegExp(`.{1,${DESCRIPTION_WIDTH}}(?:\\s|$)`, 'g')) ?? [''];
    lines.push(...parts.map((part, at) => line(at === 0 ? option : '', part)));
  }
  return `${lines.join('\n')}\n`;
}
