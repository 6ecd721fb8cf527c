/**
 * Runs on the controller: starts the reassignments that `planMoves` proposes, a few at a time. Each round
 * starts from the metadata, so the next controller continues where this one stops.
 */

import { ErrorCode } from '../../../protocol';
import type { DiskSpace } from '../../../storage';
import { inOrder } from '../../base/in-order';
import type { Peers } from '../../cluster/types';
import type { BrokerConfig } from '../../config/broker-config';
import { DRAINED_BROKERS, drainedBrokers } from '../../config/own-keys';
import type { MonotonicClock, Timer } from '../../host/host';
import {
  type BalancedBroker,
  type BalancedPartition,
  type PlannedMove,
  planMoves,
} from '../../metadata/controller/balance';
import { isCordoned } from '../../metadata/cordoned';
import { isMoving, targetOf } from '../../metadata/transitions';
import type { Metadata, Reassignment } from '../../metadata/types';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import type { FreeSpace } from './free-space';
import { type Factors, MissingReplicas } from './missing-replicas';
import { RackWarnings } from './rack-warnings';
import { type Usage, UsageSurvey } from './usage';

export interface BalancerOptions {
  readonly config: BrokerConfig;
  readonly clock: MonotonicClock;
  readonly logger: Logger;
  readonly peers: Peers;
  readonly freeSpace: Pick<FreeSpace, 'measure'>;
  readonly registry: Pick<PartitionRegistry, 'all'>;
  readonly metadata: () => Metadata;
  /** The broker has a failed or stalled disk, or is cut off. */
  readonly isOutdated: (nodeId: number) => boolean;
  readonly isController: () => boolean;
  /** See `BrokerSessions`. */
  readonly awayMs: (nodeId: number) => number;
}

/** Interval between rounds while there is work. */
const BUSY_MS = 200;
const RESPONSE_MS = 5_000;
/** A few small partitions that an operator has placed by hand stay where they are. */
const SLACK_COUNT = 8;

/** New targets for moves in progress, which the limit on moves has counted already; null if there are none. */
function redirect(
  brokers: readonly BalancedBroker[],
  partitions: readonly BalancedPartition[],
  positions: ReadonlySet<number>,
): readonly PlannedMove[] | null {
  if (positions.size === 0) return null;
  const chosen = partitions.map((partition, at) => ({ ...partition, isMovable: positions.has(at) }));
  const moves = planMoves(brokers, chosen, { evens: false, movesMax: positions.size, slackCount: 0 });
  return moves.length === 0 ? null : moves;
}

export class Balancer {
  readonly #options: BalancerOptions;
  readonly #survey: UsageSurvey;
  readonly #rackWarnings: RackWarnings;
  readonly #missingReplicas: MissingReplicas;
  /**
   * Delay until the next round if partitions need more replicas but cannot get them yet, for example
   * during elections.
   */
  #retryMs = BUSY_MS;
  /** Reassignments whose preferred leader is elected once they complete. */
  #begun: Reassignment[] = [];
  readonly #spaces = new Map<number, DiskSpace>();
  #isDrainBlocked = false;
  /** null during a round. */
  #timer: Timer | null = null;
  #isHurried = false;
  #isClosed = false;

