// Settings of several brokers that must go together, or that clients see through any of them.
import { MetadataRequest, MetadataResponse } from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';

test('an advertised loopback address is what every broker tells, and cluster.id is the id of the cluster', async () => {
  const cluster = new ClusterWorld({
    configOf: (nodeId) => ({
      'advertised.listeners': `PLAINTEXT://127.0.0.1:1909${nodeId}`,
      ...(nodeId === 2 ? { 'cluster.id': 'orders' } : {}),
    }),
  });
  await cluster.start();
  for (const via of [1, 2, 3]) {
    const { brokers, clusterId } = await cluster.request(via, MetadataRequest, MetadataResponse, 9, {
      topics: [],
    });
    const addresses = brokers.map(({ host, port }) => `${host}:${port}`).sort();
    expect([clusterId, ...addresses]).toEqual([
      'orders',
      ...[1, 2, 3].map((nodeId) => `127.0.0.1:1909${nodeId}`),
    ]);
  }
});

test('brokers may reach each other at the second of several listeners', async () => {
  const cluster = new ClusterWorld({
    config: {
      listeners: 'PLAINTEXT://:9092,INTERNAL://:9093',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT',
    },
  });
  await cluster.start();
  expect(cluster.running).toHaveLength(3);
});

test('a broker with another cluster.id does not join', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4], config: { 'cluster.id': 'orders' } });
  await cluster.until(Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId))));
  await expect(cluster.until(cluster.launch(4, { 'cluster.id': 'payments' }))).rejects.toThrow(
    'The configuration says cluster.id=payments, and the other brokers belong to orders.',
  );
});

test('brokers with different lists of voters say so while they wait', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2] });
  const both = '1@10.0.0.1:9093,2@10.0.0.2:9093';
  void cluster.launch(1, { 'controller.quorum.voters': `${both},3@10.0.0.3:9093` });
  void cluster.launch(2, { 'controller.quorum.voters': `${both},4@10.0.0.4:9093` });
  await cluster.pass(4_000);
  expect(cluster.node(1).lines).toContain(
    'warn No cluster can be founded: broker 2 waits for the voters 1, 2, 4, and this one for the voters 1, 2, 3. The brokers need the same values.',
  );
});
