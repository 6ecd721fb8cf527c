/** Parses `listeners`, `advertised.listeners` and the keys that refer to them by name. */
import { listElements } from './keys';
import { hasKeyStore } from './security-settings';

export interface ListenerConfig {
  readonly name: string;
  readonly securityProtocol: string;
  /** Empty to bind all addresses. */
  readonly host: string;
  readonly port: number;
}

export interface ParsedListeners {
  readonly listeners: readonly ListenerConfig[];
  /** The configured listeners that are named in controller.listener.names. */
  readonly controllerListeners: readonly ListenerConfig[];
  /** The entries of advertised.listeners for `controllerListeners`. */
  readonly advertisedControllers: readonly ListenerConfig[];
  /** The entries of controller.listener.names, whether or not this node has such a listener. */
  readonly controllers: readonly Pick<ListenerConfig, 'name' | 'securityProtocol'>[];
  readonly advertised: readonly ListenerConfig[] | null;
  /** The listener through which other brokers reach a broker that has no dedicated listener for them. */
  readonly interBrokerName: string;
  readonly problems: readonly string[];
}

const nothing = {
  listeners: [],
  controllerListeners: [],
  advertisedControllers: [],
  controllers: [],
  advertised: null,
  interBrokerName: '',
} as const;

/** Name, host and port. As in Kafka, any text may be a name, and an IPv6 address may lack its brackets. */
const listenerPattern = /^(.+):\/\/\[?([\w%.:-]*)\]?:(\d+)$/;

const securityProtocols: readonly string[] = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];

type Invalid = (key: string, text: string, expected: string) => void;

/** `value` returns the effective value of a broker key. */
export function parseListeners(value: (key: string) => string | null): ParsedListeners {
  const problems: string[] = [];
  const invalid: Invalid = (key, text, expected) => {
    const unfilled = /\$\{[^}]*\}/.exec(text)?.[0];
    const reason = unfilled === undefined ? '' : `; unresolved variable ${unfilled}`;
    problems.push(`Invalid value ${text} for configuration ${key}: ${expected}${reason}`);
  };
  const protocols = parseProtocols(value('listener.security.protocol.map') ?? '', invalid);
  // Without a valid map, every listener would be reported as a separate error.
  if (problems.length > 0) return { ...nothing, problems };
  const controllers = new Set(filledElements(value('controller.listener.names') ?? '').map(normalized));
  const protocolOf = (name: string): string | null => {
    if (securityProtocols.includes(name)) return protocols.get(name) ?? name;
    // `guessedProtocols` finds the cases in which these defaults are unsafe.
    return protocols.get(name) ?? (controllers.has(name) ? 'PLAINTEXT' : null);
  };
  const told = new Set<string>();
  // An error that occurs in both lists is reported once.
  const invalidOnce: Invalid = (key, text, expected) => {
    const problem = `${text.split('://')[0]} ${expected}`;
    if (!told.has(problem)) invalid(key, text, expected);
    told.add(problem);
  };
  const parse = (key: string): readonly ListenerConfig[] =>
    parseList(key, value(key) ?? '', protocolOf, invalidOnce);

  // Parsed first, because it may be the only one that the user set.
  const allAdvertised = parse('advertised.listeners');
  const all = parse('listeners');
  checkPorts(all, value('listeners') ?? '', invalid);
  const listeners = all.filter(({ name }) => !controllers.has(name));
  const names = listeners.map(({ name }) => name);
  const protocol = normalized(value('security.inter.broker.protocol') ?? 'PLAINTEXT');
  const interBroker = value('inter.broker.listener.name');
  const ofControllers = {
    controllerListeners: all.filter(({ name }) => controllers.has(name)),
    advertisedControllers: allAdvertised.filter(({ name }) => controllers.has(name)),
    controllers: [...controllers].map((name) => ({ name, securityProtocol: protocolOf(name)! })),
  };
  if (listeners.length === 0 && problems.length === 0) {
    const roles = listElements(value('process.roles') ?? '');
    if (all.length > 0 && roles.length > 0 && !roles.includes('broker')) {
      // An explicit map that omits the only listener may have been meant to secure it.
      const isDefaultMap = [...protocols.keys()].sort().join() === [...securityProtocols].sort().join();
      for (const { name } of all)
        if (!isDefaultMap && !protocols.has(name))
          invalid('listeners', name, 'it is not in listener.security.protocol.map');
      const interBrokerName = normalized(interBroker ?? protocol);
      if (protocolOf(interBrokerName) === null)
        invalid('inter.broker.listener.name', interBrokerName, 'it is not in listener.security.protocol.map');
      return { ...nothing, ...ofControllers, interBrokerName, problems };
    }
    problems.push(
      `listeners=${value('listeners')} names no listener for clients: only a node with process.roles=controller needs none`,
    );
  }
  const isAdvertised = value('advertised.listeners') !== null;
  const advertised = allAdvertised.filter(({ name }) => !controllers.has(name));
  if (isAdvertised && problems.length === 0) checkAdvertised(advertised, names, invalid);
  const reachable = isAdvertised ? advertised.map(({ name }) => name) : names;
  if (
    interBroker === null &&
    protocol !== 'PLAINTEXT' &&
    problems.length === 0 &&
    !reachable.includes(protocol)
  )
    invalid('security.inter.broker.protocol', protocol, `expected one of ${reachable.join(', ')}`);
  if (interBroker !== null && problems.length === 0 && !reachable.includes(normalized(interBroker)))
    invalid('inter.broker.listener.name', interBroker, `expected one of ${reachable.join(', ')}`);
  const forHttp = value(HTTP_LISTENER_KEY)?.trim() ?? '';
  if (forHttp !== '' && problems.length === 0 && !names.includes(normalized(forHttp)))
    invalid(
      HTTP_LISTENER_KEY,
      forHttp,
      `there is no such listener for clients; expected one of ${names.join(', ')}`,
    );
  return {
    listeners,
    ...ofControllers,
    advertised: isAdvertised ? advertised : null,
    interBrokerName:
      interBroker !== null
        ? normalized(interBroker)
        : (reachable.find((name) => name === protocol) ?? reachable[0] ?? ''),
    problems,
  };
}

