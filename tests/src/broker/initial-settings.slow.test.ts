// The settings with which `kafka-storage format` shapes a new cluster.
import { selectableFeatures } from '../../../src/config/initial-features';
import { servedFeatures } from '../../../src/metadata/features';
import { MovingCluster } from '../../support/moving-cluster';

const ALL = '10.0.0.1:9093,10.0.0.2:9093,10.0.0.3:9093';

const world = (servers: string, config: Record<string, string> = {}): MovingCluster =>
  new MovingCluster({
    config: {
      'process.roles': 'broker,controller',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': '',
      'controller.quorum.bootstrap.servers': servers,
      ...config,
    },
  });

const launch = (cluster: MovingCluster, nodeIds: readonly number[], initial: string) =>
  Promise.all(nodeIds.map((nodeId) => cluster.launch(nodeId, { 'initial.controllers': initial })));

test.each([
  ['false', [1]],
  ['true', [1, 2, 3]],
])('a standalone controller starts alone; with auto-join %s the voters become %j', async (joins, voters) => {
  const cluster = world(ALL, { 'controller.quorum.auto.join.enable': joins });
  await cluster.until(launch(cluster, [1], 'standalone'));
  await cluster.until(launch(cluster, [2, 3], 'none'));
  await cluster.pass(2_000);
  expect((await cluster.voters()).sort()).toEqual(voters);
});

test('a standalone controller that is formatted again joins its running cluster', async () => {
  const cluster = world(ALL, { 'controller.quorum.auto.join.enable': 'true' });
  await cluster.until(Promise.all([launch(cluster, [1], 'standalone'), launch(cluster, [2, 3], 'none')]));
  await cluster.pass(2_000);
  cluster.wipe(1);
  await cluster.pass(5_000);
  await cluster.until(launch(cluster, [1], 'standalone'));
  expect(cluster.broker(1).clusterId).toBe(cluster.broker(2).clusterId);
});

test.each([ALL, '10.0.0.9:9093'])(
  'without initial controllers, no node founds a cluster at %s',
  async (servers) => {
    const cluster = world(servers);
    void launch(cluster, [1, 2, 3], 'none');
    await cluster.pass(15_000);
    expect(cluster.running).toHaveLength(0);
    expect(cluster.node(1).lines.join()).toContain('not an initial controller');
  },
);

test.each([ALL, '10.0.0.1:9093'])('the initial controllers are the voters, not %s', async (servers) => {
  const cluster = world(servers);
  const initial = '1@10.0.0.1:9093,2@10.0.0.2:9093';
  const early = [launch(cluster, [1], initial), launch(cluster, [3], 'none')];
  await cluster.pass(11_000);
  expect(cluster.node(1).lines.join()).not.toMatch(/founded/i);
  await cluster.until(Promise.all([...early, launch(cluster, [2], initial)]));
  // Later starts do not have the setting.
  for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
  await cluster.start();
  expect((await cluster.voters()).sort()).toEqual([1, 2]);
});

test('a new cluster has the initial feature levels', async () => {
  const cluster = world(ALL, { 'initial.feature.levels': 'group.version=0,transaction.version=1' });
  await cluster.start();
  const levels = ['group', 'transaction', 'share'].map((name) =>
    cluster.metadata.image.features.get(`${name}.version`),
  );
  expect(levels).toEqual([undefined, 1, 2]);
});

test('each feature that can be lowered can also start lower', () => {
  const lowerable = servedFeatures.filter(({ isLowerable }) => isLowerable);
  expect(selectableFeatures).toEqual(new Map(lowerable.map(({ maxLevel, name }) => [name, maxLevel])));
});

test.each([
  ['initial.feature.levels', 'group.version=2'],
  ['initial.feature.levels', 'metadata.version=7'],
  ['initial.controllers', '1@a:1,1@b:1'],
])('%s=%s stops the start', async (key, value) => {
  await expect(world(ALL).launch(1, { [key]: value })).rejects.toThrow(key);
});
