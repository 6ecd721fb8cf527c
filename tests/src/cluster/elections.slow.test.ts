import { CreateTopicsRequest, CreateTopicsResponse } from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';

const PARTITIONS = 6;

test.each([
  { name: 'no delays', syncMs: [0, 0, 0], delayMs: 0, failoverMsMax: 300 },
  { name: 'an fsync of 2 s on every node', syncMs: [2_000, 2_000, 2_000], delayMs: 0, failoverMsMax: 10_000 },
  { name: 'an fsync of 2 s on one survivor', syncMs: [0, 0, 2_000], delayMs: 0, failoverMsMax: 10_000 },
  { name: 'a round trip of 300 ms', syncMs: [0, 0, 0], delayMs: 150, failoverMsMax: 10_000 },
])('a cluster forms and fails over with $name', async ({ syncMs, delayMs, failoverMsMax }) => {
  const cluster = new ClusterWorld();
  cluster.world.network.faults.delayMs = delayMs;
  for (const [at, ms] of syncMs.entries()) cluster.node(at + 1).machine.disk.faults.syncMs = ms;
  await cluster.until(Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId))), 120_000);
  const assignments = Array.from({ length: PARTITIONS }, (_, partitionIndex) => ({
    partitionIndex,
    brokerIds: partitionIndex % 2 === 0 ? [1, 2, 3] : [1, 3, 2],
  }));
  const { topics } = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name: 'orders', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
    timeoutMs: 30_000,
  });
  expect(topics[0]!.errorCode).toBe(0);
  const replicas = () =>
    cluster.running
      .flatMap(({ broker }) => broker!.upkeep.replicas())
      .filter(({ topicName }) => topicName === 'orders');
  const isLed = (): boolean =>
    replicas().filter(({ membership }) => membership.member?.node.isTermCommitted).length === PARTITIONS;
  const lastEpoch = (): number => Math.max(...replicas().map(({ leaderEpoch }) => leaderEpoch));
  await cluster.untilTrue(() => isLed() && replicas().every(({ log }) => log.durableIndex >= 2));
  const epoch = lastEpoch();

  cluster.crash(1);
  await cluster.untilTrue(isLed, failoverMsMax);
  // Votes can split until the timeout has grown beyond the round trip.
  expect(lastEpoch() - epoch).toBeLessThanOrEqual(delayMs > 0 ? 4 : 2);
});
