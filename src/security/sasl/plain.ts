/** PLAIN (RFC 4616): name and password in one token. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { failed, nothing, type Step, type SyncExchange, shown } from './exchange';

/** @param passwords  By user. */
export function plainExchange(passwords: ReadonlyMap<string, string>): SyncExchange {
  return { take: (token) => check(token, passwords) };
}

function check(token: Buffer, passwords: ReadonlyMap<string, string>): Step {
  const parts = token.toString('utf8').split('\0');
  const refused = (message: string): Step => failed(message, message);
  if (parts.length !== 3)
    return refused(`Invalid SASL/PLAIN response: expected 3 tokens, got ${Math.min(4, parts.length)}`);
  const [authorizationId, user, password] = parts as [string, string, string];
  if (user === '') return refused('Authentication failed: username not specified');
  if (password === '') return refused('Authentication failed: password not specified');
  const known = passwords.get(user);
  // An unknown user takes as long as a wrong password.
  const isRight = isEqual(password, known ?? '');
  if (known === undefined || !isRight)
    return failed(
      `user ${shown(user)} or the password is wrong`,
      'Authentication failed: Invalid username or password',
    );
  if (authorizationId !== '' && authorizationId !== user) {
    return refused(
      'Authentication failed: Client requested an authorization id that is different from username',
    );
  }
  return { kind: 'done', token: nothing, user, endsMs: null };
}

/** Digests have equal length, so the timing reveals nothing about either text. */
function isEqual(one: string, other: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(one), digest(other));
}
