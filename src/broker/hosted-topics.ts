/** Keeps the replicas and coordinators of this broker in line with the metadata image. */
import type { BrokerConfig } from '../config/broker-config';
import { resolveTopicConfig, type TopicConfig, topicConfigResolver } from '../config/topic-config';
import type { Host } from '../host/host';
import type { ClusterImage } from '../metadata/image';
import type { LeaderTable } from '../metadata/leaders';
import type { ImageDelta } from '../metadata/log/machine';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import { hostsOf, originOf, targetOf } from '../metadata/transitions';
import type { PartitionImage, TopicImage } from '../metadata/types';
import type { Assignment } from '../partition/context';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import { ANY_INCARNATION } from '../partition/raft/target';
import type { PartitionReplica } from '../partition/replica/partition';
import type { PartitionTraffic } from '../telemetry/counters';
import type { Logger } from '../telemetry/logger';
import type { Coordinators } from './coordinators';

export interface HostedTopicsOptions {
  readonly config: BrokerConfig;
  readonly host: Pick<Host, 'monotonic' | 'endOfTurn'>;
  readonly logger: Logger;
  readonly registry: PartitionRegistry;
  readonly coordinators: Coordinators;
  readonly leaders: LeaderTable;
  readonly image: () => ClusterImage;
  /** Takes the traffic of replicas that are deleted. */
  readonly deletedTraffic: () => PartitionTraffic;
  /** The replica was opened, or its assignment may have changed. */
  readonly onAssigned: (replica: PartitionReplica) => void;
  /** Limit on replicated partitions that are opened in one turn of the event loop. Default: 32. */
  readonly replicasPerTurn?: number | undefined;
}

/**
 * Clients are admitted when all partitions have leaders, so that they need not retry. When no further leader
 * is elected within this time, they are admitted anyway, because the other partitions can serve.
 */
const LEADERS_WAIT_MS_MAX = 500;
/** A single broker waits only for its own disk, and no other broker could serve meanwhile. */
const LEADERS_WAIT_ALONE_MS_MAX = 3_000;

/**
 * Replicated partitions opened in one turn of the event loop. A thousand at once would block the
 * heartbeats in both directions.
 */
const OPENED_PER_TURN = 32;

/** A partition of the image that is still to be opened. */
interface Opening {
  readonly topicId: string;
  readonly index: number;
  readonly opened: () => void;
}

export class HostedTopics {
  readonly #options: HostedTopicsOptions;
  #openings: Opening[] = [];

  constructor(options: HostedTopicsOptions) {
    this.#options = options;
  }

  /**
   * Opens the partitions of the image and deletes those that it does not have.
   * `done` when clients can be admitted.
   */
  openAll(done: () => void): void {
    const { config, host, image, registry } = this.#options;
    const { topicsById } = image();
    registry.deleteUnknown(
      (topicId, index) =>
        topicId === METADATA_TOPIC_ID || this.#isLocal(topicsById.get(topicId)?.partitions[index]),
    );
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
    const resolve = topicConfigResolver(config);
    for (const topic of topicsById.values()) {
      missing += this.#localPartitions(topic).length;
      this.#open(topic, resolve(topic.configs), opened);
    }
    if (missing > 1) checkTimeout();
    opened();
  }

  onImage({ changed, removed }: ImageDelta): void {
    const { config, coordinators, deletedTraffic, leaders, registry } = this.#options;
    coordinators.topicsRemoved(removed);
    for (const topic of removed) {
      for (const { index } of topic.partitions) {
        const replica = registry.get(topic.id, index);
        if (replica !== undefined) deletedTraffic().add(replica.traffic);
      }
      registry.delete(topic.id);
      leaders.forget(topic.id);
    }
    const resolve = topicConfigResolver(config);
    for (const topic of changed) {
      const topicConfig = resolve(topic.configs);
      for (const partition of topic.partitions) this.#retarget(topic, partition);
      registry.configure(topic.id, topicConfig);
      this.#open(topic, topicConfig, () => {});
    }
  }

  /** The replica has moved to another broker. */
  remove(replica: PartitionReplica): void {
    const { coordinators, deletedTraffic, registry } = this.#options;
    coordinators.detach(replica.topicName, replica.index);
    deletedTraffic().add(replica.traffic);
    registry.remove(replica.topicId, replica.index);
    coordinators.shares.onLeadershipChanged(replica);
  }

