/**
 * Makes the arguments after `--` positional, so that a name may begin with `-`. yargs would drop them, and it parses
 * positional arguments as options once more. So such names pass through it behind a character that no argument can have.
 */
import { needsSeparator } from '../../text/command-line';

const MARK = '\0';
/** Has no effect, except that a preceding list or optional value ends at it. */
const END_OF_OPTIONS = '--help=false';

/** No option begins with a digit, but yargs would read a value such as `-15m` as the options 1, 5 and m. */
const markedIfNegative = (word: string): string =>
  /^-\.?\d/.test(word) && !/^-\d*\.?\d+$/.test(word) ? MARK + word : word;

/** yargs reads `-K::` as an option with its value, but kcat's usual `-K:` as two options. */
const withExplicitValue = (word: string): string => word.replace(/^(-[a-z])([^a-z\d=])$/i, '$1=$2');

/** yargs would not take a lone `-`, which stands for standard input, as the value of the option before it. */
const markedIfDash = (word: string, at: number, words: readonly string[]): string =>
  word === '-' && /^--?[a-z][a-z-]*$/i.test(words[at - 1] ?? '') ? MARK + word : word;

export function withMarkedNames(args: readonly string[]): readonly string[] {
  const at = args.indexOf('--');
  const options = (at < 0 ? args : args.slice(0, at))
    .map(markedIfDash)
    .map(markedIfNegative)
    .map(withExplicitValue);
  if (at < 0 || options.includes('--help') || options.includes('-h')) return options;
  const names = args.slice(at + 1).map((name) => (needsSeparator(name) ? MARK + name : name));
  return [...options, END_OF_OPTIONS, ...names];
}

export const withoutMarks = (text: string): string => text.replaceAll(MARK, '');

/** Changes the parsed arguments in place. */
export function removeMarks(argv: Record<string, unknown>): void {
  const plain = (value: unknown): unknown => (typeof value === 'string' ? withoutMarks(value) : value);
  for (const [key, value] of Object.entries(argv))
    argv[key] = Array.isArray(value) ? value.map(plain) : plain(value);
}
