/** SCRAM from the broker's side. */
import { createHmac } from 'node:crypto';
import type { Random } from '../../host/host';
import type { TokenLogin } from './delegation-tokens';
import { type Exchange, failed, type Step } from './exchange';
import {
  type ClientFirst,
  digestSizeBytes,
  ITERATIONS_MIN,
  isProven,
  parseClientFinal,
  parseClientFirst,
  type ScramCredential,
  type ScramMechanism,
  serverFirstText,
  serverSignature,
} from './scram';

export interface ScramOptions {
  readonly mechanism: ScramMechanism;
  readonly random: Pick<Random, 'bytes'>;
  /** Of this process: makes the salts of users that do not exist. */
  readonly secret: Buffer;
  credentialOf(user: string): ScramCredential | undefined;
  /** Of a delegation token. */
  tokenOf(id: string): TokenLogin | undefined;
}

const NONCE_BYTES = 24;
const SALT_BYTES = 16;

export class ScramExchange implements Exchange {
  readonly #options: ScramOptions;
  #begun: {
    readonly first: ClientFirst;
    readonly credential: ScramCredential;
    readonly isKnown: boolean;
    /** undefined: the client has a password of its own. */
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
    const { credentialOf, mechanism, random, tokenOf } = this.#options;
    const first = parseClientFirst(token);
    if (first === null) return failed('its first message is malformed');
    const { authorizationId, extensions, user } = first;
    const isByToken = extensions.get('tokenauth')?.toLowerCase() === 'true';
    const login = isByToken ? tokenOf(user) : undefined;
    const known = isByToken ? login?.credential : credentialOf(user);
    if (known !== undefined && authorizationId !== '' && authorizationId !== user) {
      const words =
        'Authentication failed: Client requested an authorization id that is different from username';
      return failed(words, words);
    }
    // A user that does not exist gets a question too, and fails as with a wrong password.
    const credential = known ?? this.#invented(user, digestSizeBytes(mechanism));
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
      return failed('its final message has another nonce');
    const exchange = `${first.bare},${answer},${final.withoutProof}`;
    const isRight = isProven(mechanism, credential, exchange, final.proof);
    if (!isKnown || !isRight) return failed(`user ${first.user} or the password is wrong`);
    const signature = serverSignature(mechanism, credential, exchange).toString('base64');
    const done = { kind: 'done', token: Buffer.from(`v=${signature}`) } as const;
    if (login === undefined) return { ...done, user: first.user, endsMs: null };
    const user = login.owner.slice(login.owner.indexOf(':') + 1);
    return { ...done, user, endsMs: login.endsMs, isByToken: true };
  }

  /** The same for the same name, as for a user that exists. */
  #invented(user: string, sizeBytes: number): ScramCredential {
    const bytes = createHmac('sha512', this.#options.secret).update(user).digest();
    const key = Buffer.alloc(sizeBytes, bytes);
    // Salts that Kafka's tools make are letters and digits.
    const salt = Buffer.from(BigInt(`0x${bytes.toString('hex', 0, SALT_BYTES)}`).toString(36));
    return { salt, storedKey: key, serverKey: key, iterations: ITERATIONS_MIN };
  }
}
