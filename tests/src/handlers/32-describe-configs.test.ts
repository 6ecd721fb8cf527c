import { DescribeConfigsRequest, DescribeConfigsResponse, ErrorCode } from '../../../protocol';
import { topicKeys } from '../../../src/config/topic-keys';
import { alterConfigs } from '../../support/configs';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker({ 'message.max.bytes': '2000000' });
  await createTopic(broker, 't', {
    configs: { 'cleanup.policy': 'compact', 'retention.ms': '9223372036854775807' },
  });
});

async function request(
  version: number,
  resourceName: string,
  configurationKeys: readonly string[] | null,
  resourceType = 2,
) {
  const response = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, version, {
    resources: [{ resourceType, resourceName, configurationKeys }],
    includeSynonyms: true,
    includeDocumentation: true,
  });
  return response.results[0]!;
}

// Schema Registry, Connect and Streams read these settings and do not start without them.
test('every version returns every effective setting of a topic', async () => {
  for (const version of servedVersions(32)) {
    const { errorCode, configs } = await request(version, 't', null);
    expect(errorCode).toBe(0);
    expect(configs).toHaveLength(topicKeys.length);
    const byName = new Map(configs.map((config) => [config.name, config]));
    expect(byName.get('cleanup.policy')).toMatchObject({
      value: 'compact',
      configSource: 1,
      readOnly: false,
      isSensitive: false,
      synonyms: [
        { name: 'cleanup.policy', value: 'compact', source: 1 },
        { name: 'log.cleanup.policy', value: 'delete', source: 5 },
      ],
    });
    expect(byName.get('retention.ms')).toMatchObject({ value: '9223372036854775807', configSource: 1 });
    expect(byName.get('max.message.bytes')).toMatchObject({ value: '2000000', configSource: 4 });
    if (version >= 3) {
      expect(byName.get('cleanup.policy')!.configType).toBe(7);
      expect(byName.get('cleanup.policy')!.documentation).toMatch(/compact/);
    }
  }
});

test('returns only the requested keys; an empty list requests all', async () => {
  const names = async (keys: readonly string[]) =>
    (await request(4, 't', keys)).configs.map(({ name }) => name);
  expect(await names(['retention.ms', 'no.such.key'])).toEqual(['retention.ms']);
  expect(await names([])).toHaveLength(topicKeys.length);
});

test('an unknown topic is an error, not an empty list', async () => {
  expect(await request(4, 'missing', null)).toMatchObject({
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    configs: [],
  });
  expect(await request(4, 'a b', null)).toMatchObject({
    errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION,
    configs: [],
  });
});

test('returns all settings of this broker; the empty name returns the cluster-wide ones', async () => {
  for (const version of servedVersions(32)) {
    const { errorCode, configs } = await request(version, '1', null, 4);
    expect(errorCode).toBe(0);
    // The settings of Kafka 4.3 and those that only Pyralog has.
    expect(configs.length).toBeGreaterThanOrEqual(340);
    const byName = new Map(configs.map((config) => [config.name, config]));
    expect(byName.get('message.max.bytes')).toMatchObject({
      value: '2000000',
      configSource: 4,
      readOnly: false,
      synonyms: [
        { name: 'message.max.bytes', value: '2000000', source: 4 },
        { name: 'message.max.bytes', value: '1048588', source: 5 },
      ],
    });
    expect(byName.get('default.replication.factor')).toMatchObject({ value: '1', readOnly: true });
    expect(byName.get('log.flush.interval.messages')).toMatchObject({ value: '9223372036854775807' });
    if (version >= 3) expect(byName.get('num.partitions')!.documentation).toMatch(/partitions of a topic/);
  }
  expect(await request(4, '', null, 4)).toMatchObject({ errorCode: 0, configs: [] });
  expect(await alterConfigs(broker, 4, '', { 'log.retention.ms': '9223372036854775807' })).toBe(0);
  expect((await request(4, '', null, 4)).configs).toMatchObject([
    { name: 'log.retention.ms', value: '9223372036854775807', configSource: 3 },
  ]);
  expect(await request(4, '2', null, 4)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST, configs: [] });
  expect(await request(4, 'one', null, 4)).toMatchObject({
    errorCode: ErrorCode.INVALID_REQUEST,
    configs: [],
  });
});

test('groups and client metrics subscriptions need a name, but need not exist', async () => {
  const group = await request(4, 'nobody', null, 32);
  expect(group).toMatchObject({ errorCode: 0, errorMessage: '' });
  expect(group.configs).toHaveLength(21);
  expect((await request(4, 'nobody', null, 16)).configs.map(({ name }) => name)).toEqual([
    'interval.ms',
    'match',
    'metrics',
  ]);
  for (const type of [16, 32])
    expect(await request(4, '', null, type)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST });
});

test('returns the log levels of this broker', async () => {
  const { configs } = await request(4, '1', null, 8);
  expect(configs.find(({ name }) => name === 'root')).toMatchObject({
    value: 'INFO',
    configSource: 6,
    readOnly: false,
    synonyms: [],
  });
  expect(configs.length).toBeGreaterThan(3);
  for (const name of ['', '2', 'x'])
    expect(await request(4, name, null, 8)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST });
});

test('leaves out synonyms and documentation unless requested', async () => {
  const response = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources: [{ resourceType: 2, resourceName: 't', configurationKeys: ['retention.ms'] }],
  });
  expect(response.results[0]!.configs[0]).toMatchObject({ synonyms: [], documentation: null });
});

test('returns values in normalized form', async () => {
  await createTopic(broker, 'odd', {
    configs: {
      'retention.ms': ' +5000 ',
      'cleanup.policy': 'compact , delete',
      preallocate: 'TRUE',
      'min.cleanable.dirty.ratio': '1',
    },
  });
  const keys = ['retention.ms', 'cleanup.policy', 'preallocate', 'min.cleanable.dirty.ratio'];
  const { configs } = await request(4, 'odd', keys);
  expect(Object.fromEntries(configs.map(({ name, value }) => [name, value]))).toEqual({
    'cleanup.policy': 'compact,delete',
    'min.cleanable.dirty.ratio': '1.0',
    preallocate: 'true',
    'retention.ms': '5000',
  });
  expect(configs[0]!.synonyms[0]!.value).toBe('compact,delete');
});

test('one unknown resource type fails all resources', async () => {
  const { results } = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources: [
      { resourceType: 2, resourceName: 't', configurationKeys: null },
      { resourceType: 5, resourceName: 'x', configurationKeys: null },
    ],
  });
  expect(results).toMatchObject([
    { errorCode: ErrorCode.INVALID_REQUEST, resourceType: 2, configs: [] },
    { errorCode: ErrorCode.INVALID_REQUEST, resourceType: 5, configs: [] },
  ]);
});

test('without details the message is empty, not null', async () => {
  expect((await request(4, 't', null)).errorMessage).toBe('');
  expect((await request(4, 'missing', null)).errorMessage).toBe('');
});

// A few bytes of a request can ask for hundreds of entries.
test('limits the number of settings in one answer', async () => {
  broker = await startSimulatedBroker({ 'max.describe.configs.entries': '1000' });
  const ofGroup = { resourceType: 32, resourceName: 'g', configurationKeys: ['share.isolation.level'] };
  const { results } = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources: Array.from({ length: 100 }, () => ofGroup),
  });
  const codes = results.map(({ errorCode }) => errorCode);
  expect([codes.indexOf(42), codes.lastIndexOf(0)]).toEqual([47, 46]);
  expect(results[47]!.errorMessage).toMatch(/max\.describe\.configs\.entries/);
});
