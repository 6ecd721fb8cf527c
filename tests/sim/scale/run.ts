/** Takes one cluster through all phases, and checks that each of them has had its effect. */
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  ErrorCode,
  errorName,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import type { LeadershipImage } from '../../../src/metadata/types';
import { ClusterWorld } from '../../support/cluster-world';
import { textBatch } from '../../support/fixtures';
import { decodeReply, MemoryClient } from '../../support/memory-client';
import { check } from '../violation';
import type { Cost, Phase } from './growth';
import { costPer, type Meter } from './meter';

export const REPLICATION_FACTOR = 3;
/** Whole numbers of heartbeats, so that the idle cost can be subtracted. The writes end before a generation begins. */
const DURATIONS_MS = {
  create: 750,
  idle: 250,
  write: 50,
  announce: 450,
  failover: 750,
  restart: 500,
} as const;
const TIMEOUT_MS = 10_000;
const TOPIC = 'scale';
const PRODUCE_VERSION = 9;
const RECORD = `k=${'v'.repeat(100)}`;

export interface Size {
  readonly brokerCount: number;
  readonly replicasPerBroker: number;
}

export interface Outcome {
  readonly costs: Readonly<Record<Phase, Cost>>;
  /** The simulated time from the kill until every broker names a new leader for every partition. */
  readonly failoverMs: number;
}

export class ScaleRun {
  readonly #cluster: ClusterWorld;
  readonly #meter: Meter;
  readonly #nodeIds: readonly number[];
  readonly #indexes: readonly number[];

  constructor({ brokerCount, replicasPerBroker }: Size, seed: number, meter: Meter) {
    const partitionCount = Math.floor((brokerCount * replicasPerBroker) / REPLICATION_FACTOR);
    this.#nodeIds = Array.from({ length: brokerCount }, (_, at) => at + 1);
    this.#indexes = Array.from({ length: partitionCount }, (_, index) => index);
    this.#meter = meter;
    // With the small journal of the fixtures, a checkpoint of all replicas would fall into an arbitrary phase.
    const config = { 'journal.file.bytes': String(16 << 20) };
    this.#cluster = new ClusterWorld({ seed, nodeIds: this.#nodeIds, config, hasFullTurns: true });
    this.#cluster.world.network.faults.fragmentRate = 0;
  }

