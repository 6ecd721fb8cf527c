/** Keeps the replicas and coordinators of this broker in line with the metadata image. */

import type { BrokerConfig } from '../config/broker-config';
import { type TopicConfig, topicConfigResolver } from '../config/topic-config';
import type { Host } from '../host/host';
import { TurnQueue } from '../host/turn-queue';
import type { PartitionName } from '../metadata/controller/changes';
import type { ClusterImage } from '../metadata/image';
import type { LeaderTable } from '../metadata/leaders';
import type { ImageDelta } from '../metadata/log/machine';
import { isSuperseded, predatesRecovery } from '../metadata/strays';
import { hostsOf, isSettled, originOf, targetOf } from '../metadata/transitions';
import type { PartitionImage, TopicImage } from '../metadata/types';
import type { Assignment } from '../partition/context';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import { ANY_INCARNATION } from '../partition/raft/target';
import type { PartitionReplica } from '../partition/replica/partition';
import { about } from '../telemetry/about';
import type { PartitionTraffic } from '../telemetry/counters';
import type { Logger } from '../telemetry/logger';
import type { Coordinators } from './coordinators';
import type { StrayLogs } from './stray-logs';

export interface HostedTopicsOptions {
  readonly config: BrokerConfig;
  readonly host: Pick<Host, 'monotonic' | 'endOfTurn'>;
  readonly logger: Logger;
  readonly registry: PartitionRegistry;
  readonly coordinators: Coordinators;
  readonly leaders: LeaderTable;
  readonly image: () => ClusterImage;
  /** Whether the metadata has a record of the deletion of this topic. */
  readonly isDeleted: (topicId: string) => boolean;
  readonly strays: StrayLogs;
  /** Accumulates the traffic counters of deleted replicas. */
  readonly deletedTraffic: () => PartitionTraffic;
  /** The replica was opened, or its assignment may have changed. */
  readonly onAssigned: (replica: PartitionReplica) => void;
  /** Limit on partitions that are opened in one turn of the event loop. Default: 32. */
  readonly replicasPerTurn?: number | undefined;
}

/** A node that still has replicas was started without the broker role. */
export class ReplicasOnControllerError extends Error {
  override readonly name = 'ReplicasOnControllerError';
  readonly code = 'REPLICAS_ON_CONTROLLER';

  constructor(nodeId: number, names: readonly string[]) {
    const more = names.length > NAMES_SHOWN_MAX ? ` and ${names.length - NAMES_SHOWN_MAX} more` : '';
    super(
      `Node ${nodeId} has process.roles=controller, but is a replica of ${names.slice(0, NAMES_SHOWN_MAX).join(', ')}${more}. ` +
        `Start it with the broker role, run pyralog cluster drain ${nodeId}, and change the role then.`,
    );
  }
}

const NAMES_SHOWN_MAX = 3;

/**
 * Clients are admitted when all partitions have leaders, so that they need not retry. When no further leader
 * is elected within this time, they are admitted anyway, because the other partitions can serve.
 */
const LEADERS_WAIT_MS_MAX = 500;
/** A single broker waits only for its own disk, and no other broker could serve meanwhile. */
const LEADERS_WAIT_ALONE_MS_MAX = 3_000;

/**
 * Partitions opened in one turn of the event loop. A thousand at once would block clients, and the
 * heartbeats in both directions.
 */
const OPENED_PER_TURN = 32;

export class HostedTopics {
  readonly #options: HostedTopicsOptions;
  readonly #openings: TurnQueue;
  /** Lets partitions with equal settings share them. It is renewed whenever topics or defaults change. */
  #resolveConfig: ReturnType<typeof topicConfigResolver>;
  /** The brokers at the last call of `retargetAll`. */
  #brokers: ReadonlyMap<number, { readonly incarnation: string }> = new Map();

  constructor(options: HostedTopicsOptions) {
    this.#options = options;
    this.#openings = new TurnQueue(options.host, options.replicasPerTurn ?? OPENED_PER_TURN);
    this.#resolveConfig = topicConfigResolver(options.config);
  }

  /**
   * Clients cannot reach a node without the broker role, so a partition that it led would take no writes.
   *
   * @throws ReplicasOnControllerError
   */
  checkRole(): void {
    const { config, image } = this.#options;
    if (config.listeners.length > 0) return;
    const names = [...image().topicsById.values()].flatMap((topic) =>
      this.#localPartitions(topic).map(({ index }) => `${topic.name}-${index}`),
    );
    if (names.length > 0) throw new ReplicasOnControllerError(config.nodeId, names);
  }

