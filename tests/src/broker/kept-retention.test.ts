import { ResourceType } from '../../../src/config/config-entry';
import { SeededRandom } from '../../sim/random';
import { ClusterWorld } from '../../support/cluster-world';
import { alterConfigs } from '../../support/configs';
import { commitOffsets, committedOffsets, findCoordinator, startGroupBroker } from '../../support/groups';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

type Values = Readonly<Record<string, string>>;

const DAY_MS = 86_400_000;
const SOON = { 'log.initial.task.delay.ms': '100', 'log.retention.check.interval.ms': '100' };

/** Creates a topic with one record of this age. */
async function write(broker: SimulatedBroker, topic: string, ageDays: number): Promise<void> {
  await createTopic(broker, topic);
  const timestamp = broker.machine.host.brokerTime.nowMs() - ageDays * DAY_MS;
  const text = Buffer.from('a');
  expect((await produceTo(broker, topic, batch([{ key: text, value: text, timestamp }]))).errorCode).toBe(0);
}

const isKept = ({ broker }: SimulatedBroker, topic: string): boolean =>
  broker.upkeep.replicas().find(({ topicName }) => topicName === topic)!.startOffset === 0;

const TIMES: readonly (readonly [stated: Values, days: number])[] = [
  [{ 'log.retention.ms': '-1' }, Infinity],
  [{ 'log.retention.hours': '-1' }, Infinity],
  [{ 'log.retention.minutes': '43200' }, 30],
  [{ 'log.retention.hours': '168' }, 7],
  [{ 'log.retention.ms': `${DAY_MS}`, 'log.retention.hours': '-1' }, 1],
];
const POLICIES = ['compact', 'delete', 'compact,delete', ''];

test.each([1, 2, 3, 4, 5, 6])(
  'with seed %d, starts with random settings delete exactly what a stated value or the default allows',
  async (seed) => {
    const random = new SeededRandom(seed);
    let broker = await startSimulatedBroker(SOON, seed);
    let [days, deletes] = [7, true];
    for (let round = 0; round < 8; round++) {
      const time = random.pick([null, random.pick(TIMES)]);
      const policy = random.pick([null, null, random.pick(POLICIES)]);
      days = time?.[1] ?? Math.max(days, 7);
      deletes = policy?.includes('delete') ?? deletes;
      const stated = { ...time?.[0], ...(policy !== null && { 'log.cleanup.policy': policy }) };
      broker = await broker.restart(random.pick(['power', 'process']), { ...SOON, ...stated });
      const ages = [3, 20, 90];
      for (const age of ages) await write(broker, `t-${round}-${age}`, age);
      await elapse(broker.world, 500);
      expect([round, ages.map((age) => isKept(broker, `t-${round}-${age}`))]).toEqual([
        round,
        ages.map((age) => !deletes || age < days),
      ]);
    }
  },
);

const SAMPLE = { 'log.retention.hours': '168' };
const OVERRIDDEN = { ...SAMPLE, 'log.retention.ms': '-1' };

test.each<[starts: Values[], isKept: boolean]>([
  [[OVERRIDDEN, SAMPLE], true],
  [[OVERRIDDEN, SAMPLE, {}, SAMPLE], true],
  [[{ ...SAMPLE, 'log.retention.minutes': '999999' }, SAMPLE], true],
  [[{ 'log.retention.hours': '9999', 'log.retention.ms': '1' }, { 'log.retention.hours': '9999' }, {}], true],
  [[OVERRIDDEN, { 'log.retention.hours': '169' }, SAMPLE], false],
  [[OVERRIDDEN, { ...SAMPLE, 'log.retention.ms': `${7 * DAY_MS}` }, SAMPLE], false],
  [[OVERRIDDEN, { 'log.retention.ms': '-1' }, SAMPLE], false],
])(
  'a time that another had overruled is no new statement: after %j, old records stay: %s',
  async (starts, kept) => {
    let broker = await startSimulatedBroker(SOON);
    for (const stated of starts) broker = await broker.restart('power', { ...SOON, ...stated });
    await write(broker, 't', 90);
    await elapse(broker.world, 500);
    expect(isKept(broker, 't')).toBe(kept);
  },
);