/** Whether the user has chosen the inter-broker listener, which is otherwise the one named PLAINTEXT. */
export const selectsInterBroker = (settings: ReadonlyMap<string, string>): boolean =>
  settings.has('inter.broker.listener.name') || settings.has('security.inter.broker.protocol');

/** The listeners that the map omits, and whose default protocol may be weaker than the one that was meant. */
export function guessedProtocols(
  settings: ReadonlyMap<string, string>,
  defaultValue: (key: string) => string | null,
): Pick<ListenerConfig, 'name' | 'securityProtocol'>[] {
  const value = (key: string): string | null => settings.get(key) ?? defaultValue(key);
  const { controllers, interBrokerName, listeners, problems } = parseListeners(value);
  if (problems.length > 0) return [];
  const protocols = parseProtocols(value('listener.security.protocol.map') ?? '', () => {});
  const all = [...listeners, ...controllers];
  // An entry that secures none of the listeners may be the misspelled entry of one.
  const unused = [...protocols]
    .filter(([name, protocol]) => protocol !== 'PLAINTEXT' && protocol !== name)
    .filter(([name]) => name !== interBrokerName && !all.some((listener) => listener.name === name));
  // A node that is only a controller has no other listener that would show the intent.
  const hasCredentials =
    (hasKeyStore(settings) && value('cluster.tls.optional') !== 'true') ||
    Boolean(settings.get('sasl.mechanism.controller.protocol'));
  const isSecured =
    unused.length > 0 ||
    hasCredentials ||
    (protocols.get(interBrokerName) ?? 'PLAINTEXT') !== 'PLAINTEXT' ||
    all.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT');
  return all.filter(({ name }) => {
    if (protocols.has(name)) return false;
    if (!securityProtocols.includes(name)) return isSecured;
    return name !== 'SASL_SSL' && unused.some(([, protocol]) => protocol !== name);
  });
}

/** Names the listener whose users log in to the console, the schema registry and the HTTP API. */
export const HTTP_LISTENER_KEY = 'http.security.listener';