  constructor(options: BalancerOptions) {
    this.#options = options;
    this.#survey = new UsageSurvey(options);
    this.#rackWarnings = new RackWarnings(options.config, options.logger);
    this.#missingReplicas = new MissingReplicas(options);
    this.#wait(false);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Settings, brokers or the controller have changed. */
  hurry(): void {
    this.#isHurried = true;
    this.#retryMs = BUSY_MS;
    if (this.#timer !== null) this.#wait(true);
  }

  #wait(isBusy: boolean, idleMsMax = Number.POSITIVE_INFINITY): void {
    if (this.#isClosed) return;
    const { clock, config } = this.#options;
    const intervalMs = Math.min(idleMsMax, config.int('cluster.balance.interval.ms'));
    this.#timer?.cancel();
    this.#timer = clock.after(isBusy || this.#isHurried ? BUSY_MS : intervalMs, () => this.#round());
  }

  get #isOn(): boolean {
    return this.#options.config.bool('cluster.balance');
  }

  #round(): void {
    const { isController, metadata } = this.#options;
    this.#timer = null;
    this.#isHurried = false;
    if (isController()) this.#rackWarnings.check(metadata());
    if (!isController()) return this.#wait(false);
    const brokers = this.#brokers();
    const takerIds = brokers.filter(({ isAlive, isLeaving }) => isAlive && !isLeaving).map(({ id }) => id);
    this.#missingReplicas.find(takerIds, (factors) => {
      const isWanted = this.#isOn || factors.size > 0 || brokers.some(({ isLeaving }) => isLeaving);
      if (!isWanted || this.#isClosed) return this.#wait(false);
      this.#electLeaders();
      this.#measureSpace(() =>
        this.#survey.request((usageOf) => {
          if (this.#isClosed || !isController()) this.#wait(false);
          else this.#begin(usageOf, factors);
        }),
      );
    });
  }

  #measureSpace(done: () => void): void {
    const living = this.#brokers().filter(({ isAlive }) => isAlive);
    inOrder(
      living,
      ({ id }, next) =>
        this.#options.freeSpace.measure(id, (space) => {
          // A broker that is too busy to respond keeps its last measurement.
          if (space.totalBytes >= 0) this.#spaces.set(id, space);
          next();
        }),
      () => {
        if (!this.#isClosed) done();
      },
    );
  }

  #brokers(): BalancedBroker[] {
    const { awayMs, config, isOutdated, metadata } = this.#options;
    const drained = drainedBrokers(config.value(DRAINED_BROKERS));
    const awayMsMax = this.#isOn ? config.int('cluster.replace.after.ms') : -1;
    return Array.from(metadata().image.brokers.values(), ({ id, isFenced, rack }) => ({
      id,
      rack,
      space: this.#spaces.get(id),
      isCordoned: isCordoned(metadata().image, id),
      isAlive: !isFenced && awayMs(id) === 0 && !isOutdated(id),
      isLeaving: drained.includes(id) || (awayMsMax >= 0 && awayMs(id) > awayMsMax),
    }));
  }

  /** @param factors  Of the partitions that need more replicas. */
  #begin(usageOf: (topicId: string, index: number) => Usage | undefined, factors: Factors): void {
    const { config, logger, metadata } = this.#options;
    const brokers = this.#brokers();
    const staying = new Set(brokers.filter(({ isLeaving }) => !isLeaving).map(({ id }) => id));
    const partitions: BalancedPartition[] = [];
    const lasting = new Set(
      brokers.filter(({ isAlive, isLeaving }) => isAlive || !isLeaving).map(({ id }) => id),
    );
    /** Positions in `partitions` of the moves that keep a replica on a broker that will not return. */
    const stalled = new Set<number>();
    let movingCount = 0;
    let isComplete = true;
    for (const { id, name, partitions: all } of metadata().image.topicsById.values()) {
      for (const partition of all) {
        const { index } = partition;
        const usage = usageOf(id, index);
        const replicas = targetOf(partition);
        // A reassignment to a broker that is leaving may never complete, so it gets a new target.
        const isUnderWay = isMoving(partition) && partition.transition!.adding.every((to) => staying.has(to));
        if (isUnderWay && usage !== undefined) {
          movingCount++;
          if (!replicas.every((nodeId) => lasting.has(nodeId))) stalled.add(partitions.length);
        }
        if (usage === undefined && replicas.some((nodeId) => staying.has(nodeId))) isComplete = false;
        const isMovable = usage !== undefined && !isUnderWay;
        const { adding, removing } = partition.transition ?? {};
        partitions.push({
          name,
          index,
          replicas,
          adding,
          removing,
          sizeBytes: 0,
          bytesPerSecond: 0,
          ...usage,
          isMovable,
        });
      }
    }
    const movesMax = config.int('cluster.balance.moves') - movingCount;
    const moves =
      redirect(brokers, partitions, stalled) ??
      planMoves(brokers, partitions, {
        evens: this.#isOn && isComplete,
        movesMax,
        slackCount: SLACK_COUNT,
        factorOf: ({ name, index, replicas }) =>
          Math.max(replicas.length, factors.get(name)?.get(index) ?? 0),
      });
    if (movingCount === 0) this.#noteBlockedDrain(moves.length === 0, brokers, partitions);
    this.#retryMs = moves.length === 0 && movingCount === 0 && factors.size > 0 ? 2 * this.#retryMs : BUSY_MS;
    if (moves.length === 0) return this.#wait(movingCount > 0, factors.size > 0 ? this.#retryMs : undefined);
    const requested = moves.map(({ partition: { name, index }, replicas }) => ({ name, index, replicas }));
    const request = {
      partitions: requested,
      mayChangeFactor: false,
      isAutomatic: true,
      timeoutMs: RESPONSE_MS,
    };
    metadata().reassign(request, (results) => {
      for (const [at, { errorCode, errorMessage }] of results.entries()) {
        const { partition, replicas } = moves[at]!;
        const way = `${partition.name}-${partition.index} from brokers ${partition.replicas.join()} to ${replicas.join()}`;
        if (errorCode === ErrorCode.NONE) about(logger, { topic: partition.name }).info(`Moving ${way}`);
        else about(logger, { topic: partition.name }).warn(`Could not move ${way}: ${errorMessage}`);
      }
      this.#begun.push(...requested);
      this.#wait(results.some(({ errorCode }) => errorCode === ErrorCode.NONE));
    });
  }

  /** Logs once when only a lack of free space blocks the draining of a broker. */
  #noteBlockedDrain(
    isIdle: boolean,
    brokers: readonly BalancedBroker[],
    partitions: readonly BalancedPartition[],
  ): void {
    const unlimited = brokers.map((broker) => ({ ...broker, space: undefined }));
    const mayBeBlocked = isIdle && brokers.some(({ isLeaving }) => isLeaving);
    const [move] = mayBeBlocked
      ? planMoves(unlimited, partitions, { evens: false, movesMax: 1, slackCount: 0 })
      : [];
    if (move !== undefined && !this.#isDrainBlocked) {
      const { index, name, sizeBytes } = move.partition;
      about(this.#options.logger, { topic: name }).warn(
        `${name}-${index} cannot be moved off its broker: no other has room for ${sizeBytes} bytes`,
      );
    }
    this.#isDrainBlocked = move !== undefined;
  }

  #electLeaders(): void {
    const metadata = this.#options.metadata();
    // A leader that is changing reports no usage, so another round must follow.
    if (this.#begun.length > 0) this.#isHurried = true;
    this.#begun = this.#begun.filter(({ name, index }) => {
      const topic = metadata.image.topicsByName.get(name);
      const partition = topic?.partitions[index];
      if (topic === undefined || partition === undefined) return false;
      if (isMoving(partition)) return true;
      const nodeId = partition.replicas[0]!;
      if (metadata.leadership(topic.id, index).leaderId !== nodeId)
        metadata.electLeader({ topicId: topic.id, index, nodeId, timeoutMs: RESPONSE_MS }, () => {});
      return false;
    });
  }
}