  /**
   * Opens the partitions of the image; other logs are deleted or set aside.
   * `done` when clients can be admitted.
   */
  openAll(done: () => void): void {
    const { config, host, image, registry, strays } = this.#options;
    const { topicsById } = image();
    strays.reviewAll();
    this.#resolveConfig = topicConfigResolver(config);
    const waitMs = config.cluster === null ? LEADERS_WAIT_ALONE_MS_MAX : LEADERS_WAIT_MS_MAX;
    let missing = 1;
    let isOver = false;
    let latestMs = host.monotonic.nowMs();
    const admit = (): void => {
      isOver = true;
      timeout?.cancel();
      done();
    };
    const checkTimeout = (): void => {
      const leftMs = latestMs + waitMs - host.monotonic.nowMs();
      if (leftMs <= 0) admit();
      else timeout = host.monotonic.after(leftMs, checkTimeout);
    };
    let timeout: { cancel(): void } | null = null;
    const opened = (): void => {
      missing--;
      latestMs = host.monotonic.nowMs();
      if (missing === 0 && !isOver) admit();
    };
    for (const topic of topicsById.values()) {
      for (const partition of this.#localPartitions(topic)) {
        const { index, replicas } = partition;
        missing++;
        // No client waits for this turn yet, and a coordinator that loads finds these partitions at once.
        if (replicas.length === 1 && registry.get(topic.id, index) === undefined)
          this.#openOne(topic, partition, opened);
        else this.#open(topic.id, index, opened);
      }
    }
    if (missing > 1) checkTimeout();
    opened();
  }

  onImage({ changed, isOtherHistory, removed }: ImageDelta): void {
    const { config, coordinators, deletedTraffic, isDeleted, leaders, registry, strays } = this.#options;
    coordinators.topicsRemoved(
      removed,
      removed.filter(({ id }) => isDeleted(id)),
    );
    for (const topic of removed) {
      for (const { index } of topic.partitions) {
        const replica = registry.get(topic.id, index);
        if (replica === undefined) continue;
        deletedTraffic().add(replica.traffic);
        if (isDeleted(topic.id)) continue;
        // A snapshot lacks the topic, and does not say that it was deleted.
        registry.release(replica);
        strays.review(replica.log);
      }
      registry.delete(topic.id);
      leaders.forget(topic.id);
    }
    if (isOtherHistory) this.#releaseUnknown();
    this.#resolveConfig = topicConfigResolver(config);
    for (const topic of changed) {
      for (const partition of topic.partitions) {
        const replica = registry.get(topic.id, partition.index);
        if (replica !== undefined && isSuperseded(replica.log, partition)) this.#release(replica);
        else this.#retarget(topic, partition);
      }
      registry.configure(topic.id, this.#configOf(topic));
      for (const { index } of this.#localPartitions(topic)) {
        if (registry.get(topic.id, index) === undefined) this.#open(topic.id, index, () => {});
      }
    }
  }

  /** The replica has moved to another broker. Its log is deleted, unless it may have another history. */
  remove(replica: PartitionReplica): void {
    const { image, registry, strays } = this.#options;
    const { index, log, membership, topicId } = replica;
    const partition = image().topicsById.get(topicId)?.partitions[index];
    const mayDiffer = membership.isFenced || (partition !== undefined && predatesRecovery(log, partition));
    const isKept = mayDiffer && log.endOffset > 0;
    this.#close(replica, () => (isKept ? registry.release(replica) : registry.remove(topicId, index)));
    if (isKept) strays.keep(log);
  }

  /** Closes the partitions that only the previous history of the metadata had added to their topics. */
  #releaseUnknown(): void {
    const { image, registry } = this.#options;
    for (const replica of [...registry.all()]) {
      const topic = image().topicsById.get(replica.topicId);
      if (topic !== undefined && replica.index >= topic.partitions.length) this.#release(replica);
    }
  }

