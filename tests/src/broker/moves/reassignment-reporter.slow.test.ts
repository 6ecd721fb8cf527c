import {
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../../../protocol';
import { MovingCluster } from '../../../support/moving-cluster';

describe('a move', () => {
  test.each([
    [
      [1, 2, 3],
      [4, 2, 3],
    ],
    [
      [1, 2, 3],
      [5, 4],
    ],
    [[1], [2]],
    [[1], [3, 2, 1]],
    [[1, 2, 3], [3]],
  ])('from %j to %j and back keeps the records, and deletes the logs that it leaves', async (from, to) => {
    const cluster = await MovingCluster.with([from]);
    for (const [text, replicas] of [
      ['a', to],
      ['b', from],
    ] as const) {
      expect(await cluster.write(text)).toBe('NONE');
      expect(await cluster.move(replicas)).toBe('NONE');
      await cluster.settled();
      expect(cluster.partition.replicas).toEqual(replicas);
      expect(cluster.holders).toEqual([...replicas].sort());
    }
    for (const { nodeId } of cluster.running) cluster.crash(nodeId);
    await cluster.start();
    expect(await cluster.read()).toBe('a b');
  });

  test('to a broker that is down holds up no client, and ends after all have crashed', async () => {
    const cluster = await MovingCluster.with([[1]]);
    await cluster.set('topic', { 'min.insync.replicas': '2' });
    cluster.crash(4);
    await cluster.move([4]);
    await cluster.pass(1_000);
    expect(await cluster.write('a')).toBe('NONE');
    for (const { nodeId } of cluster.running) cluster.crash(nodeId);
    await cluster.start();
    await cluster.settled();
    expect([cluster.holders, await cluster.read()]).toEqual([[4], 'a']);
  });

  test('waits for every new replica, and can be called off until then', async () => {
    const cluster = await MovingCluster.with([[1, 2, 3]]);
    await cluster.write('a');
    cluster.crash(5);
    await cluster.move([1, 4, 5]);
    await cluster.pass(1_000);
    expect(cluster.holders).toEqual([1, 2, 3, 4]);
    expect(await cluster.move(null)).toBe('NONE');
    expect(cluster.partition.replicas).toEqual([1, 2, 3]);
    await cluster.settled();
    expect(cluster.replicaOn(1)!.membership.members.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3]);
    expect(await cluster.move(null)).toBe('NO_REASSIGNMENT_IN_PROGRESS');
  });

  test('to one replica can be called off when the others are out already', async () => {
    const cluster = await MovingCluster.with([[4, 5]]);
    await cluster.set('topic', { 'min.insync.replicas': '2' });
    const partitions = [{ name: 't', index: 0, replicas: [4] }];
    cluster.metadata.reassign({ partitions, mayChangeFactor: true, timeoutMs: 5_000 }, () => {});
    // Event by event, so that the link is cut before the leader reports the end of the move.
    cluster.world.scheduler.runUntil(() => cluster.replicaOn(4)!.membership.isOnlyCopy, 100_000);
    expect(cluster.replicaOn(4)!.membership.isOnlyCopy).toBe(true);
    cluster.cut(4, [1, 2, 3]);
    expect(await cluster.move(null)).toBe('NONE');
    cluster.world.network.heal();
    await cluster.settled();
    expect(await cluster.write('a')).toBe('NONE');
  });

  test('of the only replica never lets the departing leader act as the only copy', async () => {
    const cluster = await MovingCluster.with([[4]]);
    const replica = cluster.replicaOn(4)!;
    await cluster.write('a');
    expect(replica.isOnlyCopy).toBe(true);
    const partitions = [{ name: 't', index: 0, replicas: [5] }];
    cluster.metadata.reassign({ partitions, mayChangeFactor: true, timeoutMs: 5_000 }, () => {});
    const hasRemovedItself = (): boolean => {
      const { outgoing, voters } = replica.membership.node!.membership!;
      return outgoing.length === 0 && voters[0]!.nodeId === 5;
    };
    cluster.world.scheduler.runUntil(hasRemovedItself, 100_000);
    // What it appends now is lost if broker 5 takes over first, so markers must wait for the commit.
    expect([hasRemovedItself(), replica.isLeader, replica.isOnlyCopy]).toEqual([true, true, false]);
  });

  test('to fewer replicas waits while they have no majority', async () => {
    const cluster = await MovingCluster.with([[1, 2, 4]]);
    cluster.crash(4);
    await cluster.pass(500);
    await cluster.move([1, 4]);
    await cluster.pass(1_000);
    expect(await cluster.write('a')).toBe('NONE');
  });

  test('is not undone by a leader that has not heard of it', async () => {
    // With a long session, broker 5 does not hand over as isolated.
    const config = { 'broker.session.timeout.ms': '60000' };
    const cluster = await MovingCluster.with([[4, 5, 6]], { nodeIds: [1, 2, 3, 4, 5, 6, 7], config });
    await cluster.move([4, 6, 5]);
    cluster.cut(5, [1, 2, 3]);
    await cluster.pass(1_000);
    await cluster.move([4, 5, 7]);
    await cluster.settled();
    expect(cluster.replicaOn(4)!.transferLeadership(5)).toBe(true);
    await cluster.pass(3_000);
    expect(cluster.leaders).toEqual([5]);
    expect(cluster.replicaOn(5)!.membership.members.map(({ nodeId }) => nodeId)).toEqual([4, 5, 7]);
  });

  test('back to the first replica does not let it begin the group anew', async () => {
    const cluster = await MovingCluster.with([[4]]);
    await cluster.write('a');
    await cluster.move([5]);
    await cluster.settled();
    cluster.cut(4, [5]);
    await cluster.move([4]);
    await cluster.pass(2_000);
    expect([cluster.leaders, cluster.replicaOn(4)!.log.lastIndex]).toEqual([[5], 0]);
  });

  test('back to a replica that was deleted does not let it elect one that lacks records', async () => {
    const cluster = await MovingCluster.with([[4, 5, 6]], { nodeIds: [1, 2, 3, 4, 5, 6, 7] });
    cluster.cut(5, [4, 6, 7]);
    await cluster.write('a');
    await cluster.move([4, 5, 7]);
    await cluster.settled();
    for (const nodeId of [4, 7]) cluster.crash(nodeId);
    await cluster.move([4, 5, 6]);
    cluster.world.network.heal();
    await cluster.pass(5_000);
    expect(cluster.leaders).toEqual([]);
    await cluster.until(Promise.all([4, 7].map((nodeId) => cluster.launch(nodeId))));
    await cluster.settled();
    expect(await cluster.read()).toBe('a');
  });

  test('away from a broker that is down deletes its log when it starts', async () => {
    const cluster = await MovingCluster.with([[1, 2, 4]]);
    await cluster.write('a');
    await cluster.stop(4);
    await cluster.move([1, 2, 3]);
    await cluster.settled();
    const files = () =>
      cluster.until(
        new Promise((resolve) =>
          cluster
            .node(4)
            .machine.host.disk.list(`logs/${cluster.topic.id}-0`, (error, names) =>
              resolve(error?.code ?? names),
            ),
        ),
      );
    expect(await files()).toHaveLength(2);
    await cluster.until(cluster.launch(4));
    await cluster.pass(500);
    expect(await files()).toBe('ENOENT');
  });
});

