/** A simulated cluster with one topic, `t`, whose first partition tests write to, move and read back. */
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  errorName,
  FetchRequest,
  FetchResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../protocol';
import { batchPositions, recordsOf } from '../../protocol/batch';
import { isSettled } from '../../src/metadata/transitions';
import type { Metadata, PartitionImage, TopicImage } from '../../src/metadata/types';
import type { PartitionReplica } from '../../src/partition/replica/partition';
import { ClusterWorld, type ClusterWorldOptions } from './cluster-world';
import { textBatch } from './fixtures';

type Settings = Readonly<Record<string, string>>;

export class MovingCluster extends ClusterWorld {
  /** Five brokers that do not balance themselves, unless the options say otherwise. */
  static async with(
    assignments: readonly (readonly number[])[],
    options: ClusterWorldOptions = {},
  ): Promise<MovingCluster> {
    const cluster = new MovingCluster({
      nodeIds: [1, 2, 3, 4, 5],
      ...options,
      config: { 'cluster.balance': 'false', ...options.config },
    });
    await cluster.start();
    const placed = assignments.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
    const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments: placed, configs: [] };
    const { topics } = await cluster.request(cluster.via, CreateTopicsRequest, CreateTopicsResponse, 7, {
      topics: [topic],
      timeoutMs: 30_000,
    });
    expect(topics[0]!.errorMessage).toBeNull();
    return cluster;
  }

  /** The broker that is asked. */
  get via(): number {
    return this.running.find(({ broker }) => broker!.listeners.length > 0)!.nodeId;
  }

  get metadata(): Metadata {
    return this.broker(this.via).services.metadata;
  }

  get topic(): TopicImage {
    return this.metadata.image.topicsByName.get('t')!;
  }

  get partition(): PartitionImage {
    return this.topic.partitions[0]!;
  }

  replicaOn(nodeId: number): PartitionReplica | undefined {
    return this.broker(nodeId)
      .upkeep.replicas()
      .find(({ name }) => name === 't-0');
  }

  /** Running brokers that have a log of the partition. */
  get holders(): number[] {
    return this.running.map(({ nodeId }) => nodeId).filter((nodeId) => this.replicaOn(nodeId));
  }

  get leaders(): number[] {
    return this.holders.filter((nodeId) => this.replicaOn(nodeId)!.isReady);
  }

  /** The voters of the metadata log, as its leader has them. */
  async voters(): Promise<number[]> {
    const quorum = await this.until(
      new Promise<Parameters<Parameters<Metadata['describeQuorum']>[0]>[0]>((resolve) =>
        this.metadata.describeQuorum(resolve),
      ),
    );
    return quorum!.replicas.filter(({ isVoter }) => isVoter).map(({ nodeId }) => nodeId);
  }

  /** A node as requests about voters name it. */
  voter(voterId: number) {
    return {
      clusterId: null,
      voterId,
      voterDirectoryId: this.metadata.image.nodes.get(voterId)!.incarnation,
    };
  }

  async eventually(isDone: () => boolean, withinMs = 10_000): Promise<void> {
    await this.untilTrue(isDone, withinMs);
    expect(isDone()).toBe(true);
  }

  /** Waits until no move is in progress, and the logs that it has left behind are deleted. */
  settled(withinMs?: number): Promise<void> {
    return this.eventually(
      () =>
        this.topic.partitions.every(isSettled) &&
        this.holders.every((id) => this.partition.replicas.includes(id)),
      withinMs,
    );
  }

  async move(replicas: readonly number[] | null, partitionIndex = 0): Promise<string> {
    const request = {
      timeoutMs: 10_000,
      topics: [{ name: 't', partitions: [{ partitionIndex, replicas }] }],
    };
    const { responses } = await this.request(
      this.via,
      AlterPartitionReassignmentsRequest,
      AlterPartitionReassignmentsResponse,
      1,
      request,
    );
    return errorName(responses[0]!.partitions[0]!.errorCode);
  }

  async set(of: 'topic' | 'brokers', settings: Settings): Promise<void> {
    const configs = Object.entries(settings).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const resource =
      of === 'topic' ? { resourceType: 2, resourceName: 't' } : { resourceType: 4, resourceName: '' };
    const request = { resources: [{ ...resource, configs }], validateOnly: false };
    const { responses } = await this.request(
      this.via,
      IncrementalAlterConfigsRequest,
      IncrementalAlterConfigsResponse,
      1,
      request,
    );
    expect(errorName(responses[0]!.errorCode)).toBe('NONE');
  }

  async #leader(): Promise<number> {
    await this.eventually(() => this.leaders.length === 1);
    return this.leaders[0]!;
  }

  /** Another partition must have the same leader as the first. */
  async write(text: string, index = 0): Promise<string> {
    const topicData = [{ name: 't', partitionData: [{ index, records: textBatch(text) }] }];
    const request = { transactionalId: null, acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await this.request(
      await this.#leader(),
      ProduceRequest,
      ProduceResponse,
      9,
      request,
    );
    return errorName(responses[0]!.partitionResponses[0]!.errorCode);
  }

  async read(fetchOffset = 0): Promise<string> {
    const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const { responses } = await this.request(await this.#leader(), FetchRequest, FetchResponse, 11, {
      maxWaitMs: 0,
      minBytes: 0,
      topics,
    });
    const records = responses[0]!.partitions[0]!.records!;
    return [...batchPositions(records)]
      .flatMap((at) => [...recordsOf(records, at)].map(({ value }) => String(value)))
      .join(' ');
  }

  /** Cuts the links between a node and these others. */
  cut(nodeId: number, others: readonly number[]): void {
    for (const other of others) this.world.network.block(`10.0.0.${nodeId}`, `10.0.0.${other}`);
  }
}
