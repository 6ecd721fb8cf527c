import {
  AlterConfigsRequest,
  AlterConfigsResponse,
  apiByKey,
  ErrorCode,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../../protocol';
import { ConfigSource, ResourceType } from '../../../src/config/config-entry';
import { HOLDS } from '../../../src/config/retention-settings';
import { describeTopicConfigs } from '../../../src/config/topic-config';
import { SeededRandom } from '../../sim/random';
import { DAY_MS, isKept, SOON, writeAged } from '../../support/aged-records';
import { ClusterWorld } from '../../support/cluster-world';
import { alterConfigs } from '../../support/configs';
import { commitOffsets, committedOffsets, findCoordinator, startGroupBroker } from '../../support/groups';
import { elapse } from '../../support/memory-client';
import { AGES_DAYS, drawConfiguration, RetentionModel, topicLine } from '../../support/retention-model';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

type Values = Readonly<Record<string, string>>;

const TIME = 'log.retention.ms';
const POLICY = 'log.cleanup.policy';

function described({ broker }: SimulatedBroker, topic: string, key: string) {
  const { config, metadata } = broker.services;
  const { configs } = metadata.image.topicsByName.get(topic)!;
  return describeTopicConfigs(configs, config, 'understood').find(({ name }) => name === key)!;
}

test.each([1, 2, 3, 4, 5, 6])(
  'with seed %d, starts and changed settings keep and delete what the model does',
  async (seed) => {
    const random = new SeededRandom(seed);
    const model = new RetentionModel();
    let broker = await startSimulatedBroker(SOON, seed);
    for (let round = 0; round < 10; round++) {
      if (random.pick([true, false, false, false])) {
        const [days, policy] = [
          random.pick([undefined, undefined, 30]),
          random.pick([undefined, undefined, 'delete']),
        ];
        const values = {
          ...(days && { [TIME]: String(days * DAY_MS) }),
          ...(policy && { [POLICY]: policy }),
        };
        expect(await replaceConfigs(broker, ResourceType.broker, '', values)).toBe(0);
        model.dynamic = { days, policy };
      } else {
        const { settings, written } = drawConfiguration(random);
        broker = await broker.restart(random.pick(['power', 'process']), { ...SOON, ...settings });
        model.start(written);
      }
      const ageDays = random.pick(AGES_DAYS);
      await writeAged(broker, `t${round}`, ageDays);
      model.create(`t${round}`, ageDays);
      await elapse(broker.world, 300);
      const value = (topic: string, key: string): string => described(broker, topic, key).value!;
      const lines = [...model.topics.keys()].map((name) =>
        topicLine(name, value(name, 'retention.ms'), value(name, 'cleanup.policy'), isKept(broker, name)),
      );
      expect([round, lines]).toEqual([round, model.expire()]);
    }
  },
);

async function replaceConfigs(
  broker: SimulatedBroker,
  resourceType: number,
  resourceName: string,
  values: Values,
) {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value }));
  const { responses } = await broker.request(AlterConfigsRequest, AlterConfigsResponse, 2, {
    resources: [{ resourceType, resourceName, configs }],
    validateOnly: false,
  });
  return responses[0]!.errorCode;
}

test('DescribeConfigs names the origin of a kept value, and its deletion is refused', async () => {
  const first = await startSimulatedBroker({ [TIME]: '-1', [POLICY]: 'compact' });
  await createTopic(first, 't');
  const broker = await first.restart('power', {});
  expect(['retention.ms', 'cleanup.policy'].map((key) => described(broker, 't', key).synonyms[0])).toEqual([
    { name: 'kept.log.retention.ms', value: '-1', source: ConfigSource.staticBroker },
    { name: 'kept.cleanup.policy', value: '', source: ConfigSource.staticBroker },
  ]);
  const results = [];
  for (const value of [null, '5000', null, null])
    results.push(await alterConfigs(broker, ResourceType.broker, '', { [TIME]: value }));
  expect(results).toEqual([ErrorCode.INVALID_REQUEST, 0, 0, ErrorCode.INVALID_REQUEST]);
});