test('the start says how to apply a time that had been overruled', async () => {
  const { lines } = await (await startSimulatedBroker(OVERRIDDEN)).restart('power', SAMPLE);
  expect(lines).toEqual([expect.stringMatching(/uses log.retention.ms=-1, .* log.retention.ms=604800000$/)]);
});

test('the start says which stored values it uses, unless a dynamic setting overrides them', async () => {
  const first = await startSimulatedBroker({
    'log.retention.ms': '-1',
    'offsets.retention.minutes': '99999',
  });
  const second = await first.restart('power', {});
  expect([first.lines, second.lines]).toEqual([
    [],
    [
      expect.stringMatching(
        /uses log.retention.ms=-1, offsets.retention.minutes=99999, .* log.retention.ms=604800000, offsets.retention.minutes=10080$/,
      ),
    ],
  ]);
  expect(await alterConfigs(second, ResourceType.broker, '', { 'log.retention.ms': '5000' })).toBe(0);
  const third = await second.restart('power', {});
  expect(third.broker.services.config.value('log.retention.ms')).toBe('5000');
  expect(third.lines).toEqual([expect.stringContaining('uses offsets.retention.minutes=99999, which')]);
});

test.each([
  ['99999', ['t-0: 1']],
  ['1', []],
])(
  'after offsets.retention.minutes=%s, a start without it has %j on the eighth day',
  async (minutes, offsets) => {
    const first = await startGroupBroker({ 'offsets.retention.minutes': minutes });
    await createTopic(first, 't');
    await commitOffsets(first, 'g', 't', { 0: 1 });
    const second = await first.restart('power', {});
    await findCoordinator(second, 'g');
    second.machine.brokerTime.advance(8 * DAY_MS);
    await elapse(second.world, 100);
    expect(await committedOffsets(second, 'g')).toEqual(offsets);
  },
);

test('a dynamic setting that conflicts with the file does not take the retention with it', async () => {
  const first = await startSimulatedBroker({ 'log.cleanup.policy': 'compact' });
  const dynamic = { 'log.retention.ms': '-1', 'group.consumer.assignment.interval.ms': '9000' };
  expect(await alterConfigs(first, ResourceType.broker, '', dynamic)).toBe(0);
  const { broker, lines } = await first.restart('power', {
    'group.consumer.max.assignment.interval.ms': '5000',
  });
  expect(lines.join()).toContain('Ignoring a dynamic setting');
  const { config } = broker.services;
  expect([config.value('log.retention.ms'), config.value('log.cleanup.policy')]).toEqual(['-1', 'compact']);
});

test('brokers without a retention follow the others, and one with a new disk learns it before it serves', async () => {
  const cluster = new ClusterWorld();
  const retentions = () =>
    [1, 2, 3].map((id) => cluster.broker(id).services.config.value('log.retention.ms'));
  const restart = async (nodeId: number, stated: Values): Promise<void> => {
    await cluster.stop(nodeId);
    await cluster.until(cluster.launch(nodeId, stated));
    await cluster.pass(500);
  };
  await cluster.start();
  await restart(1, { 'log.retention.ms': '-1' });
  await restart(2, { 'log.retention.ms': '1000' });
  expect(retentions()).toEqual(['-1', '1000', '-1']);
  cluster.crash(1);
  cluster.wipe(1);
  await cluster.until(cluster.launch(1));
  expect(retentions()).toEqual(['-1', '1000', '-1']);
  await restart(1, { 'log.retention.hours': '168' });
  expect(retentions()).toEqual([null, '1000', null]);
}, 30_000);
