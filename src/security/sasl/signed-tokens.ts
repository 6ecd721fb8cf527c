/**
 * Validates tokens against keys that can change. A token that no key fits may be newer than the keys, so it is rejected only
 * by those of a download that began after it had arrived.
 */
import type { BrokerTime } from '../../host/host';
import { type TokenRules, verifyToken } from './jwt';
import type { KeySource } from './key-source';
import type { TokenResult, TokenValidator } from './oauth-bearer';

export const NO_KEYS = 'the keys of the identity provider cannot be downloaded';

/** For the tokens that wait for a download, which stay in memory even if their connections close. */
export const WAITING_BYTES_MAX = 8 * 1024 * 1024;
const WAITER_BYTES = 1_024;

export function signedTokenValidator(
  source: KeySource,
  rules: TokenRules,
  time: Pick<BrokerTime, 'nowMs'>,
): TokenValidator {
  let waitingBytes = 0;

  /** @param lastDownload  When the token arrived. */
  function attempt(token: string, lastDownload: number, done: (result: TokenResult) => void): void {
    const { keys, keysDownload } = source;
    verifyToken(token, keys, rules, time.nowMs(), (result) => {
      if (!('isKeyMissing' in result) || keysDownload > lastDownload) return done(result);
      if (source.keysDownload !== keysDownload) return attempt(token, lastDownload, done);
      const undecided = (cause: string): void =>
        done({ reason: `${result.reason}, and ${cause}`, isUndecided: true });
      const sizeBytes = WAITER_BYTES + token.length;
      if (waitingBytes + sizeBytes > WAITING_BYTES_MAX) return undecided('too many tokens wait for new keys');
      waitingBytes += sizeBytes;
      source.afterDownload((isLoaded) => {
        waitingBytes -= sizeBytes;
        if (isLoaded) attempt(token, lastDownload, done);
        else undecided(NO_KEYS);
      });
    });
  }

  return (token) => (done) => attempt(token, source.lastDownload, done);
}
