/** Builds the token validator of a listener from its `sasl.oauthbearer.*` settings and its JAAS options. */
import { booleanValue, integerValue, listElements } from '../../config/keys';
import { ALLOWED_URLS } from '../../config/own-keys';
import type { Host } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { withoutUserInfo } from '../../text/url';
import { RefusedSettingError } from '../refused-setting';
import { readClientTls } from '../tls/client-settings';
import { checkUnsecuredToken, type TokenRules, type UnsecuredRules } from './jwt';
import { KeySource, type KeySourceOptions } from './key-source';
import type { TokenValidator } from './oauth-bearer';
import { NO_KEYS, signedTokenValidator } from './signed-tokens';

export interface OAuthOptions {
  readonly listenerName: string;
  /** The value of a key for OAUTHBEARER on this listener. */
  value(key: string): string | null;
  /** The options of the listener's login module; empty if it has none. */
  readonly jaasOptions: ReadonlyMap<string, string>;
  readonly host: Pick<Host, 'brokerTime' | 'files' | 'monotonic' | 'web'>;
  readonly logger: Logger;
}

export interface OAuthValidator {
  readonly validate: TokenValidator;
  /** See `Mechanism`. */
  obstacle?(): string | null;
  close(): void;
}

export const PACKAGE = 'org.apache.kafka.common.security.oauthbearer';
const HANDLER_KEY = 'sasl.server.callback.handler.class';
const UNSECURED_HANDLER = `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`;
const SECURED_HANDLERS: readonly string[] = [
  `${PACKAGE}.OAuthBearerValidatorCallbackHandler`,
  `${PACKAGE}.secured.OAuthBearerValidatorCallbackHandler`,
];
const VALIDATOR_KEY = 'sasl.oauthbearer.jwt.validator.class';
const VALIDATORS: readonly string[] = [`${PACKAGE}.DefaultJwtValidator`, `${PACKAGE}.BrokerJwtValidator`];
const URL_KEY = 'sasl.oauthbearer.jwks.endpoint.url';
const LOOPBACK_HOST = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/;

export const acceptsUnsecured = (value: OAuthOptions['value']): boolean =>
  value(HANDLER_KEY)?.trim() === UNSECURED_HANDLER;

/** @throws RefusedSettingError */
export function oauthValidator(options: OAuthOptions): OAuthValidator {
  const { host, listenerName, logger, value } = options;
  requireBuiltIn(value, VALIDATOR_KEY, VALIDATORS);
  if (acceptsUnsecured(value)) {
    const rules = unsecuredRules(options.jaasOptions);
    logger.warn(
      `Listener ${listenerName}: OAUTHBEARER accepts unsecured tokens, with which a client can claim any identity`,
    );
    return { validate: (token) => checkUnsecuredToken(token, rules, host.brokerTime.nowMs()), close() {} };
  }
  requireBuiltIn(value, HANDLER_KEY, SECURED_HANDLERS);
  const rules = tokenRules(value);
  const source = startKeySource(options);
  return {
    validate: signedTokenValidator(source, rules, host.brokerTime),
    obstacle: () => (source.isUnavailable ? NO_KEYS : null),
    close: () => source.close(),
  };
}

export function requireBuiltIn(value: OAuthOptions['value'], key: string, classes: readonly string[]): void {
  const name = value(key)?.trim() ?? '';
  if (name !== '' && !classes.includes(name))
    throw new RefusedSettingError(`${key}=${name}: Java classes cannot be loaded`);
}

