import { availabilityFamilies } from '../../../src/services/admin/metrics/availability-metrics';
import { expositionOf } from '../../../src/services/admin/metrics/exposition';
import { MovingCluster } from '../../support/moving-cluster';

const nodeIds = [1, 2, 3];

async function problemsAt(cluster: MovingCluster, nodeId: number): Promise<string[]> {
  const { availability } = cluster.broker(nodeId).services;
  await cluster.until(new Promise<void>((resolve) => availability.refresh(resolve)));
  return [...availability.problems()].flatMap((one) => (one === null ? [] : `${one.effect}: ${one.message}`));
}

test('every broker reports the full disks of followers that stop their partition, and the leader exports it', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds });
  expect(await problemsAt(cluster, 3)).toEqual([]);
  for (const nodeId of [2, 3]) {
    const { disk } = cluster.node(nodeId).machine;
    disk.faults.spaceSizeBytes = disk.usedSizeBytes() + 1;
  }
  let result = 'NONE';
  for (let count = 0; count < 50 && result === 'NONE'; count++)
    result = await cluster.write('x'.repeat(200_000));
  expect(result).not.toBe('NONE');
  for (const nodeId of nodeIds)
    expect(await problemsAt(cluster, nodeId)).toEqual([
      'no-writes: no majority can append; broker 2 has a full disk; broker 3 has a full disk',
    ]);
  const samplesAt = (nodeId: number): string[] =>
    [...expositionOf(availabilityFamilies([cluster.broker(nodeId)]))].join('').match(/^pyralog.*1$/gm) ?? [];
  expect(nodeIds.map(samplesAt)).toEqual([
    [
      'pyralog_partition_problem{topic="t",partition="0",effect="no-writes",reason="disk-full"} 1',
      'pyralog_unwritable_partitions 1',
    ],
    [],
    [],
  ]);
});

test('a pair is reported as it loses one replica, falls below min.insync.replicas and loses its leader', async () => {
  const cluster = await MovingCluster.with([[4, 5]]);
  cluster.crash(5, 'process');
  await cluster.eventually(() => cluster.partition.transition?.permit?.nodeId === 4);
  await cluster.pass(500);
  expect(await problemsAt(cluster, 1)).toEqual(['one-copy: only the leader is in sync; broker 5 is down']);
  await cluster.set('topic', { 'min.insync.replicas': '2' });
  expect(await problemsAt(cluster, 1)).toEqual([expect.stringContaining('no-writes: acks=all is rejected')]);
  cluster.crash(4, 'process');
  await cluster.until(cluster.launch(5));
  await cluster.pass(1_000);
  expect(await problemsAt(cluster, 1)).toEqual([
    'no-writes: no leader, and only broker 4 may lead; broker 4 is down',
  ]);
});
