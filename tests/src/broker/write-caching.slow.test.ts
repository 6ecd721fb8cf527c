// Write caching may lose the newest records of its own topic, and nothing else.
import {
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../protocol';
import { ResourceType } from '../../../src/config/config-entry';
import { MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { heldTexts, ShareMember, settled } from '../../support/share-groups';
import type { SimulatedBroker } from '../../support/simulated-broker';

const ACCEPT = 1;
const config = {
  'write.caching': 'true',
  'offsets.topic.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'group.share.assignment.interval.ms': '0',
};

async function singleBroker() {
  const cluster = await MovingCluster.with([[1]], { nodeIds: [1], config });
  const request: SimulatedBroker['request'] = (...args) => cluster.request(1, ...args);
  const connect = () => MemoryClient.connect(cluster.world, 9092, '10.0.0.1');
  await request(FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'g', keyType: 0 });
  return {
    cluster,
    broker: { world: cluster.world, request, connect } as SimulatedBroker,
    async set(resourceType: number, resourceName: string, name: string, value: string): Promise<void> {
      const resources = [{ resourceType, resourceName, configs: [{ name, value, configOperation: 0 }] }];
      const body = { resources, validateOnly: false };
      const { responses } = await request(
        IncrementalAlterConfigsRequest,
        IncrementalAlterConfigsResponse,
        1,
        body,
      );
      expect(responses[0]!.errorCode).toBe(0);
      await cluster.pass(500);
    },
    async cutPower(): Promise<void> {
      cluster.crash(1);
      await cluster.start();
      await cluster.pass(2_000);
    },
  };
}

test('an internal topic is fsynced even if it is set to be cached', async () => {
  const { broker, cutPower, set } = await singleBroker();
  await set(ResourceType.topic, '__consumer_offsets', 'write.caching', 'true');
  await broker.request(OffsetCommitRequest, OffsetCommitResponse, 8, {
    groupId: 'g',
    generationIdOrMemberEpoch: -1,
    memberId: '',
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: null }] }],
  });
  await cutPower();
  const body = { groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] };
  const { topics } = await broker.request(OffsetFetchRequest, OffsetFetchResponse, 7, body);
  expect(topics[0]!.partitions[0]!.committedOffset).toBe(7);
});

test('a share group gets the records that take the offsets of lost ones', async () => {
  const { broker, cluster, cutPower, set } = await singleBroker();
  await set(ResourceType.group, 'g', 'share.auto.offset.reset', 'earliest');
  const { id } = cluster.topic;
  await cluster.write('a');
  const first = await ShareMember.join(broker, 'm');
  expect(heldTexts(await first.fetch(id, { maxWaitMs: 300 }))).toEqual(['0:a']);
  await cluster.pass(200);
  await cluster.write('b c');
  expect(heldTexts(await first.fetch(id))).toEqual(['1:b', '2:c']);
  await first.acknowledge(id, [settled(0, 2, ACCEPT)]);
  await cutPower();
  await cluster.write('d e f');
  const second = await ShareMember.join(broker, 'n');
  expect(heldTexts(await second.fetch(id, { maxWaitMs: 300 }))).toEqual(['1:d', '2:e', '3:f']);
});

test('a removed replica that is added again before it hears of that fsyncs before it acknowledges', async () => {
  const cluster = await MovingCluster.with([[4, 5]]);
  await cluster.set('topic', { 'write.caching': 'true' });
  await cluster.write('a');
  await cluster.move([4]);
  cluster.world.scheduler.runUntil(() => cluster.replicaOn(5)?.replicas.length === 1, 1_000_000);
  cluster.cut(5, [1, 2, 3]);
  await cluster.move([4, 5]);
  await cluster.pass(1_500);
  expect(cluster.replicaOn(5)!.replicas).toEqual([4]);
  expect(await cluster.write('b')).toBe('NONE');
  for (const nodeId of [4, 5]) cluster.crash(nodeId);
  cluster.world.network.heal();
  await cluster.until(cluster.launch(5));
  expect(await cluster.read()).toBe('a b');
});
