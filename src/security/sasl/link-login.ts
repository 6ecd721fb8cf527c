/** The credentials with which this broker logs in to the others. */
import type { BrokerConfig } from '../../config/broker-config';
import { listElements } from '../../config/keys';
import { listenerKey, listenerValue } from '../../config/listener-keys';
import type { ListenerConfig } from '../../config/listeners';
import {
  type ClusterConfig,
  hasOwnLinkSettings,
  isAlone,
  peerListenersOf,
  protectionOf,
} from '../../config/quorum';
import { RefusedSettingError } from '../refused-setting';
import type { LoginSource } from './client';
import { optionsOf, PLAIN_MODULE } from './jaas';
import {
  loginModules,
  type MechanismOptions,
  OAUTHBEARER,
  oauthOptionsOf,
  servedMechanisms,
} from './mechanisms';
import { oauthLogin } from './oauth-login';
import {
  credentialOf,
  ITERATIONS_MAX,
  ITERATIONS_MIN,
  isScram,
  type ScramCredential,
  saltedPassword,
} from './scram';

const SCRAM_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';
const SALT_BYTES = 24;

type Options = Pick<MechanismOptions, 'config' | 'host' | 'logger'>;
type Listener = ClusterConfig['links'];

/** `login` is null for a listener without SASL, or if there is a problem. */
export interface LoginAttempt {
  readonly login: LoginSource | null;
  readonly problem: RefusedSettingError | null;
}

export interface LinkLogins {
  /** For the listener of `ClusterConfig.links`. */
  readonly links: LoginSource | null;
  /** null: links do not move to the inter-broker listener. With a problem they cannot, and carry no records. */
  readonly interBroker: LoginAttempt | null;
  /** By name, for all other listeners at which this node dials or accepts links. See `ListenerSecurity.loginFor`. */
  readonly byListener: Map<string, LoginAttempt>;
}

/** @throws RefusedSettingError */
export function linkLogins(options: Options): LinkLogins {
  const { cluster, interBrokerListenerName } = options.config;
  const [links, interBroker] = [linkLogin(options), interBrokerLogin(options)];
  const byListener = new Map(cluster?.extraPeerListeners.map((one) => [one.name, anyLogin(one, options)]));
  const own =
    interBroker ??
    (cluster !== null && hasOwnLinkSettings(cluster) ? brokerOnlyLogin(cluster, options) : null);
  if (own !== null) byListener.set(interBrokerListenerName, own);
  if (cluster !== null) warnOfWeakerListeners(cluster, options);
  return { links, interBroker, byListener };
}

/** An operator may believe that only the first controller listener accepts links. */
function warnOfWeakerListeners(cluster: ClusterConfig, { config, logger }: Options): void {
  const { extraPeerListeners, links } = cluster;
  if (extraPeerListeners.length === 0) return;
  for (const listener of peerListenersOf(cluster)) {
    if (protectionOf(listener, config.value) < protectionOf(links, config.value))
      logger.warn(
        `Controller listener ${listener.name} (${listener.securityProtocol}) is less protected than ${links.name}, and also accepts links between brokers: remove it when no node uses it`,
      );
  }
}

export const loginSources = ({ byListener, links }: LinkLogins): readonly LoginSource[] =>
  [links, ...Array.from(byListener.values(), ({ login }) => login)].flatMap((source) => source ?? []);

/**
 * Prefers the configured mechanism. While a cluster moves to another listener, that setting fits only one of the two,
 * so the other mechanisms of the listener are tried too.
 */
export function anyLogin(listener: Listener, options: Options): LoginAttempt {
  const configured = attempt(listener, options);
  if (configured.problem === null) return configured;
  for (const mechanism of enabledMechanisms(options.config, listener.name)) {
    const other = attempt(listener, options, mechanism);
    if (other.problem === null) return other;
  }
  return configured;
}

/** For a broker that accepts all its links at its inter-broker listener. @throws RefusedSettingError */
function brokerOnlyLogin(
  { interBroker, isDiallable, links }: ClusterConfig,
  options: Options,
): LoginAttempt | null {
  if (interBroker === null) {
    options.logger.warn(
      `Listener ${options.config.interBrokerListenerName} carries links between brokers without TLS or a login, although ${links.name} has ${links.securityProtocol}: whoever can read that traffic can act as a broker`,
    );
    return null;
  }
  const found = attempt(interBroker.listener, options);
  if (found.problem !== null && !isDiallable) throw found.problem;
  return found;
}

const enabledMechanisms = (config: BrokerConfig, listenerName: string): readonly string[] =>
  listElements(listenerValue(config, listenerName, 'sasl.enabled.mechanisms') ?? '');

/** null: the other brokers require no authentication, or there are none. @throws RefusedSettingError */
export function linkLogin(options: Options): LoginSource | null {
  const { config } = options;
  if (config.cluster === null) return null;
  const { login, problem } = attempt(config.cluster.links, options);
  if (problem !== null && expectsPeers(config)) throw problem;
  return login;
}

/** A single broker starts without credentials. A controller without clients exists for other brokers. */
const expectsPeers = ({ cluster, listeners }: BrokerConfig): boolean =>
  !isAlone(cluster) || listeners.length === 0;

