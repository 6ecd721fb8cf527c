/** Command lines that a user can paste into a POSIX shell. */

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

/** @param command  Such as `topic create`. @param names  Its positional arguments. */
export function commandLine(
  command: string,
  names: readonly string[],
  options: readonly Word[] = [],
): string {
  const args = names.some(needsSeparator) ? [...options, '--', ...names] : [...names, ...options];
  return shellWords('pyralog', ...command.split(' '), ...args);
}
