import { MovingCluster } from '../../support/moving-cluster';

const behindAt = (cluster: MovingCluster, nodeId: number): Promise<readonly string[]> =>
  cluster.until(cluster.broker(nodeId).replicasBehind());

async function untilInSync(cluster: MovingCluster, nodeId: number): Promise<void> {
  for (let count = 0; (await behindAt(cluster, nodeId)).length > 0; count++) {
    expect(count).toBeLessThan(2_000);
    await cluster.pass(5);
  }
}

test.each([[[4, 5]], [[4, 5, 1]]])(
  'a restarted replica of %j is behind until it has every record, and then stays in sync',
  async (replicas) => {
    const cluster = await MovingCluster.with([replicas]);
    await cluster.stop(5);
    await cluster.pass(1_000);
    for (const text of ['a', 'b']) expect(await cluster.write(text)).toBe('NONE');
    // It hears of the leader's partition from no one, as if the link were slow.
    cluster.cut(5, [4]);
    await cluster.until(cluster.launch(5));
    expect(await behindAt(cluster, 5)).toEqual(['t-0']);
    cluster.world.network.heal();
    await untilInSync(cluster, 5);
    expect(cluster.replicaOn(5)!.endOffset).toBe(2);
    expect(cluster.partition.transition?.permit ?? null).toBeNull();
    cluster.cut(5, [4]);
    await cluster.pass(1_000);
    expect(await behindAt(cluster, 5)).toEqual([]);
  },
);

test('a partition without a leader holds the probe only until its other brokers are fenced', async () => {
  const cluster = await MovingCluster.with([[3, 4, 5]]);
  for (const nodeId of [3, 4, 5]) cluster.crash(nodeId, 'process');
  await cluster.until(cluster.launch(5));
  expect(await behindAt(cluster, 5)).toEqual(['t-0']);
  await cluster.eventually(
    () => [3, 4].every((id) => cluster.metadata.image.brokers.get(id)!.isFenced),
    20_000,
  );
  await cluster.pass(5_000);
  expect(await behindAt(cluster, 5)).toEqual([]);
});

test('a voter on a new disk is behind until it votes on the metadata and on its partitions', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });
  await cluster.write('a');
  cluster.wipe(3);
  await cluster.until(cluster.launch(3));
  await untilInSync(cluster, 3);
  cluster.crash(1, 'process');
  await cluster.pass(1_000);
  expect(await cluster.write('b')).toBe('NONE');
  expect(await cluster.voters()).toContain(3);
});

test.each([
  ['an empty replica whose leader is unreachable', true, false],
  ['an empty replica whose leader is down', true, true],
  ['an outdated replica whose leader is unreachable', false, false],
])('%s stays behind until it has the records', async (_, isWiped, isDown) => {
  const cluster = await MovingCluster.with([[4, 5]]);
  if (isWiped) cluster.wipe(5);
  else cluster.crash(5);
  await cluster.pass(1_000);
  expect(await cluster.write('a')).toBe('NONE');
  if (isDown) cluster.crash(4);
  cluster.cut(5, [4]);
  await cluster.until(cluster.launch(5));
  for (let count = 0; count < 4; count++) {
    expect(await behindAt(cluster, 5)).toEqual(['t-0']);
    await cluster.pass(5_000);
  }
  cluster.world.network.heal();
  if (isDown) await cluster.until(cluster.launch(4));
  await untilInSync(cluster, 5);
  expect(cluster.replicaOn(5)!.endOffset).toBe(1);
});

test.each([
  ['stopped', 1],
  ['killed', 1],
  ['stopped', 0],
])(
  'equal replicas catch up when all disks are full and the brokers were %s (share of space kept: %d)',
  async (how, share) => {
    const nodeIds = [1, 2, 3];
    const cluster = await MovingCluster.with([nodeIds, [2, 3, 1]], { nodeIds });
    await cluster.write('a');
    await cluster.pass(500);
    for (const { machine } of cluster.running)
      machine.disk.faults.spaceSizeBytes = share * machine.disk.usedSizeBytes();
    for (let count = 0; count < 3; count++) await cluster.write('x'.repeat(200_000));
    await cluster.pass(2_000);
    for (const nodeId of nodeIds) {
      if (how === 'killed') cluster.crash(nodeId, 'process');
      else await cluster.stop(nodeId).catch(() => cluster.crash(nodeId, 'process'));
    }
    await cluster.start();
    await cluster.pass(2_000);
    for (const nodeId of nodeIds) {
      expect(cluster.broker(nodeId).services.fitness).toMatchObject({
        reason: 'disk-full',
        shouldBeAvoided: false,
      });
      await untilInSync(cluster, nodeId);
    }
  },
);

test('a follower of node 0 is in sync, unless its log is damaged', async () => {
  const cluster = await MovingCluster.with([[0, 1, 2]], { nodeIds: [0, 1, 2] });
  await cluster.write('a');
  await cluster.pass(1_000);
  expect(await behindAt(cluster, 1)).toEqual([]);
  cluster.node(2).machine.disk.faults.isStalled = true;
  const damaged = cluster.replicaOn(2)!;
  damaged.membership.noteDamage('a checksum is wrong');
  damaged.mark();
  await cluster.eventually(() => damaged.fault === 'damaged');
  expect(await behindAt(cluster, 2)).toEqual(['t-0']);
});
