/** Tells errors that the user can correct from bugs, and says how to report the latter. */
import { version } from '../../version';

/** An error with a code has a message for the user, unless it is a failed assertion. */
export function isBug(error: unknown): boolean {
  const code = (error as { readonly code?: unknown } | null)?.code;
  return code === undefined || code === 'ERR_ASSERTION';
}

export const bugNotice = (): string =>
  `Pyralog ${version} (Node ${process.version}, ${process.platform} ${process.arch}) has failed unexpectedly. ` +
  "Please report this with the stack in the issues of Pyralog's repository; " +
  'see "Reporting a bug" in docs/operate/troubleshooting.md.';
