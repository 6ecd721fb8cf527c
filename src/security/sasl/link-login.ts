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

interface Choice {
  /** The mechanisms that are tried, in this order, if the configured one has no credentials. */
  fallbacks(config: BrokerConfig, listenerName: string): readonly string[];
  /** Whether the broker refuses to start without credentials. */
  isRequired(config: BrokerConfig): boolean;
}

/** How the credentials for a listener are chosen, by the listener's purpose. */
const CHOICES = {
  /** The listener of `ClusterConfig.links`. */
  links: { fallbacks: () => [], isRequired: expectsPeers },
  /** An inter-broker listener that is better protected than that one, so that links move to it. */
  stronger: { fallbacks: () => [], isRequired: (config) => expectsPeers(config) && !canStayWeak(config) },
  /** The inter-broker listener of a broker that accepts all its links there. */
  brokerOnly: { fallbacks: () => [], isRequired: ({ cluster }) => !cluster?.isDiallable },
  /** Any other. While a cluster moves between two listeners, the configured mechanism fits only one of them. */
  other: { fallbacks: enabledMechanisms, isRequired: () => false },
} satisfies Record<string, Choice>;

/** A single broker starts without credentials. A controller without clients exists for other brokers. */
function expectsPeers({ cluster, listeners }: BrokerConfig): boolean {
  return !isAlone(cluster) || listeners.length === 0;
}

/** Whether links work without the stronger listener, and records lose no encryption by that. */
function canStayWeak(config: BrokerConfig): boolean {
  const { interBroker, isDiallable, links } = config.cluster!;
  const isEncrypted = ({ securityProtocol }: Listener): boolean => securityProtocol.endsWith('SSL');
  return isDiallable && (isEncrypted(links) || !isEncrypted(interBroker!.listener));
}

function enabledMechanisms(config: BrokerConfig, listenerName: string): readonly string[] {
  return listElements(listenerValue(config, listenerName, 'sasl.enabled.mechanisms') ?? '');
}

/** @throws RefusedSettingError */
export function chooseLogin(
  purpose: keyof typeof CHOICES,
  listener: Listener,
  options: Options,
): LoginAttempt {
  const { fallbacks, isRequired }: Choice = CHOICES[purpose];
  const configured = attempt(listener, options);
  if (configured.problem === null) return configured;
  for (const mechanism of fallbacks(options.config, listener.name)) {
    const other = attempt(listener, options, mechanism);
    if (other.problem === null) return other;
  }
  if (isRequired(options.config)) throw configured.problem;
  return configured;
}

/** @throws RefusedSettingError */
export function linkLogins(options: Options): LinkLogins {
  const { cluster, interBrokerListenerName } = options.config;
  if (cluster === null) return { links: null, interBroker: null, byListener: new Map() };
  const links = chooseLogin('links', cluster.links, options).login;
  const interBroker = strongerLogin(cluster, options);
  const byListener = new Map(
    cluster.extraPeerListeners.map((listener) => [listener.name, chooseLogin('other', listener, options)]),
  );
  const own = interBroker ?? brokerOnlyLogin(cluster, options);
  if (own !== null) byListener.set(interBrokerListenerName, own);
  warnOfWeakerListeners(cluster, options);
  return { links, interBroker, byListener };
}

/** null: links do not move to the inter-broker listener. */
function strongerLogin({ interBroker, links }: ClusterConfig, options: Options): LoginAttempt | null {
  if (!interBroker?.isStronger) return null;
  const { config, logger } = options;
  const { isSelected, listener } = interBroker;
  const found = isSelected ? chooseLogin('stronger', listener, options) : null;
  if (found !== null && (found.problem === null || !canStayWeak(config))) return found;
  const [weak, strong] = [links, listener].map((one) => `${one.name} (${one.securityProtocol})`);
  const remedy = found?.problem?.message ?? `set inter.broker.listener.name=${listener.name} to change that`;
  if (expectsPeers(config))
    logger.warn(`Records between brokers travel over ${weak} instead of ${strong}: ${remedy}`);
  return null;
}

function brokerOnlyLogin(cluster: ClusterConfig, options: Options): LoginAttempt | null {
  if (!hasOwnLinkSettings(cluster)) return null;
  const { interBroker, links } = cluster;
  if (interBroker !== null) return chooseLogin('brokerOnly', interBroker.listener, options);
  options.logger.warn(
    `Listener ${options.config.interBrokerListenerName} carries links between brokers without TLS or a login, although ${links.name} has ${links.securityProtocol}: whoever can read that traffic can act as a broker`,
  );
  return null;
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
