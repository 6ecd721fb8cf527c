/** The membership of this broker in its cluster: links, formation, and events about other brokers. */
import { type LogStore, readJoinedCluster, writeJoinedCluster } from '../../storage';
import { contactLimits } from '../cluster/contact';
import { type Formed, Forming } from '../cluster/forming';
import { PeerLinks } from '../cluster/peers';
import type { PeerIdentity, PeerListener, RaftMessage } from '../cluster/types';
import type { BrokerConfig } from '../config/broker-config';
import { type BrokerAddress, type ClusterConfig, PEER_LISTENER } from '../config/quorum';
import type { Host, Network, Stream, StreamHandler, Timer, TlsSettings } from '../host/host';
import { randomUuid } from '../metadata/topic-id';
import type { BrokerImage } from '../metadata/types';
import type { SaslLogin } from '../security/sasl/client';
import type { BoundListener } from '../server/server';
import type { Logger } from '../telemetry/logger';
import { withLogin } from './link-login';

export interface BrokerClusterOptions {
  readonly host: Host;
  readonly config: BrokerConfig;
  readonly cluster: ClusterConfig;
  readonly store: LogStore;
  readonly logger: Logger;
  /** With which the other brokers are dialled; null: without TLS. */
  linkTls(): TlsSettings | null;
  /** null: they are dialled without a login. */
  readonly linkLogin: SaslLogin | null;
}

/** The other brokers have a cluster with another id than the configured one. */
export class OtherClusterError extends Error {
  override readonly name = 'OtherClusterError';
  readonly code = 'OTHER_CLUSTER';

  constructor(configured: string, found: string) {
    super(
      `The configuration says cluster.id=${configured}, and the other brokers belong to ${found}. ` +
        `Set cluster.id=${found}, or name the brokers of ${configured} in controller.quorum.voters.`,
    );
  }
}

/** Replicas are registered first, so that later listeners find them up to date. */
type Listener = Partial<PeerListener>;

/** Interval of the log lines while waiting for other brokers. */
const WAIT_NOTICE_MS = 3_000;
/** A single node may name itself by an address that only others can reach, and must start all the same. */
const BOOTSTRAP_SERVER_WITHIN_MS = 10_000;

export class BrokerCluster {
  readonly links: PeerLinks;
  readonly #options: BrokerClusterOptions;
  readonly #listeners: Listener[] = [];
  #forming: Forming | null = null;
  #waitNotice: Timer | null = null;
  /** See `BOOTSTRAP_SERVER_WITHIN_MS`. */
  #patience: Timer | null = null;
  /** Port at which other brokers reach this one. */
  #port = 0;

