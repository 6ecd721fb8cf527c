/** What one connection has proven about its client, and what it may ask for until then. */
import type { ErrorCode } from '../../../protocol';
import type { Stream } from '../../host/host';
import { anonymous, type Principal } from '../principal';
import type { Deferred } from '../sasl/exchange';
import { distinguishedName } from '../tls/distinguished-name';
import type { PrincipalRules } from '../tls/principal-rules';

/** A request that ends its connection. */
export interface Result {
  readonly reason: string;
  /** The client gets this answer first; otherwise none. */
  readonly errorCode?: ErrorCode | undefined;
}

/** The answer to a SaslHandshake, and whether the connection closes after it. */
export interface HandshakeResponse {
  readonly errorCode: ErrorCode;
  readonly mechanisms: readonly string[];
  readonly closes: boolean;
}

export interface TokenResponse {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly token: Buffer;
  /** 0: without an end. */
  readonly lifetimeMs: number;
  /** For the log, if the authentication has failed. The connection closes then. */
  readonly failure: string | null;
}

/** How a client of a listener with SASL authenticates. */
export interface SaslDialogue {
  readonly isExchanging: boolean;
  /** The connection closes after the response to the last token. */
  readonly hasFailed: boolean;
  /** The next frame is a token, and no request. */
  readonly takesBareTokens: boolean;
  /** Pause before the answer to a failed authentication. */
  readonly failureDelayMs: number;
  /** The client knows which versions are served. */
  greeted(): void;
  handshake(mechanism: string, apiVersion: number): HandshakeResponse;
  /** Takes a token of the exchange that `handshake` has begun. No request may start while the result is deferred. */
  authenticate(token: Buffer): TokenResponse | Deferred<TokenResponse>;
}

export interface ClientSession {
  readonly principal: Principal;
  /** The client has a delegation token, with which it gets no others. */
  readonly isByToken?: boolean;
  /** null for a listener without SASL. */
  readonly sasl: SaslDialogue | null;
  /** Limit on the size of the next request, beside that of the broker. */
  readonly requestSizeBytesMax: number;
  /** null: the request may start. */
  judge(apiKey: number): Result | null;
}

/** False until the first SASL exchange has succeeded; always true on a listener without SASL. */
export const isAuthenticated = (session: ClientSession): boolean =>
  session.sasl === null || session.principal !== anonymous;

/** Of a listener without SASL and client certificates. */
export const openSession: ClientSession = {
  principal: anonymous,
  sasl: null,
  requestSizeBytesMax: Number.POSITIVE_INFINITY,
  judge: () => null,
};

/** For an in-process client, whose principal is authenticated elsewhere. It can never become a link between brokers. */
export const inProcessSession = (principal: Principal): ClientSession => ({
  ...openSession,
  principal,
  judge: (apiKey) => (apiKey < OWN_KEYS_MIN ? null : { reason: `API key ${apiKey} is reserved for brokers` }),
});

/** Of a listener that asks for client certificates. */
export class CertificateSession implements ClientSession {
  readonly sasl = null;
  readonly requestSizeBytesMax = Number.POSITIVE_INFINITY;
  readonly #stream: Pick<Stream, 'peerCertificate'>;
  readonly #rules: PrincipalRules;
  #principal: Principal | null = null;

  constructor(stream: Pick<Stream, 'peerCertificate'>, rules: PrincipalRules) {
    this.#stream = stream;
    this.#rules = rules;
  }

  get principal(): Principal {
    return this.#principal ?? anonymous;
  }

  judge(): Result | null {
    if (this.#principal !== null) return null;
    const certificate = this.#stream.peerCertificate;
    if (certificate === null) {
      this.#principal = anonymous;
      return null;
    }
    const owner = distinguishedName(certificate);
    if (owner === null) return { reason: 'the subject of its certificate cannot be read' };
    const name = this.#rules(owner);
    if (name === null) return { reason: `no rule of ssl.principal.mapping.rules applies to ${owner}` };
    this.#principal = { type: 'User', name };
    return null;
  }
}

/** API keys with which other brokers log in; those of requests that only they have are above Kafka's. */
const loginKeys: readonly number[] = [17, 36];
const OWN_KEYS_MIN = 10_000;

/** Without TLS only other brokers are served, as long as TLS is optional among them. */
export function brokersOnly(session: ClientSession, stream: Pick<Stream, 'hasTls'>): ClientSession {
  return {
    get principal() {
      return session.principal;
    },
    get isByToken() {
      return session.isByToken === true;
    },
    sasl: session.sasl,
    get requestSizeBytesMax() {
      return session.requestSizeBytesMax;
    },
    judge(apiKey) {
      const isOfBrokers = apiKey >= OWN_KEYS_MIN || loginKeys.includes(apiKey);
      if (stream.hasTls === false && !isOfBrokers)
        return { reason: 'a client without TLS, which only brokers may leave out' };
      return session.judge(apiKey);
    },
  };
}
