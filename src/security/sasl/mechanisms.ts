/** The SASL mechanisms of one listener, from the `sasl.*` keys and JAAS, as Kafka reads them. */
import type { BrokerConfig } from '../../config/broker-config';
import { booleanValue, integerValue, listElements } from '../../config/keys';
import { listenerKey, listenerValue } from '../../config/listener-keys';
import type { Host } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { RefusedSettingError } from '../refused-setting';
import type { TokenLogin } from './delegation-tokens';
import type { Exchange } from './exchange';
import { type LoginModule, optionsOf, PLAIN_MODULE, parseJaasFile, parseJaasLine } from './jaas';
import { KeySource } from './key-source';
import { OAuthBearerExchange, type TokenVerdict } from './oauth-bearer';
import { plainExchange } from './plain';
import { isScram, type ScramCredential, type ScramMechanism, scramMechanisms } from './scram';
import { ScramExchange } from './scram-exchange';
import { judgeToken, judgeUnsecuredToken, type TokenRules } from './token-rules';

export interface Mechanism {
  begin(): Exchange;
  /** Age at which a session has to authenticate again; 0: it has not. */
  readonly sessionMsMax: number;
}

export interface MechanismOptions {
  readonly config: BrokerConfig;
  readonly host: Pick<Host, 'brokerTime' | 'files' | 'monotonic' | 'random' | 'web'>;
  readonly logger: Logger;
  credentialOf(mechanism: ScramMechanism, user: string): ScramCredential | undefined;
  /** Left out: there are no delegation tokens. */
  tokenOf?(mechanism: ScramMechanism, id: string): TokenLogin | undefined;
}

export interface Mechanisms {
  /** By name. */
  readonly byName: ReadonlyMap<string, Mechanism>;
  close(): void;
}

export const OAUTHBEARER = 'OAUTHBEARER';
export const servedMechanisms: readonly string[] = ['PLAIN', ...scramMechanisms, OAUTHBEARER];

const SECRET_BYTES = 32;

/** @throws RefusedSettingError */
export function mechanismsOf(listenerName: string, options: MechanismOptions): Mechanisms {
  const { config } = options;
  const names = listElements(listenerValue(config, listenerName, 'sasl.enabled.mechanisms') ?? '');
  const unknown = names.filter((name) => !servedMechanisms.includes(name));
  if (names.length === 0 || unknown.length > 0) {
    const what = unknown.length > 0 ? `${unknown.join(', ')} is not served` : 'no mechanism is enabled';
    throw new RefusedSettingError(
      `Listener ${listenerName}: ${what}; set sasl.enabled.mechanisms to some of ${servedMechanisms.join(', ')}`,
    );
  }
  const sources: KeySource[] = [];
  const byName = new Map<string, Mechanism>();
  for (const name of new Set(names)) {
    const value = settingOf(config, listenerName, name);
    byName.set(name, {
      begin: beginnerOf({ listenerName, name, value, sources }, options),
      sessionMsMax: Math.max(0, integerValue(value('connections.max.reauth.ms') ?? '0')),
    });
  }
  return {
    byName,
    close: () => {
      for (const source of sources) source.close();
    },
  };
}

type Value = (key: string) => string | null;

/** A key may be set for one mechanism of a listener, for the listener, or for all. */
function settingOf(config: BrokerConfig, listenerName: string, mechanism: string): Value {
  return (key) =>
    config.value(listenerKey(listenerName, `${mechanism.toLowerCase()}.${key}`)) ??
    listenerValue(config, listenerName, key);
}

interface Place {
  readonly listenerName: string;
  readonly name: string;
  readonly value: Value;
  /** Gets what has to be closed. */
  readonly sources: KeySource[];
}

function beginnerOf(place: Place, options: MechanismOptions): () => Exchange {
  const { name, value } = place;
  const handler = value('sasl.server.callback.handler.class')?.trim() ?? '';
  if (name === OAUTHBEARER) return bearerBeginner(place, handler, options);
  if (handler !== '')
    throw new RefusedSettingError(`sasl.server.callback.handler.class=${handler}: classes are not loaded`);
  if (isScram(name)) {
    const { credentialOf, host, tokenOf } = options;
    const secret = host.random.bytes(SECRET_BYTES);
    const scram = {
      mechanism: name,
      random: host.random,
      secret,
      credentialOf: (user: string) => credentialOf(name, user),
      tokenOf: (id: string) => tokenOf?.(name, id),
    };
    return () => new ScramExchange(scram);
  }
  const passwords = passwordsIn(optionsOf(loginModules(place, options), PLAIN_MODULE));
  if (passwords.size === 0) options.logger.warn(`Listener ${place.listenerName}: PLAIN has no users`);
  return () => plainExchange(passwords);
}

const USER_PREFIX = 'user_';

function passwordsIn(options: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const users = [...options].filter(([name]) => name.startsWith(USER_PREFIX));
  return new Map(users.map(([name, password]) => [name.slice(USER_PREFIX.length), password]));
}

