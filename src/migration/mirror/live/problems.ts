import { printable } from '../../../text/printable';

const LENGTH_MAX = 400;

/**
 * The text of an error for the status and the log. Whatever a source sends must not end the broker, so only a
 * broken invariant is thrown again.
 */
export function problemOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ERR_ASSERTION') throw error;
  return printable(String(message).slice(0, LENGTH_MAX));
}
