import { RackWarnings } from '../../../../src/broker/moves/rack-warnings';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { lineLogger } from '../../../support/fixtures';
import { MovingCluster } from '../../../support/moving-cluster';
import { applyRecords, brokerRecord, metadataMachine, topicIdOf, topicRecords } from '../../metadata/support';

test('replicas that depend on one rack are reported, until rebalancing has spread them', async () => {
  const cluster = await MovingCluster.with(
    [
      [1, 2, 3],
      [2, 3, 4],
    ],
    {
      nodeIds: [1, 2, 3, 4],
      config: { 'cluster.balance.interval.ms': '200' },
      configOf: (nodeId) => ({ 'broker.rack': 'aabc'[nodeId - 1]! }),
    },
  );
  const problems = () => [...cluster.broker(1).services.availability.problems()].filter(Boolean);
  expect(problems()).toMatchObject([
    {
      partition: 0,
      effect: 'at-risk',
      reason: 'shared-rack',
      message: expect.stringContaining('rack a has 2 of 3'),
    },
  ]);
  await cluster.pass(1_000);
  const warnings = cluster.running.flatMap(({ lines }) =>
    lines.filter((line) => line.includes('loss of a rack')),
  );
  expect(warnings).toHaveLength(2);
  await cluster.set('brokers', { 'cluster.balance': 'true' });
  await cluster.eventually(() => problems().length === 0);
  expect(cluster.partition.replicas).toEqual([1, 4, 3]);
});

test('a broker that lacks the rack which others have is reported once', async () => {
  const cluster = await MovingCluster.with([[1]], {
    nodeIds: [1, 2],
    config: { 'cluster.balance.interval.ms': '200' },
    configOf: (nodeId) => (nodeId === 1 ? { 'broker.rack': 'a' } : {}),
  });
  await cluster.pass(1_000);
  const lines = cluster.running.flatMap((node) => node.lines);
  expect(lines.filter((line) => line.includes('broker.rack'))).toEqual([expect.stringMatching(/own: 2$/)]);
});

test.each([
  [[0, 2, 3], 0],
  [[0, 1, 2], 1],
])('beside a topic that is spread, one on %j causes %d warnings', (replicas, count) => {
  const machine = metadataMachine({});
  applyRecords(machine, [
    ...[...'aabc'].map((rack, id) => brokerRecord(id, rack)),
    ...topicRecords('spread', topicIdOf(1), 1, [1, 2, 3]),
    ...topicRecords('other', topicIdOf(2), 1, replicas),
  ]);
  const lines: string[] = [];
  new RackWarnings(defaultBrokerConfig(), lineLogger(lines)).check({
    image: machine.image,
    voterIds: [1, 2, 3],
  });
  expect(lines).toEqual(Array(count).fill(expect.stringContaining('Some partitions would not survive')));
});
