import { electPreferredLeaders } from '../../../../src/client/admin/membership';
import { MovingCluster } from '../../../support/moving-cluster';
import { clientOf } from '../../migration/common/source';

/** The different lists that the running brokers give their clients. */
const inSync = (cluster: MovingCluster): string =>
  [
    ...new Set(
      cluster.running.map(({ broker }) =>
        broker!.services.metadata.leadership(cluster.topic.id, 0).inSyncReplicas.join(),
      ),
    ),
  ].join(' or ');

async function lead(cluster: MovingCluster, replicas: readonly number[]): Promise<void> {
  await cluster.move(replicas);
  await cluster.until(electPreferredLeaders(clientOf(cluster.world, '10.0.0.1')));
  await cluster.pass(100);
  expect(cluster.leaders).toEqual([replicas[0]]);
}

/** The first megabyte passes a throttle. */
async function writeBacklog(cluster: MovingCluster, throttledId: number): Promise<void> {
  await cluster.set('topic', { 'follower.replication.throttled.replicas': `0:${throttledId}` });
  await cluster.set('brokers', { 'follower.replication.throttled.rate': '1' });
  for (let count = 0; count < 8; count++) expect(await cluster.write('x'.repeat(900_000))).toBe('NONE');
}

test('the in-sync replicas have the order of the assignment, and a new leader keeps them', async () => {
  const cluster = await MovingCluster.with([[4, 2, 3]]);
  await cluster.write('a');
  expect(inSync(cluster)).toBe('4,2,3');
  await lead(cluster, [3, 4, 2]);
  expect(inSync(cluster)).toBe('3,4,2');
  expect(cluster.broker(3).services.counters.inSyncShrinks).toBe(0);
});

test('a replica with a failed disk leaves as soon as it is behind, and no new leader takes it back', async () => {
  const cluster = await MovingCluster.with([[3, 4, 2]]);
  Object.assign(cluster.node(4).machine.disk.faults, { writeErrorRate: 1, syncErrorRate: 1 });
  await cluster.write('a');
  await cluster.eventually(() => inSync(cluster) === '3,2', 2_000);
  await lead(cluster, [2, 3, 4]);
  expect(cluster.replicaOn(2)!.reportedInSync).not.toContain(4);
});

test('a replica that is behind stays out after a change of leader, and after a restart of all brokers', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });
  await cluster.stop(3);
  await writeBacklog(cluster, 3);
  await cluster.until(cluster.launch(3));
  await lead(cluster, [2, 1, 3]);
  expect(inSync(cluster)).toBe('2,1');
  for (const nodeId of [1, 2, 3]) cluster.crash(nodeId, 'process');
  await cluster.start();
  await cluster.pass(1_000);
  expect(inSync(cluster)).toBe('2,1');
});

test('of two new replicas, the one that is not throttled is in sync during the move', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]]);
  await writeBacklog(cluster, 5);
  await cluster.move([1, 4, 5]);
  await cluster.eventually(() => inSync(cluster) === '1,4,2,3');
  expect(cluster.replicaOn(1)!.inSyncReplicas).toEqual([1, 2, 3]);
  await cluster.move(null);
  await cluster.eventually(() => inSync(cluster) === '1,2,3');
});
