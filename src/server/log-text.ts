/** Text for log lines about a connection. Its client chooses parts of it. */

const LENGTH_MAX = 1_000;

/** One line of bounded length. */
export function logText(text: string): string {
  const shown = text.length > LENGTH_MAX ? `${text.slice(0, LENGTH_MAX)}...` : text;
  return shown.replace(/\s*\p{Cc}[\s\p{Cc}]*/gu, ' ');
}

/** Describes any thrown value, with the beginning of its stack. Never throws. */
export function errorText(error: unknown): string {
  try {
    return logText(String((error as Partial<Error> | null)?.stack ?? error));
  } catch {
    return 'a value that cannot be converted to text';
  }
}
