/** Constructs and connects everything between the store and the server. */

import { ErrorCode, hostForClient } from '../../protocol';
import { CorruptEntryError, type LogStore, readClusterId } from '../../storage';
import { Fitness } from '../cluster/fitness';
import { Relay } from '../cluster/relay';
import type { Peers } from '../cluster/types';
import {
  type BrokerConfig,
  type DynamicSettings,
  type LiveBrokerConfig,
  withDynamicSettings,
} from '../config/broker-config';
import { ResourceType } from '../config/config-entry';
import { IN_PROCESS_LISTENER, inProcessEndpoint } from '../config/in-process-listener';
import { MemoryBudget } from '../config/memory-limits';
import { MIRROR_RESOURCE_TYPE } from '../config/mirror-config';
import { resolveTopicConfig } from '../config/topic-config';
import { joinTransaction } from '../coordinator/transaction/joining';
import { FetchSessions, sessionPartitionsMax } from '../handlers/fetch/fetch-sessions';
import type { BrokerServices, ConnectionInfo } from '../handlers/handler';
import type { Host, Timer } from '../host/host';
import { endpointsOf } from '../metadata/controller/brokers';
import { MetadataLogDamagedError } from '../metadata/errors';
import { configsOf } from '../metadata/image';
import { LeaderTable } from '../metadata/leaders';
import { type ImageDelta, MetadataMachine } from '../metadata/log/machine';
import { BrokerMetadata } from '../metadata/log/metadata';
import {
  METADATA_BATCH_SIZE_BYTES_MAX,
  metadataLoading,
  metadataLogConfig,
  notController,
} from '../metadata/log/metadata-log';
import { Snapshots, snapshotRecords } from '../metadata/log/snapshot';
import { readStoredSettings } from '../metadata/log/stored-settings';
import { readUnappliedNodes } from '../metadata/log/unapplied-nodes';
import { isInternalTopicName, METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../metadata/topic-names';
import type { QuorumImage } from '../metadata/types';
import { PartitionRegistry } from '../partition/hosted/partitions';
import { ProducerMemory } from '../partition/producers/producer-memory';
import type { PartitionDriver } from '../partition/replica/driver';
import { Cleaner } from '../partition/upkeep/cleaner';
import { cleanerSettingsOf } from '../partition/upkeep/cleaning';
import { CompactionHolds } from '../partition/upkeep/compaction-holds';
import { Housekeeping } from '../partition/upkeep/housekeeping';
import { ProducerExpiry } from '../partition/upkeep/producer-expiry';
import { Scrubber } from '../partition/upkeep/scrubber';
import { BackgroundVerification } from '../partition/verify/background';
import { LogRuntime } from '../replicated/runtime';
import { SchemaLog } from '../replicated/schema-log/schema-log';
import type { AclSet, Authorizer } from '../security/authorizer/authorizer';
import type { ListenerSecurity } from '../security/listeners/listener-security';
import { brokerCaller } from '../security/principal';
import type { DelegationToken } from '../security/sasl/delegation-token';
import { DelegationTokens } from '../security/sasl/delegation-tokens';
import type { ScramCredential, ScramMechanism } from '../security/sasl/scram';
import type { ScramUsers } from '../security/sasl/scram-decoys';
import type { BoundListener } from '../server/server';
import { ClientMetrics } from '../telemetry/client-metrics/client-metrics';
import { BrokerCounters } from '../telemetry/counters';
import type { EventLog } from '../telemetry/events';
import type { LogLevels } from '../telemetry/levels';
import { Availability } from './availability';
import { CatchUp } from './catch-up';
import { BrokerCluster } from './cluster';
import { ClusterServices } from './cluster-services';
import { Coordinators } from './coordinators';
import type { DiskHealth } from './disk-health';
import { EarlyExpiry } from './early-expiry';
import { Generations } from './generations';
import { HostedTopics } from './hosted-topics';
import { InProcessClients } from './in-process-clients';
import { leaderRecorder } from './leader-events';
import { LinkAccess } from './link-access';
import { LazyMirrors, type LoadMirrors } from './mirrors';
import { clientQuotas } from './quotas';
import { endHere, RemoteHighWatermarks } from './remote-high-watermarks';
import { replicaFitness } from './replica-fitness';
import { type LoadSchemaChecker, lazySchemaChecker } from './schema-checker';
import { ServedPartitions } from './served-partitions';
import { StrayLogs } from './stray-logs';
import { TokenSweep } from './token-sweep';
import { Upkeep } from './upkeep';
import { replicaVerifier } from './verification';

export interface BrokerPartsOptions {
  readonly host: Host;
  readonly config: BrokerConfig;
  readonly store: LogStore;
  readonly driver: PartitionDriver;
  readonly live: LiveBrokerConfig;
  readonly levels: LogLevels;
  readonly events: EventLog;
  readonly trouble: DiskHealth;
  /** See `ClusterServicesOptions`. */
  readonly closeWaitingClients: () => void;
  /** See `BrokerOptions`. */
  readonly replicasPerTurn: number | undefined;
  readonly loadMirrors: LoadMirrors;
  readonly loadSchemaChecker: LoadSchemaChecker | undefined;
  readonly security: ListenerSecurity;
  /** null: every client may do everything. */
  readonly authorizer: Authorizer | null;
}

/** A single broker could not write its registration to the metadata log: its disk is full, or has failed. */
export class RegistrationError extends Error {
  override readonly name = 'RegistrationError';
  readonly code = 'NOT_REGISTERED';
}

/** A controller that rejects a registration would also reject an immediate retry. */
const REGISTRATION_PAUSE_MS = 1_000;
const NO_CONTROLLER_ADVICE =
  ' A controller needs a majority of the voters. If most of them have lost their disks, stop the other nodes (with the Helm chart: maintenance=true) and run pyralog cluster recover.';

/** Until the metadata log is read, only super users may do anything. */
const NO_ACLS: ReadonlyMap<string, never> = new Map<string, never>();
const NO_TOKENS: ReadonlyMap<string, DelegationToken> = new Map();

export class BrokerParts {
  readonly services: BrokerServices;
  /** null: a single broker, which has all partitions. */
  readonly remoteHighWatermarks: RemoteHighWatermarks | null;
  readonly upkeep: Upkeep;
  readonly inProcessClients: InProcessClients;
  readonly #options: BrokerPartsOptions;
  readonly #registry: PartitionRegistry;
  /** null: a single broker. */
  readonly #cluster: BrokerCluster | null;
  readonly #linkAccess: LinkAccess | null;
  readonly #generations: Generations | null = null;
  #clusterServices: ClusterServices | null = null;
  readonly #fitness: Fitness;
  readonly #relay: Relay | null;
  readonly #leaders = new LeaderTable();
  readonly #topics: HostedTopics;
  readonly #housekeeping: Housekeeping;
  readonly #producerExpiry: ProducerExpiry;
  readonly #earlyExpiry: EarlyExpiry;
  readonly #compactionHolds: CompactionHolds;
  readonly #cleaner: Cleaner;
  readonly #tokenSweep: TokenSweep;
  /** null: a single broker, without other copies to repair from. */
  readonly #scrubber: Scrubber | null;
  readonly #verification: BackgroundVerification | null;
  readonly #coordinators: Coordinators;
  readonly #mirrors = new LazyMirrors(
    () => this.#options.loadMirrors(),
    () => ({
      services: this.services,
      logger: this.#options.levels.named('broker'),
      replicaOf: (topicId, index) => this.#registry.get(topicId, index),
      connect: (nodeId, stream) => this.inProcessClients.connect(nodeId, stream, brokerCaller),
    }),
  );
  #machine: MetadataMachine | null = null;
  #metadata: BrokerMetadata | null = null;
  #snapshots: Snapshots | null = null;
  /** The image is complete: from now on its changes are applied one by one. */
  #isFollowing = false;
  #registrationPause: Timer | null = null;
  #isClosed = false;

  constructor(options: BrokerPartsOptions) {
    const { config, driver, host, levels, replicasPerTurn, security, store, trouble } = options;
    this.#options = options;
    const { cluster } = config;
    this.#cluster =
      cluster === null
        ? null
        : new BrokerCluster({
            host,
            config,
            cluster,
            store,
            logger: levels.named('cluster'),
            security,
          });
    this.#linkAccess =
      this.#cluster &&
      new LinkAccess({ ...options, cluster: this.#cluster, logger: levels.named('cluster') });
    this.#fitness = new Fitness({
      nodeId: config.nodeId,
      host,
      logger: levels.named('cluster'),
      peers: this.peers,
      disk: trouble,
      // Leaderships have moved well before the controller fences this broker.
      graceMs: config.int('broker.session.timeout.ms') / 3,
    });
    this.#relay = this.#cluster && new Relay(this.#cluster.links, this.#fitness);
    const recordLeader = this.#cluster && leaderRecorder(this.#cluster.links, options.events);
    const memory = new MemoryBudget({ config, host, logger: levels.named('broker') });
    const producerMemory = new ProducerMemory(memory, host.monotonic, () => this.#registry.all());
    this.#registry = new PartitionRegistry({
      host,
      store,
      driver,
      logger: levels.named('partition'),
      ...(this.#cluster === null
        ? {}
        : { peers: this.#cluster.links, fitness: replicaFitness(this.#fitness, store, config) }),
      producerMemory,
      schemaChecker: lazySchemaChecker(() => this.services, options.loadSchemaChecker),
      replicaLagMsMax: config.int('replica.lag.time.max.ms'),
      mayDeferCommits: !config.value('replica.selector.class'),
      onLeadershipChanged: (partition) => {
        this.#coordinators.shares.onLeadershipChanged(partition);
        this.#clusterServices?.onLeadershipChanged(partition);
        recordLeader?.(partition);
      },
      confirmTarget: (partition, done) =>
        this.#clusterServices === null ? done(false) : this.#clusterServices.confirmTarget(partition, done),
      pace: (key, nodeId, read) => this.#clusterServices!.freeSpace.take(key, nodeId, read),
      historyKeeper: {
        // No majority has chosen the history of an only voter, and all topics depend on the metadata.
        mayReplace: ({ topicId }, voterIds) => topicId !== METADATA_TOPIC_ID || voterIds.length > 1,
        setAside: ({ log, topicName }, done) => strays.keepCopy(log, topicName, done),
        onReplaced: ({ log, topicId }) => {
          if (topicId === METADATA_TOPIC_ID) this.#machine!.changeHistory(log.endOffset);
        },
      },
      replicasPerTurn,
    });
    if (this.#cluster !== null) {
      const generations = new Generations({
        host,
        peers: this.#cluster.links,
        logger: levels.named('cluster'),
        commits: {
          load: (commits) => this.#registry.knownCommits.load(commits),
          collect: () => this.#registry.knownCommits.collect(this.#registry.all()),
        },
        onRolledBack: () => this.#registry.rollbackGuard!.begin(() => generations.caughtUp()),
      });
      this.#generations = generations;
      driver.onWritten = generations.noteWrite;
      // First, so that a node announces its generation before it sends anything else.
      this.#cluster.listen(generations);
      this.#cluster.listen(this.#fitness);
      this.#cluster.listen(this.#registry.peerListener);
    }
    this.#housekeeping = new Housekeeping({
      host,
      replicas: () => this.#registry.all(),
      intervalMs: config.int('log.retention.check.interval.ms'),
      initialDelayMs: config.int('log.initial.task.delay.ms'),
      totalSizeBytesMax: () => config.int('log.total.retention.bytes'),
      isDiskFull: () => trouble.isFull,
      isSpaceAwaited: () => trouble.isFull || this.#fitness.hasFullPeer,
      schedule: () => driver.schedule(),
      replicasPerTurn,
    });
    trouble.listen(() => {
      if (trouble.isFull) this.#housekeeping.hurry();
      this.#fitness.onDiskFault();
    });
    this.#tokenSweep = new TokenSweep(
      host.brokerTime,
      () => this.#metadata!,
      config.nodeId,
      config.int('delegation.token.expiry.check.interval.ms'),
    );
    this.#compactionHolds = new CompactionHolds(host.monotonic);
    this.#cleaner = new Cleaner({
      host,
      replicas: () => (this.#compactionHolds.isHeld ? [] : this.#registry.all()),
      settings: () => cleanerSettingsOf(config),
      isReplayed: isInternalTopicName,
      logger: levels.named('cleaner'),
      replicasPerTurn,
    });
    this.upkeep = new Upkeep({
      store,
      housekeeping: this.#housekeeping,
      cleaner: this.#cleaner,
      replicas: () => this.#registry.all(),
    });
    this.#scrubber =
      this.#cluster === null
        ? null
        : new Scrubber({ host, replicas: () => this.#registry.all(), replicasPerTurn });
    this.#coordinators = new Coordinators({
      host,
      config,
      logger: levels.named('coordinator'),
      memory,
      services: () => this.services,
      peers: this.#relay,
    });
    this.#producerExpiry = new ProducerExpiry({
      host,
      config,
      memory: producerMemory,
      replicas: () => this.#registry.all(),
      replicasPerTurn,
    });
    this.#earlyExpiry = new EarlyExpiry({
      host,
      logger: levels.named('broker'),
      memory,
      peers: this.peers,
      replicas: () => this.#registry.all(),
      producers: this.#producerExpiry,
      transactions: this.#coordinators.transactions,
    });
    const strays = new StrayLogs({
      store,
      host,
      logger: levels.named('broker'),
      metadata: () => {
        const { committedImage: image, deletedTopics } = this.#machine!;
        return { nodeId: config.nodeId, image, deletedTopics };
      },
      leaders: this.#leaders,
      schedule: () => driver.schedule(),
    });
    this.#topics = new HostedTopics({
      strays,
      isDeleted: (topicId) => this.#machine!.deletedTopics.has(topicId),
      config,
      host,
      logger: levels.named('broker'),
      registry: this.#registry,
      coordinators: this.#coordinators,
      leaders: this.#leaders,
      image: () => this.#machine!.committedImage,
      deletedTraffic: () => this.services.counters.deletedTraffic,
      onAssigned: (replica) => this.#clusterServices?.reassignmentReporter.note(replica),
      replicasPerTurn,
    });
    this.services = this.#newServices(memory);
    this.services.counters.strayLogs = strays;
    this.#verification =
      this.#cluster &&
      new BackgroundVerification({
        host,
        verifier: this.services.verifier,
        logger: levels.named('cluster'),
        counters: this.services.counters.verification,
        intervalMs: config.int('cluster.verify.interval.ms'),
        replicas: () => this.#registry.all(),
      });
    this.inProcessClients = new InProcessClients(this.services, this.#cluster);
    this.remoteHighWatermarks =
      this.#cluster === null
        ? null
        : new RemoteHighWatermarks({
            peers: this.#cluster.links,
            partitions: this.#registry,
            metadata: () => this.#metadata!,
          });
  }

  get clusterId(): string {
    return this.#machine!.committedImage.clusterId;
  }

  get peers(): Peers | null {
    return this.#cluster?.links ?? null;
  }

  get scramUsers(): ScramUsers | undefined {
    return this.#machine?.committedImage.users;
  }

  credentialOf(mechanism: ScramMechanism, user: string): ScramCredential | undefined {
    return this.#machine?.committedImage.users.get(user)?.credentials.get(mechanism);
  }

  get acls(): AclSet {
    return this.#machine?.committedImage.acls ?? NO_ACLS;
  }

  /** A broker of a cluster listens before it has read the metadata log, and must not do so with outdated TLS settings. */
  async restoreTls(): Promise<void> {
    const { config, security, store } = this.#options;
    const log = store.log({ topicId: METADATA_TOPIC_ID, partition: 0 });
    if (!security.tls.isUsed || log?.quarantine !== null) return;
    const stored = await new Promise<DynamicSettings>((resolve) =>
      readStoredSettings(log, config.nodeId, resolve),
    );
    if (stored.broker.size > 0) security.tls.reload(withDynamicSettings(config, stored));
  }

  /**
   * @param listeners  Bound already in a cluster, where the other brokers must reach this one first.
   * @param closeClients  Closes the connections that those listeners have accepted.
   */
  async start(listeners: readonly BoundListener[], closeClients: () => void): Promise<void> {
    const { store } = this.#options;
    if (this.#generations !== null) await new Promise<void>((resolve) => this.#generations!.load(resolve));
    const { clusterId, voters } = (await this.#cluster?.form(listeners)) ?? {
      clusterId: await new Promise<string>((resolve) =>
        readClusterId(this.#options.host.disk, store.identity, resolve),
      ),
      voters: [{ nodeId: store.identity.nodeId, incarnation: store.identity.incarnation }],
    };
    const found = store.log({ topicId: METADATA_TOPIC_ID, partition: 0 });
    const namesNoVoters = this.#options.config.cluster?.voters.length === 0;
    if (this.#cluster !== null && found?.quarantine === null)
      this.#cluster.meet(await new Promise((resolve) => readUnappliedNodes(found, namesNoVoters, resolve)));
    if (found !== undefined) await this.#generations?.whenWitnessed(this.#cluster!.links);
    if (this.#isClosed) return;
    this.#machine = new MetadataMachine(clusterId, (_image, delta) => this.#onImage(delta));
    await this.#loadMetadata(voters);
    this.#applyBrokerSettings();
    const { config, security } = this.#options;
    if (this.#cluster === null && config.dynamic.broker.size > 0) security.tls.reload();
    await this.#register(listeners);
    this.#topics.checkRole();
    this.#linkAccess?.onAclsLoaded();
    await this.#clusterServices?.whenFounded();
    await this.#cluster?.whenLinksSettled();
    // In a cluster, the image is complete only now.
    if (this.#clusterServices !== null) this.#applyFirstBrokerSettings(closeClients);
    await new Promise<void>((resolve) => {
      this.#isFollowing = true;
      this.#registry.rollbackGuard?.limitTo(this.#machine!.committedImage.topicsById.keys());
      this.#topics.openAll(resolve);
    });
    if (this.#isClosed) return;
    this.#producerExpiry.start();
    this.#earlyExpiry.start();
    this.#housekeeping.start();
    this.#tokenSweep.start();
    this.#cleaner.start();
    this.#scrubber?.start();
    this.#verification?.start();
    this.#mirrors.update();
  }

  /**
   * Resolves when metadata can be changed through this broker; for a single broker, when it leads the
   * replayed metadata log.
   */
  #loadMetadata(voters: Awaited<ReturnType<BrokerCluster['form']>>['voters']): Promise<void> {
    const { host, config, levels, store } = this.#options;
    const quarantine = store.log({ topicId: METADATA_TOPIC_ID, partition: 0 })?.quarantine ?? null;
    // With other voters, this broker gets a copy of their log.
    const isOnlyCopy = voters.every(({ nodeId }) => nodeId === store.identity.nodeId);
    if (quarantine !== null && isOnlyCopy)
      throw new MetadataLogDamagedError(quarantine.reason, quarantine.offset);
    const configuredVoterIds = (config.cluster?.voters.length ? config.cluster.voters : voters).map(
      ({ nodeId }) => nodeId,
    );
    return new Promise((resolve, reject) => {
      const fail = (error: Error): void => {
        // In a cluster the promise is resolved before the log is read, so the rejection has no effect.
        if (this.#isFollowing || this.#cluster !== null) levels.named('broker').error(error.message);
        reject(error instanceof CorruptEntryError ? new MetadataLogDamagedError(error.message, -1) : error);
      };
      this.#registry.create(
        {
          topicId: METADATA_TOPIC_ID,
          topicName: METADATA_TOPIC_NAME,
          index: 0,
          replicas: voters.map(({ nodeId }) => nodeId),
          voters,
          config: metadataLogConfig(config),
          fullDiskUse: 'all',
        },
        (error) => {
          if (error !== null) fail(error);
        },
      );
      const partition = this.#registry.get(METADATA_TOPIC_ID, 0)!;
      const runtime = new LogRuntime({
        machine: this.#machine!,
        log: partition,
        nowMs: () => host.brokerTime.nowMs(),
        batchSizeBytesMax: () => METADATA_BATCH_SIZE_BYTES_MAX,
        refusals: { notLeader: notController, loading: metadataLoading },
        onReady: () => {
          this.#clusterServices?.onController();
          resolve();
        },
        onFailed: fail,
      });
      this.#snapshots = new Snapshots({
        host,
        runtime,
        log: partition,
        sizeBytesMax: config.int('metadata.log.max.record.bytes.between.snapshots'),
      });
      if (this.#cluster !== null) {
        this.#clusterServices = new ClusterServices({
          cluster: this.#cluster,
          host,
          config,
          registry: this.#registry,
          leaders: this.#leaders,
          metadata: () => this.#metadata!,
          fitness: this.#fitness,
          onPeerDiskFull: () => this.#housekeeping.hurry(),
          closeWaitingClients: this.#options.closeWaitingClients,
          isController: () => runtime.isReady,
          topics: this.#topics,
          quorum: () => this.#quorum(),
          counters: this.services.counters,
          firstVoters: voters,
          configuredVoterIds,
          logger: levels.named('cluster'),
          replicasPerTurn: this.#options.replicasPerTurn,
        });
      }
      this.#metadata = new BrokerMetadata({
        nodeId: config.nodeId,
        config,
        host,
        logger: levels.named('metadata'),
        memory: this.services.memory,
        runtime,
        partitions: this.#registry,
        leaders: this.#leaders,
        peers: this.#clusterServices?.link ?? null,
        controllerId: () => partition.leaderId,
        confirmLeadership: (done) => partition.membership.confirmLeadership(done),
        configuredVoterIds,
        isOffline: (nodeId) => this.#clusterServices?.isOffline(nodeId) ?? nodeId !== config.nodeId,
        fitness: this.#fitness,
        hasSpaceFor: (use) => partition.log.hasSpaceFor(use),
        charge: (origin, count) => this.services.quotas.mutations.take(origin, count, host.monotonic.nowMs()),
        commits: this.services.counters.metadataCommits,
        quorum: () => this.#quorum(),
        transfer: (request, done) =>
          this.#clusterServices === null ? done(false) : this.#clusterServices.transfer(request, done),
        epochIfLost: (partition) => this.#topics.epochIfLost(partition),
        promotions: this.#clusterServices?.promotions ?? null,
        whenLeaderStands: (topicId, index, done) => this.#topics.whenLeaderStands(topicId, index, done),
      });
      Object.assign(this.services, { metadata: this.#metadata });
      // A log that was still in memory has been replayed before there was a listener.
      const { committedImage } = this.#machine!;
      if (committedImage.endOffset > 0) this.#clusterServices?.onImage(committedImage);
      if (this.#cluster !== null) resolve();
    });
  }

  #quorum(): QuorumImage | null {
    const partition = this.#registry.get(METADATA_TOPIC_ID, 0)!;
    if (!partition.isLeader) return null;
    const { highWatermark, leaderEpoch, leaderId, membership } = partition;
    return { leaderId, leaderEpoch, highWatermark, replicas: membership.replicaInfo };
  }

  /** In a cluster it retries until a controller accepts the registration, however long that takes. */
  #register(listeners: readonly BoundListener[]): Promise<void> {
    const { config, host, levels, store } = this.#options;
    const registration = {
      id: config.nodeId,
      incarnation: store.identity.incarnation,
      endpoints: endpointsOf(config, listeners),
      rack: config.rack,
      isControllerOnly: config.listeners.length === 0 || undefined,
      hasRegistry: (config.listeners.length > 0 && config.int('registry.port') >= 0) || undefined,
    };
    const logger = levels.named('broker');
    return new Promise((resolve, reject) => {
      const attempt = (): void =>
        this.#metadata!.register(registration, ({ refused, response }) => {
          if (refused === null) {
            this.#clusterServices?.registered(registration, response.epoch);
            resolve();
          } else if (this.#clusterServices === null || this.#isClosed) {
            const why = refused.message;
            reject(new RegistrationError(`This broker cannot be registered in the metadata log: ${why}`));
          } else {
            logger.warn(
              `Waiting for the controller, which has not registered this broker: ${refused.message}${this.#metadata!.controllerId < 0 ? NO_CONTROLLER_ADVICE : ''}`,
            );
            this.#registrationPause = host.monotonic.after(REGISTRATION_PAUSE_MS, attempt);
          }
        });
      attempt();
    });
  }

  /** Call it after the start. null: a single broker. */
  newCatchUp(): CatchUp | null {
    const { config, host } = this.#options;
    const { remoteHighWatermarks } = this;
    return (
      remoteHighWatermarks &&
      new CatchUp({
        peers: this.#cluster!.links,
        config,
        clock: host.monotonic,
        registry: this.#registry,
        metadata: this.#metadata!,
        remoteHighWatermarks,
      })
    );
  }

  /** Transfers the leaderships of this broker, while it still serves its clients. */
  async leave(): Promise<void> {
    this.#mirrors.close();
    const generations = this.#generations;
    await Promise.all([
      this.#clusterServices?.leave(),
      generations && new Promise<void>((resolve) => generations.announceLast(resolve)),
    ]);
  }

  /** Completes long polls immediately, with the records available. */
  stopWaiting(): void {
    this.#registry.stopParking();
    this.#coordinators.stopWaiting();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#producerExpiry.close();
    this.#earlyExpiry.close();
    this.#registrationPause?.cancel();
    this.#housekeeping.close();
    this.#tokenSweep.close();
    this.#cleaner.close();
    this.#scrubber?.close();
    this.#verification?.close();
    this.services.verifier.close();
    this.#mirrors.close();
    this.services.schemaLog.close();
    this.#metadata?.close();
    this.#coordinators.close();
    this.#fitness.close();
    this.#clusterServices?.close();
    this.#registry.close();
    this.inProcessClients.close();
    this.#cluster?.close();
    this.#options.security.close();
    return new Promise((resolve, reject) => {
      const close = (): void =>
        this.#options.store.close((error) => (error === null ? resolve() : reject(error)));
      if (this.#generations === null) close();
      else this.#generations.close(close);
    });
  }

  #onImage(delta: ImageDelta): void {
    // At the end of the turn: a snapshot must not begin inside a commit.
    this.#options.host.endOfTurn(() => this.#snapshots?.onGrown());
    this.#clusterServices?.onImage(this.#machine!.committedImage);
    if (delta.isOtherHistory) {
      this.#metadata!.discardProducerIds();
      this.#clusterServices!.onOtherHistory();
    }
    this.#linkAccess?.recheck();
    const { issuedIds } = this.#options.host;
    issuedIds?.note('producerId', this.#machine!.nextProducerId);
    // Later, the replicas themselves report their epochs.
    if (!this.#isFollowing) issuedIds?.note('leaderEpoch', this.#machine!.deletedEpochs.highest);
    this.services.quotas.follow(this.#machine!.committedImage.quotas);
    if (!this.#isFollowing) return;
    if (delta.configuredTypes.has(ResourceType.broker)) this.#applyChangedBrokerSettings();
    this.#topics.onImage(delta);
    // A mirror changes the metadata itself, which it must not do inside a commit.
    if (delta.configuredTypes.has(MIRROR_RESOURCE_TYPE))
      this.#options.host.endOfTurn(() => this.#mirrors.update());
  }

  /** After the loss of its disk, a broker has listened with the TLS settings of its file, which may trust a removed CA. */
  #applyFirstBrokerSettings(closeClients: () => void): void {
    const { tls } = this.#options.security;
    const before = tls.alteredFingerprint;
    this.#applyChangedBrokerSettings();
    if (tls.alteredFingerprint === before) return;
    closeClients();
    this.#cluster!.links.reconnectAll('they were opened before the altered TLS settings were known');
  }

  #applyChangedBrokerSettings(): void {
    const defaults = (): string => JSON.stringify(resolveTopicConfig(new Map(), this.#options.config));
    const before = defaults();
    this.#applyBrokerSettings();
    this.#options.security.tls.reload();
    this.#clusterServices?.balancer.hurry();
    // Changed defaults affect all topics that do not set them.
    if (defaults() !== before) this.#topics.configureAll();
  }

  #applyBrokerSettings(): void {
    const { config, levels, live } = this.#options;
    const { committedImage } = this.#machine!;
    const problems = live.apply({
      broker: configsOf(committedImage, ResourceType.broker, String(config.nodeId)),
      cluster: configsOf(committedImage, ResourceType.broker, ''),
    });
    for (const problem of problems) {
      levels
        .named('broker')
        .error(`Ignoring a dynamic setting that conflicts with the configuration file: ${problem}`);
    }
  }

  #newServices(memory: MemoryBudget): BrokerServices {
    const { authorizer, config, events, host, levels, security, trouble } = this.#options;
    const cluster = this.#cluster;
    const { brokers, groups, shareStates, shares, transactions } = this.#coordinators;
    const metadata = (): BrokerMetadata => this.#metadata!;
    const counters = new BrokerCounters();
    if (cluster !== null) counters.links = cluster.links.traffic;
    return {
      nodeId: config.nodeId,
      config,
      host,
      memory,
      logger: levels.named('server'),
      logLevels: levels,
      counters,
      events,
      compactionHolds: this.#compactionHolds,
      metadataSnapshot: () => snapshotRecords({ ...this.#machine!, image: this.#machine!.committedImage }),
      startedAtMs: host.brokerTime.nowMs(),
      diskProblem: () => trouble.words,
      fitness: this.#fitness,
      clientMetrics: new ClientMetrics({
        clientSizeBytesMax: config.int('telemetry.client.bytes'),
        sizeBytesMax: config.int('telemetry.total.bytes'),
      }),
      security,
      quotas: clientQuotas(config, host),
      tokens: new DelegationTokens({
        secret: config.value('delegation.token.secret.key') || null,
        random: host.random,
        time: host.brokerTime,
        tokens: () => this.#machine?.committedImage.tokens ?? NO_TOKENS,
      }),
      authorizer,
      // Set when the metadata log opens. With a getter, V8 would look up every service in a hash table.
      metadata: metadata(),
      partitions: cluster === null ? this.#registry : new ServedPartitions(this.#registry, metadata),
      availability: new Availability({
        fitness: this.#fitness,
        config,
        peers: cluster?.links ?? null,
        registry: this.#registry,
        metadata,
      }),
      groups,
      transactions,
      shareStates,
      shares,
      mirrors: this.#mirrors,
      verifier: replicaVerifier({
        host,
        nodeId: config.nodeId,
        peers: this.peers,
        registry: this.#registry,
        image: () => metadata().image,
      }),
      schemaLog: new SchemaLog({
        clock: host.monotonic,
        partitions: this.#registry,
        peers: this.#relay,
        otherRegistries: (done) =>
          groups.list({ states: [], types: [] }, ({ errorCode, groups: all }) => {
            const live = all.filter((group) => group.protocolType === 'sr' && group.groupState !== 'Empty');
            done(
              errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
                ? null
                : live.map(({ groupId }) => groupId),
            );
          }),
      }),
      joinTransaction: (request, done) => joinTransaction(brokers, request, done),
      fetchSessions: new FetchSessions({
        slotsMax: config.int('max.incremental.fetch.session.cache.slots'),
        partitionsMax: sessionPartitionsMax(config, host),
        below: (bound) => host.random.below(bound),
      }),
      endOffsets: (partitions, done) => {
        if (this.remoteHighWatermarks !== null) this.remoteHighWatermarks.request(partitions, done);
        else done(partitions.map((partition) => endHere(this.#registry, partition)));
      },
      acceptPeer:
        cluster === null
          ? null
          : (stream, hello, connection) => this.#linkAccess!.accept(stream, hello, connection),
      advertisedEndpoint: (nodeId, connection) => this.#advertisedEndpoint(nodeId, connection),
    };
  }

  #advertisedEndpoint(
    nodeId: number,
    connection: Pick<ConnectionInfo, 'listenerName' | 'localAddress' | 'localPort'>,
  ): { host: string; port: number } | null {
    const { config } = this.#options;
    const { listenerName } = connection;
    if (listenerName === IN_PROCESS_LISTENER) {
      const isKnown = nodeId === config.nodeId || this.#metadata!.image.nodes.has(nodeId);
      return isKnown ? inProcessEndpoint(nodeId) : null;
    }
    if (nodeId !== config.nodeId) {
      const broker = this.#metadata!.image.nodes.get(nodeId);
      const endpoint = broker?.endpoints.find((one) => one.listenerName === listenerName);
      if (endpoint === undefined) return null;
      const { host, port } = endpoint;
      // The controller registers a broker that names no host with the address that it sees.
      const isSeenHere = host === '127.0.0.1' && config.advertisedListeners === null;
      if (host !== '' && !isSeenHere) return { host, port };
      const address = host || this.#cluster!.addressOf(nodeId);
      return { host: hostForClient(address, connection.localAddress), port };
    }
    if (config.advertisedListeners === null) {
      return { host: connection.localAddress, port: connection.localPort };
    }
    const advertised = config.advertisedListeners.find(({ name }) => name === listenerName);
    if (advertised === undefined) return null;
    // Without an advertised host, or with port 0, the client can reach the address that it has connected to.
    return {
      host: advertised.host === '' ? connection.localAddress : advertised.host,
      port: advertised.port || connection.localPort,
    };
  }
}
