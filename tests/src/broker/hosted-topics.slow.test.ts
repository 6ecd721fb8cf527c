import { zeroUuid } from '../../../protocol';
import { BrokerWorld } from '../../support/broker-world';
import { ClusterWorld } from '../../support/cluster-world';
import { replicasPerTurn } from '../../support/fixtures';
import { MovingCluster } from '../../support/moving-cluster';

// Clients remember epochs by the name of a topic, and librdkafka's consumers accept none below it.
describe('a topic with the name of a deleted one begins above its leader epoch', () => {
  test('on a single broker, also after restarts and snapshots of the metadata log', async () => {
    const world = new BrokerWorld({ config: { 'metadata.log.max.record.bytes.between.snapshots': '4000' } });
    await world.start();
    let highest = 0;
    for (let round = 0; round < 4; round++) {
      await world.create([{ name: 't', numPartitions: 2 }]);
      for (const index of [0, 1]) expect(world.partition('t', index).leaderEpoch).toBe(highest + 1);
      await world.restart();
      await world.crash();
      highest = world.partition('t').leaderEpoch;
      expect(highest).toBeGreaterThan(2 * round);
      await world.delete([{ name: 't', topicId: zeroUuid }]);
      if (round % 2 === 0) {
        for (let other = 0; other < 30; other++)
          await world.create([{ name: `other-${round}-${other}`, numPartitions: 2 }]);
        await world.restart();
      }
    }
    await world.create([{ name: 'new' }]);
    expect(world.partition('new').leaderEpoch).toBe(1);
  });

  test('in a cluster, whichever brokers have it', async () => {
    const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4, 5] });
    await cluster.start();
    const { metadata } = cluster.broker(2).services;
    const create = (brokerIds: readonly number[]) => {
      const assignments = [{ partitionIndex: 0, brokerIds }];
      const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
      const request = { topics: [topic], validateOnly: false, isAutomatic: false, timeoutMs: 10_000 };
      return cluster.until(new Promise((resolve) => metadata.createTopics(request, resolve)));
    };
    const epoch = (): number => metadata.leadership(metadata.image.topicsByName.get('t')!.id, 0).leaderEpoch;
    await create([3, 4, 5]);
    for (const nodeId of [3, 4]) {
      cluster.crash(nodeId);
      await cluster.pass(3_000);
      await cluster.until(cluster.launch(nodeId));
      await cluster.pass(1_000);
    }
    const before = epoch();
    expect(before).toBeGreaterThan(1);
    const request = { topics: [{ name: 't', topicId: zeroUuid }], timeoutMs: 10_000 };
    await cluster.until(new Promise((resolve) => metadata.deleteTopics(request, resolve)));
    await create([1, 5]);
    expect(epoch()).toBeGreaterThan(before);
  });
});

test('a node that still has replicas does not start as a controller only', async () => {
  const cluster = await MovingCluster.with([[3, 1]], { nodeIds: [1, 2, 3] });
  await cluster.stop(3);
  const start = cluster.launch(3, {
    'process.roles': 'controller',
    listeners: 'CONTROLLER://:9093',
    'controller.listener.names': 'CONTROLLER',
  });
  await expect(cluster.until(start)).rejects.toThrow('is a replica of t-0. Start it with the broker role');
  await cluster.pass(1_000);
  expect(await cluster.write('a=1')).toBe('NONE');
});

test.each([
  [1, 40],
  [40, 1],
])('a single broker opens %i topics of %i partitions over several turns', async (count, numPartitions) => {
  const world = new BrokerWorld();
  const { partitions } = (await world.start()).services;
  const replicas = () => [...partitions.all()].filter(({ topicName }) => topicName.startsWith('t'));
  const topics = Array.from({ length: count }, (_, at) => ({
    name: `t${at}`,
    numPartitions,
    replicationFactor: 1,
    assignments: null,
    configs: [{ name: 'retention.ms', value: '60000' }],
  }));
  let ledCount = -1;
  const request = { topics, validateOnly: false, isAutomatic: false, timeoutMs: 10_000 };
  world.metadata.createTopics(request, (results) => {
    expect(results.filter(({ errorCode }) => errorCode !== 0)).toEqual([]);
    ledCount = replicas().filter(({ leaderId }) => leaderId >= 0).length;
  });
  while (ledCount < 0) {
    const before = replicas().length;
    world.world.scheduler.step();
    expect(replicas().length - before).toBeLessThanOrEqual(replicasPerTurn);
  }
  expect(ledCount).toBe(40);
  expect(new Set(replicas().map(({ config }) => config)).size).toBe(count);
});
