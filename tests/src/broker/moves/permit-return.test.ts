import { MovingCluster } from '../../../support/moving-cluster';

/** Node 4 goes on alone while node 5 is cut off. */
async function withPermit(): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([[4, 5]]);
  await cluster.write('a');
  cluster.cut(5, [1, 2, 3, 4]);
  await cluster.eventually(() => cluster.partition.transition?.permit?.nodeId === 4);
  expect(await cluster.write('b')).toBe('NONE');
  return cluster;
}

test('an orderly stop returns the permit first, so that the other replica can lead', async () => {
  const cluster = await withPermit();
  cluster.world.network.heal();
  await cluster.stop(4);
  expect(await cluster.read()).toBe('a b');
});

test('a partition is under-replicated until its permit is returned', async () => {
  const cluster = await withPermit();
  const { metadata } = cluster.broker(4).services;
  const inSync = (): readonly number[] => metadata.leadership(cluster.topic.id, 0).inSyncReplicas;
  cluster.world.network.heal();
  await cluster.eventually(() => cluster.replicaOn(4)!.inSyncReplicas.length === 2);
  expect([metadata.image.topicsByName.get('t')!.partitions[0]!.transition!.permit?.nodeId, inSync()]).toEqual(
    [4, [4]],
  );
  await cluster.eventually(() => inSync().length === 2);
});

test('a broker that can send but no longer receives does not get the permit', async () => {
  const cluster = await MovingCluster.with([[4, 5]]);
  await cluster.write('a');
  // It misses the other replica before it misses the controller.
  cluster.world.network.cut('10.0.0.5', '10.0.0.4');
  await cluster.pass(100);
  for (const id of [1, 2, 3]) cluster.world.network.cut(`10.0.0.${id}`, '10.0.0.4');
  await cluster.eventually(() => Boolean(cluster.partition.transition?.permit));
  expect(cluster.partition.transition!.permit!.nodeId).toBe(5);
  expect(await cluster.write('b')).toBe('NONE');
});
