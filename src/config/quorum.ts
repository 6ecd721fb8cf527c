/** The brokers of the cluster, from Kafka's KRaft keys. */
import { isLoopback } from '../base/loopback';
import { listElements } from './keys';
import { listenerValue } from './listener-keys';
import type { ListenerConfig, ParsedListeners } from './listeners';

/** Name of the listener for other brokers, as in Kafka's sample files. */
export const PEER_LISTENER = 'CONTROLLER';

/**
 * Name under which a broker registers the bound port of its inter-broker listener, if it accepts links there
 * as well as on the controller listener. Listener names are upper case, so none can collide with it.
 */
export const INTER_BROKER_ENDPOINT = 'inter-broker';

/** Name under which a node with several controller listeners registers each of them, beside `PEER_LISTENER`. */
export const controllerEndpointName = (listenerName: string): string => `controller-${listenerName}`;

export const INITIAL_CONTROLLERS = 'initial.controllers';

export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
}

export interface QuorumVoter extends BrokerAddress {
  readonly nodeId: number;
}

export interface ClusterConfig {
  /** From controller.quorum.voters; empty if only bootstrap servers are configured. */
  readonly voters: readonly QuorumVoter[];
  /**
   * From controller.quorum.bootstrap.servers: the voters of a new cluster, which report their node ids
   * themselves.
   */
  readonly bootstrapServers: readonly BrokerAddress[];
  /**
   * From initial.controllers: they found a new cluster in place of the bootstrap servers. Empty if this node
   * only joins.
   */
  readonly initialVoterIds?: readonly number[] | undefined;
  /** Whether this node votes on metadata. Without process.roles it does if it is one of the voters. */
  readonly isVoter: boolean;
  /**
   * A controller with one bootstrap server, which may be itself or a cluster that it is to join. The settings
   * are ambiguous.
   */
  readonly mayBeNewcomer: boolean;
  /** The same, but strictly: it founds a cluster only after it has reached itself at that address. */
  readonly mustReachItself: boolean;
  /** The listener for other brokers; null if they use the listeners of clients. */
  readonly peerListener: ListenerConfig | null;
  /** The other controller listeners, at which this node only accepts connections. */
  readonly extraPeerListeners: readonly ListenerConfig[];
  /** The entries of advertised.listeners for controller listeners that another machine could use. */
  readonly advertisedPeers: readonly ListenerConfig[];
  /**
   * The listener of other nodes that this node connects to: its protocol, and the name under which it is
   * configured.
   */
  readonly links: Pick<ListenerConfig, 'name' | 'securityProtocol'>;
  /** null if the inter-broker listener is PLAINTEXT or is the one of `links`, or if there is none. */
  readonly interBroker: InterBrokerConfig | null;
  /** False for a node without a listener that has the protocol of `links`. */
  readonly isDiallable: boolean;
}

export interface InterBrokerConfig {
  readonly listener: ListenerConfig;
  /** Whether it is more secure than the listener of `links`. */
  readonly isStronger: boolean;
  /** Whether a setting selects it explicitly. Otherwise it is merely the first listener. */
  readonly isSelected: boolean;
}

export const peerListenersOf = (cluster: ClusterConfig | null): readonly ListenerConfig[] =>
  cluster?.peerListener ? [cluster.peerListener, ...cluster.extraPeerListeners] : [];

/** The listeners without which a node does not start. Any other controller listener may stay closed. */
export function requiredListenersOf(config: {
  readonly cluster: ClusterConfig | null;
  readonly listeners: readonly ListenerConfig[];
}): readonly ListenerConfig[] {
  const ofPeers = config.cluster?.peerListener;
  return ofPeers ? [...config.listeners, ofPeers] : config.listeners;
}

/** Whether other nodes need other settings to dial this one than to dial a controller. */
export const hasOwnLinkSettings = ({
  interBroker,
  isDiallable,
  isVoter,
  peerListener,
}: ClusterConfig): boolean => peerListener === null && !isVoter && (interBroker !== null || !isDiallable);

const prefersInterBroker = (interBroker: InterBrokerConfig | null): boolean =>
  interBroker?.isStronger === true && interBroker.isSelected;

/** See `LinkAdmission`. */
export const needsAdmission = ({ interBroker, isDiallable }: ClusterConfig): boolean =>
  !isDiallable && !prefersInterBroker(interBroker);

/** Whether the configuration names no other broker that this one could wait for. */
export const isAlone = (cluster: ClusterConfig | null): boolean =>
  cluster === null ||
  (cluster.isVoter &&
    !cluster.mayBeNewcomer &&
    cluster.voters.length + cluster.bootstrapServers.length === 1);

/**
 * How long an empty voter waits before it bootstraps a cluster. It may have lost its disk, and learns of
 * nodes that are not in its configuration only when they connect to it.
 *
 * @param offsetsReplicas  `offsets.topic.replication.factor`, which Kafka requires to be 1 on a single
 *   broker.
 */
