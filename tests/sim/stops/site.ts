/** A cluster with topics of two to five replicas, and a client that writes to all their partitions. */
import { ErrorCode, errorName, ProduceRequest, ProduceResponse } from '../../../protocol';
import { alterConfigs, ResourceType } from '../../../src/client/admin/configs';
import { createTopics } from '../../../src/client/admin/topics';
import type { Cluster } from '../../../src/client/cluster';
import { BrokerConnectionError, ResponseError } from '../../../src/client/errors';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { clientOf } from '../../src/migration/common/source';
import { ClusterWorld } from '../../support/cluster-world';
import { textBatch } from '../../support/fixtures';
import { SeededRandom } from '../random';
import { check } from '../violation';

export const PARTITIONS = 3;
const WRITE_TIMEOUT_MS = 300;
const PROGRESS_MS_MAX = 10_000;
/** By then, every broker that could be elected has heard that a replica is out of sync. */
const ANNOUNCED_MS = 1_000;

export class Site extends ClusterWorld {
  readonly random: SeededRandom;
  readonly nodeIds: readonly number[];
  readonly brokerIds: readonly number[];
  readonly topics: readonly { readonly name: string; readonly replicationFactor: number }[];
  readonly lines: string[] = [];
  readonly counts: Record<string, number> = {};
  /** The replicas that are out of sync, by partition and node, with the high watermark at the time that they left. */
  readonly #outOfSync = new Map<string, { readonly sinceMs: number; readonly offset: number }>();

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    const nodeIds = [1, 2, 3, 4, 5].slice(0, random.between(3, 5));
    const brokerIds = nodeIds.length > 3 && random.chance(0.3) ? nodeIds.slice(1) : nodeIds;
    const ofController = {
      'process.roles': 'controller',
      listeners: 'CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
    };
    super({
      seed,
      nodeIds,
      config: { 'cluster.balance': 'false', 'replica.lag.time.max.ms': random.pick(['1000', '30000']) },
      configOf: (nodeId) => (brokerIds.includes(nodeId) ? {} : ofController),
    });
    this.random = random;
    this.nodeIds = nodeIds;
    this.brokerIds = brokerIds;
    this.topics = ['a', 'b'].map((name) => ({
      name,
      replicationFactor: random.between(2, brokerIds.length),
    }));
  }

  get nowMs(): number {
    return this.world.scheduler.nowMs;
  }

  note(kind: string, detail: unknown): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.lines.push(`${Math.round(this.nowMs)} ms  ${kind}: ${JSON.stringify(detail)}`);
  }

  async found(): Promise<void> {
    await this.start();
    const topics = this.topics.map((topic) => ({
      ...topic,
      partitions: PARTITIONS,
      configs: Object.entries({
        'min.insync.replicas': `${this.random.between(1, topic.replicationFactor - 1)}`,
        'follower.replication.throttled.replicas': '*',
      }),
    }));
    this.note('clusters', { nodes: this.nodeIds, brokers: this.brokerIds, topics });
    await this.admin((client) => createTopics(client, topics));
    await this.checkWritable('the start');
  }

  /** Runs a command through any broker. undefined if it fails. */
  async admin<T>(work: (client: Cluster) => Promise<T>): Promise<T | undefined> {
    const brokers = this.running.filter(({ nodeId }) => this.brokerIds.includes(nodeId));
    if (brokers.length === 0) return undefined;
    const client = clientOf(this.world, this.random.pick(brokers).machine.address);
    try {
      return await this.until(work(client).finally(() => client.close()));
    } catch (error) {
      if (error instanceof BrokerConnectionError || error instanceof ResponseError) return undefined;
      throw error;
    }
  }

  /** Returns whether the controller has confirmed the change. */
  async configure(key: string, value: number): Promise<boolean> {
    const change = { operation: 'set', key, value: `${value}` } as const;
    const all = { type: ResourceType.broker, name: '' };
    return (await this.admin((client) => alterConfigs(client, all, [change]).then(() => true))) === true;
  }

  replicasOn(nodeId: number): PartitionReplica[] {
    const replicas = this.node(nodeId).broker?.upkeep.replicas() ?? [];
    return replicas.filter(({ topicName }) => !topicName.startsWith('__'));
  }

  /** Sends one record with `acks=all` to every leader. Returns the error codes by partition. */
  async write(sizeBytes = 1): Promise<ReadonlyMap<string, number>> {
    const results = new Map<string, number>();
    for (const nodeId of this.brokerIds) {
      const led = this.replicasOn(nodeId).filter(({ isLeader }) => isLeader);
      if (led.length === 0) continue;
      const topicData = this.topics.map(({ name }) => ({
        name,
        partitionData: led
          .filter(({ topicName }) => topicName === name)
          .map(({ index }) => ({ index, records: textBatch('x'.repeat(sizeBytes)) })),
      }));
      const request = { transactionalId: null, acks: -1, timeoutMs: WRITE_TIMEOUT_MS, topicData };
      const { responses } = await this.request(nodeId, ProduceRequest, ProduceResponse, 9, request);
      for (const { name, partitionResponses } of responses) {
        for (const { errorCode, index } of partitionResponses)
          if (results.get(`${name}-${index}`) !== ErrorCode.NONE) results.set(`${name}-${index}`, errorCode);
      }
      this.#checkInSync();
    }
    return results;
  }

  /** All partitions must take a record in the same round, and the metadata log a change. */
  async checkWritable(cause: string): Promise<void> {
    const deadlineMs = this.nowMs + PROGRESS_MS_MAX;
    for (;;) {
      const results = [...(await this.write())];
      if (results.filter(([, code]) => code === ErrorCode.NONE).length === this.topics.length * PARTITIONS)
        break;
      check(
        this.nowMs < deadlineMs,
        () =>
          `writable: after ${cause}, writes get only ${results.map(([name, code]) => `${name} ${errorName(code)}`).join(', ')}`,
      );
      await this.watch(200);
    }
    // The command may have chosen a broker that has a fault.
    for (let attempt = 1; !(await this.changeMetadata()); attempt++)
      check(attempt < 20, () => `writable: after ${cause}, the metadata cannot be changed`);
  }

  changeMetadata(): Promise<boolean> {
    return this.configure('log.retention.ms', 1e9 + this.random.below(1e6));
  }

  /** Lets time pass, and checks the in-sync replicas meanwhile. */
  async watch(durationMs: number): Promise<void> {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; ) {
      await this.pass(20);
      this.#checkInSync();
    }
  }

  #checkInSync(): void {
    for (const leader of this.brokerIds
      .flatMap((id) => this.replicasOn(id))
      .filter(({ isReady }) => isReady)) {
      const copyOn = (nodeId: number) => this.replicasOn(nodeId).find(({ name }) => name === leader.name);
      if (leader.replicas.some((id) => (copyOn(id)?.leaderEpoch ?? 0) > leader.leaderEpoch)) continue;
      for (const nodeId of leader.replicas) {
        const key = `${leader.name} on node ${nodeId}`;
        const left = this.#outOfSync.get(key);
        if (!leader.reportedInSync.includes(nodeId)) {
          this.#outOfSync.set(key, left ?? { sinceMs: this.nowMs, offset: leader.highWatermark });
          continue;
        }
        this.#outOfSync.delete(key);
        const copy = copyOn(nodeId);
        if (left === undefined || copy === undefined || this.nowMs - left.sinceMs < ANNOUNCED_MS) continue;
        check(
          copy.endOffset >= left.offset,
          () => `in-sync: ${key} is in sync again at offset ${copy.endOffset} of ${left.offset}`,
        );
      }
    }
  }
}