/** @throws RefusedSettingError  There are none. */
export function loginModules(
  { listenerName, name }: Pick<Place, 'listenerName' | 'name'>,
  { config, host }: Pick<MechanismOptions, 'config' | 'host'>,
): readonly LoginModule[] {
  const key = listenerKey(listenerName, `${name.toLowerCase()}.sasl.jaas.config`);
  const line = config.value(key);
  if (line !== null) return [explained(key, () => parseJaasLine(line))];
  const path = config.value('java.security.auth.login.config')?.trim() ?? '';
  if (path === '') {
    throw new RefusedSettingError(
      `Listener ${listenerName}: ${name} has no users; set ${key}, or java.security.auth.login.config to a JAAS file`,
    );
  }
  const file = `java.security.auth.login.config=${path}`;
  const sections = explained(file, () => parseJaasFile(host.files.read(path).toString()));
  const own = `${listenerName.toLowerCase()}.KafkaServer`;
  const found = sections.get(own) ?? sections.get('KafkaServer');
  if (found === undefined) throw new RefusedSettingError(`${file}: it has neither ${own} nor KafkaServer`);
  return found;
}

const UNSECURED_CLASS =
  'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler';
const SECURED_CLASSES: readonly string[] = [
  'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
  'org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler',
];

function bearerBeginner(place: Place, handler: string, options: MechanismOptions): () => Exchange {
  const { brokerTime } = options.host;
  const begin = (judge: (token: string, nowMs: number) => TokenVerdict) => () =>
    new OAuthBearerExchange((token) => judge(token, brokerTime.nowMs()));
  if (handler === UNSECURED_CLASS) {
    const rules = unsecuredRules(loginModules(place, options)[0]!.options);
    options.logger.warn(
      `Listener ${place.listenerName}: OAUTHBEARER accepts unsecured tokens, with which a client may take any name`,
    );
    return begin((token, nowMs) => judgeUnsecuredToken(token, rules, nowMs));
  }
  if (handler !== '' && !SECURED_CLASSES.includes(handler))
    throw new RefusedSettingError(`sasl.server.callback.handler.class=${handler}: classes are not loaded`);
  const rules = tokenRules(place.value);
  const source = keySource(place, options);
  return begin((token, nowMs) => {
    const verdict = judgeToken(token, source.keys, rules, nowMs);
    if ('isKeyMissing' in verdict) source.missed();
    return verdict;
  });
}

function keySource({ sources, value }: Place, { host, logger }: MechanismOptions): KeySource {
  const key = 'sasl.oauthbearer.jwks.endpoint.url';
  const url = value(key)?.trim() ?? '';
  if (!/^(https?|file):/.test(url) || !URL.canParse(url)) {
    throw new RefusedSettingError(
      `${key}=${url}: OAUTHBEARER needs the keys that sign its tokens, at an address that begins with https: or file:`,
    );
  }
  const numberOf = (name: string): number => integerValue(value(name)!);
  const source = new KeySource({
    url,
    host,
    logger,
    refreshMs: numberOf('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    retryMs: numberOf('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryMsMax: numberOf('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  });
  explained(`${key}=${url}`, () => source.start());
  sources.push(source);
  return source;
}

/** As in Kafka, tokens with any audience or issuer have to be allowed by name; one that is set counts in any case. */
function tokenRules(value: Value): TokenRules {
  const isAllowed = (key: string): boolean => booleanValue(value(key)!);
  const audiences = listElements(value('sasl.oauthbearer.expected.audience') ?? '');
  const issuer = value('sasl.oauthbearer.expected.issuer')?.trim() ?? '';
  const takesAnyAudience = isAllowed('sasl.oauthbearer.allow.unverified.audience');
  const takesAnyIssuer = isAllowed('sasl.oauthbearer.allow.unverified.issuer');
  const missing = [
    ...(audiences.length === 0 && !takesAnyAudience ? ['audience'] : []),
    ...(issuer === '' && !takesAnyIssuer ? ['issuer'] : []),
  ];
  if (missing.length > 0) {
    const keys = missing.map(
      (what) => `sasl.oauthbearer.expected.${what}, or sasl.oauthbearer.allow.unverified.${what}=true`,
    );
    throw new RefusedSettingError(
      `OAUTHBEARER does not know whose tokens to accept: set ${keys.join('; and ')}`,
    );
  }
  return {
    subjectClaim: value('sasl.oauthbearer.sub.claim.name')!,
    audiences: audiences.length === 0 ? null : audiences,
    issuer: issuer === '' ? null : issuer,
    clockSkewMs: 1_000 * integerValue(value('sasl.oauthbearer.clock.skew.seconds')!),
  };
}

function unsecuredRules(options: ReadonlyMap<string, string>) {
  const option = (name: string, otherwise: string): string =>
    options.get(`unsecuredValidator${name}`)?.trim() || otherwise;
  return {
    subjectClaim: option('PrincipalClaimName', 'sub'),
    scopeClaim: option('ScopeClaimName', 'scope'),
    requiredScopes: option('RequiredScope', '')
      .split(/\s+/)
      .filter((scope) => scope !== ''),
    clockSkewMs: Number(option('AllowableClockSkewMs', '0')),
  };
}

function explained<T>(what: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new RefusedSettingError(`${what}: ${(error as Error).message}`);
  }
}
