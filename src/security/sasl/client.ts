/** The client side of SASL: the initial message and the responses to challenges. */
import { timingSafeEqual } from 'node:crypto';
import {
  clientProof,
  credentialOf,
  ITERATIONS_MAX,
  ITERATIONS_MIN,
  isScram,
  parseServerFirst,
  type ScramMechanism,
  saltedPassword,
  saslName,
  serverSignature,
} from './scram';

export interface SaslLogin {
  /** PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER. */
  readonly mechanism: string;
  /** OAUTHBEARER does not send it. */
  readonly user: string;
  /** For OAUTHBEARER the token. */
  readonly password: string;
  /** `user` is the id of a delegation token, `password` its HMAC in base64. For SCRAM. */
  readonly isToken?: boolean;
  /** For SCRAM: the highest iteration count that the server may request. The computation blocks the event loop. */
  readonly iterationsMax?: number;
}

/** Credentials that may change, as tokens do. */
export interface LoginSource {
  /** Returns the credentials for a new connection, or the reason why there are none now. */
  current(): SaslLogin | Error;
  start?(): void;
  close?(): void;
}

export interface ClientExchange {
  readonly first: Buffer;
  /** null: nothing more to send. @throws SaslError  if the broker fails to prove that it knows the password. */
  answer(token: Buffer): Buffer | null;
}

export class SaslError extends Error {
  override readonly name = 'SaslError';
  readonly code = 'SASL';
}

/** @param nonce  Unpredictable, printable and without a comma. @throws SaslError  for an unknown mechanism. */
export function clientExchange(login: SaslLogin, nonce: string): ClientExchange {
  const { mechanism, password, user } = login;
  const done = (): null => null;
  if (mechanism === 'PLAIN') return { first: Buffer.from(`\0${user}\0${password}`), answer: done };
  if (mechanism === 'OAUTHBEARER') {
    return {
      first: Buffer.from(`n,,\x01auth=Bearer ${password}\x01\x01`),
      // A broker that rejects the token sends the reason, and waits for this acknowledgement.
      answer: (token) => (token.length === 0 ? null : Buffer.from([1])),
    };
  }
  if (isScram(mechanism)) return scramExchange(mechanism, login, nonce);
  throw new SaslError(`SASL mechanism ${mechanism} is not supported`);
}

/** A broker that demands more would keep the client busy. */
const ITERATIONS_TAKEN = 100 * ITERATIONS_MAX;

function scramExchange(
  mechanism: ScramMechanism,
  { isToken = false, iterationsMax = ITERATIONS_TAKEN, password, user }: SaslLogin,
  nonce: string,
): ClientExchange {
  const bare = `n=${saslName(user)},r=${nonce}${isToken ? ',tokenauth=true' : ''}`;
  let expected: Buffer | null = null;
  const prove = (token: Buffer): Buffer => {
    const first = parseServerFirst(token);
    if (first === null || !first.nonce.startsWith(nonce))
      throw new SaslError(`the broker does not follow ${mechanism}`);
    // With fewer iterations, a rogue server could brute-force the password cheaply.
    if (first.iterations < ITERATIONS_MIN || first.iterations > iterationsMax) {
      throw new SaslError(
        `the broker does not follow ${mechanism}: it asks for ${first.iterations} iterations, expected ${ITERATIONS_MIN} to ${iterationsMax}`,
      );
    }
    const salted = saltedPassword(mechanism, password, first.salt, first.iterations);
    const withoutProof = `c=${Buffer.from('n,,').toString('base64')},r=${first.nonce}`;
    const exchange = `${bare},${token.toString()},${withoutProof}`;
    expected = serverSignature(
      mechanism,
      credentialOf(mechanism, salted, first.salt, first.iterations),
      exchange,
    );
    return Buffer.from(`${withoutProof},p=${clientProof(mechanism, salted, exchange).toString('base64')}`);
  };
  return {
    first: Buffer.from(`n,,${bare}`),
    answer: (token) => {
      if (expected === null) return prove(token);
      const signature = Buffer.from(/^v=([^,]+)/.exec(token.toString())?.[1] ?? '', 'base64');
      if (signature.length !== expected.length || !timingSafeEqual(signature, expected))
        throw new SaslError('the broker did not prove that it knows the password: it may be an impostor');
      return null;
    },
  };
}
