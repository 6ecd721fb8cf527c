/** An error with a code has a message for the user, unless it is a failed assertion. */
export function isBug(error: unknown): boolean {
  const code = (error as { readonly code?: unknown } | null)?.code;
  return code === undefined || code === 'ERR_ASSERTION';
}