test('a hold outlasts the replacement of the settings of its topic and its deletion, but not a written value', async () => {
  const first = await startSimulatedBroker({ [POLICY]: 'compact' });
  await createTopic(first, 't');
  const broker = await first.restart('power', {});
  await replaceConfigs(broker, ResourceType.topic, 't', { 'segment.ms': '60000' });
  expect(described(broker, 't', 'cleanup.policy').value).toBe('');
  const values = [];
  for (const value of [null, 'compact', null]) {
    const errorCode = await alterConfigs(broker, ResourceType.topic, 't', { 'cleanup.policy': value });
    values.push([errorCode, described(broker, 't', 'cleanup.policy').value]);
  }
  expect(values).toEqual([
    [ErrorCode.INVALID_REQUEST, ''],
    [0, 'compact'],
    [0, 'delete'],
  ]);
});

/** The topic `t` has a hold and a record that is 40 days old. */
async function startWithHold(name: string, earlier: Values = {}): Promise<SimulatedBroker> {
  const first = await (await startSimulatedBroker(earlier)).restart('power', {});
  await writeAged(first, 't', 40);
  await alterConfigs(first, ResourceType.topic, 't', { [name]: HOLDS[name]! });
  return first.restart('power', SOON);
}

test.each(Object.keys(HOLDS))(
  'deleting %s, which a held topic does not list, is refused and deletes no record',
  async (name) => {
    const broker = await startWithHold(name);
    expect(await alterConfigs(broker, ResourceType.topic, 't', { [name]: null })).toBe(
      ErrorCode.INVALID_REQUEST,
    );
    expect(await replaceConfigs(broker, ResourceType.topic, 't', {})).toBe(0);
    await elapse(broker.world, 300);
    expect(isKept(broker, 't')).toBe(true);
  },
);

test('a policy that is appended to a hold replaces it', async () => {
  const broker = await startWithHold('cleanup.policy');
  const configs = [{ name: 'cleanup.policy', configOperation: 2, value: 'compact' }];
  await broker.request(IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, 1, {
    resources: [{ resourceType: ResourceType.topic, resourceName: 't', configs }],
    validateOnly: false,
  });
  expect(described(broker, 't', 'cleanup.policy').value).toBe('compact');
});

