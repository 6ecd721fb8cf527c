/** Principals as Java's clients parse them. */
import { illegal } from './errors';

/** Returns `type:name` without surrounding whitespace. @throws JavaError */
export function checkedPrincipal(text: string): string {
  const principal = text.trim();
  if (!principal.includes(':'))
    throw illegal(`expected a string in format principalType:principalName but got ${principal}`);
  return principal;
}
