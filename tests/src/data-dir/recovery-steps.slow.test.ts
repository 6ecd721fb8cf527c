// `cluster recover` on the simulated disks of stopped brokers.
import { promised } from '../../../src/data-dir/offline-store';
import { applyRecovery } from '../../../src/data-dir/recovery-steps';
import { surveyRecovery } from '../../../src/data-dir/recovery-survey';
import { listStrays } from '../../../src/data-dir/strays';
import { type Inspection, inspectDirectory } from '../../../storage';
import { restoreSnapshot, takeSnapshot } from '../../support/disk-snapshots';
import { MovingCluster } from '../../support/moving-cluster';

async function inspect(cluster: MovingCluster, nodeId: number) {
  const { disk } = cluster.node(nodeId).machine;
  return {
    directory: 'data',
    inspection: await promised<Inspection>((done) => inspectDirectory(disk, done)),
  };
}

async function recover(
  cluster: MovingCluster,
  nodeId: number,
  lost: number[],
  preferred: number[] = [],
  metadataFrom: number | null = null,
) {
  const steps = await surveyRecovery(await inspect(cluster, nodeId), lost, preferred, metadataFrom);
  await applyRecovery(cluster.node(nodeId).machine.host, steps, lost);
  return steps.map(({ outcome, name }) => `${name} ${outcome}`);
}

const straysOn = async (cluster: MovingCluster, nodeId: number): Promise<string[]> =>
  listStrays(await cluster.until(inspect(cluster, nodeId))).map(({ endOffset, topic }) =>
    topic === 't' ? `t ${endOffset}` : `${topic}`,
  );

test('a copy that was dropped during a move never leads, and its records are set aside', async () => {
  const cluster = await MovingCluster.with([[4, 5]], { nodeIds: [1, 2, 3, 4, 5, 6] });
  await cluster.write('a');
  cluster.wipe(6);
  await cluster.move([4, 6]);
  for (const nodeId of [4, 5]) cluster.crash(nodeId);
  expect(await cluster.until(recover(cluster, 4, [6]))).toEqual(['t-0 kept']);
  expect(await cluster.until(recover(cluster, 5, [6]))).toEqual(['t-0 dropped']);
  expect(await straysOn(cluster, 5)).toEqual(['t 1']);
  await cluster.until(cluster.launch(5));
  await cluster.pass(1_000);
  expect([cluster.leaders, cluster.replicaOn(5)!.log.lastIndex]).toEqual([[], 0]);
  await cluster.until(Promise.all([cluster.launch(4), cluster.launch(6)]));
  await cluster.settled();
  expect(await cluster.read()).toBe('a');
});

test('first voters whose logs were dropped do not found the groups again', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3, 4, 5]], {
    config: {
      'controller.quorum.voters': [1, 2, 3, 4, 5, 6, 7].map((id) => `${id}@10.0.0.${id}:9093`).join(),
    },
    nodeIds: [1, 2, 3, 4, 5, 6, 7],
  });
  await cluster.write('a');
  await cluster.pass(50);
  for (const { nodeId } of cluster.running) cluster.crash(nodeId);
  const lost = [3, 4, 5, 6];
  expect(await cluster.until(recover(cluster, 1, lost, [2]))).toEqual([
    '__cluster_metadata-0 dropped',
    't-0 dropped',
  ]);
  expect(await cluster.until(recover(cluster, 2, lost, [2]))).toEqual([
    '__cluster_metadata-0 kept',
    't-0 kept',
  ]);
  await cluster.until(recover(cluster, 7, lost, [2]));
  const starts = [cluster.launch(1), cluster.launch(7)];
  await cluster.pass(500);
  cluster.crash(1);
  const { inspection } = await cluster.until(inspect(cluster, 1));
  expect(
    inspection.logs.filter(({ hardState }) => hardState.votedFor < 0).map((log) => log.lastIndex),
  ).toEqual([0, 0]);
  await cluster.until(Promise.all([starts[1], cluster.launch(1), cluster.launch(2)]));
  expect(await cluster.read()).toBe('a');
});

