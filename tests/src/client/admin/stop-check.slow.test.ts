import { requestStopCheck } from '../../../../src/client/admin/stop-check';
import { ClusterWorld } from '../../../support/cluster-world';
import { MovingCluster } from '../../../support/moving-cluster';
import { clientOf } from '../../migration/common/source';

async function obstacles(cluster: ClusterWorld, nodeId: number): Promise<string[] | undefined> {
  const report = await cluster.until(requestStopCheck(clientOf(cluster.world, '10.0.0.1'), nodeId));
  return report?.obstacles.map(({ message, topic }) => `${topic}: ${message}`);
}

test('a replica that is in sync but lacks a record does not count, and may itself stop', async () => {
  const cluster = await MovingCluster.with([[3, 4, 5]]);
  expect(await obstacles(cluster, 3)).toEqual([]);
  cluster.node(5).machine.disk.faults.isStalled = true;
  await cluster.write('a');
  expect(cluster.replicaOn(3)!.inSyncReplicas).toContain(5);
  expect(await obstacles(cluster, 3)).toEqual([
    expect.stringMatching(/^t: no majority would remain; node 5/),
  ]);
  expect(await obstacles(cluster, 5)).toEqual([]);
});

test('a leader may not stop while its followers have no link to each other', async () => {
  const cluster = await MovingCluster.with([[3, 4, 5]]);
  cluster.cut(4, [5]);
  await cluster.eventually(() => !cluster.broker(1).services.fitness.reaches(4, 5));
  expect(await obstacles(cluster, 3)).toEqual([expect.stringMatching(/^t: .*node 4 has no link to node 5/)]);
  expect(await obstacles(cluster, 5)).toEqual([]);
});

test('no node may stop while a partition has no leader, or the cluster no controller', async () => {
  const cluster = await MovingCluster.with([[3]]);
  await cluster.stop(3);
  await cluster.pass(1_000);
  expect(await obstacles(cluster, 4)).toEqual(['t: no leader responds']);
  cluster.crash(2, 'process');
  expect(await obstacles(cluster, 4)).toEqual(['__cluster_metadata: no controller responds']);
});

test('the check needs Describe on the cluster', async () => {
  const config = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
  const cluster = new ClusterWorld({ nodeIds: [1], config });
  await cluster.start();
  expect(await cluster.until(requestStopCheck(clientOf(cluster.world, '10.0.0.1'), 1))).toBeNull();
});