function interBrokerLogin(options: Options): LoginAttempt | null {
  const { config, logger } = options;
  const { cluster } = config;
  if (cluster?.interBroker?.isStronger !== true) return null;
  const { isSelected, listener } = cluster.interBroker;
  const [weak, strong] = [cluster.links, listener].map((one) => `${one.name} (${one.securityProtocol})`);
  const staysWeak = (remedy: string): null => {
    if (expectsPeers(config))
      logger.warn(`Records between brokers travel over ${weak} instead of ${strong}: ${remedy}`);
    return null;
  };
  if (!isSelected) return staysWeak(`set inter.broker.listener.name=${listener.name} to change that`);
  const found = attempt(listener, options);
  if (found.problem === null) return found;
  const losesEncryption =
    listener.securityProtocol.endsWith('SSL') && !cluster.links.securityProtocol.endsWith('SSL');
  if (!losesEncryption && cluster.isDiallable) return staysWeak(found.problem.message);
  if (expectsPeers(config)) throw found.problem;
  return found;
}

function attempt(listener: Listener, options: Options, mechanism?: string): LoginAttempt {
  try {
    return { login: loginAt(listener, options, mechanism), problem: null };
  } catch (error) {
    if (!(error instanceof RefusedSettingError)) throw error;
    return { login: null, problem: error };
  }
}

function loginAt(
  { name, securityProtocol }: Listener,
  options: Options,
  chosen?: string,
): LoginSource | null {
  if (!securityProtocol.startsWith('SASL_')) return null;
  const { config } = options;
  const key = mechanismKey(config, name);
  const mechanism = chosen ?? config.value(key)?.trim() ?? '';
  if (!servedMechanisms.includes(mechanism)) {
    throw new RefusedSettingError(
      `${key}=${mechanism}: brokers log in to each other with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER`,
    );
  }
  const isOwn = [...config.listeners, ...peerListenersOf(config.cluster)].some((one) => one.name === name);
  if (isOwn && !enabledMechanisms(config, name).includes(mechanism))
    throw new RefusedSettingError(
      `Listener ${name}: sasl.enabled.mechanisms lacks ${mechanism}, which ${key} names`,
    );
  if (mechanism === OAUTHBEARER) return oauthLogin(oauthOptionsOf(name, options));
  const settingKey = listenerKey(name, `${mechanism.toLowerCase()}.sasl.jaas.config`);
  const hasJaas =
    config.value(settingKey) !== null || Boolean(config.value('java.security.auth.login.config')?.trim());
  const modules = hasJaas ? loginModules({ listenerName: name, name: mechanism }, options) : [];
  const own = optionsOf(modules, isScram(mechanism) ? SCRAM_MODULE : PLAIN_MODULE);
  const [user, password] = [own.get('username'), own.get('password')];
  if (user === undefined || password === undefined) {
    throw new RefusedSettingError(
      `${settingKey} needs username and password: this broker logs in to the others with them`,
    );
  }
  const login = { mechanism, user, password, iterationsMax: ITERATIONS_MAX };
  return { current: () => login };
}

function mechanismKey(config: BrokerConfig, name: string): string {
  const controllers = listElements(config.value('controller.listener.names') ?? '');
  const isOfControllers = controllers.some((one) => one.trim().toUpperCase() === name);
  return isOfControllers ? 'sasl.mechanism.controller.protocol' : 'sasl.mechanism.inter.broker.protocol';
}

/**
 * SCRAM users are in the metadata log, which a broker gets over links. So a listener for links also accepts this
 * broker's own user and password, unless the metadata has that user. During the start it accepts `startCredentialOf` too.
 */
export function withOwnUsers<T extends MechanismOptions>(
  { name, port }: ListenerConfig,
  { byListener, links }: LinkLogins,
  options: T,
  startCredentialOf?: (key: string) => ScramCredential | undefined,
): T {
  const { cluster, interBrokerListenerName } = options.config;
  const peerListener = cluster?.peerListener ?? null;
  const isInterBroker = name === interBrokerListenerName;
  const isForLinks =
    peerListener === null
      ? isInterBroker || name === cluster?.links.name
      : name === peerListener.name && port === peerListener.port;
  const logins = [isForLinks ? links : null, byListener.get(name)?.login];
  const own = new Map<string, ScramCredential>();
  for (const login of logins.flatMap((source) => source?.current() ?? [])) {
    if (login instanceof Error || !isScram(login.mechanism)) continue;
    const salt = options.host.random.bytes(SALT_BYTES);
    const salted = saltedPassword(login.mechanism, login.password, salt, ITERATIONS_MIN);
    own.set(`${login.mechanism} ${login.user}`, credentialOf(login.mechanism, salted, salt, ITERATIONS_MIN));
  }
  if (own.size === 0) return options;
  return {
    ...options,
    credentialOf: (mechanism, user) => {
      const key = `${mechanism} ${user}`;
      return options.credentialOf(mechanism, user) ?? own.get(key) ?? startCredentialOf?.(key);
    },
  };
}
