// A step of a transaction may precede the fsync of the step before it only while no crash can keep it without that step.
import { FindCoordinatorRequest, FindCoordinatorResponse } from '../../../../protocol';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { MovingCluster } from '../../../support/moving-cluster';
import type { SimulatedBroker } from '../../../support/simulated-broker';
import { committedValues, TransactionalWriter } from '../../../support/transactions';

const STATE = '__transaction_state';
const config = {
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'add.partitions.to.txn.retry.backoff.max.ms': '5000',
};

/** A cluster whose only coordinator is on broker 4, and a producer that has written `a` to the last partition. */
async function begin(assignments: readonly (readonly number[])[], seed: number, settings = {}) {
  const cluster = await MovingCluster.with(assignments, { seed, config: { ...config, ...settings } });
  const replicaOn = (nodeId: number, name: string): PartitionReplica | undefined =>
    cluster
      .broker(nodeId)
      .upkeep.replicas()
      .find((replica) => replica.name === name);
  const move = async (name: string, replicas: readonly number[]): Promise<void> => {
    const partitions = [{ name, index: 0, replicas }];
    cluster.metadata.reassign({ partitions, mayChangeFactor: true, timeoutMs: 5_000 }, () => {});
    await cluster.eventually(() => {
      const replica = replicaOn(4, `${name}-0`);
      const { outgoing, voters } = replica?.membership.node?.membership ?? {};
      const counts = [voters?.length, replica?.membership.members.length];
      return (
        replica?.isReady === true && outgoing?.length === 0 && counts.every((n) => n === replicas.length)
      );
    });
    await cluster.pass(30);
  };
  const request: SimulatedBroker['request'] = (message, response, version, body) => {
    const { topicData } = body as { topicData?: { partitionData: { index: number }[] }[] };
    const nodeId = topicData === undefined ? 4 : assignments[topicData[0]!.partitionData[0]!.index]![0]!;
    return cluster.request(nodeId, message, response, version, body);
  };
  const broker = { world: cluster.world, request } as SimulatedBroker;
  await broker.request(FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'x', keyType: 1 });
  await move(STATE, [4]);
  await cluster.eventually(
    () => cluster.metadata.image.topicsByName.get(STATE)!.partitions[0]!.replicas.length === 1,
  );
  const writer = new TransactionalWriter(broker, 'x');
  expect([await writer.init(), await writer.write('t', 'a', assignments.length - 1)]).toEqual([
    'NONE',
    'NONE',
  ]);
  const diskOf = (nodeId: number) => cluster.node(nodeId).machine.disk.faults;
  const cutPower = async (): Promise<void> => {
    cluster.crash(4);
    diskOf(4).isStalled = false;
    await cluster.pass(2_000);
    await cluster.until(cluster.launch(4));
    await cluster.pass(5_000);
  };
  const values = async (): Promise<string> => (await committedValues(broker, 't')).split(' | ')[0]!;
  return { cluster, cutPower, diskOf, move, replicaOn, values, writer };
}

test.each([true, false])('write caching keeps the marker of a transaction (commit: %s)', async (isCommit) => {
  const { cluster, cutPower, values, writer } = await begin([[4]], 1, { 'write.caching': 'true' });
  await cluster.pass(1_000);
  expect(await writer.end(isCommit)).toBe('NONE');
  await cluster.pass(20);
  await cutPower();
  expect([await writer.write('t', 'b'), await writer.end(!isCommit)]).toEqual(['NONE', 'NONE']);
  await cluster.pass(500);
  expect(await values()).toBe(isCommit ? 'a' : 'b');
});

test.each([5, 6, 7])(
  'a marker that is retried after the coordinator has got followers is awaited (seed %i)',
  async (seed) => {
    const { cluster, diskOf, move, replicaOn, values, writer } = await begin([[5]], seed);
    cluster.crash(5);
    await cluster.pass(100);
    expect(await writer.commit()).toBe('NONE');
    await move(STATE, [4, 1, 2]);
    await cluster.pass(2_300);
    await cluster.until(cluster.launch(5));
    await move('t', [4]);
    const [records, state] = [replicaOn(4, 't-0')!, replicaOn(4, `${STATE}-0`)!];
    const { endOffset } = state;
    expect(records.endOffset).toBe(1);
    cluster.world.scheduler.runUntil(() => records.endOffset === 2, 100_000);
    diskOf(4).isStalled = true;
    await cluster.pass(50);
    // The followers could commit the end of the transaction, and a power cut would then lose only the marker.
    expect([records.endOffset > 1, records.highWatermark, state.endOffset]).toEqual([true, 1, endOffset]);
    diskOf(4).isStalled = false;
    await cluster.eventually(() => state.highWatermark > endOffset);
    expect(await values()).toBe('a');
  },
);

test('a batch that has waited while its partition got followers waits for the fsync of the coordinator', async () => {
  const { cluster, diskOf, move, replicaOn, values, writer } = await begin([[4], [5]], 1);
  diskOf(5).isStalled = true;
  expect(await writer.commit()).toBe('NONE');
  const writing = writer.write('t', 'b');
  await cluster.pass(10);
  await move('t', [4, 1, 2]);
  const [records, state] = [replicaOn(4, 't-0')!, replicaOn(4, `${STATE}-0`)!];
  const { endOffset } = state;
  diskOf(5).isStalled = false;
  // Event by event: the end of the last transaction, then the record that adds the partition, then the batch.
  cluster.world.scheduler.runUntil(() => records.endOffset === 1, 100_000);
  expect([records.endOffset, state.highWatermark]).toEqual([1, endOffset + 2]);
  expect([await writing, await writer.commit()]).toEqual(['NONE', 'NONE']);
  await cluster.pass(500);
  expect(await values()).toBe('b');
});
