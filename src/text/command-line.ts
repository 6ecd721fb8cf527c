/** Command lines that a user can paste into a POSIX shell. */
import { INVISIBLE, visible } from './printable';

type Word = string | number;

/** Whether the command line would take this name for an option, or for a request for help, unless it follows `--`. */
export const needsSeparator = (name: string): boolean => /^(?:-|help$)/.test(name);

/** A Windows path that means the same between double quotes in a POSIX shell, in PowerShell and in cmd.exe. */
const WINDOWS_PATH = /^[\p{L}\d_ :.~()-]*(?:\\[\p{L}\d_ .~()-]+)+$/u;

function shellWord(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  return WINDOWS_PATH.test(word) ? `"${word}"` : `'${word.replaceAll("'", `'\\''`)}'`;
}

export const shellWords = (...args: readonly Word[]): string =>
  args.map((arg) => shellWord(`${arg}`)).join(' ');

/** As one argument if the value would look like another option. */
export const optionWith = (option: string, value: string): string[] =>
  value.startsWith('-') ? [`${option}=${value}`] : [option, value];

function commandWords(command: string, names: readonly string[], options: readonly Word[]): string[] {
  const args = names.some(needsSeparator) ? [...options, '--', ...names] : [...names, ...options];
  return ['pyralog', ...command.split(' '), ...args.map(String)];
}

/** @param command  Such as `topic create`. @param names  Its positional arguments. */
export function commandLine(
  command: string,
  names: readonly string[],
  options: readonly Word[] = [],
): string {
  return shellWords(...commandWords(command, names, options));
}

/** Octal, because shells disagree on where a hexadecimal escape ends. */
const octalBytes = (character: string): string =>
  Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join(
    '',
  );

const visibleShellWord = (word: string): string =>
  word === visible(word)
    ? shellWord(word)
    : `$'${word.replace(/['\\]/g, '\\$&').replace(INVISIBLE, octalBytes)}'`;

const visibleLine = (words: readonly string[]): string => words.map(visibleShellWord).join(' ');

/** Two commands of this length fit into the remedy of a problem, which is cut if it is too long. */
const SUGGESTION_LENGTH_MAX = 400;

/**
 * Like `commandLine`, for a message that is escaped before it is printed, which must not change the arguments.
 *
 * @returns null if the command is too long, or has a NUL, which no argument can hold.
 */
export function suggestedCommand(
  command: string,
  names: readonly string[],
  options: readonly Word[] = [],
): string | null {
  const words = commandWords(command, names, options);
  if (words.some((word) => word.includes('\0') || word.length > SUGGESTION_LENGTH_MAX)) return null;
  const line = visibleLine(words);
  return line.length > SUGGESTION_LENGTH_MAX ? null : line;
}

/** The arguments of `suggestedCommand`. */
export type Command = readonly [command: string, names: readonly string[], options?: readonly Word[]];

/** Adds options, such as those that reach the cluster, to each of these commands where the text suggests it. */
export function withOptions(text: string, commands: readonly Command[], added: readonly string[]): string {
  const lines = new Map<string, string>();
  for (const [command, names, options = []] of commands) {
    const line = suggestedCommand(command, names, options);
    if (line !== null) lines.set(line, visibleLine(commandWords(command, names, [...options, ...added])));
  }
  if (lines.size === 0) return text;
  // One pass with the longest first, because a name in one command may look like another command.
  const escaped = [...lines.keys()]
    .sort((left, right) => right.length - left.length)
    .map((line) => line.replace(/[^\w ]/g, '\\$&'));
  return text.replace(new RegExp(`(?:${escaped.join('|')})(?=$|\`)`, 'g'), (line) => lines.get(line)!);
}
