/** The server side of SCRAM. */
import type { Random } from '../../host/host';
import type { TokenLogin } from './delegation-tokens';
import { failed, type Step, type SyncExchange, shown } from './exchange';
import {
  type ClientFirst,
  isProven,
  parseClientFinal,
  parseClientFirst,
  type ScramCredential,
  type ScramMechanism,
  serverFirstText,
  serverSignature,
} from './scram';
import type { ScramDecoys } from './scram-decoys';

export interface ScramOptions {
  readonly mechanism: ScramMechanism;
  readonly random: Pick<Random, 'bytes'>;
  readonly decoys: ScramDecoys;
  credentialOf(user: string): ScramCredential | undefined;
  /** Looks up the login of a delegation token. */
  tokenOf(id: string): TokenLogin | undefined;
  /** See `MechanismOptions`. */
  isOutdated?(): boolean;
}

const NONCE_BYTES = 24;

export class ScramExchange implements SyncExchange {
  readonly #options: ScramOptions;
  #begun: {
    readonly first: ClientFirst;
    readonly credential: ScramCredential;
    readonly isKnown: boolean;
    /** undefined: the client uses a password, not a delegation token. */
    readonly login: TokenLogin | undefined;
    readonly nonce: string;
    readonly answer: string;
  } | null = null;

  constructor(options: ScramOptions) {
    this.#options = options;
  }

  take(token: Buffer): Step {
    return this.#begun === null ? this.#begin(token) : this.#prove(token);
  }

  #begin(token: Buffer): Step {
    const { credentialOf, decoys, mechanism, random, tokenOf } = this.#options;
    const first = parseClientFirst(token);
    if (first === null) return failed('its first message is malformed');
    const { authorizationId, extensions, user } = first;
    const isByToken = extensions.get('tokenauth')?.toLowerCase() === 'true';
    const login = isByToken ? tokenOf(user) : undefined;
    const known = isByToken ? login?.credential : credentialOf(user);
    if (authorizationId !== '' && authorizationId !== user) {
      const message =
        'Authentication failed: Client requested an authorization id that is different from username';
      return failed(message, message);
    }
    // An unknown user gets a challenge too, and fails as with a wrong password. Both take the same time.
    const decoy = decoys.credentialOf(mechanism, user, isByToken);
    const credential = known ?? decoy;
    const nonce = first.nonce + random.bytes(NONCE_BYTES).toString('base64url');
    const answer = serverFirstText({ nonce, salt: credential.salt, iterations: credential.iterations });
    this.#begun = { first, credential, isKnown: known !== undefined, login, nonce, answer };
    return { kind: 'goes-on', token: Buffer.from(answer) };
  }

  #prove(token: Buffer): Step {
    const { mechanism } = this.#options;
    const { answer, credential, first, isKnown, login, nonce } = this.#begun!;
    const final = parseClientFinal(token);
    if (final === null) return failed('its final message is malformed');
    // librdkafka before 2.6.1 repeats its own part. The proof covers the broker's part in either form.
    if (final.nonce !== nonce && final.nonce !== first.nonce + nonce)
      return failed('its final message has the wrong nonce');
    const exchange = `${first.bare},${answer},${final.withoutProof}`;
    const isRight = isProven(mechanism, credential, exchange, final.proof);
    if (!isKnown || !isRight) {
      const reason = `user ${shown(first.user)} or the password is wrong`;
      if (this.#options.isOutdated?.() !== true) return failed(reason);
      return { kind: 'undecided', reason: `${reason}, or newer than the metadata of this broker` };
    }
    const signature = serverSignature(mechanism, credential, exchange).toString('base64');
    const done = { kind: 'done', token: Buffer.from(`v=${signature}`) } as const;
    if (login === undefined) return { ...done, user: first.user, endsMs: null };
    const user = login.owner.slice(login.owner.indexOf(':') + 1);
    return { ...done, user, endsMs: login.endsMs, isByToken: true };
  }
}
