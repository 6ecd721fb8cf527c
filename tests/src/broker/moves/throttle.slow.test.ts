import { MovingCluster } from '../../../support/moving-cluster';

const MB = '1000000';

/** Begins to move 6 MB, and returns how many have arrived after 2.5 simulated seconds. */
async function moving(ofTopic: Record<string, string>, ofBrokers: Record<string, string>, idleMs = 0) {
  const cluster = await MovingCluster.with([[1]], { nodeIds: [1, 2, 3] });
  for (let count = 0; count < 12; count++) await cluster.write('x'.repeat(500_000));
  await cluster.set('topic', ofTopic);
  await cluster.set('brokers', ofBrokers);
  await cluster.pass(idleMs);
  await cluster.move([2]);
  await cluster.pass(2_500);
  return { cluster, copiedMb: cluster.replicaOn(2)!.endOffset / 2 };
}

test.each([
  ['leader', '0:1'],
  ['follower', '0:2'],
  ['follower', '*'],
])('the rate of the %s holds for %s, until it is raised', async (side, list) => {
  const rate = `${side}.replication.throttled.rate`;
  const { cluster, copiedMb } = await moving(
    { [`${side}.replication.throttled.replicas`]: list },
    { [rate]: MB },
  );
  expect(copiedMb).toBe(3);
  await cluster.set('brokers', { [rate]: '1000000000' });
  await cluster.settled(1_000);
});

test('replicas that are not listed are not throttled', async () => {
  const { copiedMb } = await moving(
    { 'leader.replication.throttled.replicas': '1:1,0:3' },
    { 'leader.replication.throttled.rate': MB },
  );
  expect(copiedMb).toBe(6);
});

test('cluster.move.rate holds only while clients write', async () => {
  expect((await moving({}, { 'cluster.move.rate': MB })).copiedMb).toBe(3);
  expect((await moving({}, { 'cluster.move.rate': MB }, 11_000)).copiedMb).toBe(6);
});
