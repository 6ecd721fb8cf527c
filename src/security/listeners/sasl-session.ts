/**
 * The session of a SASL connection: which requests are allowed before authentication, and when the session
 * expires.
 */
import { ErrorCode } from '../../../protocol';
import type { Host } from '../../host/host';
import { anonymous, type Principal, principalText } from '../principal';
import { type Deferred, type Exchange, mapResult, nothing, type Step } from '../sasl/exchange';
import { type Mechanism, OAUTHBEARER } from '../sasl/mechanisms';
import type { ClientSession, HandshakeResponse, Result, SaslDialogue, TokenResponse } from './session';

export interface SaslSessionOptions {
  /** By name. */
  readonly mechanisms: ReadonlyMap<string, Mechanism>;
  readonly host: Pick<Host, 'brokerTime' | 'monotonic'>;
  /** Delay before the response to a failed authentication. */
  readonly failureDelayMs: number;
  /** Request size limit before the client has authenticated. */
  readonly requestSizeBytesMax: number;
}

const HANDSHAKE_KEY = 17;
const API_VERSIONS_KEY = 18;
const AUTHENTICATE_KEY = 36;

/**
 * Bounds the memory that unauthenticated clients can use. Before authentication, only OAUTHBEARER tokens are
 * larger.
 */
const UNAUTHENTICATED_SIZE_BYTES_MAX = 64 * 1024;

/** Minimum time before a client may re-authenticate. */
const AGAIN_MS = 1_000;

/** A hundred years. Java's client converts the lifetime to nanoseconds, which must fit in 64 bits. */
const LIFETIME_MS_MAX = 100 * 365 * 86_400_000;

export class SaslSession implements ClientSession, SaslDialogue {
  principal: Principal = anonymous;
  isByToken = false;
  hasFailed = false;
  readonly sasl = this;
  readonly #options: SaslSessionOptions;
  /** `asked`: the client has the API versions, and must choose a mechanism next. */
  #state: 'new' | 'asked' | 'exchange' | 'open' = 'new';
  #mechanism = '';
  #exchange: Exchange | null = null;
  /** After SaslHandshake version 0, tokens arrive without a request header. */
  #isBare = false;
  /** Expiry on the elapsed-time clock; null: the session does not expire. */
  #endsMs: number | null = null;
  #againMs = Number.NEGATIVE_INFINITY;
  /** If set, the next token fails for this reason, whatever it contains. */
  #doom: string | null = null;

  constructor(options: SaslSessionOptions) {
    this.#options = options;
  }