  constructor(options: BrokerClusterOptions) {
    const { config, host, logger, store } = options;
    this.#options = options;
    const { network } = host;
    const { linkLogin, linkTls } = options;
    const dial: Network['connect'] = (at, handler, done) =>
      network.connect({ ...at, tls: linkTls() }, handler, done);
    this.links = new PeerLinks({
      host: {
        ...host,
        network: { ...network, connect: linkLogin === null ? dial : withLogin(dial, linkLogin, host) },
      },
      logger,
      self: {
        nodeId: store.identity.nodeId,
        incarnation: store.identity.incarnation,
        bootId: randomUuid(host.random),
      },
      limits: contactLimits(config),
      listener: {
        onMessage: (key, message) => this.#onMessage(key, message),
        onPeerUp: (peer) => this.#onPeer('onPeerUp', peer),
        onPeerDown: (peer) => this.#onPeer('onPeerDown', peer),
      },
      clusterId: () => this.#forming?.clusterId ?? null,
      address: () => ({ host: '', port: this.#port }),
    });
  }

  /** The address from which that broker dialled this one; '' if it has not. */
  addressOf(nodeId: number): string {
    return this.links.peer(nodeId)?.remoteAddress ?? '';
  }

  /** Sets the addresses of registered brokers that are not among the configured voters. */
  meet(brokers: Iterable<BrokerImage>): void {
    const { voters } = this.#options.cluster;
    for (const { id, endpoints } of brokers) {
      const endpoint = endpoints.find(({ listenerName }) => listenerName === PEER_LISTENER) ?? endpoints[0];
      if (endpoint === undefined || endpoint.host === '' || voters.some(({ nodeId }) => nodeId === id))
        continue;
      this.links.setAddress(id, endpoint.host, endpoint.port, 'registered');
    }
  }

  /** The broker was removed. Unless the configuration names it as a voter, it is not dialled any more. */
  part(nodeId: number): void {
    const isVoter = this.#options.cluster.voters.some((voter) => voter.nodeId === nodeId);
    // One that lives after all keeps its links, and registers again.
    if (!isVoter && this.links.peer(nodeId)?.isHeard !== true) this.links.forget(nodeId);
  }

  /**
   * Takes over a connection that began with a hello. Only on the port announced to brokers, so that a
   * firewall can close it to clients, and only once this broker's own cluster is known.
   */
  accept(stream: Stream, hello: Buffer): StreamHandler {
    if (this.#forming !== null && stream.localPort === this.#port) return this.links.accept(stream, hello);
    stream.destroy();
    return { readBuffer: () => Buffer.alloc(1), onData() {}, onClose() {} };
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
    return new Promise((fulfil, reject) => {
      this.#forming = new Forming({
        peers: this.links,
        isVoter: cluster.isVoter && !cluster.mayBeNewcomer,
        expected:
          cluster.voters.length > 0
            ? { nodeIds: cluster.voters.map(({ nodeId }) => nodeId), count: cluster.voters.length }
            : { nodeIds: null, count: cluster.bootstrapServers.length },
        wantedClusterId: configured,
        joined,
        keep: ({ kind, clusterId, voters }, kept) => {
          if (configured !== null && configured !== clusterId) {
            reject(new OtherClusterError(configured, clusterId));
            return;
          }
          writeJoinedCluster(host.disk, { clusterId, note: JSON.stringify(voters) }, (error) => {
            if (error !== null) return reject(error);
            kept();
            this.#waitNotice?.cancel();
            this.links.sayHello();
            logger.info(`${kind === 'found' ? 'Founded' : 'Joined'} cluster ${clusterId}`);
            fulfil({ clusterId, voters });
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
      for (const { nodeId, host: name, port } of cluster.voters) this.links.setAddress(nodeId, name, port);
      if (cluster.mayBeNewcomer && joined === null) this.#askWhoIsAt(cluster.bootstrapServers[0]!);
      else for (const { host: name, port } of cluster.bootstrapServers) this.links.seek(name, port);
      if (joined !== null) fulfil(joined);
      else this.#wait();
    });
  }

  /** Only the node at the one bootstrap server founds the cluster: two clusters could have the same id. */
  #askWhoIsAt({ host: name, port }: BrokerAddress): void {
    const { host, logger } = this.#options;
    this.#patience = host.monotonic.after(BOOTSTRAP_SERVER_WITHIN_MS, () => {
      if (this.#forming!.clusterId !== null) return;
      logger.warn(
        `Nobody has answered at ${name}:${port} (controller.quorum.bootstrap.servers) for ${BOOTSTRAP_SERVER_WITHIN_MS} ms: this node takes it for its own address, and founds a cluster. To join that of another node, start this one empty when the other one runs.`,
      );
      this.#forming!.vote();
    });
    this.links.seek(name, port, (nodeId) => {
      this.#patience?.cancel();
      if (nodeId === this.links.self.nodeId) this.#forming!.vote();
    });
  }

  close(): void {
    this.#patience?.cancel();
    this.#waitNotice?.cancel();
    this.links.close();
  }

  /** A directory that was a single broker starts a cluster with itself as the only voter. */
  #read(): Promise<Pick<Formed, 'clusterId' | 'voters'> | null> {
    const { host, store } = this.#options;
    const { clusterId, nodeId, incarnation } = store.identity;
    if (clusterId !== '') return Promise.resolve({ clusterId, voters: [{ nodeId, incarnation }] });
    return new Promise((fulfil, reject) => {
      readJoinedCluster(host.disk, (error, found) => {
        if (error !== null) reject(error);
        else fulfil(found === null ? null : { clusterId: found.clusterId, voters: JSON.parse(found.note) });
      });
    });
  }

  #wait(): void {
    const { cluster, host, logger } = this.#options;
    this.#waitNotice = host.monotonic.after(WAIT_NOTICE_MS, () => {
      const contradiction = this.#forming?.contradiction ?? null;
      if (contradiction !== null) {
        logger.warn(`No cluster can be founded: ${contradiction}. The brokers need the same values.`);
        return this.#wait();
      }
      const missing = cluster.voters.filter(({ nodeId }) => this.#forming?.missing.includes(nodeId));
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
    for (const listener of this.#listeners) listener.onMessage?.(key, message);
  }

  #onPeer(event: 'onPeerUp' | 'onPeerDown', peer: PeerIdentity): void {
    for (const listener of this.#listeners) listener[event]?.(peer);
  }
}
