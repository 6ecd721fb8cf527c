/** A token from an identity provider, by the client credentials grant (RFC 6749, section 4.4), kept up to date. */
import type { Timer, WebOptions } from '../../host/host';
import { withoutUserInfo } from '../../text/url';
import type { LoginSource, SaslLogin } from './client';
import { jose } from './jwt';
import type { KeySourceOptions } from './key-source';

export interface TokenSourceOptions extends Pick<KeySourceOptions, 'host' | 'logger' | 'tls' | 'url'> {
  readonly form: NonNullable<WebOptions['form']>;
  readonly subjectClaim: string;
}

const TIMEOUT_MS = 10_000;
const RETRY_MS = { first: 100, max: 10_000 };
const REFRESH_MS = { min: 1_000, max: 3_600_000 };

/** @throws Error  unless the token is a JWT with a subject. Its signature is for the receiver to check. */
export function loginWithToken(token: string, subjectClaim: string): SaslLogin {
  const user = jose().decodeJwt(token)[subjectClaim];
  if (typeof user !== 'string') throw new Error(`the token has no "${subjectClaim}" claim`);
  return { mechanism: 'OAUTHBEARER', user: user.trim(), password: token };
}

export class TokenSource implements LoginSource {
  readonly #options: TokenSourceOptions;
  #login: SaslLogin | Error = new Error('this broker is waiting for its OAUTHBEARER token');
  #timer: Timer | null = null;
  #failures = 0;
  #isClosed = false;

  constructor(options: TokenSourceOptions) {
    this.#options = options;
  }

  current(): SaslLogin | Error {
    return this.#login;
  }

  start(): void {
    const { form, host, tls, url } = this.#options;
    host.web.get(url.href, { timeoutMs: TIMEOUT_MS, tls, form }, (error, text) => {
      if (this.#isClosed) return;
      let pauseMs: number;
      try {
        if (error !== null) throw error;
        pauseMs = this.#use(text!);
      } catch (problem) {
        // The message of a syntax error quotes the response, which may contain a token.
        pauseMs = this.#fail(
          problem instanceof SyntaxError ? 'the response is not JSON' : (problem as Error).message,
        );
      }
      this.#timer = host.monotonic.after(pauseMs, () => this.start());
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Returns the time until the refresh: half of the token's life, which leaves the other half for retries. */
  #use(response: string): number {
    const fields = JSON.parse(response);
    const token: unknown = fields?.access_token ?? fields?.id_token;
    if (typeof token !== 'string') throw new Error('the response has no access_token');
    const { exp, iat } = jose().decodeJwt(token);
    if (typeof exp !== 'number' || typeof iat !== 'number') throw new Error('the token lacks "exp" or "iat"');
    this.#login = loginWithToken(token, this.#options.subjectClaim);
    this.#failures = 0;
    // A provider may return the same token again, with less time left.
    const lifeMs = 1_000 * Math.min(exp - iat, Number(fields.expires_in) || Number.POSITIVE_INFINITY);
    return Math.min(Math.max(lifeMs / 2, REFRESH_MS.min), REFRESH_MS.max);
  }

  /** Returns the time until the retry. An earlier token stays in use. */
  #fail(reason: string): number {
    const { logger, url } = this.#options;
    const message = `This broker gets no token from ${withoutUserInfo(url.href)}: ${reason}`;
    if (this.#failures === 0) logger.error(message);
    if (this.#login instanceof Error) this.#login = new Error(message);
    return Math.min(RETRY_MS.first * 2 ** this.#failures++, RETRY_MS.max);
  }
}