test.each(Object.keys(HOLDS))(
  'both remedies for a hold of %s work, and change no other topic',
  async (name) => {
    let broker = await startWithHold(name);
    await createTopic(broker, 'other');
    const outcomes = [];
    const before = described(broker, 'other', name);
    expect(broker.lines).toEqual([expect.not.stringContaining('every broker')]);
    for (const [, key, value] of broker.lines[0]!.matchAll(/alter TOPIC --set (\S+)=(\S+)`/g)) {
      await alterConfigs(broker, ResourceType.topic, 't', { [key!]: value! });
      broker = await broker.restart('power', SOON);
      const warnings = [...broker.lines];
      await elapse(broker.world, 300);
      outcomes.push([warnings, isKept(broker, 't'), described(broker, 'other', name)]);
    }
    expect(outcomes).toEqual([
      [[], true, before],
      [[], false, before],
    ]);
  },
);

test('the remedy that keeps the data of a broker first protects its held topics', async () => {
  const held = await startWithHold('retention.ms', { [TIME]: `${30 * DAY_MS}` });
  const [, topic, key, value, time] =
    /first give (\S+) the topic setting (\S+)=(\S+), and then set log.retention.ms=(\d+)/.exec(
      held.lines[0]!,
    )!;
  await alterConfigs(held, ResourceType.topic, topic!, { [key!]: value! });
  const broker = await held.restart('power', { ...SOON, [TIME]: time! });
  await elapse(broker.world, 300);
  expect(isKept(broker, 't')).toBe(true);
});

test('a start without the earlier retention warns, and both of its remedies work', async () => {
  const cause = 'Broker 1 uses log.retention.ms=2592000000, which its configuration does not';
  const first = await startSimulatedBroker({ [TIME]: `${30 * DAY_MS}` });
  await writeAged(first, 't', 20);
  let broker = await first.restart('power', SOON);
  expect([first.lines, broker.lines]).toEqual([[], [expect.stringContaining(cause)]]);
  const outcomes = [];
  for (const [, key, value] of broker.lines[0]!.matchAll(/set (\S+)=(\S+) on every broker/g)) {
    broker = await broker.restart('power', { ...SOON, [key!]: value! });
    const warnings = [...broker.lines];
    await elapse(broker.world, 300);
    outcomes.push([warnings, isKept(broker, 't')]);
  }
  expect(outcomes).toEqual([
    [[], true],
    [[], false],
  ]);
});

test('a kept value that a dynamic setting overrides is not reported', async () => {
  const first = await startSimulatedBroker({ [TIME]: '-1' });
  expect(await alterConfigs(first, ResourceType.broker, '', { [TIME]: '5000' })).toBe(0);
  const { broker, lines } = await first.restart('power', {});
  expect([broker.services.config.value(TIME), lines]).toEqual(['5000', []]);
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
  const first = await startSimulatedBroker({ 'offsets.retention.minutes': '99999' });
  const dynamic = { 'log.retention.ms': '-1', 'group.consumer.assignment.interval.ms': '9000' };
  expect(await alterConfigs(first, ResourceType.broker, '', dynamic)).toBe(0);
  const { broker, lines } = await first.restart('power', {
    'group.consumer.max.assignment.interval.ms': '5000',
  });
  expect(lines.join()).toContain('Ignoring a dynamic setting');
  const { config } = broker.services;
  expect([config.value('log.retention.ms'), config.value('offsets.retention.minutes')]).toEqual([
    '-1',
    '99999',
  ]);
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

test.each(Object.keys(HOLDS))(
  'the controller keeps a hold of %s whose deletion a lagging broker has forwarded',
  async (name) => {
    const broker = await startWithHold(name);
    const changes = [{ name, operation: 'delete', value: null }] as const;
    const resources = [{ type: ResourceType.topic, name: 't', changes, replacesAll: false }];
    broker.broker.services.metadata.alterConfigs({ resources, validateOnly: false }, () => {});
    await elapse(broker.world, 300);
    expect(isKept(broker, 't')).toBe(true);
  },
);

test('explain names a retention that release 0.8.0 may have guessed for a topic, and its advice ends it', async () => {
  const broker = await startSimulatedBroker();
  for (const [topic, ageDays, value] of [
    ['guessed', 20, '-1'],
    ['young', 3, '-1'],
    ['held', 20, HOLDS['retention.ms']!],
  ] as const) {
    await writeAged(broker, topic, ageDays);
    // That release stored nothing but this setting.
    await alterConfigs(broker, ResourceType.topic, topic, { 'retention.ms': value });
  }
  const next = await broker.restart('power', SOON);
  const advised: string[][] = [];
  for (const topic of ['guessed', 'young', 'held']) {
    const reportQuery = Buffer.from(JSON.stringify({ name: 'explain-topic', topic }));
    const { request, response } = apiByKey(60)!;
    const body = { includeClusterAuthorizedOperations: false, reportQuery };
    const text = String(((await next.request(request, response, 2, body)) as { report: Buffer }).report);
    expect(text).toContain('kept forever');
    const advice = /release 0\.8\.0 did .* topic alter (\S+) --delete ([\w.]+)/.exec(text);
    if (advice !== null) advised.push(advice.slice(1));
  }
  expect(advised).toEqual([['guessed', 'retention.ms']]);
  await alterConfigs(next, ResourceType.topic, 'guessed', { 'retention.ms': null });
  await elapse(next.world, 300);
  expect(['guessed', 'young', 'held'].map((topic) => isKept(next, topic))).toEqual([false, true, true]);
});
