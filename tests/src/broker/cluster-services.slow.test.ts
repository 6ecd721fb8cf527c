import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';

/** A partition on brokers 1, 4 and 5; 2 and 3 have no replica of it. */
async function startedWithPartition(): Promise<ClusterWorld> {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4, 5] });
  await cluster.start();
  const { topics } = await cluster.request(2, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [
      {
        name: 't',
        numPartitions: -1,
        replicationFactor: -1,
        assignments: [{ partitionIndex: 0, brokerIds: [1, 4, 5] }],
        configs: [],
      },
    ],
    timeoutMs: 30_000,
    validateOnly: false,
  });
  expect(errorName(topics[0]!.errorCode)).toBe('NONE');
  return cluster;
}

async function leaderOf(cluster: ClusterWorld, via: number): Promise<string> {
  const { topics } = await cluster.request(via, MetadataRequest, MetadataResponse, 9, {
    topics: [{ name: 't' }],
    allowAutoTopicCreation: false,
  });
  const { errorCode, leaderId } = topics[0]!.partitions[0]!;
  return `${leaderId} ${errorName(errorCode)}`;
}

const leadersOf = async (cluster: ClusterWorld, ...via: readonly number[]): Promise<readonly string[]> => {
  const leaders = [];
  for (const nodeId of via) leaders.push(await leaderOf(cluster, nodeId));
  return leaders;
};

const NONE_LEADS = '-1 LEADER_NOT_AVAILABLE';

test('no broker names a leader that has lost its majority, and all name the next one', async () => {
  const cluster = await startedWithPartition();
  expect(await leadersOf(cluster, 1, 2, 3, 4, 5)).toEqual(Array(5).fill('1 NONE'));
  cluster.crash(4);
  cluster.crash(5);
  await cluster.pass(5_000);
  expect(await leadersOf(cluster, 1, 2, 3)).toEqual(Array(3).fill(NONE_LEADS));
  await cluster.until(cluster.launch(4));
  await cluster.pass(2_000);
  expect(new Set(await leadersOf(cluster, 1, 2, 3, 4))).toEqual(new Set([await leaderOf(cluster, 1)]));
  expect(await leaderOf(cluster, 2)).toMatch(/^[14] NONE$/);
});

test('no broker names a coordinator whose partition has no leader', async () => {
  const cluster = new ClusterWorld({
    nodeIds: [1, 2, 3, 4, 5],
    config: { 'offsets.topic.num.partitions': '1' },
  });
  await cluster.start();
  const coordinatorOf = async (via: number): Promise<string> => {
    const response = await cluster.request(via, FindCoordinatorRequest, FindCoordinatorResponse, 3, {
      key: 'g',
    });
    return `${response.nodeId} ${errorName(response.errorCode)}`;
  };
  expect(await coordinatorOf(1)).toMatch(/^\d NONE$/);
  const { topicsByName } = cluster.broker(1).services.metadata.image;
  const { replicas } = topicsByName.get('__consumer_offsets')!.partitions[0]!;
  const others = [1, 2, 3, 4, 5].filter((nodeId) => !replicas.includes(nodeId));
  for (const nodeId of replicas.slice(1)) cluster.crash(nodeId);
  await cluster.pass(5_000);
  expect(await Promise.all(others.map(coordinatorOf))).toEqual(
    others.map(() => '-1 COORDINATOR_NOT_AVAILABLE'),
  );
});

test('a leader that starts again and leads no longer is not named', async () => {
  const cluster = await startedWithPartition();
  for (const nodeId of [1, 4, 5]) cluster.crash(nodeId);
  await cluster.until(cluster.launch(1));
  await cluster.pass(2_000);
  expect(await leadersOf(cluster, 1, 2, 3)).toEqual(Array(3).fill(NONE_LEADS));
});

test('a broker that was cut off while a leader stepped down learns of it afterwards', async () => {
  const cluster = await startedWithPartition();
  const { network } = cluster.world;
  for (const nodeId of [1, 2]) network.block('10.0.0.3', `10.0.0.${nodeId}`);
  cluster.crash(4);
  cluster.crash(5);
  await cluster.pass(5_000);
  network.heal();
  await cluster.pass(5_000);
  expect(await leadersOf(cluster, 1, 2, 3)).toEqual(Array(3).fill(NONE_LEADS));
});