  /** The partition no longer exists, or an unclean election has restarted it without the log of this replica. */
  #release(replica: PartitionReplica): void {
    const { registry, strays } = this.#options;
    this.#close(replica, () => registry.release(replica));
    strays.review(replica.log);
  }

  #close(replica: PartitionReplica, close: () => void): void {
    const { coordinators, deletedTraffic } = this.#options;
    coordinators.detach(replica.topicName, replica.index);
    deletedTraffic().add(replica.traffic);
    close();
    coordinators.shares.onLeadershipChanged(replica);
  }

  /** See `MetadataOptions`. */
  epochIfLost({ topicId, index }: PartitionName): number | null {
    const replica = this.#options.registry.get(topicId, index);
    const node = replica?.membership.node;
    if (node?.leader !== null) return null;
    // A first voter that has never had a leader has only the membership that it wrote itself, in term 0.
    return node.state.log.lastTerm === 0 || replica!.log.isDropped ? node.term : null;
  }

  /** The nodes have changed. If a broker has registered with a new disk, its replicas are lost and must be replaced. */
  retargetAll(): void {
    const { brokers, topicsById } = this.#options.image();
    const before = this.#brokers;
    this.#brokers = brokers;
    const hasOtherDisk = (id: number): boolean =>
      brokers.get(id)?.incarnation !== before.get(id)?.incarnation;
    for (const topic of topicsById.values()) {
      for (const partition of this.#localPartitions(topic)) {
        // Pairs and moves may have something to report whenever a broker comes or goes.
        const mayReport =
          partition.replicas.length === 2 || partition.voters.length === 2 || !isSettled(partition);
        if (mayReport || partition.replicas.some(hasOtherDisk)) this.#retarget(topic, partition);
      }
    }
  }

  /** Broker settings that are defaults for topics have changed. */
  configureAll(): void {
    const { config, image, registry } = this.#options;
    this.#resolveConfig = topicConfigResolver(config);
    for (const topic of image().topicsById.values()) registry.configure(topic.id, this.#configOf(topic));
  }

  /** `done` when this broker knows a leader of the partition, or when none can be expected. */
  whenLeaderStands(topicId: string, index: number, done: () => void): void {
    const { config, image, leaders, registry } = this.#options;
    const opened = (): void => {
      const replica = registry.get(topicId, index);
      if (replica !== undefined && replica.replicas.length === 1) replica.membership.whenReady(done);
      else if (image().topicsById.has(topicId)) leaders.whenLed(topicId, index, done);
      else done();
    };
    // Only the brokers of a cluster announce their leaders.
    if (config.cluster !== null || registry.get(topicId, index) !== undefined) opened();
    else this.#openings.run(0, opened);
  }

  #localPartitions(topic: TopicImage): readonly PartitionImage[] {
    return topic.partitions.filter((partition) => this.#isLocal(partition));
  }

  #isLocal(partition: PartitionImage | undefined): partition is PartitionImage {
    return partition !== undefined && hostsOf(partition).includes(this.#options.config.nodeId);
  }

  /**
   * Opens the partition when its turn comes, as the image has it then. `opened` is called when it has a leader or cannot
   * get one.
   */
  #open(topicId: string, index: number, opened: () => void): void {
    const { image, registry } = this.#options;
    this.#openings.run(1, () => {
      const topic = image().topicsById.get(topicId);
      const partition = topic?.partitions[index];
      if (!this.#isLocal(partition) || registry.get(topicId, index) !== undefined) opened();
      else this.#openOne(topic!, partition, opened);
    });
  }

  #openOne(topic: TopicImage, partition: PartitionImage, opened: () => void): void {
    const { coordinators, logger, registry, strays } = this.#options;
    const { index, voters } = partition;
    const name = `${topic.name}-${index}`;
    const isVacant = strays.vacate({ topicId: topic.id, partition: index }, (error) => {
      if (error === null) return this.#open(topic.id, index, opened);
      about(logger, { topic: topic.name }).error(
        `${name} is not served: a stray log in its place cannot be moved: ${error.message}`,
      );
      opened();
    });
    if (!isVacant) return;
    const assignment = assignmentOf(partition);
    const { floor, replicas } = assignment;
    // A replica that was on this broker before has lost the terms that it knew.
    const epochFloor = floor?.term ?? partition.epochFloor;
    const config = this.#configOf(topic);
    const spec = { topicId: topic.id, topicName: topic.name, index, replicas, voters, config, epochFloor };
    const fullDiskUse = topic.isInternal ? 'half' : 'none';
    let replica: PartitionReplica | undefined;
    registry.create({ ...spec, assignment, fullDiskUse }, (error) => {
      // The replica may have been deleted or replaced meanwhile: then the error does not matter.
      if (error !== null && replica?.isRemoved !== true)
        about(logger, { topic: topic.name }).error(`${name} is not served: ${error.message}`);
      opened();
    });
    this.#retarget(topic, partition);
    replica = registry.get(topic.id, index);
    if (replica !== undefined) coordinators.attach(topic, index, replica);
    if (
      originOf(partition).join() === String(this.#options.config.nodeId) &&
      replica?.membership.node?.lastIndex === 0
    ) {
      about(logger, { topic: topic.name }).warn(
        `${name} has no leader: its only replica was on an earlier disk of this broker. Start the broker on that disk. Only if the disk is lost for good, give up all records of the partition with: pyralog cluster abandon ${topic.name} --partitions ${index}`,
      );
    }
  }

  /** A coordinator acts on its records once they are acknowledged, so internal topics are never cached. */
  #configOf({ configs, isInternal }: TopicImage): TopicConfig {
    const config = this.#resolveConfig(configs);
    return isInternal && config.writeCaching !== null ? { ...config, writeCaching: null } : config;
  }

  /**
   * The target is set even if it equals the first voters: a disk may have been replaced and then put back, and the
   * metadata does not show that the group has other members by now.
   */
  #retarget(topic: TopicImage, partition: PartitionImage): void {
    const { image, onAssigned, registry } = this.#options;
    const { index, replicas, transition } = partition;
    const replica = registry.get(topic.id, index);
    if (replica === undefined || (transition === undefined && replicas.length === 1)) return;
    const { brokers } = image();
    const wanted = targetOf(partition).map((nodeId) => ({
      nodeId,
      incarnation: brokers.get(nodeId)?.incarnation ?? ANY_INCARNATION,
    }));
    registry.setTarget(topic.id, index, wanted, [], assignmentOf(partition));
    onAssigned(replica);
  }
}

const assignmentOf = (partition: PartitionImage): Assignment => ({
  absentVoters: 'promoted',
  replicas: hostsOf(partition),
  replicationFactor: Math.min(originOf(partition).length, targetOf(partition).length),
  adding: partition.transition?.adding,
  floor: partition.transition?.floor ?? null,
});
