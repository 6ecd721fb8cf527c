/** Errors with which the system refuses a call for lack of a resource. The call may succeed when it is repeated. */

export const SHORTAGES = {
  EMFILE: 'this process has reached its limit on open files (ulimit -n)',
  ENFILE: 'the system has reached its limit on open files',
  ENOMEM: 'the system is short of memory',
  EAGAIN: 'the system is short of threads or of another resource',
} as const;

export type ShortageCode = keyof typeof SHORTAGES;

export const isShortageCode = (code: unknown): code is ShortageCode =>
  typeof code === 'string' && Object.hasOwn(SHORTAGES, code);

/** Also true for a thread that could not start, whose error has the system's code only in its message. */
export function isShortage(error: unknown): boolean {
  const code = (error as { readonly code?: unknown } | null)?.code;
  return isShortageCode(code) || code === 'ERR_WORKER_INIT_FAILED';
}

/** The longest pause between two attempts. */
export const SHORTAGE_RETRY_MS = 250;
