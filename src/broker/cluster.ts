/** The membership of this broker in its cluster: links, formation, and events about other brokers. */
import { type LogStore, readJoinedCluster, writeJoinedCluster } from '../../storage';
import { matchesInitialId } from '../cluster/formation';
import { type Formed, Forming } from '../cluster/forming';
import { LinkFaults } from '../cluster/link-faults';
import { peerConnectionLimits } from '../cluster/peer-context';
import { drop, PeerLinks } from '../cluster/peers';
import type { PeerIdentity, PeerListener, RaftMessage } from '../cluster/types';
import type { BrokerConfig } from '../config/broker-config';
import {
  type BrokerAddress,
  type ClusterConfig,
  foundingDelayMs,
  hasOwnLinkSettings,
  needsAdmission,
} from '../config/quorum';
import type { Host, Stream, StreamHandler, Timer } from '../host/host';
import { randomUuid } from '../metadata/topic-id';
import type { BrokerImage } from '../metadata/types';
import type { BoundListener } from '../server/server';
import type { Logger } from '../telemetry/logger';
import { checkEntry } from './entry-check';
import { linkAddresses } from './links/link-addresses';
import { LinkAdmission } from './links/link-admission';
import { type LinkSecurity, linkNetwork } from './links/link-network';
import { RecordTargets, recordTraffic } from './links/record-links';

export interface BrokerClusterOptions {
  readonly host: Host;
  readonly config: BrokerConfig;
  readonly cluster: ClusterConfig;
  readonly store: LogStore;
  readonly logger: Logger;
  readonly security: LinkSecurity;
}

/** The other brokers have a cluster with another id than the configured one. */
export class OtherClusterError extends Error {
  override readonly name = 'OtherClusterError';
  readonly code = 'OTHER_CLUSTER';

  constructor(configured: string, found: string, key = 'cluster.id') {
    super(
      `The configuration says ${key}=${configured}, and the other brokers belong to ${found}. ` +
        `Set cluster.id=${found}, or name the brokers of ${configured} in controller.quorum.voters.`,
    );
  }
}

/** Replicas are registered first, so that later listeners find them up to date. */
type Listener = Partial<PeerListener>;

const FOUNDING_NODES = 'cluster.founding.nodes';
const FOUNDING_NODE = 'cluster.founding.node.id';
const INITIAL_ID = 'initial.cluster.id';

/** Interval of the log lines while waiting for other brokers. */
const WAIT_NOTICE_MS = 3_000;
/** The delay is counted in steps, so that a stall of this process does not consume it. */
const DELAY_STEP_MS = 50;
const moveWaitMs = { poll: 20, max: 1_000 } as const;

export class BrokerCluster {
  readonly links: PeerLinks;
  readonly faults: LinkFaults;
  readonly #options: BrokerClusterOptions;
  readonly #admission: LinkAdmission;
  readonly #listeners: Listener[] = [];
  #forming: Forming | null = null;
  #waitNotice: Timer | null = null;
  /** The only bootstrap server, until it has shown whether it is this node. */
  #silentServer: string | null = null;
  #delay: Timer | null = null;
  /** Port at which other brokers reach this one. */
  #port = 0;
  /** The listeners at which a process may open its first link. */
  #announced: readonly BoundListener[] = [];
  /** null: records use the same listener as everything else. */
  readonly #recordTargets: RecordTargets | null;