export function foundingDelayMs(cluster: ClusterConfig, isBroker: boolean, offsetsReplicas: number): number {
  const { bootstrapServers, initialVoterIds, isVoter, voters } = cluster;
  if (!isVoter) return 0;
  if (!isBroker) return 1_000;
  if ((voters.length || bootstrapServers.length) > 1) return initialVoterIds?.length === 1 ? 1_000 : 0;
  // A node on another machine cannot belong to a quorum on loopback.
  if (isLoopback((voters[0] ?? bootstrapServers[0]!).host)) return offsetsReplicas === 1 ? 0 : 300;
  return voters.length === 1 || offsetsReplicas === 1 ? 300 : 1_000;
}

export interface ParsedCluster {
  /** null if no other broker is configured. */
  readonly cluster: ClusterConfig | null;
  readonly problems: readonly string[];
}

const voterPattern = /^(\d+)@(.+)$/;
/** As in Kafka, an IPv6 address may lack its brackets. */
const addressPattern = /^\[?([\w%.:-]+)\]?:(\d+)$/;

/** @param parsed  All listeners. */
export function parseCluster(
  value: (key: string) => string | null,
  nodeId: number,
  parsed: Omit<ParsedListeners, 'problems'>,
): ParsedCluster {
  const { listeners, controllerListeners, controllers, interBrokerName } = parsed;
  const problems: string[] = [];
  const roles = listElements(value('process.roles') ?? '');
  const invalid = (key: string, text: string, expected: string): void => {
    problems.push(`Invalid value ${text} for configuration ${key}: expected ${expected}`);
  };
  const voters: QuorumVoter[] = [];
  // As in Kafka, duplicate elements are allowed.
  for (const text of new Set(listElements(value('controller.quorum.voters') ?? ''))) {
    const voter = voterOf(text);
    if (voter === null) {
      invalid('controller.quorum.voters', text, 'id@host:port');
    } else if (voters.some((other) => other.nodeId === voter.nodeId)) {
      invalid('controller.quorum.voters', text, 'each node id once');
    } else if (anyAddresses.includes(voter.host) && voter.nodeId !== nodeId) {
      invalid('controller.quorum.voters', text, 'an address at which this broker can reach the voter');
    } else voters.push(voter);
  }
  const bootstrapServers: BrokerAddress[] = [];
  for (const text of listElements(value('controller.quorum.bootstrap.servers') ?? '')) {
    const address = addressOf(text);
    if (address === null) invalid('controller.quorum.bootstrap.servers', text, 'host:port');
    else bootstrapServers.push(address);
  }
  const initialText = value(INITIAL_CONTROLLERS)?.trim() ?? '';
  const initial =
    initialText === '' || voters.length > 0 ? undefined : parseInitialControllers(initialText, nodeId);
  if (initial === null)
    invalid(INITIAL_CONTROLLERS, initialText, 'standalone, none, or id@host:port with each id once');
  else if (initial !== undefined && initialText !== 'standalone' && bootstrapServers.length === 0)
    problems.push(`${INITIAL_CONTROLLERS} needs controller.quorum.bootstrap.servers`);
  for (const { host, port } of initial?.others ?? [])
    if (!bootstrapServers.some((known) => known.host === host && known.port === port))
      bootstrapServers.push({ host, port });
  if (problems.length > 0) return { cluster: null, problems };
  if (voters.length === 0 && bootstrapServers.length === 0) {
    if (
      listeners.length === 0 &&
      controllerListeners.length > 0 &&
      !roles.includes('broker') &&
      roles.length > 0
    )
      problems.push(
        'process.roles=controller needs controller.quorum.voters or controller.quorum.bootstrap.servers',
      );
    return { cluster: null, problems };
  }
  const self = voters.find((voter) => voter.nodeId === nodeId);
  const isController = roles.includes('controller');
  if (roles.length > 0 && voters.length > 0 && isController !== (self !== undefined)) {
    const message = isController ? 'has controller, and' : 'lacks controller, and';
    const where = isController ? 'is not in' : 'is in';
    const remedy = isController
      ? 'set process.roles=broker, or list the node there if it is a voter'
      : 'add controller to process.roles, or take the node off that list if it is not a voter';
    return {
      cluster: null,
      problems: [`process.roles ${message} node.id=${nodeId} ${where} controller.quorum.voters: ${remedy}`],
    };
  }
  const isVoter = roles.length > 0 ? isController : self !== undefined || voters.length === 0;
  const shared = listeners.find(({ port }) => port === self?.port);
  const ofBrokers = listeners.find(({ name }) => name === interBrokerName) ?? listeners[0];
  const isSecured = listeners.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT');
  // If no listener has the voter's port, it is opened for brokers with the security settings of their listener. On a
  // secured node, these include the address to which that listener is confined.
  const implied =
    self === undefined || shared !== undefined || ofBrokers === undefined
      ? null
      : { ...ofBrokers, host: ofBrokers.host === self.host && isSecured ? self.host : '', port: self.port };
  const ofClients = implied ?? shared ?? ofBrokers ?? { name: '', securityProtocol: 'PLAINTEXT' };
  const links = controllers[0] ?? ofClients;
  const interBroker =
    ofBrokers === undefined || ofBrokers.securityProtocol === 'PLAINTEXT' || ofBrokers.name === links.name
      ? null
      : {
          listener: ofBrokers,
          isStronger: protectionOf(ofBrokers, value) > protectionOf(links, value),
          isSelected:
            value('inter.broker.listener.name') !== null ||
            value('security.inter.broker.protocol')?.trim().toUpperCase() === ofBrokers.name,
        };
  // As in Kafka, the first name in controller.listener.names counts.
  const main =
    controllerListeners.find(({ name }) => name === controllers[0]?.name) ?? controllerListeners[0];
  const peerListener = main ?? implied;
  const own = main ?? ofClients;
  const isDiallable = links.securityProtocol === own.securityProtocol;
  // The address of a voter does not reveal its protocol, so all voters must use the same one.
  if (!isDiallable && (isVoter || (peerListener !== null && !prefersInterBroker(interBroker)))) {
    problems.push(
      `${links.name} has ${links.securityProtocol}, and ${own.name} ${own.securityProtocol}: brokers connect to each other on both, so they must use the same protocol`,
    );
  }
  const isOwn = ({ host, port }: BrokerAddress): boolean =>
    [...listeners, ...controllerListeners].some((one) => one.port === port) &&
    (ownHosts.includes(host) ||
      ['listeners', 'advertised.listeners'].some((key) => value(key)?.includes(`://${host}:`)));
  const hasOneServer = isVoter && voters.length === 0 && bootstrapServers.length === 1;
  const mayBeNewcomer = hasOneServer && !isOwn(bootstrapServers[0]!);
  return {
    cluster: {
      voters,
      bootstrapServers,
      initialVoterIds: initial?.ids,
      isVoter,
      mayBeNewcomer,
      mustReachItself: hasOneServer && !isListenerAt(bootstrapServers[0]!, parsed),
      peerListener,
      extraPeerListeners: controllerListeners.filter((listener) => listener !== peerListener),
      // Kafka's sample files advertise localhost, which a static quorum never uses.
      advertisedPeers: parsed.advertisedControllers.filter(
        ({ host }) => host !== '' && !ownHosts.includes(host),
      ),
      links,
      interBroker,
      isDiallable,
    },
    problems,
  };
}

