import { MovingCluster } from '../../../support/moving-cluster';

test('one of two replicas continues alone while the other is damaged and waits for its copy', async () => {
  const cluster = await MovingCluster.with([[2, 3]], { nodeIds: [1, 2, 3] });
  for (const letter of 'ab') await cluster.write(letter.repeat(700_000));
  await cluster.set('topic', { 'follower.replication.throttled.replicas': '*' });
  await cluster.set('brokers', { 'follower.replication.throttled.rate': '1' });
  const damaged = cluster.replicaOn(3)!;
  damaged.membership.noteDamage('a checksum is wrong');
  damaged.mark();
  // Without the vote of the damaged replica, no leader could be elected to repair it.
  await cluster.eventually(() => damaged.membership.awaitsRepair);
  cluster.replicaOn(2)!.membership.member!.stepDown();
  expect(await cluster.write('c')).toBe('NONE');
  expect(damaged.fault).toBe('damaged');
  await cluster.set('brokers', { 'follower.replication.throttled.rate': '1000000000' });
  await cluster.settled();
  expect([damaged.fault, damaged.endOffset]).toEqual([null, 3]);
});
