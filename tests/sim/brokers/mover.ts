/** Moves replicas, calls moves off, drains brokers and changes voters, without waiting for any of it to end. */
import {
  AddRaftVoterRequest,
  AddRaftVoterResponse,
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  DescribeQuorumRequest,
  DescribeQuorumResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponse,
} from '../../../protocol';
import { SimulatedClient } from './client';
import { LostError } from './connection';
import { targetOf } from './direct-writer';
import { brokerIdsOf } from './plan';
import { PlainProducer } from './producer';

const timeoutMs = 200;
const BROKER = 4;
const SET = 0;
const OFFSETS = ['__consumer_offsets', 'offsets.topic.num.partitions'] as const;
/** Only the offsets topic has transactions, so it moves most. */
const INTERNAL_TOPICS = [
  OFFSETS,
  OFFSETS,
  OFFSETS,
  ['__transaction_state', 'transaction.state.log.num.partitions'],
  ['__share_group_state', 'share.coordinator.state.topic.num.partitions'],
] as const;

export class Mover extends SimulatedClient {
  readonly #producer = new PlainProducer(this.scene, `${this.name}.out`);
  readonly #bursts: Promise<void>[] = [];

  async play(): Promise<void> {
    const { random, scene } = this;
    const restMs = random.pick(scene.has('moves') ? [50, 150, 300] : [10, 40, 150, 2_000]);
    // With fewer than three voters, a lost disk could be the last one that has the metadata.
    const changesVoters = scene.plan.faultEveryMs.wipe === 0;
    for (await scene.rest(restMs); scene.phase === 'storm'; await scene.rest(restMs)) {
      try {
        if (random.chance(0.9)) await this.#move();
        else if (changesVoters && random.chance(0.5)) await this.#changeVoter();
        else await this.#drain();
      } catch (error) {
        if (!(error instanceof LostError)) throw error;
      }
    }
    await Promise.all(this.#bursts.splice(0));
  }

  /** A change of the members takes a few milliseconds, in which the other clients rarely write. */
  async #writeBurst(topicName: string, index: number): Promise<void> {
    const view = await this.#producer.insist(() => this.#producer.steadyView(topicName));
    if (view === null) return;
    const target = targetOf(this.scene, { topicName, topicId: view.topicId, index });
    await this.#producer.writeTo(target, -1, 8, this.random.pick([0.5, 2]));
  }

  async #move(): Promise<void> {
    const { random } = this;
    const { brokerSettings, movedFactors, topics } = this.scene.plan;
    const [internalName, setting] = random.pick(INTERNAL_TOPICS.filter(([, key]) => key in brokerSettings));
    const internal = { name: internalName, partitions: Number(brokerSettings[setting]) };
    const { name, partitions } = random.chance(0.4) ? internal : random.pick(topics);
    const left = brokerIdsOf(this.scene.plan);
    const drawn = Array.from(
      { length: random.pick(movedFactors!) },
      () => left.splice(random.below(left.length), 1)[0]!,
    );
    const partitionIndex = random.below(partitions);
    const mayBurst = this.scene.has('moves') && name !== internalName;
    const exchange = {
      request: AlterPartitionReassignmentsRequest,
      response: AlterPartitionReassignmentsResponse,
    };
    for (const replicas of random.chance(0.3) ? [drawn, null] : [drawn]) {
      if (mayBurst && (replicas === null || random.chance(0.2)))
        this.#bursts.push(this.#writeBurst(name, partitionIndex));
      this.note(() => `${name}-${partitionIndex} is to be on ${replicas ?? 'its old brokers'}`);
      await this.request(this.anyNode(), exchange, {
        timeoutMs,
        topics: [{ name, partitions: [{ partitionIndex, replicas }] }],
      });
      await this.scene.rest(4);
    }
  }

  async #drain(): Promise<void> {
    const value = String(this.anyNode());
    this.note(() => `drains ${value}`);
    const configs = [{ name: 'cluster.drained.brokers', configOperation: SET, value }];
    await this.request(
      this.anyNode(),
      { request: IncrementalAlterConfigsRequest, response: IncrementalAlterConfigsResponse },
      { resources: [{ resourceType: BROKER, resourceName: '', configs }], validateOnly: false },
    );
  }

  async #changeVoter(): Promise<void> {
    const { topics } = await this.request(
      this.anyNode(),
      { request: DescribeQuorumRequest, response: DescribeQuorumResponse },
      { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] },
      { versionMin: 2 },
    );
    const { currentVoters, observers } = topics[0]!.partitions[0]!;
    if (currentVoters.length === 0) return;
    const node = this.random.pick([...currentVoters, ...observers]);
    const voter = { clusterId: null, voterId: node.replicaId, voterDirectoryId: node.replicaDirectoryId };
    this.note(() => `changes the vote of ${node.replicaId}`);
    if (observers.includes(node)) {
      const exchange = { request: AddRaftVoterRequest, response: AddRaftVoterResponse };
      await this.request(this.anyNode(), exchange, { ...voter, timeoutMs, listeners: [] });
    } else
      await this.request(
        this.anyNode(),
        { request: RemoveRaftVoterRequest, response: RemoveRaftVoterResponse },
        voter,
      );
  }
}