  async run(): Promise<Outcome> {
    const cluster = this.#cluster;
    await this.#start(this.#nodeIds);
    await cluster.pass(DURATIONS_MS.idle);
    const create = await this.#measure('create', () => this.#create());
    this.#checkLeaders();
    const idle = await this.#measure('idle');
    const write = await this.#write(this.#indexes);
    const announce = await this.#measure('announce');

    const victimId = cluster.broker(1).services.metadata.controllerId;
    const orphans = this.#indexes.filter((index) => this.#leadership(1, index).leaderId === victimId);
    let failoverMs = 0;
    const failover = await this.#measure('failover', async () => {
      failoverMs = await this.#kill(victimId, orphans);
    });
    this.#checkLeaders();
    const describe = await this.#describe();
    await this.#write(orphans);
    const restart = await this.#measure('restart', () => this.#start([victimId]));
    this.#checkLeaders();

    const brokerCount = this.#nodeIds.length;
    const idleFor = (durationMs: number): Cost => costPer(DURATIONS_MS.idle / durationMs, idle);
    // The links of the dead broker carry no heartbeats.
    const liveLinkShare = (brokerCount - 2) / brokerCount;
    const costs = {
      create: costPer(brokerCount, create, idleFor(DURATIONS_MS.create)),
      idle: costPer(brokerCount, idleFor(1_000)),
      write: costPer(this.#indexes.length, write, idleFor(DURATIONS_MS.write)),
      announce: costPer(brokerCount, announce, idleFor(DURATIONS_MS.announce)),
      failover: costPer(brokerCount - 1, failover, idleFor(liveLinkShare * DURATIONS_MS.failover)),
      describe: costPer(this.#indexes.length, describe),
      restart: costPer(brokerCount, restart, idleFor(DURATIONS_MS.restart)),
    };
    return { costs, failoverMs };
  }

  async #measure(phase: keyof typeof DURATIONS_MS, action?: () => Promise<void>): Promise<Cost> {
    const { scheduler } = this.#cluster.world;
    const endMs = scheduler.nowMs + DURATIONS_MS[phase];
    this.#meter.take();
    await action?.();
    check(scheduler.nowMs <= endMs, () => `the phase "${phase}" took more than ${DURATIONS_MS[phase]} ms`);
    await this.#cluster.pass(endMs - scheduler.nowMs);
    return this.#meter.take();
  }

  async #start(nodeIds: readonly number[]): Promise<void> {
    const cluster = this.#cluster;
    for (const nodeId of nodeIds) this.#meter.watch(cluster.node(nodeId).machine.host.network);
    await cluster.until(Promise.all(nodeIds.map((nodeId) => cluster.launch(nodeId))));
  }

  async #create(): Promise<void> {
    const numPartitions = this.#indexes.length;
    const { topics } = await this.#cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
      topics: [
        { name: TOPIC, numPartitions, replicationFactor: REPLICATION_FACTOR, assignments: [], configs: [] },
      ],
      timeoutMs: TIMEOUT_MS,
    });
    const { errorCode, errorMessage } = topics[0]!;
    check(
      errorCode === ErrorCode.NONE,
      () => `CreateTopics failed with ${errorName(errorCode)}: ${errorMessage}`,
    );
  }

  /** Sends one record to each partition, each in its own request, evenly over most of the phase. */
  async #write(indexes: readonly number[]): Promise<Cost> {
    const cluster = this.#cluster;
    const clients = new Map<number, MemoryClient>();
    for (const { broker, machine, nodeId } of cluster.running)
      clients.set(
        nodeId,
        await MemoryClient.connect(cluster.world, broker!.listeners[0]!.port, machine.address),
      );
    const leaderIds = indexes.map((index) => this.#leadership(cluster.running[0]!.nodeId, index).leaderId);
    const records = textBatch(RECORD);
    const cost = await this.#measure('write', async () => {
      for (const [at, index] of indexes.entries()) {
        const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
        const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
        clients.get(leaderIds[at]!)!.send(ProduceRequest, PRODUCE_VERSION, request);
        await cluster.pass((0.8 * DURATIONS_MS.write) / indexes.length);
      }
    });
    const { length } = [...clients.values()]
      .flatMap(({ frames }) => frames.map((frame) => decodeReply(ProduceResponse, PRODUCE_VERSION, frame)))
      .filter(({ responses }) => responses[0]!.partitionResponses[0]!.errorCode === ErrorCode.NONE);
    check(length === indexes.length, () => `only ${length} of ${indexes.length} records were acknowledged`);
    return cost;
  }

  async #kill(victimId: number, orphans: readonly number[]): Promise<number> {
    const cluster = this.#cluster;
    const { scheduler } = cluster.world;
    const killedMs = scheduler.nowMs;
    cluster.crash(victimId, 'process');
    for (const { nodeId } of cluster.running) {
      for (const index of orphans)
        await cluster.untilTrue(() => ![-1, victimId].includes(this.#leadership(nodeId, index).leaderId));
    }
    return scheduler.nowMs - killedMs;
  }

  async #describe(): Promise<Cost> {
    const cluster = this.#cluster;
    const send = () =>
      cluster.request(cluster.running[0]!.nodeId, MetadataRequest, MetadataResponse, 12, { topics: null });
    // The first request of a process compiles its codecs.
    await send();
    this.#meter.take();
    await send();
    // The broker responds alone, so any messages in that moment are heartbeats.
    return { messages: 0, bytes: 0, blocks: this.#meter.take().blocks };
  }

  /** The first and the last broker name a running leader for each partition, with the running replicas in sync. */
  #checkLeaders(): void {
    const runningIds = this.#cluster.running.map(({ nodeId }) => nodeId);
    for (const nodeId of [runningIds[0]!, runningIds.at(-1)!]) {
      for (const index of this.#indexes) {
        const leadership = this.#leadership(nodeId, index);
        const { inSyncReplicas, leaderId, offlineReplicas } = leadership;
        check(
          runningIds.includes(leaderId) &&
            inSyncReplicas.length + offlineReplicas.length === REPLICATION_FACTOR,
          () => `node ${nodeId} describes partition ${index} as ${JSON.stringify(leadership)}`,
        );
      }
    }
  }

  #leadership(nodeId: number, index: number): LeadershipImage {
    const { metadata } = this.#cluster.broker(nodeId).services;
    return metadata.leadership(metadata.image.topicsByName.get(TOPIC)!.id, index);
  }
}