  constructor(options: BrokerClusterOptions) {
    const { cluster, config, host, logger, security, store } = options;
    this.#options = options;
    this.#recordTargets = security.logins.interBroker === null ? null : new RecordTargets(cluster, logger);
    this.links = new PeerLinks({
      host: { ...host, network: linkNetwork(host, config, security) },
      hasCredentials: security.logins.links !== null,
      hasOwnSettings: hasOwnLinkSettings(cluster),
      onFaultsChanged: (nodeId, faults) => this.faults.setOwn(nodeId, faults),
      isVoter: cluster.isVoter,
      hasSoleFounder:
        config.int(FOUNDING_NODES) === 1 && (cluster.voters.length || cluster.bootstrapServers.length) === 1,
      records: security.logins.interBroker === null ? null : recordTraffic,
      logger,
      self: {
        nodeId: store.identity.nodeId,
        incarnation: store.identity.incarnation,
        bootId: randomUuid(host.random),
      },
      limits: peerConnectionLimits(config),
      freeAppendsBytes: config.memory.freeAppendsBytes,
      listener: {
        onMessage: (key, message) => this.#onMessage(key, message),
        onPeerUp: (peer) => this.#onPeer('onPeerUp', peer),
        onPeerDown: (peer) => this.#onPeer('onPeerDown', peer),
      },
      clusterId: () => this.#forming?.clusterId ?? null,
      founding: () => this.#forming?.founding ?? null,
      onMemberSeen: (nodeId) => this.#forming?.seeMember(nodeId),
      address: () => ({ host: '', port: cluster.isDiallable ? this.#port : 0 }),
    });
    this.faults = new LinkFaults(this.links);
    this.#admission = new LinkAdmission(this.links, cluster.isVoter);
  }

  /** The address from which that broker dialled this one; '' if it has not. */
  addressOf(nodeId: number): string {
    return this.links.peer(nodeId)?.remoteAddress ?? '';
  }

  /** Sets the addresses of registered brokers that are not among the configured voters. */
  meet(brokers: Iterable<BrokerImage>): void {
    const { cluster, config } = this.#options;
    for (const broker of brokers) {
      if (broker.id === config.nodeId) continue;
      if (!cluster.voters.some(({ nodeId }) => nodeId === broker.id)) this.#setAddress(broker);
      if (this.#recordTargets !== null) this.links.setRecordTarget(broker.id, this.#recordTargets.of(broker));
    }
  }

  #setAddress(broker: BrokerImage): void {
    const addresses = linkAddresses(broker, this.#options.config, this.#options.security);
    if (addresses !== null) this.links.setRegisteredAddresses(broker.id, addresses);
  }

  /**
   * To be called when the metadata is up to date. Waits briefly for links that are moving to the inter-broker
   * listener, so that the first requests do not fail.
   */
  async whenLinksSettled(): Promise<void> {
    const { monotonic } = this.#options.host;
    this.#recordTargets?.startWarning();
    for (let waitedMs = 0; waitedMs < moveWaitMs.max && this.links.isMoving; waitedMs += moveWaitMs.poll)
      await new Promise<void>((resolve) => monotonic.after(moveWaitMs.poll, resolve));
  }

  /** The broker was removed. Unless the configuration names it as a voter, it is not dialled any more. */
  part(nodeId: number): void {
    const isVoter = this.#options.cluster.voters.some((voter) => voter.nodeId === nodeId);
    // A broker that turns out to be alive keeps its links and registers again.
    if (!isVoter && this.links.peer(nodeId)?.isHeard !== true) this.links.forget(nodeId);
  }

  /**
   * Takes over a connection that began with a hello. A process must make its first connection to the listener
   * announced to brokers, so that a firewall can close that listener to clients, and is accepted only once
   * this broker knows its own cluster.
   */
  accept(stream: Stream, hello: Buffer, listenerName: string): StreamHandler {
    const isAnnounced = this.#announced.some(
      ({ name, port }) => stream.localPort === port && listenerName === name,
    );
    const { cluster } = this.#options;
    const isAllowed = this.links.isKnown(hello)
      ? isAnnounced || cluster.interBroker !== null
      : isAnnounced && (!needsAdmission(cluster) || this.#admission.admits(hello));
    return this.#forming !== null && isAllowed ? this.links.accept(stream, hello) : drop(stream);
  }

  /** Listeners are called in the order of registration. */
  listen(listener: Listener): void {
    this.#listeners.push(listener);
  }

  /**
   * Returns the cluster of this directory, or joins or founds one, which may take any time.
   *
   * @param listeners  Bound already. Other brokers are told the port of the one for
   * brokers, or of the first one.
   */
  async form(listeners: readonly BoundListener[]): Promise<Pick<Formed, 'clusterId' | 'voters'>> {
    const { cluster, config, host, logger } = this.#options;
    const joined = await this.#read();
    const { clusterId: configured } = config;
    if (joined !== null && configured !== null && configured !== joined.clusterId) {
      const { clusterId } = joined;
      logger.warn(`cluster.id=${configured} is ignored: the data directory belongs to cluster ${clusterId}`);
    }
    const offsetsReplicas = config.int('offsets.topic.replication.factor');
    const delayMs =
      joined === null ? foundingDelayMs(cluster, config.listeners.length > 0, offsetsReplicas) : 0;
    if (delayMs > 0) this.#delayFounding(delayMs);
    const { initialVoterIds } = cluster;
    if (initialVoterIds === undefined && config.value('initial.controllers'))
      logger.warn('initial.controllers is ignored, because controller.quorum.voters is set');
    const founderIds = initialVoterIds ?? cluster.voters.map(({ nodeId }) => nodeId);
    return new Promise((resolve, reject) => {
      this.#forming = new Forming({
        isDelayed: delayMs > 0,
        peers: this.links,
        isVoter: cluster.isVoter && (initialVoterIds?.includes(config.nodeId) ?? !cluster.mustReachItself),
        expected:
          founderIds.length > 0
            ? { nodeIds: founderIds, count: founderIds.length }
            : { nodeIds: null, count: cluster.bootstrapServers.length },
        foundingNodes: config.int(FOUNDING_NODES),
        awaitedId: config.int(FOUNDING_NODE) < 0 ? null : config.int(FOUNDING_NODE),
        wantedClusterId: configured ?? config.value(INITIAL_ID),
        joined,
        keep: ({ kind, clusterId, voters }, kept) => {
          const mismatch = this.#mismatchWith(clusterId);
          if (mismatch !== null) return reject(mismatch);
          writeJoinedCluster(host.disk, { clusterId, note: JSON.stringify(voters) }, (error) => {
            if (error !== null) return reject(error);
            kept();
            this.#waitNotice?.cancel();
            this.links.sayHello();
            logger.info(`${kind === 'found' ? 'Founded' : 'Joined'} cluster ${clusterId}`);
            if (kind === 'join') this.#warnIfFounderLost(voters);
            resolve({ clusterId, voters });
          });
        },
      });
      this.listen(this.#forming);
      // The other brokers dial a voter at the address in their configuration.
      const own = cluster.voters.find(({ nodeId }) => nodeId === config.nodeId);
      const ofBrokers =
        listeners.find(({ isForPeers }) => isForPeers) ??
        listeners.find(({ port }) => port === own?.port) ??
        listeners.find(({ name }) => name === config.interBrokerListenerName) ??
        listeners[0];
      this.#port = ofBrokers?.port ?? 0;
      this.#announced = listeners.filter((listener) => listener === ofBrokers || listener.isForPeers);
      for (const { nodeId, host: name, port } of cluster.voters) this.links.setAddress(nodeId, name, port);
      if (cluster.mustReachItself && initialVoterIds === undefined && joined === null)
        this.#requestIdentityAt(cluster.bootstrapServers[0]!);
      else for (const { host: name, port } of cluster.bootstrapServers) this.links.seek(name, port);
      if (joined !== null) resolve(joined);
      else this.#wait();
    });
  }

  #mismatchWith(found: string): OtherClusterError | null {
    const { config } = this.#options;
    if (config.clusterId !== null)
      return config.clusterId === found ? null : new OtherClusterError(config.clusterId, found);
    const initialId = config.value(INITIAL_ID);
    const member = this.#forming?.others.find(({ clusterId }) => clusterId === found);
    if (initialId === null || member === undefined || matchesInitialId(initialId, member)) return null;
    return new OtherClusterError(initialId, found, INITIAL_ID);
  }

  #delayFounding(leftMs: number): void {
    if (leftMs <= 0) this.#forming!.endDelay();
    else
      this.#delay = this.#options.host.monotonic.after(DELAY_STEP_MS, () =>
        this.#delayFounding(leftMs - DELAY_STEP_MS),
      );
  }

  #warnIfFounderLost(firstVoters: Formed['voters']): void {
    const { nodeId } = this.links.self;
    if (firstVoters.length !== 1 || firstVoters[0]!.nodeId !== nodeId) return;
    this.#options.logger.warn(
      `Node ${nodeId} founded this cluster on an earlier disk. If it was still the only voter, the cluster has no controller until that disk returns. If it is lost for good, recover the other nodes, which loses the records and changes that only it had: pyralog cluster recover DIR --lost ${nodeId}`,
    );
  }

  /** Only the node at the one bootstrap server founds the cluster: two clusters could have the same id. */
  #requestIdentityAt({ host: name, port }: BrokerAddress): void {
    this.#silentServer = `${name}:${port}`;
    this.links.seek(name, port, (nodeId) => {
      this.#silentServer = null;
      if (nodeId === this.links.self.nodeId) this.#forming!.vote();
    });
  }

  close(): void {
    this.#delay?.cancel();
    this.#waitNotice?.cancel();
    this.links.close();
  }

  /** A directory that was a single broker starts a cluster with itself as the only voter. */
  #read(): Promise<Pick<Formed, 'clusterId' | 'voters'> | null> {
    const { host, store } = this.#options;
    const { clusterId, nodeId, incarnation } = store.identity;
    if (clusterId !== '') return Promise.resolve({ clusterId, voters: [{ nodeId, incarnation }] });
    return new Promise((resolve, reject) => {
      readJoinedCluster(host.disk, (error, found) => {
        if (error !== null) reject(error);
        else resolve(found === null ? null : { clusterId: found.clusterId, voters: JSON.parse(found.note) });
      });
    });
  }

  #wait(): void {
    const { cluster, config, host, logger } = this.#options;
    this.#waitNotice = host.monotonic.after(WAIT_NOTICE_MS, () => {
      const contradiction = this.#forming?.contradiction ?? null;
      if (contradiction !== null) {
        logger.warn(`No cluster can be founded: ${contradiction}. The brokers need the same values.`);
        return this.#wait();
      }
      const member = this.#forming?.memberSeen ?? null;
      if (member !== null) {
        logger.warn(
          `Node ${member} belongs to a cluster, so this node founds none. Waiting for a contact in both directions`,
        );
        return this.#wait();
      }
      if (cluster.isVoter && cluster.initialVoterIds?.includes(config.nodeId) === false) {
        logger.info(
          'Waiting for a cluster: this node is not an initial controller. A node that is formatted with --standalone or --initial-controllers founds one',
        );
        return this.#wait();
      }
      if (this.#silentServer !== null) {
        logger.warn(
          `Waiting for the node at ${this.#silentServer} (controller.quorum.bootstrap.servers). If that address is this node's own, set initial.controllers=standalone`,
        );
        return this.#wait();
      }
      if (this.#forming!.isAwaiting) {
        logger.warn(
          `This node founds no cluster without node ${config.int(FOUNDING_NODE)} (${FOUNDING_NODE})`,
        );
        return this.#wait();
      }
      const missing = cluster.voters.filter(({ nodeId }) => this.#forming?.missing.includes(nodeId));
      const [required, present] = [config.int(FOUNDING_NODES), 1 + this.#forming!.others.length];
      if (cluster.isVoter && missing.length === 0 && (required === 0 || present < required)) {
        const reason =
          required === 0
            ? 'forbids founding one. For a new cluster, raise it (with the Helm chart: founding=true) and restart the voters'
            : `permits founding one only when that many empty nodes are in contact, and there are ${present}`;
        logger.warn(`This node is empty and waits for its cluster: ${FOUNDING_NODES}=${required} ${reason}`);
        return this.#wait();
      }
      const names = missing.map(({ nodeId, host: name, port }) => `${nodeId} (${name}:${port})`);
      logger.info(
        names.length === 0
          ? 'Waiting for the other voters of the metadata quorum'
          : `Waiting for the voters of the metadata quorum that were not seen yet: ${names.join(', ')}`,
      );
      this.#wait();
    });
  }

  #onMessage(key: Parameters<PeerListener['onMessage']>[0], message: RaftMessage): void {
    if (message.kind === 'append') for (const entry of message.entries) checkEntry(entry);
    for (const listener of this.#listeners) listener.onMessage?.(key, message);
  }

  #onPeer(event: 'onPeerUp' | 'onPeerDown', peer: PeerIdentity): void {
    for (const listener of this.#listeners) listener[event]?.(peer);
    this.faults[event](peer);
  }
}
