/** The authentication state of a connection, and the requests that it may send before it has authenticated. */

import type { ErrorCode } from '../../../protocol';
import type { Stream } from '../../host/host';
import type { Closure } from '../../telemetry/causes';
import { PatternTooExpensiveError } from '../../text/regex/backtracking';
import { anonymous, type Principal } from '../principal';
import type { Deferred } from '../sasl/exchange';
import { distinguishedName } from '../tls/distinguished-name';
import type { PrincipalRules } from '../tls/principal-rules';

/** The rejection of a request, which closes its connection. */
export interface Result extends Closure {
  /** If set, the client gets this error before the close; otherwise no response. */
  readonly errorCode?: ErrorCode | undefined;
}

/** The response to a SaslHandshake, and whether the connection closes after it. */
export interface HandshakeResponse {
  readonly errorCode: ErrorCode;
  readonly mechanisms: readonly string[];
  readonly closes: boolean;
  /** If set, the client gets no response, and its connection closes. See `Mechanism.obstacle`. */
  readonly obstacle?: string;
}

export interface TokenResponse {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly token: Buffer;
  /** 0: the session does not expire. */
  readonly lifetimeMs: number;
  /** For the log, if authentication failed. The connection is then closed. */
  readonly failure: string | null;
  /** The credential may be valid. The client gets no response, and so retries. */
  readonly isUndecided?: boolean;
  /** For the log, if the credential is rejected but the connection stays open until the client acknowledges that. */
  readonly rejection?: string | undefined;
}

/** The authentication exchange on a SASL listener. */
export interface SaslDialogue {
  readonly isExchanging: boolean;
  /** The connection closes after the response to the last token. */
  readonly hasFailed: boolean;
  /** The next frame is a bare token, not a request. */
  readonly takesBareTokens: boolean;
  /** Delay before the response to a failed authentication. */
  readonly failureDelayMs: number;
  /** Called once the client has received the supported API versions. */
  greeted(): void;
  handshake(mechanism: string, apiVersion: number): HandshakeResponse;
  /** Takes a token of the exchange that `handshake` has begun. No request may start while the result is deferred. */
  authenticate(token: Buffer): TokenResponse | Deferred<TokenResponse>;
}

export interface ClientSession {
  readonly principal: Principal;
  /** The client authenticated with a delegation token, so it cannot obtain further tokens. */
  readonly isByToken?: boolean;
  /** null for a listener without SASL. */
  readonly sasl: SaslDialogue | null;
  /** Size limit for the next request, in addition to the broker's. */
  readonly requestSizeBytesMax: number;
  /** null: the request may start. */
  checkApi(apiKey: number): Result | null;
}

/** False until the first SASL exchange has succeeded; always true on a listener without SASL. */
export const isAuthenticated = (session: ClientSession): boolean =>
  session.sasl === null || session.principal !== anonymous;

/** The session on a listener without SASL or client certificates. */
export const openSession: ClientSession = {
  principal: anonymous,
  sasl: null,
  requestSizeBytesMax: Number.POSITIVE_INFINITY,
  checkApi: () => null,
};

/** For an in-process client, whose principal is authenticated elsewhere. It can never become a link between brokers. */
export const inProcessSession = (principal: Principal): ClientSession => ({
  ...openSession,
  principal,
  checkApi: (apiKey) =>
    apiKey < OWN_KEYS_MIN
      ? null
      : { code: 'unsupported-version', reason: `API key ${apiKey} is reserved for brokers` },
});

/** The session on a listener that requests client certificates. */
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

  checkApi(): Result | null {
    if (this.#principal !== null) return null;
    const certificate = this.#stream.peerCertificate;
    if (certificate === null) {
      this.#principal = anonymous;
      return null;
    }
    const owner = distinguishedName(certificate);
    const code = 'client-certificate-rejected';
    if (owner === null) return { code, reason: 'the subject of its certificate cannot be read' };
    try {
      const name = this.#rules(owner);
      if (name === null)
        return { code, reason: `no rule of ssl.principal.mapping.rules applies to ${owner}` };
      this.#principal = { type: 'User', name };
      return null;
    } catch (error) {
      if (!(error instanceof PatternTooExpensiveError)) throw error;
      return { code, reason: `the altered ssl.principal.mapping.rules backtrack too much for ${owner}` };
    }
  }
}

/** The API keys with which other brokers authenticate. Broker-only requests have keys above Kafka's range. */
const loginKeys: readonly number[] = [17, 36];
const OWN_KEYS_MIN = 10_000;

/** Accepts only other brokers on a connection without TLS, while TLS is optional between them. */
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
    checkApi(apiKey) {
      const isOfBrokers = apiKey >= OWN_KEYS_MIN || loginKeys.includes(apiKey);
      if (stream.hasTls === false && !isOfBrokers)
        return { code: 'tls-required', reason: 'a client without TLS, which is optional only for brokers' };
      return session.checkApi(apiKey);
    },
  };
}
