/**
 * The delegation tokens of a cluster. A token id is a SCRAM user name; its password is derived from the id
 * and the secret that all brokers share, and is never stored.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { BrokerTime, Random } from '../../host/host';
import { type DelegationToken, isExpired } from './delegation-token';
import {
  credentialOf,
  ITERATIONS_MIN,
  type ScramCredential,
  type ScramMechanism,
  saltedPassword,
} from './scram';

export interface TokenLogin {
  readonly owner: string;
  readonly endsMs: number;
  readonly credential: ScramCredential;
}

export interface DelegationTokensOptions {
  /** `delegation.token.secret.key`; null: tokens are neither issued nor accepted. */
  readonly secret: string | null;
  readonly random: Pick<Random, 'bytes'>;
  readonly time: Pick<BrokerTime, 'nowMs'>;
  /** By id. */
  readonly tokens: () => ReadonlyMap<string, DelegationToken>;
}

const SALT_BYTES = 16;
/** Credentials take several milliseconds to compute, so used ones are cached. */
const KEPT_COUNT = 1_000;

export class DelegationTokens {
  readonly #options: DelegationTokensOptions;
  readonly #credentials = new Map<string, ScramCredential>();

  constructor(options: DelegationTokensOptions) {
    this.#options = options;
  }

  get isEnabled(): boolean {
    return this.#options.secret !== null;
  }

  get all(): Iterable<DelegationToken> {
    return this.#options.tokens().values();
  }

  hmacOf(id: string): Buffer {
    return createHmac('sha512', this.#options.secret!).update(id).digest();
  }

  find(hmac: Buffer): DelegationToken | undefined {
    for (const token of this.all) {
      const own = this.hmacOf(token.id);
      if (own.length === hmac.length && timingSafeEqual(own, hmac)) return token;
    }
    return undefined;
  }

  /** undefined: the token does not exist or has expired. */
  loginOf(mechanism: ScramMechanism, id: string): TokenLogin | undefined {
    const { random, time, tokens } = this.#options;
    const token = this.isEnabled ? tokens().get(id) : undefined;
    if (token === undefined || isExpired(token, time.nowMs())) return undefined;
    const key = `${mechanism} ${id}`;
    let credential = this.#credentials.get(key);
    if (credential === undefined) {
      const salt = random.bytes(SALT_BYTES);
      const salted = saltedPassword(mechanism, this.hmacOf(id).toString('base64'), salt, ITERATIONS_MIN);
      credential = credentialOf(mechanism, salted, salt, ITERATIONS_MIN);
      if (this.#credentials.size >= KEPT_COUNT) this.#credentials.clear();
      this.#credentials.set(key, credential);
    }
    return { owner: token.owner, endsMs: Math.min(token.endsMs, token.latestMs), credential };
  }
}
