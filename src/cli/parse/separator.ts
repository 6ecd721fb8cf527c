/**
 * Makes the arguments after `--` positional, so that a name may begin with `-`. yargs would drop them, and it parses
 * positional arguments as options once more. So such names pass through it behind a character that no argument can have.
 */
import { needsSeparator } from '../../text/command-line';

const MARK = '\0';

export function withMarkedNames(args: readonly string[]): readonly string[] {
  const at = args.indexOf('--');
  if (at < 0) return args;
  // A preceding flag would take `true` or `false` as its value.
  const isMisread = (name: string): boolean => needsSeparator(name) || name === 'true' || name === 'false';
  return [...args.slice(0, at), ...args.slice(at + 1).map((name) => (isMisread(name) ? MARK + name : name))];
}

export const withoutMarks = (text: string): string => text.replaceAll(MARK, '');

/** Changes the parsed arguments in place. */
export function removeMarks(argv: Record<string, unknown>): void {
  const plain = (value: unknown): unknown => (typeof value === 'string' ? withoutMarks(value) : value);
  for (const [key, value] of Object.entries(argv))
    argv[key] = Array.isArray(value) ? value.map(plain) : plain(value);
}