test('brokers do not follow an only voter that was rolled back, and give it their metadata', async () => {
  const config = { 'controller.quorum.voters': '1@10.0.0.1:9093' };
  const cluster = await MovingCluster.with([[1]], { nodeIds: [1, 2, 3], config });
  await cluster.write('a');
  await cluster.stop(1);
  // The restored node will use the term of the next start again.
  const snapshot = takeSnapshot(cluster, 1);
  await cluster.until(cluster.launch(1));
  await cluster.set('topic', { 'retention.ms': '-1' });
  await cluster.pass(2_000);
  for (const nodeId of [2, 3]) cluster.crash(nodeId);
  await restoreSnapshot(cluster, 1, snapshot);
  await cluster.until(cluster.launch(1));
  const { lines } = cluster.node(2);
  // The second start shows that node 2 remembers, although node 1 has taken a new generation.
  for (const count of [1, 2]) {
    void cluster.launch(2);
    await cluster.eventually(
      () =>
        lines.filter((line) => /^error __cluster_metadata-0 is fenced .* only voter/.test(line)).length ===
        count,
    );
    await cluster.pass(300);
    cluster.crash(2);
  }
  cluster.crash(1);
  for (const nodeId of [1, 2, 3]) await cluster.until(recover(cluster, nodeId, [], [], 2));
  await cluster.start();
  expect([cluster.topic.configs.get('retention.ms'), await cluster.read()]).toEqual(['-1', 'a']);
  await cluster.eventually(() => cluster.metadata.controllerId === 1);
  await cluster.set('topic', { 'retention.ms': '1000000' });
  expect(cluster.running.map(({ broker }) => broker!.services.metadata.controllerId)).toEqual([1, 1, 1]);
});

test('a partition that has moved since the metadata that is kept continues from its longest copy', async () => {
  const cluster = await MovingCluster.with([[4, 5, 8]], { nodeIds: [1, 2, 3, 4, 5, 6, 7, 8] });
  await cluster.write('a');
  await cluster.stop(1);
  await cluster.move([5, 6, 7]);
  await cluster.settled();
  await cluster.write('b');
  await cluster.pass(50);
  for (const { nodeId } of cluster.running) cluster.crash(nodeId);
  const survivors = [1, 4, 5, 6, 7, 8];
  const steps = await cluster.until(Promise.all(survivors.map((nodeId) => recover(cluster, nodeId, [2, 3]))));
  expect(steps.flat().filter((step) => step.startsWith('t-0'))).toEqual(['t-0 moved', 't-0 moved']);
  await cluster.until(Promise.all([1, 4, 8].map((nodeId) => cluster.launch(nodeId))));
  await cluster.pass(1_500);
  // Nodes 4 and 8 are a majority of the first voters, and have deleted their copies.
  expect(cluster.leaders).toEqual([]);
  await cluster.until(cluster.launch(5));
  expect([await cluster.write('c'), await cluster.read()]).toEqual(['NONE', 'a b c']);
  expect(cluster.node(5).lines.join()).toContain('t-0 has no majority after the recovery');
});

test('a recovery that a power cut interrupts at any point can be repeated', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3, 4]], { nodeIds: [1, 2, 3, 4] });
  for (const text of ['a', 'b']) await cluster.write(text);
  await cluster.pass(50);
  for (const { nodeId } of cluster.running) cluster.crash(nodeId);
  const snapshot = takeSnapshot(cluster, 4);
  const { scheduler } = cluster.world;
  const startMs = scheduler.nowMs;
  await cluster.until(recover(cluster, 4, [2, 3]));
  const durationMs = scheduler.nowMs - startMs;
  for (let tenths = 1; tenths <= 10; tenths++) {
    await restoreSnapshot(cluster, 4, snapshot);
    void recover(cluster, 4, [2, 3]);
    await cluster.pass((durationMs * tenths) / 10.5);
    cluster.crash(4);
    await cluster.until(recover(cluster, 4, [2, 3]));
    expect(await cluster.until(recover(cluster, 4, [2, 3]))).toEqual([]);
    expect((await straysOn(cluster, 4)).sort()).toEqual(['__cluster_metadata', 't 2']);
  }
  for (let round = 0; round < 2; round++) await cluster.until(recover(cluster, 1, [2, 3]));
  for (const nodeId of [2, 3]) cluster.wipe(nodeId);
  await cluster.start();
  expect(await cluster.read()).toBe('a b');
  await cluster.eventually(() => cluster.replicaOn(4)!.highWatermark === 2);
});
