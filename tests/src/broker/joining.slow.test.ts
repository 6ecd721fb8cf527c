/** Which cluster an empty node founds or joins, and in which role. */
import { ClusterWorld } from '../../support/cluster-world';
import { MovingCluster } from '../../support/moving-cluster';

const listeners = {
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'controller.listener.names': 'CONTROLLER',
};
const voters = (...nodeIds: number[]) => ({
  'controller.quorum.voters': nodeIds.map((id) => `${id}@10.0.0.${id}:9093`).join(),
});
const logOf = (cluster: ClusterWorld, nodeId: number): string => cluster.node(nodeId).lines.join('\n');

test.each(['3', '0'])(
  'with cluster.founding.nodes=%s a wiped founder waits for its cluster',
  async (nodes) => {
    const config = { ...listeners, ...voters(1), 'cluster.founding.nodes': '3' };
    const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3], config });
    const { clusterId } = cluster.broker(1);
    cluster.cut(1, [3]);
    for (const nodeId of [1, 2]) {
      cluster.wipe(nodeId);
      void cluster.launch(nodeId, { 'cluster.founding.nodes': nodes });
    }
    await cluster.pass(12_000);
    expect(logOf(cluster, 1)).toContain(`waits for its cluster: cluster.founding.nodes=${nodes}`);
    expect(logOf(cluster, 1) + logOf(cluster, 2)).not.toMatch(/Founded|Joined/);
    cluster.world.network.heal();
    await cluster.eventually(() =>
      [1, 2].every((id) => logOf(cluster, id).includes(`Joined cluster ${clusterId}`)),
    );
  },
);

test('no voter founds a cluster after a member has dialled one of them', async () => {
  const cluster = await MovingCluster.with([[4]], { nodeIds: [1, 2, 3, 4], config: listeners });
  for (const nodeId of [1, 2, 3]) cluster.wipe(nodeId);
  // Node 1 gets the member's hello, and the member is gone before their contact is complete.
  cluster.world.network.lookupMs.set('10.0.0.1', 400);
  void cluster.launch(1);
  await cluster.pass(200);
  cluster.crash(4);
  for (const nodeId of [2, 3]) void cluster.launch(nodeId);
  await cluster.pass(5_000);
  expect([1, 2, 3].map((id) => logOf(cluster, id)).join()).not.toMatch(/Founded|Joined/);
});

test.each([
  ['a broker with the same id', '3', '1@10.0.0.4:9093'],
  ['a broker with another id', '7', '1@10.0.0.4:9093'],
  ['a voter with the same id', '3', '1@10.0.0.4:9093,3@10.0.0.3:9093'],
  ['a voter with another id', '7', '1@10.0.0.4:9093,7@10.0.0.3:9093'],
])('%s, at the former address of a node of another cluster, joins its own', async (_, nodeId, quorum) => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4, 5], config: { ...listeners, ...voters(1) } });
  const [first] = await cluster.until(Promise.all([1, 2, 3].map((id) => cluster.launch(id))));
  cluster.wipe(3);
  const own = { 'controller.quorum.voters': quorum };
  const newcomer = cluster.launch(3, { ...own, 'node.id': nodeId });
  await cluster.pass(3_000);
  const second = await cluster.until(cluster.launch(4, { ...own, 'node.id': '1' }));
  expect((await cluster.until(newcomer)).clusterId).toBe(second.clusterId);
  expect(second.clusterId).not.toBe(first!.clusterId);
  expect((await cluster.until(cluster.launch(5, { 'node.id': '3' }))).clusterId).toBe(first!.clusterId);
});

test('initial.cluster.id names a new cluster, keeps others out, and can be added to an existing one', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4], config: { ...listeners, ...voters(1) } });
  const launch = async (nodeId: number, id?: string) =>
    (await cluster.until(cluster.launch(nodeId, id ? { 'initial.cluster.id': id } : {}))).clusterId;
  expect(await launch(1, 'first')).toBe('first');
  await expect(launch(2, 'other')).rejects.toThrow(
    'initial.cluster.id=other, and the other brokers belong to first',
  );
  for (const [nodeId, id] of [
    [3, undefined],
    [4, 'later'],
  ] as const) {
    await cluster.stop(1);
    expect([await launch(1, id), await launch(nodeId, 'later')]).toEqual(['first', 'first']);
  }
  cluster.crash(2);
  expect(await launch(2, 'first')).toBe('first');
});

test.each([
  ['four.test', 'four.test'],
  ['localhost', '10.0.0.4'],
])('a node that advertises its controller listener at %s is dialled at %s', async (advertised, dialled) => {
  const own = { 'advertised.listeners': `PLAINTEXT://10.0.0.4:9092,CONTROLLER://${advertised}:9093` };
  const configOf = (nodeId: number) => (nodeId === 4 ? own : {});
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4], config: listeners, configOf });
  await cluster.start();
  // The simulated network knows no names, so the restarted node is reached at the address that it announces.
  cluster.crash(4);
  await cluster.until(cluster.launch(4));
  await cluster.pass(1_000);
  cluster.crash(4);
  await cluster.pass(1_000);
  const { calls } = jest.spyOn(cluster.world.network, 'connect').mock;
  await cluster.pass(2_000);
  expect(new Set(calls.map(([{ address }]) => address))).toEqual(new Set([dialled]));
});

describe('with cluster.third.voter.enable', () => {
  const enabled = { 'cluster.third.voter.enable': 'true' };

  test('one further broker votes, so that any one may fail, until the operator removes it', async () => {
    const cluster = await MovingCluster.with([[1, 2]], { config: { ...voters(1, 2), ...enabled } });
    await cluster.pass(2_000);
    const all = await cluster.voters();
    expect(all).toHaveLength(3);
    const { id: nodeId, incarnation } = cluster.metadata.image.nodes.get(Math.max(...all))!;
    expect(logOf(cluster, 1) + logOf(cluster, 2)).toContain(`Node ${nodeId} is the third voter`);
    for (const voter of all) {
      cluster.crash(voter);
      await cluster.pass(2_000);
      expect(await cluster.write('a')).toBe('NONE');
      await cluster.until(cluster.launch(voter));
      await cluster.settled();
    }
    cluster.metadata.changeVoter({ nodeId, incarnation, isVoter: false, timeoutMs: 1_000 }, () => {});
    await cluster.pass(1_000);
    for (const voter of [1, 2]) cluster.crash(voter);
    await cluster.until(Promise.all([cluster.launch(1), cluster.launch(2)]));
    await cluster.pass(2_000);
    expect(await cluster.voters()).toHaveLength(2);
  });

  test.each([[[1]], [[1, 2, 3]]])('the voters %j stay as they are', async (nodeIds) => {
    const cluster = await MovingCluster.with([[1]], { config: { ...voters(...nodeIds), ...enabled } });
    await cluster.pass(2_000);
    expect((await cluster.voters()).sort()).toEqual(nodeIds);
  });
});