  /** Brokers have registered with new disks: their replicas are lost and must be replaced. */
  retargetAll(): void {
    for (const topic of this.#options.image().topicsById.values()) {
      for (const partition of this.#localPartitions(topic)) this.#retarget(topic, partition);
    }
  }

  /** Broker settings that are defaults for topics have changed. */
  configureAll(): void {
    const { config, image, registry } = this.#options;
    const resolve = topicConfigResolver(config);
    for (const topic of image().topicsById.values()) registry.configure(topic.id, resolve(topic.configs));
  }

  /** `done` when this broker knows a leader of the partition, or when none can be expected. */
  whenLeaderStands(topicId: string, index: number, done: () => void): void {
    const { image, leaders, registry } = this.#options;
    const replica = registry.get(topicId, index);
    if (replica !== undefined && replica.replicas.length === 1) replica.membership.whenReady(done);
    else if (image().topicsById.has(topicId)) leaders.whenLed(topicId, index, done);
    else done();
  }

  #localPartitions(topic: TopicImage): readonly PartitionImage[] {
    return topic.partitions.filter((partition) => this.#isLocal(partition));
  }

  #isLocal(partition: PartitionImage | undefined): partition is PartitionImage {
    return partition !== undefined && hostsOf(partition).includes(this.#options.config.nodeId);
  }

  /** `opened` is called once for each partition here, when it has a leader or cannot get one. */
  #open(topic: TopicImage, config: TopicConfig, opened: () => void): void {
    const wasIdle = this.#openings.length === 0;
    for (const partition of this.#localPartitions(topic)) {
      const { index, replicas } = partition;
      if (this.#options.registry.get(topic.id, index) !== undefined) opened();
      else if (replicas.length === 1) this.#openOne(topic, partition, config, opened);
      else this.#openings.push({ topicId: topic.id, index, opened });
    }
    if (wasIdle && this.#openings.length > 0) this.#openSome();
  }

  /** Opens partitions as in the present image, which may have changed since they were queued. */
  readonly #openSome = (): void => {
    const { config, host, image, replicasPerTurn = OPENED_PER_TURN } = this.#options;
    const { topicsById } = image();
    const settings = new Map<TopicImage, TopicConfig>();
    for (const { topicId, index, opened } of this.#openings.splice(0, replicasPerTurn)) {
      const topic = topicsById.get(topicId);
      const partition = topic?.partitions[index];
      if (topic === undefined || !this.#isLocal(partition)) {
        opened();
        continue;
      }
      const topicConfig = settings.get(topic) ?? resolveTopicConfig(topic.configs, config);
      settings.set(topic, topicConfig);
      this.#openOne(topic, partition, topicConfig, opened);
    }
    if (this.#openings.length > 0) host.endOfTurn(this.#openSome);
  };

  #openOne(topic: TopicImage, partition: PartitionImage, config: TopicConfig, opened: () => void): void {
    const { coordinators, image, logger, registry } = this.#options;
    const { index, voters } = partition;
    const assignment = assignmentOf(partition);
    const { floor, replicas } = assignment;
    // A replica that was here before has forgotten the terms that it knew.
    const epochFloor = floor?.term ?? partition.epochFloor;
    const spec = { topicId: topic.id, topicName: topic.name, index, replicas, voters, config, epochFloor };
    const fullDiskUse = topic.isInternal ? 'half' : 'none';
    registry.create({ ...spec, assignment, fullDiskUse }, (error) => {
      // The replica may have been deleted meanwhile: then the error does not matter.
      if (error !== null && this.#isLocal(image().topicsById.get(topic.id)?.partitions[index]))
        logger.error(`${topic.name}-${index} is not served: ${error.message}`);
      opened();
    });
    this.#retarget(topic, partition);
    const replica = registry.get(topic.id, index);
    if (replica !== undefined) coordinators.attach(topic, index, replica);
  }

  /** Sets a target only where replicas have moved or a disk was replaced: most partitions keep their first voters. */
  #retarget(topic: TopicImage, partition: PartitionImage): void {
    const { image, onAssigned, registry } = this.#options;
    const { index, replicas, transition, voters } = partition;
    const replica = registry.get(topic.id, index);
    if (replica === undefined || (transition === undefined && replicas.length === 1)) return;
    const { brokers } = image();
    const wanted = targetOf(partition).map((nodeId) => ({
      nodeId,
      incarnation: brokers.get(nodeId)?.incarnation ?? ANY_INCARNATION,
    }));
    if (
      transition !== undefined ||
      wanted.some(({ incarnation }, at) => incarnation !== voters[at]!.incarnation)
    )
      registry.setTarget(topic.id, index, wanted, [], assignmentOf(partition));
    onAssigned(replica);
  }
}

const assignmentOf = (partition: PartitionImage): Assignment => ({
  replicas: hostsOf(partition),
  replicationFactor: Math.min(originOf(partition).length, targetOf(partition).length),
  floor: partition.transition?.floor ?? null,
});