function startKeySource(options: OAuthOptions): KeySource {
  const { host, logger, value } = options;
  const text = value(URL_KEY)?.trim() ?? '';
  const atLeast = (min: number, key: string): number => {
    const ms = integerValue(value(key)!);
    if (ms >= min || /^file:/i.test(text)) return ms;
    throw new RefusedSettingError(`${key}=${ms}: expected at least ${min}`);
  };
  const intervals = {
    refreshMs: atLeast(1, 'sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    retryMs: atLeast(0, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryMsMax: atLeast(0, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  };
  try {
    const source = new KeySource({ ...locate(KEY_SET, options), ...intervals, host, logger });
    source.start();
    return source;
  } catch (error) {
    throw new RefusedSettingError(`${URL_KEY}=${withoutUserInfo(text)}: ${(error as Error).message}`);
  }
}

/** A URL of the identity provider. */
export interface Endpoint {
  readonly key: string;
  readonly purpose: string;
  /** What an attacker can do if the URL has no TLS. */
  readonly attack: string;
}

const KEY_SET: Endpoint = {
  key: URL_KEY,
  purpose: 'the keys that sign its tokens',
  attack: 'replace the keys and log in as any user',
};

/** @throws Error  if the URL is not allowed, or its TLS settings are invalid. */
export function locate(endpoint: Endpoint, options: OAuthOptions): Pick<KeySourceOptions, 'tls' | 'url'> {
  const { host, jaasOptions } = options;
  const url = allowedUrl(endpoint, options);
  const hasTlsOptions = [...jaasOptions.keys()].some((name) => name.startsWith('ssl.'));
  return {
    url,
    tls: hasTlsOptions && url.protocol !== 'file:' ? readClientTls(jaasOptions, host.files) : null,
  };
}

/** Kafka requires every URL to be on its allow list. Here an empty list allows those that cannot be intercepted. */
function allowedUrl({ attack, key, purpose }: Endpoint, { listenerName, logger, value }: OAuthOptions): URL {
  const text = value(key)?.trim() ?? '';
  if (!/^(https?|file):/i.test(text) || !URL.canParse(text))
    throw new Error(`OAUTHBEARER needs the https: or file: URL of ${purpose}`);
  const url = new URL(text);
  const allowed = listElements(value(ALLOWED_URLS) ?? '');
  const isListed = allowed.includes(text);
  if (allowed.length > 0 && !isListed) throw new Error(`it is not listed in ${ALLOWED_URLS}`);
  if (url.protocol !== 'http:') return url;
  const risk = `an attacker on the network path can ${attack}`;
  if (!isListed && !LOOPBACK_HOST.test(url.hostname))
    throw new Error(`without TLS, ${risk}. Use https:, or list the URL in ${ALLOWED_URLS}`);
  logger.warn(`Listener ${listenerName}: ${key}=${withoutUserInfo(text)} has no TLS, so ${risk}`);
  return url;
}

/** As in Kafka, accepting any audience or issuer needs an explicit setting. An expected one is always checked. */
function tokenRules(value: OAuthOptions['value']): TokenRules {
  const isAllowed = (key: string): boolean => booleanValue(value(key)!);
  const audiences = listElements(value('sasl.oauthbearer.expected.audience') ?? '');
  const issuer = value('sasl.oauthbearer.expected.issuer')?.trim() ?? '';
  const missing = [
    ...(audiences.length > 0 || isAllowed('sasl.oauthbearer.allow.unverified.audience') ? [] : ['audience']),
    ...(issuer !== '' || isAllowed('sasl.oauthbearer.allow.unverified.issuer') ? [] : ['issuer']),
  ].map((claim) => `sasl.oauthbearer.expected.${claim}, or sasl.oauthbearer.allow.unverified.${claim}=true`);
  if (missing.length > 0) {
    throw new RefusedSettingError(
      `OAUTHBEARER does not know whose tokens to accept: set ${missing.join('; and ')}`,
    );
  }
  const skewKey = 'sasl.oauthbearer.clock.skew.seconds';
  return {
    subjectClaim: value('sasl.oauthbearer.sub.claim.name')!,
    audiences: audiences.length === 0 ? null : audiences,
    issuer: issuer === '' ? null : issuer,
    clockSkewMs: 1_000 * wholeNumber(skewKey, value(skewKey)!),
  };
}

function unsecuredRules(options: ReadonlyMap<string, string>): UnsecuredRules {
  const option = (name: string, otherwise: string): string =>
    options.get(`unsecuredValidator${name}`)?.trim() || otherwise;
  return {
    subjectClaim: option('PrincipalClaimName', 'sub'),
    scopeClaim: option('ScopeClaimName', 'scope'),
    requiredScopes: option('RequiredScope', '')
      .split(/\s+/)
      .filter((scope) => scope !== ''),
    clockSkewMs: wholeNumber('unsecuredValidatorAllowableClockSkewMs', option('AllowableClockSkewMs', '0')),
  };
}

export function wholeNumber(name: string, text: string): number {
  if (/^\+?\d{1,15}$/.test(text.trim())) return Number(text);
  throw new RefusedSettingError(`${name}=${text}: expected a non-negative integer`);
}
