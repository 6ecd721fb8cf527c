import { ErrorCode } from '../../../protocol';
import { BrokerWorld } from '../../support/broker-world';
import { ClusterWorld } from '../../support/cluster-world';
import { MovingCluster } from '../../support/moving-cluster';

test.each([
  ['', 0, 0],
  [' ', 0, 0],
  ['*', ErrorCode.INVALID_REPLICATION_FACTOR, 0],
  ['/data', ErrorCode.INVALID_REPLICATION_FACTOR, 0],
  ['/data,/other', 0, 1],
])(
  'with cordoned.log.dirs="%s" in the file, a new topic gets error %d, after %d warnings',
  async (value, ...expected) => {
    const single = new BrokerWorld({ config: { 'log.dirs': '/data', 'cordoned.log.dirs': value } });
    await single.start();
    const [topic] = await single.create([{ name: 't' }]);
    expect([
      topic!.errorCode,
      single.lines.filter((line) => line.includes('The setting is ignored')).length,
    ]).toEqual(expected);
  },
);

test.each([
  ['-1', undefined],
  ['0', true],
])('with registry.port=%s, a broker registers a schema registry: %s', async (port, expected) => {
  const { services } = await new BrokerWorld({ config: { 'registry.port': port } }).start();
  expect(services.metadata.image.brokers.get(1)!.hasRegistry).toBe(expected);
});

test('a broker without a controller names the missing voters, and registers once one returns', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
  const starting = cluster.launch(1);
  const warning = () => cluster.node(1).lines.find((line) => line.includes('Waiting for the controller'));
  await cluster.untilTrue(() => warning() !== undefined, 60_000);
  expect(warning()).toContain('no link with these voters: 2, 3.');
  await cluster.until(Promise.all([starting, cluster.launch(2)]));
});

test('a default that changes while a broker is down applies to its partitions too', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });
  await cluster.stop(3);
  await cluster.set('brokers', { 'log.retention.ms': '123456' });
  await cluster.until(cluster.launch(3));
  expect([1, 2, 3].map((nodeId) => cluster.replicaOn(nodeId)!.config.retentionMs)).toEqual([
    123_456, 123_456, 123_456,
  ]);
});
