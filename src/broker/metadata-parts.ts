/** The second stage of a broker: opens the metadata log, and constructs the parts that read and follow it. */

import type { ReplicaId } from '../../raft';
import { CorruptEntryError } from '../../storage';
import type { Fitness } from '../cluster/fitness';
import { ResourceType } from '../config/config-entry';
import { CORDONED_DIRECTORIES, checkCordoned } from '../config/dynamic-broker-keys';
import { keptValues } from '../config/kept-values';
import { MIRROR_RESOURCE_TYPE } from '../config/mirror-config';
import { resolveTopicConfig } from '../config/topic-config';
import type { BrokerServices } from '../handlers/common/handler';
import type { Timer } from '../host/host';
import { endpointsOf } from '../metadata/controller/brokers';
import { MetadataLogDamagedError } from '../metadata/errors';
import { configsOf } from '../metadata/image';
import { LeaderTable } from '../metadata/leaders';
import type { ReportedLag } from '../metadata/log/lag';
import { type ImageDelta, MetadataMachine } from '../metadata/log/machine';
import { BrokerMetadata } from '../metadata/log/metadata';
import {
  METADATA_BATCH_SIZE_BYTES_MAX,
  metadataLoading,
  metadataLogConfig,
  notController,
} from '../metadata/log/metadata-log';
import { Snapshots } from '../metadata/log/snapshot';
import { keptRetention, type RetentionStatement, retentionStatement } from '../metadata/stated-retention';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../metadata/topic-names';
import type { QuorumImage } from '../metadata/types';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import type { PartitionReplica } from '../partition/replica/partition';
import type { Housekeeping } from '../partition/upkeep/housekeeping';
import { LogRuntime } from '../replicated/runtime';
import { lacksAuthorizer } from '../security/authorizer/authorizer';
import type { BoundListener } from '../server/server';
import type { BrokerCluster } from './cluster';
import type { ClusterParts } from './cluster-parts';
import { ClusterServices } from './cluster-services';
import type { Coordinators } from './coordinators';
import { HostedTopics } from './hosted-topics';
import type { LazyMirrors } from './mirrors';
import type { BrokerPartsOptions } from './parts-options';
import { unknownCodeWarnings } from './problems/codes';
import { StrayLogs } from './stray-logs';

export interface MetadataPartsOptions extends BrokerPartsOptions {
  readonly clusterId: string;
  /** The first voters of the metadata log. */
  readonly voters: readonly ReplicaId[];
  /** null: a single broker. */
  readonly clusterParts: ClusterParts | null;
  readonly services: Pick<BrokerServices, 'counters' | 'memory' | 'quotas'>;
  readonly registry: PartitionRegistry;
  readonly fitness: Fitness;
  /** null: a single broker. */
  readonly lag: ReportedLag | null;
  readonly coordinators: Coordinators;
  readonly housekeeping: Housekeeping;
  readonly mirrors: LazyMirrors;
  /** This broker leads the metadata log, and has replayed it. */
  readonly onController: () => void;
  readonly onFailed: (error: Error) => void;
}

/** A single broker could not write its registration to the metadata log: its disk is full, or has failed. */
export class RegistrationError extends Error {
  override readonly name = 'RegistrationError';
  readonly code = 'NOT_REGISTERED';
}

/** A controller that rejects a registration would also reject an immediate retry. */
const REGISTRATION_PAUSE_MS = 1_000;
const JOIN_TIMEOUT_MS = 10_000;

