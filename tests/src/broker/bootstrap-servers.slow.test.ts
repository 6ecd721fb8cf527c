import { ClusterWorld } from '../../support/cluster-world';

const world = (servers: string, nodeIds: readonly number[], seed = 1): ClusterWorld =>
  new ClusterWorld({
    seed,
    nodeIds,
    config: {
      'process.roles': 'broker,controller',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': '',
      'controller.quorum.bootstrap.servers': servers,
    },
  });

const founders = (cluster: ClusterWorld): number[] =>
  cluster.running.filter(({ lines }) => lines.join().includes('Founded cluster')).map(({ nodeId }) => nodeId);

test.each([
  [1, 2, 3],
  [2, 1, 3],
  [3, 2, 1],
])('only the node at the one bootstrap server founds, in the order %d, %d, %d', async (...order) => {
  for (const pauseMs of [0, 30, 4_000, 25_000]) {
    const cluster = world('10.0.0.1:9093', [1, 2, 3], pauseMs + 1);
    const starts: Promise<unknown>[] = [];
    for (const nodeId of order) {
      starts.push(cluster.launch(nodeId));
      await cluster.pass(pauseMs);
    }
    await cluster.until(Promise.all(starts));
    expect(founders(cluster)).toEqual([1]);
    const { image, voterIds } = cluster.broker(1).services.metadata;
    expect([[...image.nodes.keys()].sort(), voterIds]).toEqual([[1, 2, 3], [1]]);
  }
});

test('a node whose bootstrap server never responds waits, and founds a cluster only when it is told to', async () => {
  const cluster = world('10.0.0.9:9093', [1]);
  cluster.launch(1).catch(() => {});
  await cluster.pass(300_000);
  const { lines } = cluster.node(1);
  expect(lines.join()).not.toContain('Founded');
  expect(lines.at(-1)).toMatch(/Waiting for the node at 10.0.0.9:9093 .*initial.controllers=standalone/);
  cluster.crash(1);
  await cluster.until(cluster.launch(1, { 'initial.controllers': 'standalone' }));
  expect(founders(cluster)).toEqual([1]);
});

describe('a founder with an empty disk and a fixed cluster.id', () => {
  const config = { 'cluster.id': 'AAAAAAAAAAAAAAAAAAAAAQ' };
  const launch = (cluster: ClusterWorld, nodeId: number) => cluster.launch(nodeId, config).catch(() => {});
  const founded = async (): Promise<ClusterWorld> => {
    const cluster = world('10.0.0.1:9093', [1, 2]);
    await cluster.until(Promise.all([launch(cluster, 1), launch(cluster, 2)]));
    cluster.wipe(1);
    return cluster;
  };

  test('joins the nodes that are running', async () => {
    const cluster = await founded();
    await cluster.pass(3_000);
    void launch(cluster, 1);
    await cluster.pass(2_000);
    expect(cluster.node(1).lines.join()).toMatch(/Joined cluster.*pyralog cluster recover DIR --lost 1/);
  });

  test('is refused by the nodes that start after it has founded again', async () => {
    const cluster = await founded();
    cluster.crash(2);
    await cluster.until(launch(cluster, 1));
    void launch(cluster, 2);
    await cluster.pass(1_000);
    for (const nodeId of [1, 2])
      expect(cluster.node(nodeId).lines.join()).toContain('belong to two clusters');
  });
});

test.each([
  ['controller.quorum.voters', '1@localhost:9093'],
  ['controller.quorum.bootstrap.servers', 'localhost:9093'],
])('a lone broker with %s=%s founds its cluster without a delay', async (key, value) => {
  const cluster = world('', [1]);
  await cluster.until(cluster.launch(1, { [key]: value, 'offsets.topic.replication.factor': '1' }));
  expect(cluster.world.scheduler.nowMs).toBeLessThan(200);
});

test('a sole voter that has lost its disk finds its brokers, whatever its replication factors', async () => {
  const config = { 'controller.quorum.voters': '1@10.0.0.1:9093', 'offsets.topic.replication.factor': '1' };
  const cluster = new ClusterWorld({ nodeIds: [1, 2], config });
  await cluster.start();
  cluster.wipe(1);
  await cluster.pass(3_000);
  cluster.launch(1).catch(() => {});
  await cluster.pass(2_000);
  expect(cluster.node(1).lines.join()).toContain('Joined cluster');
});

test('a new node registers through a bootstrap server that is not the controller', async () => {
  const cluster = world('10.0.0.1:9093', [1, 2, 3]);
  await cluster.until(cluster.launch(2, { 'initial.controllers': 'standalone' }));
  await cluster.until(cluster.launch(1));
  const { services } = await cluster.until(cluster.launch(3));
  expect([founders(cluster), services.metadata.controllerId]).toEqual([[2], 2]);
});
