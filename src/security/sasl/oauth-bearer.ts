/** OAUTHBEARER (RFC 7628): the client presents a token of an identity provider. */

import { type Deferred, type Exchange, failed, mapResult, nothing, type Step, shown } from './exchange';
import { plainName } from './scram';

/** The authenticated user and the expiry, or the reason for rejecting the token. */
export type TokenResult =
  | { readonly user: string; readonly endsMs: number }
  | {
      readonly reason: string;
      readonly missingScope?: string;
      /** The token may be signed with a key that the broker has not fetched yet. */
      readonly isKeyMissing?: true;
      /** The validator itself failed, or could not get the keys. The token may be valid. */
      readonly isUndecided?: true;
    };

export type TokenValidator = (token: string) => TokenResult | Deferred<TokenResult>;

const SEPARATOR = '\x01';
const headerPattern = /^n,(?:a=((?:[^=,]|=2C|=3D)+))?,$/;
const fieldPattern = /^([A-Za-z]+)=([\x20-\x7e\t\r\n]+)$/;
const bearerPattern = /^bearer +([-_~+/.a-zA-Z0-9]+=*)$/i;

export class OAuthBearerExchange implements Exchange {
  readonly #validate: TokenValidator;
  #failure: Step | null = null;

  constructor(validate: TokenValidator) {
    this.#validate = validate;
  }

  take(message: Buffer): Step | Deferred<Step> {
    // The client can only acknowledge an error (section 3.2.3). It gets no second attempt on this connection.
    if (this.#failure !== null) return this.#failure;
    const first = parseFirst(message.toString('utf8'));
    if (first === null) return failed('its first message is malformed');
    const bearer = bearerPattern.exec(first.fields.get('auth') ?? '');
    if (bearer === null) return failed('its first message has no token');
    return mapResult(this.#validate(bearer[1]!), (result: TokenResult) => this.#stepAfter(result, first));
  }

  #stepAfter(result: TokenResult, { authorizationId }: FirstMessage): Step {
    if ('isUndecided' in result) return { kind: 'undecided', reason: result.reason };
    if ('reason' in result) return this.#reject(result);
    const { endsMs, user } = result;
    if (authorizationId !== '' && authorizationId !== user) {
      const message = `Authentication failed: Client requested an authorization id (${shown(authorizationId)}) that is different from the token's principal name (${shown(user)})`;
      return failed(message, message);
    }
    return { kind: 'done', token: nothing, user, endsMs };
  }

  /** The client is sent the error, acknowledges it, and only then fails. */
  #reject({ missingScope, reason }: Extract<TokenResult, { reason: string }>): Step {
    const message =
      missingScope === undefined
        ? '{"status":"invalid_token"}'
        : `{"status":"insufficient_scope", "scope":"${missingScope}"}`;
    this.#failure = failed(reason, message);
    return { kind: 'goes-on', token: Buffer.from(message), rejection: reason };
  }
}

interface FirstMessage {
  readonly authorizationId: string;
  readonly fields: ReadonlyMap<string, string>;
}

/** null: malformed. */
function parseFirst(text: string): FirstMessage | null {
  const [header, ...rest] = text.split(SEPARATOR);
  const named = headerPattern.exec(header!);
  const fields = rest.slice(0, -2).map((field) => fieldPattern.exec(field));
  const isEnded = rest.length >= 2 && rest.slice(-2).join('') === '';
  if (named === null || !isEnded || fields.includes(null)) return null;
  return {
    authorizationId: plainName(named[1] ?? ''),
    fields: new Map(fields.map((field) => [field![1]!, field![2]!])),
  };
}
