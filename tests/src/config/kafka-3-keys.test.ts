import { defaultBrokerConfig, loadBrokerConfig } from '../../../src/config/broker-config';
import { describeBroker } from '../../../src/config/broker-description';
import { checkDynamicSettings } from '../../../src/config/dynamic-broker-keys';
import { isForeignKey } from '../../../src/config/served-keys';
import {
  checkTopicConfigs,
  describeTopicConfigs,
  resolveTopicConfig,
} from '../../../src/config/topic-config';

type Settings = Record<string, string>;

const releases: readonly Settings[] = [{}, { 'as.version': '3.9' }, { 'as.version': '4.0' }];
const brokers = releases.map((release) => defaultBrokerConfig(release));
const UNLIMITED = Number.MAX_SAFE_INTEGER;

test.each([
  ['message.timestamp.difference.max.ms', '1000'],
  ['message.format.version', '2.8-IV1'],
  ['message.downconversion.enable', 'false'],
  ['segment.bytes', '14'],
])('%s=%s is accepted unless as.version is 4.0 or later', (name, value) => {
  expect(brokers.map((broker) => checkTopicConfigs([{ name, value }], broker))).toEqual([
    null,
    null,
    expect.stringContaining(name),
  ]);
  expect(describeTopicConfigs(new Map([[name, value]]), brokers[0]!)).toContainEqual(
    expect.objectContaining({ name, value }),
  );
});

test("the same holds for the broker's default, in the file and at run time", () => {
  const small = { 'log.segment.bytes': '1024' };
  expect(resolveTopicConfig(new Map(), defaultBrokerConfig(small)).segmentSizeBytes).toBe(1024);
  expect(() => defaultBrokerConfig({ ...small, 'as.version': '4.0' })).toThrow('at least 1048576');
  const layers = { broker: new Map(), cluster: new Map(Object.entries(small)) };
  expect(brokers.map((broker) => checkDynamicSettings(layers, 'cluster', broker) === null)).toEqual([
    true,
    true,
    false,
  ]);
});

test('only an earlier release describes removed settings that are not set', () => {
  const described = brokers.map((broker) =>
    describeTopicConfigs(new Map(), broker).some(({ name }) => name === 'message.format.version'),
  );
  expect(described).toEqual([false, true, false]);
});

test.each<[Settings, Settings, number[]]>([
  [{}, {}, [UNLIMITED, 3_600_000]],
  [{ 'as.version': '3.9' }, {}, [UNLIMITED, UNLIMITED]],
  [{}, { 'message.timestamp.difference.max.ms': '5' }, [5, 5]],
  [{ 'log.message.timestamp.difference.max.ms': '5' }, { 'message.timestamp.after.max.ms': '7' }, [5, 7]],
  [{ 'log.message.timestamp.before.max.ms': '7' }, { 'message.timestamp.difference.max.ms': '5' }, [7, 5]],
  [{ 'log.message.timestamp.difference.max.ms': '5', 'as.version': '4.0' }, {}, [UNLIMITED, 3_600_000]],
])('a broker with %j and a topic with %j limit timestamps to %j', (broker, topic, limits) => {
  const config = resolveTopicConfig(new Map(Object.entries(topic)), defaultBrokerConfig(broker));
  expect([config.timestampBeforeMaxMs, config.timestampAfterMaxMs]).toEqual(limits);
});

test.each<[Settings, Settings]>([
  [{ 'log.message.timestamp.difference.max.ms': '5' }, {}],
  [{}, { 'message.timestamp.difference.max.ms': '5' }],
])('with %j and %j, a topic is described with the limits that apply', (broker, topic) => {
  const entries = describeTopicConfigs(new Map(Object.entries(topic)), defaultBrokerConfig(broker));
  const limits = entries.filter(({ name }) => /^message\.timestamp\..*ms$/.test(name));
  expect(limits.map(({ value }) => value)).toEqual(['5', '5', '5']);
});

test('message.format.version must be a version', () => {
  const accepted = ['0.10.2-IV0', '0.9.0', '2.8', 'banana', '2', ''].filter(
    (value) => checkTopicConfigs([{ name: 'message.format.version', value }], brokers[0]!) === null,
  );
  expect(accepted).toEqual(['0.10.2-IV0', '0.9.0', '2.8']);
});

test('broker keys of Kafka 3 are not unknown, and the old name of the token secret applies', () => {
  const old = { 'inter.broker.protocol.version': '3.6', 'delegation.token.master.key': 'old' };
  const loaded = loadBrokerConfig({ file: null, overrides: new Map(Object.entries(old)) });
  expect(loaded).toMatchObject({ warnings: [], withoutEffect: ['inter.broker.protocol.version'] });
  const key = 'delegation.token.secret.key';
  expect([loaded.config!.value(key), defaultBrokerConfig({ ...old, [key]: 'new' }).value(key)]).toEqual([
    'old',
    'new',
  ]);
});

test('the old name of the token secret is recognized, and not kept beside the new one', () => {
  const old = 'delegation.token.master.key';
  expect([isForeignKey(old), defaultBrokerConfig({ [old]: 'a' }).settings.has(old)]).toEqual([true, false]);
});

test('only an earlier release describes the removed settings of a broker', () => {
  expect(
    brokers.map((broker) =>
      describeBroker(broker, false).some(({ name }) => name === 'log.message.timestamp.difference.max.ms'),
    ),
  ).toEqual([false, true, false]);
});

test.each([
  ['true', [true, true, true]],
  ['false', [false, false, true]],
])('message.downconversion.enable=%s allows conversion, by release: %j', (value, expected) => {
  const topic = new Map([['message.downconversion.enable', value]]);
  expect(brokers.map((broker) => resolveTopicConfig(topic, broker).allowsDownConversion)).toEqual(expected);
});

test('Kafka 3 describes each setting once, and the timestamp limits with their defaults', () => {
  const entries = describeTopicConfigs(new Map([['message.timestamp.difference.max.ms', '5']]), brokers[1]!);
  expect(entries.filter(({ value }) => value === '5').map(({ name }) => name)).toEqual([
    'message.timestamp.difference.max.ms',
  ]);
});