  get requestSizeBytesMax(): number {
    if (this.#state === 'open') return Number.POSITIVE_INFINITY;
    const { requestSizeBytesMax } = this.#options;
    const takesTokens = this.#state === 'exchange' && this.#mechanism === OAUTHBEARER;
    return takesTokens ? requestSizeBytesMax : Math.min(requestSizeBytesMax, UNAUTHENTICATED_SIZE_BYTES_MAX);
  }

  get failureDelayMs(): number {
    return this.#options.failureDelayMs;
  }

  get isExchanging(): boolean {
    return this.#state === 'exchange';
  }

  get takesBareTokens(): boolean {
    return this.#state === 'exchange' && this.#isBare;
  }

  checkApi(apiKey: number): Result | null {
    const isExpected = {
      new: apiKey === HANDSHAKE_KEY || apiKey === API_VERSIONS_KEY,
      asked: apiKey === HANDSHAKE_KEY,
      exchange: apiKey === AUTHENTICATE_KEY,
      open: !this.#isOver || apiKey === HANDSHAKE_KEY,
    }[this.#state];
    if (isExpected) return null;
    if (this.#state === 'open')
      return {
        code: 'sasl-session-expired',
        reason: `the session of ${principalText(this.principal)} has expired`,
      };
    const errorCode = this.#state === 'exchange' ? ErrorCode.ILLEGAL_SASL_STATE : undefined;
    const advice = errorCode === undefined ? "; check that the client's security.protocol has SASL" : '';
    return {
      code: 'sasl-required',
      reason: `a request with API key ${apiKey} before authentication${advice}`,
      errorCode,
    };
  }

  get #isOver(): boolean {
    return this.#endsMs !== null && this.#options.host.monotonic.nowMs() > this.#endsMs;
  }

  greeted(): void {
    if (this.#state === 'new') this.#state = 'asked';
  }

  handshake(name: string, apiVersion: number): HandshakeResponse {
    const { host, mechanisms } = this.#options;
    const known = [...mechanisms.keys()];
    const nowMs = host.monotonic.nowMs();
    const isAgain = this.#state === 'open';
    if (isAgain && nowMs - this.#againMs < AGAIN_MS)
      return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [], closes: false };
    if (isAgain) this.#againMs = nowMs;
    const mechanism = mechanisms.get(name);
    if (mechanism === undefined)
      return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms: known, closes: true };
    const obstacle = mechanism.obstacle?.() ?? null;
    if (obstacle !== null) return { errorCode: ErrorCode.NONE, mechanisms: known, closes: true, obstacle };
    if (isAgain && name !== this.#mechanism) this.#doom = `it has changed from ${this.#mechanism} to ${name}`;
    this.#mechanism = name;
    this.#exchange = mechanism.begin();
    this.#isBare = apiVersion === 0;
    this.#state = 'exchange';
    return { errorCode: ErrorCode.NONE, mechanisms: known, closes: false };
  }

  authenticate(token: Buffer): TokenResponse | Deferred<TokenResponse> {
    if (this.#doom !== null) return this.#fail({ message: null, reason: this.#doom });
    return mapResult(this.#exchange!.take(token), (step: Step) => this.#apply(step));
  }

  #apply(step: Step): TokenResponse {
    if (step.kind === 'failed') return this.#fail(step);
    if (step.kind === 'undecided')
      return { ...this.#fail({ message: null, reason: step.reason }), isUndecided: true };
    const response = { errorCode: ErrorCode.NONE, errorMessage: null, token: step.token, failure: null };
    if (step.kind === 'goes-on') return { ...response, lifetimeMs: 0, rejection: step.rejection };
    const { name } = this.principal;
    if (this.principal !== anonymous && name !== step.user) {
      const message = `Cannot change principals during re-authentication from User.${name}: User.${step.user}`;
      return this.#fail({ message, reason: message });
    }
    if (this.principal === anonymous) this.principal = { type: 'User', name: step.user };
    this.isByToken = step.isByToken === true;
    this.#exchange = null;
    this.#state = 'open';
    return { ...response, lifetimeMs: this.#begin(step.endsMs) };
  }

  /** Sets the session's expiry from the maximum session age and the credential's expiry. */
  #begin(credentialEndsMs: number | null): number {
    const { host, mechanisms } = this.#options;
    const { sessionMsMax } = mechanisms.get(this.#mechanism)!;
    const leftMs = credentialEndsMs === null ? null : credentialEndsMs - host.brokerTime.nowMs();
    if (leftMs === null && sessionMsMax === 0) {
      this.#endsMs = null;
      return 0;
    }
    const allowedMs = sessionMsMax === 0 ? LIFETIME_MS_MAX : Math.min(sessionMsMax, LIFETIME_MS_MAX);
    const lifetimeMs = Math.max(0, Math.min(leftMs ?? Number.POSITIVE_INFINITY, allowedMs));
    this.#endsMs = host.monotonic.nowMs() + lifetimeMs;
    return Math.floor(lifetimeMs);
  }

  #fail({ message, reason }: { readonly message: string | null; readonly reason: string }): TokenResponse {
    this.hasFailed = true;
    const again = this.principal === anonymous ? 'authentication' : 're-authentication';
    return {
      errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
      errorMessage:
        message ??
        `Authentication failed during ${again} due to invalid credentials with SASL mechanism ${this.#mechanism}`,
      token: nothing,
      lifetimeMs: 0,
      failure: `${again} with ${this.#mechanism} has failed: ${reason}`,
    };
  }
}