describe('of two replicas', () => {
  test.each([1, 2])('one goes on when broker %i dies, and then the other', async (first) => {
    const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2, 3] });
    await cluster.write('a');
    for (const victim of [first, 3 - first]) {
      cluster.crash(victim, 'process');
      await cluster.pass(300);
      expect(cluster.leaders).toEqual([3 - victim]);
      expect(await cluster.write(`without-${victim}`)).toBe('NONE');
      await cluster.until(cluster.launch(victim));
      await cluster.settled();
    }
    expect(await cluster.read()).toBe(`a without-${first} without-${3 - first}`);
  });

  test('one acknowledges only what min.insync.replicas allows', async () => {
    const cluster = await MovingCluster.with([[4, 5]]);
    await cluster.set('topic', { 'min.insync.replicas': '2' });
    await cluster.write('a');
    cluster.crash(4);
    await cluster.pass(1_000);
    expect([await cluster.write('b'), await cluster.read()]).toEqual(['NOT_ENOUGH_REPLICAS', 'a']);
  });

  test('the one that lacks records is never elected', async () => {
    const cluster = await MovingCluster.with([[4, 5]]);
    cluster.crash(4);
    expect(await cluster.write('a')).toBe('NONE');
    cluster.crash(5);
    await cluster.until(cluster.launch(4));
    await cluster.pass(5_000);
    expect(cluster.leaders).toEqual([]);
    await cluster.until(cluster.launch(5));
    await cluster.settled();
    expect(await cluster.read()).toBe('a');
  });

  test('only one goes on when they do not hear each other', async () => {
    const cluster = await MovingCluster.with([[4, 5]]);
    cluster.cut(4, [5]);
    await cluster.pass(3_000);
    expect(cluster.leaders).toHaveLength(1);
  });

  test('one with an empty disk is made anew from the other', async () => {
    const cluster = await MovingCluster.with([[4, 5]]);
    await cluster.write('a');
    cluster.wipe(4);
    await cluster.until(cluster.launch(4));
    await cluster.eventually(() => cluster.replicaOn(4)!.highWatermark === 1);
    await cluster.settled();
    cluster.crash(5);
    expect(await cluster.read()).toBe('a');
  });
});

test('one of three replicas never goes on alone', async () => {
  const cluster = await MovingCluster.with([[4, 5, 1]]);
  for (const nodeId of [4, 5]) cluster.crash(nodeId, 'process');
  await cluster.pass(3_000);
  expect(cluster.leaders).toEqual([]);
});

test('a coordinator moves with its partition, also back to where it was', async () => {
  const cluster = await MovingCluster.with([[1]], {
    config: { 'transaction.state.log.num.partitions': '1' },
  });
  await cluster.request(1, FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'x', keyType: 1 });
  for (const [producerEpoch, nodeId] of [4, 5, 4].entries()) {
    const partitions = [{ name: '__transaction_state', index: 0, replicas: [nodeId] }];
    cluster.metadata.reassign({ partitions, mayChangeFactor: true, timeoutMs: 5_000 }, () => {});
    await cluster.pass(1_500);
    const request = { transactionalId: 'x', transactionTimeoutMs: 10_000 };
    expect(
      await cluster.request(nodeId, InitProducerIdRequest, InitProducerIdResponse, 2, request),
    ).toMatchObject({ errorCode: 0, producerEpoch });
  }
});
