import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../../protocol';
import { ClusterWorld } from '../../../support/cluster-world';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';

const INDEXES = Array.from({ length: 12 }, (_, index) => index);

test('a topic in use fails over as a whole, before an idle one', async () => {
  const cluster = new ClusterWorld({ hasFullTurns: true });
  await cluster.start();
  const assignments = INDEXES.map((partitionIndex) => ({ partitionIndex, brokerIds: [3, 1, 2] }));
  const { topics } = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: ['idle', 'used'].map((name) => ({
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments,
      configs: [],
    })),
    timeoutMs: 10_000,
  });
  await cluster.request(3, ProduceRequest, ProduceResponse, 9, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name: 'used', partitionData: [{ index: 0, records: textBatch('v') }] }],
  });
  await cluster.pass(100);
  const { partitions } = cluster.broker(1).services;
  const replicas = topics.map(({ topicId }) => INDEXES.map((index) => partitions.get(topicId, index)!));
  cluster.crash(3, 'process');
  await cluster.pass(50);
  expect(replicas.map((all) => all.filter(({ isReady }) => isReady).length)).toEqual([0, INDEXES.length]);
});

test('a broker that takes seconds to open its logs gets few messages, and is in sync right afterwards', () => {
  let delayMs = 0;
  const cluster = new PartitionCluster({ metadataDelayMs: () => delayMs });
  const { network } = cluster;
  cluster.create(0, { replicas: [1, 2, 3] });
  cluster.pass(500);
  cluster.crash(3, 'process');
  cluster.pass(1_000);
  delayMs = 3_000;
  network.messageCount = 0;
  cluster.start(3);
  cluster.pass(2_900);
  // One probe, one round of heartbeats, and the response of the other follower.
  expect(network.messageCount).toBe(4);
  cluster.pass(300);
  expect(cluster.node(1).leaderships.at(-1)).toBe('0: 1 epoch 1 [1 2 3]');
});
