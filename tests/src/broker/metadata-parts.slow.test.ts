import { ErrorCode } from '../../../protocol';
import { lostCall, transferCall } from '../../../src/metadata/log/peer-messages';
import { BrokerWorld } from '../../support/broker-world';
import { ClusterWorld } from '../../support/cluster-world';
import { MovingCluster } from '../../support/moving-cluster';

test.each([
  ['', 0, 0],
  [' ', 0, 0],
  ['*', ErrorCode.INVALID_REPLICATION_FACTOR, 0],
  ['/data', ErrorCode.INVALID_REPLICATION_FACTOR, 0],
  ['/data,/other', 0, 1],
])(
  'with cordoned.log.dirs="%s" in the file, a new topic gets error %d, after %d warnings',
  async (value, ...expected) => {
    const single = new BrokerWorld({ config: { 'log.dirs': '/data', 'cordoned.log.dirs': value } });
    await single.start();
    const [topic] = await single.create([{ name: 't' }]);
    expect([
      topic!.errorCode,
      single.lines.filter((line) => line.includes('The setting is ignored')).length,
    ]).toEqual(expected);
  },
);

test.each([
  ['-1', undefined],
  ['0', true],
])('with registry.port=%s, a broker registers a schema registry: %s', async (port, expected) => {
  const { services } = await new BrokerWorld({ config: { 'registry.port': port } }).start();
  expect(services.metadata.image.brokers.get(1)!.hasRegistry).toBe(expected);
});

test('a broker without a controller names the missing voters, and registers once one returns', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
  const starting = cluster.launch(1);
  const warning = () => cluster.node(1).lines.find((line) => line.includes('Waiting for the controller'));
  await cluster.untilTrue(() => warning() !== undefined, 60_000);
  expect(warning()).toContain('no link with these voters: 2, 3.');
  await cluster.until(Promise.all([starting, cluster.launch(2)]));
});

test('a default that changes while a broker is down applies to its partitions too', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });
  await cluster.stop(3);
  await cluster.set('brokers', { 'log.retention.ms': '123456' });
  await cluster.until(cluster.launch(3));
  expect([1, 2, 3].map((nodeId) => cluster.replicaOn(nodeId)!.config.retentionMs)).toEqual([
    123_456, 123_456, 123_456,
  ]);
});

test('a dedicated controller registers no schema registry', async () => {
  const cluster = await MovingCluster.with([[2]], {
    nodeIds: [1, 2],
    config: {
      'controller.quorum.voters': '1@10.0.0.1:9093',
      'controller.listener.names': 'CONTROLLER',
      'registry.port': '0',
    },
    configOf: (nodeId): Record<string, string> =>
      nodeId === 1 ? { 'process.roles': 'controller', listeners: 'CONTROLLER://:9093' } : {},
  });
  expect([1, 2].map((nodeId) => cluster.metadata.image.nodes.get(nodeId))).toMatchObject([
    { isControllerOnly: true, hasRegistry: undefined },
    { isControllerOnly: undefined, hasRegistry: true },
  ]);
});

test('a recovery is suggested when all voters are linked and most have lost their disks', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  cluster.crash(1);
  for (const nodeId of [2, 3]) cluster.wipe(nodeId);
  for (const nodeId of [1, 2, 3]) void cluster.launch(nodeId);
  const warning = () => cluster.node(1).lines.find((line) => line.includes('Waiting for the controller'));
  await cluster.untilTrue(() => warning() !== undefined, 60_000);
  expect(warning()).toContain('run pyralog cluster recover');
});

test('a replica tells a peer that it is not lost, and a missing one that it has not moved', async () => {
  const cluster = await MovingCluster.with([[3, 4, 5]]);
  await cluster.write('a');
  const peers = cluster.broker(1).peers!;
  const partition = { topicId: cluster.topic.id, index: 0 };
  const lostEpochAt = (nodeId: number) =>
    cluster.until(
      new Promise((resolve) => lostCall.send(peers, nodeId, partition, 500, (...result) => resolve(result))),
    );
  const transfer = { ...partition, nodeId: 4, timeoutMs: 100 };
  expect(
    await cluster.until(
      new Promise((resolve) => transferCall.send(peers, 2, transfer, 500, (...result) => resolve(result))),
    ),
  ).toEqual([null, false]);
  expect(await lostEpochAt(2)).toEqual([null, null]);
  for (const nodeId of [3, 4]) cluster.crash(nodeId, 'process');
  await cluster.pass(2_000);
  expect(await lostEpochAt(5)).toEqual([null, null]);
});

describe('with controller.quorum.auto.join.enable', () => {
  const warningsOf = (cluster: ClusterWorld, nodeId: number) =>
    cluster.node(nodeId).lines.filter((line) => line.includes('cannot join the voters'));
  const controller = {
    'process.roles': 'broker,controller',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  };

  async function standalone(): Promise<MovingCluster> {
    const cluster = new MovingCluster({
      config: {
        'controller.listener.names': 'CONTROLLER',
        'controller.quorum.voters': '',
        'controller.quorum.bootstrap.servers': '10.0.0.1:9093',
        'controller.quorum.auto.join.enable': 'true',
      },
    });
    await cluster.until(cluster.launch(1, { ...controller, 'initial.controllers': 'standalone' }));
    return cluster;
  }

  test('neither a voter nor a broker asks to join', async () => {
    const cluster = await standalone();
    await cluster.until(cluster.launch(2, { 'process.roles': 'broker' }));
    await cluster.pass(1_000);
    expect([await cluster.voters(), warningsOf(cluster, 1), warningsOf(cluster, 2)]).toEqual([[1], [], []]);
  });

  test('a controller warns of a failed attempt, and tries again', async () => {
    const cluster = await standalone();
    await cluster.until(
      cluster.launch(2, { ...controller, 'initial.controllers': 'none' }).then(() => cluster.crash(1)),
    );
    await cluster.eventually(() => warningsOf(cluster, 2).length > 0, 20_000);
    await cluster.until(cluster.launch(1, controller));
    await cluster.pass(11_000);
    expect([await cluster.voters(), warningsOf(cluster, 2).length]).toEqual([[1, 2], 1]);
  });

  test.each([
    ['before', 1_000],
    ['during', 11_000],
  ])('a controller that stops %s its second attempt warns only of the first', async (_when, delayMs) => {
    const cluster = await standalone();
    await cluster.until(
      cluster.launch(2, { ...controller, 'initial.controllers': 'none' }).then(() => cluster.crash(1)),
    );
    await cluster.pass(delayMs);
    await cluster.until(cluster.broker(2).stop());
    cluster.world.scheduler.advance(30_000);
    expect(warningsOf(cluster, 2)).toHaveLength(1);
  });
});
