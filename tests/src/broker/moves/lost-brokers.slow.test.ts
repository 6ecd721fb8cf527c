// After `cluster recover`, the lost nodes are still assigned as replicas and voters, but have no vote in any Raft group.
import { DescribeQuorumRequest, DescribeQuorumResponse, errorName } from '../../../../protocol';
import { applyRecovery } from '../../../../src/data-dir/recovery-steps';
import { surveyRecovery } from '../../../../src/data-dir/recovery-survey';
import { METADATA_TOPIC_NAME } from '../../../../src/metadata/topic-names';
import { isMoving } from '../../../../src/metadata/transitions';
import { inspect } from '../../../sim/operator/records';
import { MovingCluster } from '../../../support/moving-cluster';

/** Nodes 1, 2 and 3 were the voters. */
async function recovered(
  assignments: number[][],
  nodeIds = [1, 2, 3, 4, 5],
  lost = [2, 3],
): Promise<MovingCluster> {
  const config = { 'min.insync.replicas': '2', 'cluster.balance.moves': '1' };
  const cluster = await MovingCluster.with(assignments, { nodeIds, config });
  await cluster.write('a');
  for (const nodeId of lost) cluster.wipe(nodeId);
  const survivors = cluster.running;
  for (const { nodeId } of survivors) cluster.crash(nodeId);
  for (const { machine, nodeId } of survivors) {
    const inspection = (await cluster.until(inspect(machine.disk)))!;
    const steps = await cluster.until(surveyRecovery({ directory: 'data', inspection }, lost, []));
    await cluster.until(applyRecovery(machine.host, steps, lost));
    cluster.crash(nodeId);
  }
  await cluster.until(Promise.all(survivors.map(({ nodeId }) => cluster.launch(nodeId))));
  return cluster;
}

function setVoter(cluster: MovingCluster, nodeId: number, isVoter: boolean): Promise<string> {
  const change = { nodeId, incarnation: cluster.voter(nodeId).voterDirectoryId, isVoter, timeoutMs: 5_000 };
  return cluster.until(
    new Promise((resolve) =>
      cluster.metadata.changeVoter(change, ({ errorCode }) => resolve(errorName(errorCode))),
    ),
  );
}

async function drain(cluster: MovingCluster, nodeIds: readonly number[]): Promise<void> {
  await cluster.set('brokers', { 'cluster.drained.brokers': nodeIds.join() });
  await cluster.eventually(() =>
    cluster.topic.partitions.every(({ replicas }) => nodeIds.every((id) => !replicas.includes(id))),
  );
}

test('lost brokers and voters are replaced one after the other', async () => {
  const cluster = await recovered([[1, 2, 3]]);
  await drain(cluster, [2]);
  expect(await cluster.write('b')).toBe('NONE');
  const { topics } = await cluster.request(1, DescribeQuorumRequest, DescribeQuorumResponse, 2, {
    topics: [{ topicName: METADATA_TOPIC_NAME, partitions: [{ partitionIndex: 0 }] }],
  });
  expect(topics[0]!.partitions[0]!.currentVoters.map(({ replicaId }) => replicaId)).toEqual([1, 2, 3]);
  expect(await setVoter(cluster, 1, false)).toBe('INVALID_REQUEST');
  expect([await setVoter(cluster, 4, true), await setVoter(cluster, 2, false)]).toEqual(['NONE', 'NONE']);
  expect(await cluster.voters()).toEqual([1, 4]);
  await drain(cluster, [2, 3]);
  expect([await setVoter(cluster, 5, true), await setVoter(cluster, 3, false)]).toEqual(['NONE', 'NONE']);
  cluster.wipe(1);
  expect(await cluster.read()).toBe('a b');
  await cluster.eventually(() => cluster.metadata.controllerId > 3);
  expect(await cluster.voters()).toEqual([1, 4, 5]);
});

test('the observer that has outlived all voters keeps its vote when they are replaced', async () => {
  const cluster = await recovered([[4, 5]], [1, 2, 3, 4, 5], [1, 2, 3]);
  expect([await setVoter(cluster, 1, false), await setVoter(cluster, 5, true)]).toEqual(['NONE', 'NONE']);
  expect(await cluster.voters()).toEqual([4, 5]);
});

test('a lost node that returns does not wait for the other one', async () => {
  const cluster = await recovered([[1, 2, 3]], [1, 2, 3]);
  expect(await cluster.write('b')).toBe('NOT_ENOUGH_REPLICAS');
  for (const nodeId of [2, 3]) {
    await cluster.until(cluster.launch(nodeId));
    await cluster.eventually(() => cluster.replicaOn(1)!.inSyncReplicas.includes(nodeId));
    expect(await cluster.write('c')).toBe('NONE');
    expect(await cluster.voters()).toEqual([1, 2, 3].slice(0, nodeId));
  }
});

test('a move that waits for a dead broker gets a new target when that broker is drained too', async () => {
  const config = { 'cluster.balance.moves': '1' };
  const cluster = await MovingCluster.with(
    [
      [4, 5],
      [4, 5],
    ],
    { config },
  );
  await cluster.write('a');
  cluster.crash(5);
  await cluster.eventually(() => cluster.partition.transition?.permit?.nodeId === 4);
  await cluster.set('brokers', { 'cluster.drained.brokers': '4' });
  await cluster.pass(2_000);
  expect(cluster.topic.partitions.filter(isMoving)).toHaveLength(1);
  await drain(cluster, [4, 5]);
  expect(await cluster.read()).toBe('a');
});

test('a replica that was down while its pair grew to three does not go on alone with its old log', async () => {
  const cluster = await MovingCluster.with([[4, 5]]);
  await cluster.write('a');
  cluster.crash(5);
  await cluster.eventually(() => cluster.partition.transition?.permit?.nodeId === 4);
  await cluster.move([4, 5, 3]);
  await cluster.settled();
  expect(await cluster.write('b')).toBe('NONE');
  for (const nodeId of [3, 4]) cluster.crash(nodeId);
  await cluster.until(cluster.launch(5));
  await cluster.pass(3_000);
  expect(cluster.leaders).toEqual([]);
  await cluster.until(cluster.launch(3));
  expect(await cluster.read()).toBe('a b');
});