/** A host name alone is no proof: nodes on one machine share it, and containers also share their port numbers. */
function isListenerAt({ host, port }: BrokerAddress, parsed: Omit<ParsedListeners, 'problems'>): boolean {
  const isLocal = ownHosts.includes(host);
  const isBound = (one: ListenerConfig): boolean =>
    one.host === host || (isLocal && (one.host === '' || ownHosts.includes(one.host)));
  return (
    [...parsed.listeners, ...parsed.controllerListeners].some((one) => one.port === port && isBound(one)) ||
    // Kafka's sample files advertise localhost on every node.
    (!isLocal &&
      [...(parsed.advertised ?? []), ...parsed.advertisedControllers].some(
        (one) => one.host === host && one.port === port,
      ))
  );
}

/** Returns the ids of the first voters, and the addresses of all but this node; null for an invalid value. */
export function parseInitialControllers(
  text: string,
  nodeId: number,
): { readonly ids: readonly number[]; readonly others: readonly BrokerAddress[] } | null {
  if (text === 'standalone') return { ids: [nodeId], others: [] };
  if (text === 'none') return { ids: [], others: [] };
  const elements = listElements(text);
  const voters = elements.flatMap((element) => voterOf(element) ?? []);
  const ids = [...new Set(voters.map((voter) => voter.nodeId))];
  if (ids.length === 0 || ids.length < elements.length) return null;
  return { ids, others: voters.filter((voter) => voter.nodeId !== nodeId) };
}

function voterOf(text: string): QuorumVoter | null {
  const [, id, rest = ''] = voterPattern.exec(text) ?? [];
  const address = addressOf(rest);
  return address === null ? null : { nodeId: Number(id), ...address };
}

/** Ranks listeners: encryption counts more than the authentication of clients. */
export function protectionOf(
  { name, securityProtocol }: ClusterConfig['links'],
  value: (key: string) => string | null,
): number {
  const requiresCertificate = listenerValue({ value }, name, 'ssl.client.auth')?.trim() === 'required';
  const authenticates =
    securityProtocol.startsWith('SASL_') || (securityProtocol === 'SSL' && requiresCertificate);
  return (securityProtocol.endsWith('SSL') ? 2 : 0) + (authenticates ? 1 : 0);
}

const anyAddresses: readonly string[] = ['0.0.0.0', '::'];
const ownHosts: readonly string[] = [...anyAddresses, 'localhost', '127.0.0.1', '::1'];

function addressOf(text: string): BrokerAddress | null {
  const match = addressPattern.exec(text);
  const port = Number(match?.[2]);
  return match !== null && port > 0 && port <= 65_535 ? { host: match[1]!, port } : null;
}

/** Whether these nodes found their cluster without any other. */
export const hasAllVoters = (cluster: ClusterConfig | null, nodeIds: readonly number[]): boolean =>
  cluster === null ||
  (cluster.voters.length > 0 && cluster.voters.every(({ nodeId }) => nodeIds.includes(nodeId)));