export class MetadataParts {
  readonly machine: MetadataMachine;
  readonly metadata: BrokerMetadata;
  readonly strays: StrayLogs;
  /** null: a single broker. */
  readonly clusterServices: ClusterServices | null = null;
  readonly #options: MetadataPartsOptions;
  /** The dynamic settings that are being ignored. Each is logged once. */
  #conflicts: readonly string[] = [];
  /** The value of `explain.silenced.codes` that was last checked. */
  #silencedCodes = '';
  readonly leaders = new LeaderTable();
  readonly #topics: HostedTopics;
  readonly #retention: RetentionStatement;
  /** This broker's replica of the metadata log. */
  readonly #replica: PartitionReplica;
  readonly #runtime: LogRuntime<MetadataMachine>;
  readonly #snapshots: Snapshots;
  /** The image is complete: from now on its changes are applied one by one. */
  #isFollowing = false;
  #registrationPause: Timer | null = null;
  #isClosed = false;

  /** @throws MetadataLogDamagedError */
  constructor(options: MetadataPartsOptions) {
    const { clusterParts, config, coordinators, host, levels, registry, replicasPerTurn, services, voters } =
      options;
    const leaders = this.leaders;
    this.#options = options;
    this.#retention = retentionStatement(config.settings, options.store, host.brokerTime.nowMs());
    this.machine = new MetadataMachine(options.clusterId, (_image, delta) => this.#onImage(delta));
    this.machine.onRecord = () => this.clusterServices?.link.keepAlive();
    this.strays = new StrayLogs({
      store: options.store,
      host,
      logger: levels.named('broker'),
      metadata: () => {
        const { committedImage: image, deletedTopics } = this.machine;
        return { nodeId: config.nodeId, image, deletedTopics };
      },
      leaders,
      schedule: () => options.driver.schedule(),
    });
    this.#topics = new HostedTopics({
      strays: this.strays,
      isDeleted: (topicId) => this.machine.deletedTopics.has(topicId),
      config,
      host,
      logger: levels.named('broker'),
      registry,
      coordinators,
      leaders,
      image: () => this.machine.committedImage,
      deletedTraffic: () => services.counters.deletedTraffic,
      onAssigned: (replica) => this.clusterServices?.reassignmentReporter.note(replica),
      replicasPerTurn,
    });
    services.counters.strayLogs = this.strays;
    this.#replica = this.#openLog();
    this.#runtime = new LogRuntime({
      machine: this.machine,
      log: this.#replica,
      nowMs: () => host.brokerTime.nowMs(),
      batchSizeBytesMax: () => METADATA_BATCH_SIZE_BYTES_MAX,
      refusals: { notLeader: notController, loading: metadataLoading },
      onReady: () => {
        this.clusterServices?.onController();
        options.onController();
        host.endOfTurn(() => this.#snapshots.onGrown());
      },
      onFailed: (error) => this.#fail(error),
    });
    this.#snapshots = new Snapshots({
      host,
      runtime: this.#runtime,
      log: this.#replica,
      sizeBytesMax: config.int('metadata.log.max.record.bytes.between.snapshots'),
    });
    const configuredVoterIds = (config.cluster?.voters.length ? config.cluster.voters : voters).map(
      ({ nodeId }) => nodeId,
    );
    if (clusterParts !== null)
      this.clusterServices = this.#newClusterServices(clusterParts.cluster, configuredVoterIds);
    this.metadata = this.#newMetadata(configuredVoterIds);
  }

  /** A log that was still in memory has been replayed by the constructor, before the cluster's services existed. */
  announceReplayed(): void {
    const { committedImage } = this.machine;
    if (committedImage.endOffset > 0) this.clusterServices?.onImage(committedImage);
  }

  /** Registers this broker, applies the stored settings, and opens its partitions. See `BrokerParts.start`. */
  async start(listeners: readonly BoundListener[], closeClients: () => void): Promise<void> {
    const { clusterParts, config, registry, security } = this.#options;
    this.#applyBrokerSettings();
    if (clusterParts === null && config.dynamic.broker.size > 0)
      await new Promise<void>((resolve) => security.tls.reload(config, resolve));
    await this.#register(listeners);
    this.#topics.checkRole();
    if (clusterParts !== null) {
      clusterParts.linkAccess.onAclsLoaded();
      await this.clusterServices?.whenFounded();
      await clusterParts.cluster.whenLinksSettled();
      await new Promise<void>((resolve) => this.clusterServices!.controllerSettings.load(resolve));
      // The image is complete only now.
      if (security.tls.isUsed) await this.#applyFirstTlsSettings(clusterParts.cluster, closeClients);
      this.#applyChangedBrokerSettings();
      const { isVoter, voters } = config.cluster!;
      if (isVoter && voters.length === 0 && config.bool('controller.quorum.auto.join.enable'))
        this.#joinVoters();
    } else this.#applyBrokerSettings();
    const topics = [...this.machine.committedImage.topicsById.values()];
    for (const { cause, remedy } of keptValues(config, topics))
      this.#options.levels.named('broker').warn(`${cause} ${remedy}`);
    await new Promise<void>((resolve) => {
      this.#isFollowing = true;
      registry.rollbackGuard?.limitTo(this.machine.committedImage.topicsById.keys());
      this.#topics.openAll(resolve);
    });
  }

  /** Ends all changes of metadata. The caller closes `clusterServices` after the coordinators. */
  close(): void {
    this.#isClosed = true;
    this.#registrationPause?.cancel();
    this.#snapshots.close();
    this.metadata.close();
  }

  #openLog(): PartitionReplica {
    const { config, registry, store, voters } = this.#options;
    const quarantine = store.log({ topicId: METADATA_TOPIC_ID, partition: 0 })?.quarantine ?? null;
    // With other voters, this broker gets a copy of their log.
    const isOnlyCopy = voters.every(({ nodeId }) => nodeId === store.identity.nodeId);
    if (quarantine !== null && isOnlyCopy)
      throw new MetadataLogDamagedError(quarantine.reason, quarantine.offset);
    registry.create(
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
        if (error !== null) this.#fail(error);
      },
    );
    return registry.get(METADATA_TOPIC_ID, 0)!;
  }

  #fail(error: Error): void {
    const { clusterParts, levels, onFailed } = this.#options;
    // Only the start of a single broker waits for the log, and reports the error itself.
    if (this.#isFollowing || clusterParts !== null) levels.named('broker').error(error.message);
    onFailed(error instanceof CorruptEntryError ? new MetadataLogDamagedError(error.message, -1) : error);
  }

  #newClusterServices(cluster: BrokerCluster, configuredVoterIds: readonly number[]): ClusterServices {
    const { config, fitness, host, housekeeping, levels, registry, services, voters } = this.#options;
    return new ClusterServices({
      cluster,
      host,
      config,
      registry,
      leaders: this.leaders,
      metadata: () => this.metadata,
      fitness,
      onControllerSettings: () => {
        if (this.#isFollowing) this.#applyChangedBrokerSettings();
      },
      onPeerDiskFull: () => housekeeping.hurry(),
      closeWaitingClients: this.#options.closeWaitingClients,
      isController: () => this.#runtime.isReady,
      topics: this.#topics,
      quorum: () => this.#quorum(),
      counters: services.counters,
      memory: services.memory,
      firstVoters: voters,
      configuredVoterIds,
      logger: levels.named('cluster'),
      replicasPerTurn: this.#options.replicasPerTurn,
    });
  }

  #newMetadata(configuredVoterIds: readonly number[]): BrokerMetadata {
    const { config, fitness, host, levels, registry, services } = this.#options;
    const { clusterServices } = this;
    const replica = this.#replica;
    return new BrokerMetadata({
      nodeId: config.nodeId,
      config,
      host,
      logger: levels.named('metadata'),
      memory: services.memory,
      runtime: this.#runtime,
      partitions: registry,
      leaders: this.leaders,
      peers: clusterServices?.link ?? null,
      elections: clusterServices?.electionWaits ?? null,
      controllerId: () => replica.leaderId,
      confirmLeadership: (done) => replica.membership.confirmLeadership(done),
      configuredVoterIds,
      isOffline: (nodeId) => clusterServices?.isOffline(nodeId) ?? nodeId !== config.nodeId,
      fitness,
      hasSpaceFor: (use) => replica.log.hasSpaceFor(use),
      charge: (origin, count) => services.quotas.mutations.take(origin, count, host.monotonic.nowMs()),
      commits: services.counters.metadataCommits,
      quorum: () => this.#quorum(),
      transfer: (request, done) =>
        clusterServices === null ? done(false) : clusterServices.transfer(request, done),
      epochIfLost: (partition) => this.#topics.epochIfLost(partition),
      promotions: clusterServices?.promotions ?? null,
      whenLeaderStands: (topicId, index, done) => this.#topics.whenLeaderStands(topicId, index, done),
    });
  }

  #quorum(): QuorumImage | null {
    if (!this.#replica.isLeader) return null;
    const { highWatermark, leaderEpoch, leaderId, membership } = this.#replica;
    return { leaderId, leaderEpoch, highWatermark, replicas: membership.replicaInfo };
  }

  /** In a cluster it retries until a controller accepts the registration, however long that takes. */
  #register(listeners: readonly BoundListener[]): Promise<void> {
    const { config, host, levels, store } = this.#options;
    const logger = levels.named('broker');
    const cordoned = config.settings.get(CORDONED_DIRECTORIES)?.trim() ?? '';
    const problem = checkCordoned(cordoned, config);
    if (problem !== null) logger.warn(`${problem}. The setting is ignored.`);
    const registration = {
      id: config.nodeId,
      incarnation: store.identity.incarnation,
      endpoints: endpointsOf(config, listeners),
      rack: config.rack,
      isControllerOnly: config.listeners.length === 0 || undefined,
      hasRegistry: (config.listeners.length > 0 && config.int('registry.port') >= 0) || undefined,
      isCordonedInFile: (cordoned !== '' && problem === null) || undefined,
      lacksAuthorizer: lacksAuthorizer(config) || undefined,
      retention: this.#retention,
    };
    return new Promise((resolve, reject) => {
      const attempt = (): void =>
        this.metadata.register(registration, ({ refused, response }) => {
          if (refused === null) {
            this.clusterServices?.registered(registration, response.epoch);
            resolve();
          } else if (this.clusterServices === null || this.#isClosed) {
            const why = refused.message;
            reject(new RegistrationError(`This broker cannot be registered in the metadata log: ${why}`));
          } else {
            logger.warn(
              `Waiting for the controller, which has not registered this broker: ${refused.message}${this.metadata.controllerId < 0 ? ` ${this.#adviceWithoutController()}` : ''}`,
            );
            this.#registrationPause = host.monotonic.after(REGISTRATION_PAUSE_MS, attempt);
          }
        });
      attempt();
    });
  }

  /** Retries until this node is a voter. If it is removed later, it stays out until it restarts. */
  #joinVoters(): void {
    const { host, levels, store } = this.#options;
    const { incarnation, nodeId } = store.identity;
    if (this.metadata.voterIds.includes(nodeId)) return;
    const change = { nodeId, incarnation, isVoter: true, timeoutMs: JOIN_TIMEOUT_MS };
    this.metadata.changeVoter(change, ({ errorMessage }) => {
      if (this.#isClosed || errorMessage === null) return;
      levels.named('broker').warn(`This controller cannot join the voters yet: ${errorMessage}`);
      this.#registrationPause = host.monotonic.after(JOIN_TIMEOUT_MS, () => this.#joinVoters());
    });
  }

  /** A recovery can lose records, so it is suggested only when missing links cannot be the cause. */
  #adviceWithoutController(): string {
    const { config, fitness } = this.#options;
    const unlinked = this.metadata.voterIds.filter((id) => !fitness.reaches(config.nodeId, id));
    return unlinked.length > 0
      ? `This node has no link with these voters: ${unlinked.join(', ')}. Start them. If they are running, look for rejected logins and certificates in their logs and in this one.`
      : 'A controller needs a majority of the voters. If most of them have lost their disks, stop the other nodes (with the Helm chart: maintenance=true) and run pyralog cluster recover. That loses the records and changes that only those disks had, so do not use it while they may return.';
  }

  #onImage(delta: ImageDelta): void {
    const { clusterParts, host, lag, mirrors, services } = this.#options;
    lag?.onImage(this.machine.committedImage.endOffset, delta);
    // At the end of the turn: a snapshot must not begin inside a commit.
    host.endOfTurn(() => this.#snapshots.onGrown());
    this.clusterServices?.onImage(this.machine.committedImage);
    if (delta.isOtherHistory) {
      this.metadata.discardProducerIds();
      this.clusterServices?.onOtherHistory();
    }
    clusterParts?.linkAccess.recheck();
    const { issuedIds } = host;
    issuedIds?.note('producerId', this.machine.nextProducerId);
    // Later, the replicas themselves report their epochs.
    if (!this.#isFollowing) issuedIds?.note('leaderEpoch', this.machine.deletedEpochs.highest);
    services.quotas.follow(this.machine.committedImage.quotas);
    if (!this.#isFollowing) {
      // A controller that is still starting already decides changes, and waits for the leaders of new partitions.
      for (const { id } of delta.removed) this.leaders.forget(id);
      return;
    }
    if (delta.configuredTypes.has(ResourceType.broker)) this.#applyChangedBrokerSettings();
    this.#topics.onImage(delta);
    // A mirror changes the metadata itself, which it must not do inside a commit.
    if (delta.configuredTypes.has(MIRROR_RESOURCE_TYPE)) host.endOfTurn(() => mirrors.update());
  }

  /** After the loss of its disk, a broker has listened with the TLS settings of its file, which may trust a removed CA. */
  async #applyFirstTlsSettings(cluster: BrokerCluster, closeClients: () => void): Promise<void> {
    const { config, security } = this.#options;
    const { tls } = security;
    const before = tls.alteredFingerprint;
    this.#applyChangedBrokerSettings();
    await new Promise<void>((resolve) => tls.reload(config, resolve));
    if (tls.alteredFingerprint === before) return;
    closeClients();
    cluster.links.reconnectAll('they were opened before the altered TLS settings were known');
  }

  #applyChangedBrokerSettings(): void {
    const defaults = (): string => JSON.stringify(resolveTopicConfig(new Map(), this.#options.config));
    const before = defaults();
    this.#applyBrokerSettings();
    this.#options.security.tls.onSettingsChanged();
    this.clusterServices?.onSettingsChanged();
    // Changed defaults affect all topics that do not set them.
    if (defaults() !== before) this.#topics.configureAll();
  }

  #applyBrokerSettings(): void {
    const { config, levels, live } = this.#options;
    const { committedImage } = this.machine;
    const problems = live.apply({
      broker: configsOf(committedImage, ResourceType.broker, String(config.nodeId)),
      kept: keptRetention(committedImage, config.nodeId, config.settings),
      cluster: new Map([
        ...(this.clusterServices?.controllerSettings.values ?? []),
        ...configsOf(committedImage, ResourceType.broker, ''),
      ]),
    });
    const unlogged = problems.filter((problem) => !this.#conflicts.includes(problem));
    this.#conflicts = problems;
    for (const problem of unlogged) {
      levels
        .named('broker')
        .error(`Ignoring a dynamic setting that conflicts with the configuration file: ${problem}`);
    }
    const silenced = config.value('explain.silenced.codes') ?? '';
    if (silenced === this.#silencedCodes) return;
    this.#silencedCodes = silenced;
    for (const warning of unknownCodeWarnings(silenced)) levels.named('broker').warn(warning);
  }
}
