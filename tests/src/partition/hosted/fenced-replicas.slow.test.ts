// Node 2 is restored and elects a leader with node 3, which was down, while node 1 has the records that both lack.
import { DescribeClusterRequest, DescribeClusterResponse } from '../../../../protocol';
import { restoreSnapshot, takeSnapshot } from '../../../support/disk-snapshots';
import { MovingCluster } from '../../../support/moving-cluster';

const start = (cluster: MovingCluster, ...nodeIds: number[]): Promise<unknown> =>
  cluster.until(Promise.all(nodeIds.map((nodeId) => cluster.launch(nodeId))));

const straysOfNode1 = (cluster: MovingCluster): string[] =>
  cluster
    .node(1)
    .lines.flatMap((line) => /of t-0 is set aside .* (offsets \d+ to \d+)/.exec(line)?.[1] ?? []);

/** Node 1 has "a b c" and a setting. The others are down, and have "a". */
async function afterRestore(reusesTerm: boolean): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([[2, 3, 1]], { nodeIds: [1, 2, 3] });
  await cluster.write('a');
  await cluster.pass(50);
  cluster.crash(3);
  const snapshot = takeSnapshot(cluster, 2);
  if (reusesTerm) {
    cluster.crash(2);
    await start(cluster, 2);
  }
  for (const text of ['b', 'c']) await cluster.write(text);
  for (const bytes of ['5000', '6000', '7000']) await cluster.set('topic', { 'max.message.bytes': bytes });
  await cluster.pass(1_000);
  await restoreSnapshot(cluster, 2, snapshot);
  return cluster;
}

test.each([
  { reusesTerm: true, end: 'is cut off' },
  { reusesTerm: true, end: 'stops' },
  { reusesTerm: true, end: 'crashes' },
  { reusesTerm: false, end: 'crashes' },
])(
  'node 1 sets its history aside and rejoins after it $end (same term: $reusesTerm)',
  async ({ end, reusesTerm }) => {
    const cluster = await afterRestore(reusesTerm);
    if (end === 'stops') await cluster.stop(1);
    else if (end === 'crashes') cluster.crash(1);
    else cluster.cut(1, [2, 3]);
    await start(cluster, 2, 3);
    for (const text of ['x', 'y', 'z']) await cluster.write(text);
    if (end === 'is cut off') cluster.world.network.heal();
    else await start(cluster, 1);
    await cluster.eventually(() => cluster.replicaOn(1)!.highWatermark === 4);
    await cluster.eventually(() => !cluster.topic.configs.has('max.message.bytes'));
    expect(straysOfNode1(cluster)).toEqual(['offsets 0 to 2']);
    const { report } = await cluster.request(1, DescribeClusterRequest, DescribeClusterResponse, 0, {
      includeClusterAuthorizedOperations: false,
      reportQuery: Buffer.from('{"name":"strays"}'),
    });
    expect(JSON.parse(String(report))).toContainEqual(expect.objectContaining({ topic: 't', endOffset: 3 }));
    await cluster.move([1]);
    await cluster.settled();
    expect(await cluster.read()).toBe('a x y z');
  },
);

test('a distant witness objects before a second history begins', async () => {
  const cluster = await afterRestore(true);
  cluster.cut(1, [2, 3]);
  const started = Promise.all([cluster.launch(2), cluster.launch(3)]);
  await cluster.pass(400);
  cluster.world.network.heal();
  await cluster.until(started);
  expect([await cluster.read(), straysOfNode1(cluster)]).toEqual(['a b c', []]);
});
