/** OAUTHBEARER (RFC 7628): the client shows a token of an identity provider. */

import { type Exchange, failed, nothing, type Step } from './exchange';
import { plainName } from './scram';

/** Who the token is for and until when, or why it is not accepted. */
export type TokenVerdict =
  | { readonly user: string; readonly endsMs: number }
  | {
      readonly reason: string;
      readonly missingScope?: string;
      /** The key that signs the token may be a new one. */
      readonly isKeyMissing?: true;
    };

const SEPARATOR = '\x01';
const headerPattern = /^n,(?:a=((?:[^=,]|=2C|=3D)+))?,$/;
const fieldPattern = /^([A-Za-z]+)=([\x20-\x7e\t\r\n]+)$/;
const bearerPattern = /^bearer +([-_~+/.a-zA-Z0-9]+=*)$/i;
/** With it the client says that it has read why its token was refused. */
const acknowledged = 1;

export class OAuthBearerExchange implements Exchange {
  readonly #judge: (token: string) => TokenVerdict;
  #refusal: Extract<Step, { kind: 'failed' }> | null = null;

  constructor(judge: (token: string) => TokenVerdict) {
    this.#judge = judge;
  }

  take(token: Buffer): Step {
    if (this.#refusal !== null && token.length === 1 && token[0] === acknowledged) return this.#refusal;
    const first = parseFirst(token.toString('utf8'));
    if (first === null) return failed('its first message is malformed');
    const bearer = bearerPattern.exec(first.fields.get('auth') ?? '');
    if (bearer === null) return failed('its first message has no token');
    const verdict = this.#judge(bearer[1]!);
    if ('reason' in verdict) return this.#refuse(verdict);
    const { endsMs, user } = verdict;
    const { authorizationId } = first;
    if (authorizationId !== '' && authorizationId !== user) {
      const words = `Authentication failed: Client requested an authorization id (${authorizationId}) that is different from the token's principal name (${user})`;
      return failed(words, words);
    }
    return { kind: 'done', token: nothing, user, endsMs };
  }

  /** The client is told why, answers that, and only then fails. */
  #refuse({ missingScope, reason }: Extract<TokenVerdict, { reason: string }>): Step {
    const message =
      missingScope === undefined
        ? '{"status":"invalid_token"}'
        : `{"status":"insufficient_scope", "scope":"${missingScope}"}`;
    this.#refusal = { kind: 'failed', message, reason };
    return { kind: 'goes-on', token: Buffer.from(message) };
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
