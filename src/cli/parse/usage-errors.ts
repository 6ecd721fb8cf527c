/** Reports usage errors in terms of what the user typed. */
import { nearest } from '../../text/suggest';
import { emptyMeanings } from './empty-options';
import { commandAt, type OptionOutline, type Outline } from './outline';

/** Numbers in Kafka's protocol have 32 bits, with the exceptions below. */
const INT32_MAX = 2 ** 31 - 1;
const largest: Readonly<Record<string, number>> = {
  offset: Number.MAX_SAFE_INTEGER,
  timestamp: Number.MAX_SAFE_INTEGER,
  replicas: 2 ** 15 - 1,
};

/** Options that accept fractions. */
const fractions: readonly string[] = ['probability'];

/**
 * Checks what yargs does not: repeated options, and invalid numbers and booleans. null: no error.
 *
 * @param argv  The values that yargs parsed from `args`.
 */
export function valueError(
  outline: Outline,
  args: readonly string[],
  argv: Readonly<Record<string, unknown>>,
  warn: (message: string) => void = () => {},
): string | null {
  for (const option of commandAt(outline, args).command.options) {
    const misread = option.type === 'boolean' ? args.find((word) => isMisreadFlag(option, word)) : undefined;
    if (misread !== undefined) return `${misread}: expected true or false`;
    const value = argv[option.name];
    const [written, text] = asGiven(option, args);
    if (written === null || option.type === 'boolean') continue;
    if (text === null && !option.needsValue) continue;
    if (text === null) return `${written} needs a value`;
    if (Array.isArray(value) && !option.isList) return `${written} is specified more than once`;
    if (value === '' && emptyMeanings.has(option.name))
      warn(`${written} has an empty value, ${emptyMeanings.get(option.name)}`);
    if (option.type !== 'number') continue;
    // yargs reads an unset shell variable as 0, which would choose partition 0 or a free port.
    if (text.trim() === '') return `${written} has an empty value: expected a number`;
    const numbers: readonly unknown[] = Array.isArray(value) ? value : [value];
    if (fractions.includes(option.name)) {
      if (numbers.some(Number.isNaN)) return `${written} ${text}: expected a number`;
      continue;
    }
    if (!numbers.every(Number.isInteger)) return `${written} ${text}: expected a whole number`;
    const most = largest[option.name] ?? INT32_MAX;
    if (numbers.some((one) => Math.abs(one as number) > most))
      return `${written} ${text}: expected a number up to ${most}`;
  }
  return null;
}

/** yargs reads every value but `true` as false, so `--dry-run=1` would start a real run. It also accepts `--dryRun`. */
function isMisreadFlag({ aliases, name }: OptionOutline, word: string): boolean {
  const [, written = '', value = ''] = /^--?([^=]+)=(.*)$/s.exec(word) ?? [];
  const spelling = written.replace(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (![name, ...aliases].includes(spelling)) return false;
  // An unset shell variable must not start a real run either.
  return value === '' ? name === 'dry-run' : value !== 'true' && !/^(?:false|no?|off|none|0)$/i.test(value);
}

/** Rewrites a yargs message, which uses its own option names and has no suggestions. */
export function explained(message: string, outline: Outline, args: readonly string[]): string {
  const { command, path } = commandAt(outline, args);
  const written = (name: string): string => {
    const option = command.options.find((one) => one.name === name || one.aliases.includes(name));
    return option === undefined ? name : (asGiven(option, args)[0] ?? dashed(name));
  };
  const rules: readonly (readonly [RegExp, (...parts: string[]) => string])[] = [
    [/^Unknown arguments?: (.*)$/, (names) => unknown(names!.split(', '), command, args)],
    [/^Not enough non-option/, () => `missing argument: ${[...path.slice(0, -1), command.usage].join(' ')}`],
    [/^Not enough arguments following: (.*)$/, (name) => `${written(name!)} needs a value`],
    [
      /^Missing required arguments?: (.*)$/,
      (names) => `${names!.split(', ').map(dashed).join(', ')} is missing`,
    ],
    [
      /^Arguments (\S+) and (\S+) are/,
      (one, other) => `${written(one!)} and ${written(other!)} cannot be combined`,
    ],
    [
      /^Invalid values:\s+Argument: (\S+), Given: (.*), Choices: (.*)/s,
      (name, options, choices) =>
        `${written(name!)} ${options!.replaceAll('"', '')}: expected ${choices!.replaceAll('"', '')}`,
    ],
  ];
  for (const [pattern, explain] of rules) {
    const match = pattern.exec(message);
    if (match !== null) return explain(...match.slice(1));
  }
  return message;
}

/** The option in an argument, without its value; null if the argument is not an option. */
const optionIn = (word: string): string | null => /^(--?[^=\d][^=]*)/.exec(word)?.[1] ?? null;

const dashed = (name: string): string => (name.length === 1 ? `-${name}` : `--${name}`);

/** An option and its last value as written in `args`; null for a missing part. */
function asGiven(
  { aliases, name }: OptionOutline,
  args: readonly string[],
): readonly [option: string | null, value: string | null] {
  const spellings = [name, ...aliases].map(dashed);
  const at = args.findLastIndex((word) => spellings.includes(optionIn(word) ?? ''));
  if (at < 0) return [null, null];
  const [option, ...value] = args[at]!.split('=');
  if (value.length > 0) return [option!, value.join('=')];
  const next = args[at + 1];
  return [option!, next === undefined || optionIn(next) !== null ? null : next];
}

function unknown(names: readonly string[], command: Outline, args: readonly string[]): string {
  const options = command.options.flatMap(({ aliases, name }) => [name, ...aliases]).concat('help');
  // yargs names an option twice where its name has a dash, and without `--no-`.
  const wrong = args.find((word) => {
    const option = optionIn(word);
    if (option === null) return false;
    const letters = option.startsWith('--') ? [option.replace(/^--(?:no-)?/, '')] : [...option.slice(1)];
    return letters.some((name) => names.includes(name));
  });
  if (wrong !== undefined) {
    const option = optionIn(wrong)!;
    const meant = option.startsWith('--')
      ? nearest(
          option.slice(2),
          options.filter((name) => name.length > 1),
        )
      : null;
    return `unknown option ${option}${meant === null ? '' : `: did you mean --${meant}?`}`;
  }
  const [word] = names;
  if (command.commands.size === 0) return `unexpected argument ${word}`;
  const meant = nearest(word!, command.commands.keys());
  return `unknown command ${word}${meant === null ? '' : `: did you mean ${meant}?`}`;
}