/** '' for a wildcard address, at which no client can reach a listener. */
export const namedHost = (host: string): string => (/^[0.:]*$/.test(host) ? '' : host);

const ipVersionOf = (host: string): 4 | 6 | null =>
  /^\d+(?:\.\d+){3}$/.test(host) ? 4 : host.includes(':') ? 6 : null;

/** As in Kafka, two listeners may share a port only if one has an IPv4 address and the other an IPv6 address. */
function checkPorts(listeners: readonly ListenerConfig[], text: string, invalid: Invalid): void {
  for (const [at, { host, name, port }] of listeners.entries()) {
    const isOtherVersion = (other: string): boolean => {
      const versions = [host, other].map(ipVersionOf);
      return versions.includes(4) && versions.includes(6);
    };
    const other = listeners.slice(0, at).find((one) => one.port === port && !isOtherVersion(one.host));
    if (port === 0 || other === undefined) continue;
    const rule =
      'each listener must have a different port, unless one has an IPv4 and the other an IPv6 address';
    invalid('listeners', text, `${other.name} and ${name} both use port ${port}; ${rule}`);
  }
}

/** @param names  Names of the client listeners. */
function checkAdvertised(
  advertised: readonly ListenerConfig[],
  names: readonly string[],
  invalid: Invalid,
): void {
  const key = 'advertised.listeners';
  if (advertised.length === 0) invalid(key, '', 'expected NAME://host:port, or leave the key unset');
  for (const { name, host, port } of advertised) {
    const text = `${name}://${host}:${port}`;
    if (host === '0.0.0.0' || host === '::')
      invalid(key, text, 'clients cannot connect to a wildcard address');
    else if (!names.includes(name)) invalid(key, text, `listeners has no ${name}, only ${names.join(', ')}`);
  }
}

/** The first element of `listeners` that is for clients. */
export function clientListener(listeners: string, controllerNames: string): string | undefined {
  const controllers = listElements(controllerNames).map(normalized);
  return filledElements(listeners).find((text) => !controllers.includes(normalized(text.split('://')[0]!)));
}

/** `listeners` with the client listener's port replaced. Hosts and other listeners are unchanged. */
export function withClientPort(listeners: string, controllerNames: string, port: number): string {
  const changed = clientListener(listeners, controllerNames);
  return listElements(listeners)
    .map((text) => (text === changed ? text.replace(/:-?\d+$/, `:${port}`) : text))
    .join();
}

/** Scripts that join optional listeners leave stray commas, which Kafka 3 accepts. */
const filledElements = (list: string): string[] => listElements(list).filter((text) => text !== '');

const normalized = (name: string): string => name.trim().toUpperCase();

function parseProtocols(map: string, invalid: Invalid): ReadonlyMap<string, string> {
  const protocols = new Map<string, string>();
  for (const pair of filledElements(map)) {
    const colon = pair.lastIndexOf(':');
    const protocol = normalized(pair.slice(colon + 1));
    if (colon > 0 && securityProtocols.includes(protocol)) {
      protocols.set(normalized(pair.slice(0, colon)), protocol);
    } else {
      const expected = `expected NAME:PROTOCOL with one of ${securityProtocols.join(', ')}`;
      invalid('listener.security.protocol.map', pair, expected);
    }
  }
  return protocols;
}

function parseList(
  key: string,
  list: string,
  protocolOf: (name: string) => string | null,
  invalid: Invalid,
): readonly ListenerConfig[] {
  const parsed: ListenerConfig[] = [];
  // As in Kafka, duplicate elements are allowed.
  for (const text of new Set(filledElements(list))) {
    const match = listenerPattern.exec(text);
    const port = Number(match?.[3]);
    if (match === null || port > 65_535) {
      invalid(key, text, 'expected NAME://host:port with a port from 0 to 65535');
      continue;
    }
    const name = normalized(match[1]!);
    const securityProtocol = protocolOf(name);
    if (securityProtocol === null) invalid(key, text, `${name} is not in listener.security.protocol.map`);
    else if (parsed.some((other) => other.name === name))
      invalid(key, text, `duplicate listener name ${name}`);
    else parsed.push({ name, securityProtocol, host: match[2]!, port });
  }
  return parsed;
}
