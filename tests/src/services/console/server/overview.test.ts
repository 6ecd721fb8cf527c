import { gatherProblems } from '../../../../../src/client/admin/reports';
import { createPartitions, createTopics } from '../../../../../src/client/admin/topics';
import { TransactionSession } from '../../../../../src/client/produce/transaction-session';
import { explain } from '../../../../../src/client/status/explain';
import { Input } from '../../../../../src/services/console/server/input';
import { overview } from '../../../../../src/services/console/server/overview';
import { openTransactions } from '../../../../../src/services/console/server/transactions';
import { scrape, sumOf } from '../../admin/scrape';
import { SimulatedConsole } from './simulated-console';

test('for a day, the overview names each topic with unlimited retention that the size cap has shortened', async () => {
  const simulated = await new SimulatedConsole(1).start();
  for (const [level, topic] of Object.entries({ info: 'changes', warn: 'history' }))
    await simulated.commands.event!(level, JSON.stringify({ kind: 'size-cap', topic, message: topic }));
  const topicsAfter = async (hours: number, user = 'admin') => {
    const context = simulated.contextOf(user);
    const nowMs = context.nowMs + hours * 3_600_000;
    const { problems } = await simulated.cluster.until(overview(new Input({}), { ...context, nowMs }));
    return problems.map(({ details }) => details.heading);
  };
  expect([await topicsAfter(23), await topicsAfter(25), await topicsAfter(0, 'guest')]).toEqual([
    ['Topic history'],
    [],
    [],
  ]);
});

test('the open transactions are reported as incomplete unless every coordinator responds', async () => {
  const simulated = await new SimulatedConsole(1).start();
  await simulated.cluster.until(TransactionSession.open(simulated.clientNamed('app'), 'app', 60_000));
  const problemsWith = async (nodeIds: number[]) =>
    (await simulated.cluster.until(openTransactions(nodeIds, simulated.contextOf()))).unchecked;
  expect(await problemsWith([1])).toEqual([]);
  expect(await problemsWith([])).toMatchObject([expect.stringContaining('no coordinator is available')]);
});

test('a slow disk shows in the overview, in explanations, in the log and in the metrics', async () => {
  const simulated = await new SimulatedConsole(1).start();
  const { cluster, services } = simulated;
  const { lines, machine } = cluster.node(1);
  machine.disk.faults.latencyMs = 700;
  for (let count = 0; count < 40 && !services.bottlenecks.isLimitedBy('disk'); count++) {
    const topic = { name: `t${count}`, partitions: 1, replicationFactor: 1, configs: [] };
    await cluster.until(createTopics(simulated.clientNamed('writer'), [topic]));
  }
  machine.disk.faults.latencyMs = 0;
  const warningsFor = async (user: string): Promise<string[]> => {
    const context = simulated.contextOf(user);
    const { problems } = await cluster.until(overview(new Input({}), context));
    const explanation = await cluster.until(explain(context.cluster, { disk: true }));
    return [...problems.map(({ details }) => details.cause), ...explanation].filter((text) =>
      /slows/.test(text),
    );
  };
  const warning = expect.stringMatching(/^Broker 1: The disk slows clients down: a synced write took \d+ ms/);
  expect([await warningsFor('admin'), await warningsFor('guest')]).toEqual([[warning, warning], []]);
  expect(lines.filter((line) => line.startsWith('warn The disk slows'))).toHaveLength(1);
  const scrapes = [scrape(cluster.broker(1))];
  const writes = (suffix: string, labels = {}) =>
    sumOf(scrapes, `pyralog_disk_synced_write_seconds_${suffix}`, labels);
  expect(sumOf(scrapes, 'pyralog_bottleneck', { resource: 'disk' })).toBe(1);
  expect(writes('bucket', { le: '+Inf' })).toBe(writes('count'));
  expect(writes('count') - writes('bucket', { le: '0.1' })).toBeGreaterThan(5);
  expect(writes('sum')).toBeCloseTo(services.bottlenecks.syncedWrites.sumMs / 1_000);
});

test('the overview has the problems of clients until they stop, and links only to what exists', async () => {
  const simulated = await new SimulatedConsole(1).start();
  const { cluster } = simulated;
  const client = simulated.clientNamed('deployer');
  const topic = { name: 'orders', partitions: 1, replicationFactor: 1, configs: [] };
  await cluster.until(createTopics(client, [topic]));
  const listed = async (user = 'admin') =>
    (await cluster.until(overview(new Input({}), simulated.contextOf(user)))).problems;
  await cluster.until(createTopics(client, [{ ...topic, name: 'audit', configs: [['retention', '1']] }]));
  await cluster.until(createPartitions(client, 'orders', 1).catch(() => {}));
  const { problems } = await cluster.until(gatherProblems(client));
  expect(problems.map(({ topic }) => topic)).toEqual(['orders', 'audit']);
  expect(await listed()).toEqual(
    problems.map(({ cause, remedy, topic }) => ({
      level: 'error',
      message: expect.stringMatching(`^Client deployer .*, topic ${topic}: `),
      ...(topic === 'orders' && { topic }),
      clientId: 'deployer',
      details: expect.objectContaining({ cause, remedy, count: 1 }),
    })),
  );
  expect(await listed('guest')).toEqual([]);
  await cluster.pass(121_000);
  expect(await listed()).toEqual([]);
});
