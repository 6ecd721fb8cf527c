import { CreateTopicsRequest, CreateTopicsResponse, ErrorCode, type InputOf } from '../../../protocol';
import { topicKeys } from '../../../src/config/topic-keys';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

type Requested = Partial<InputOf<typeof CreateTopicsRequest>['topics'][number]> & { name: string };

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker({ 'replication.factor.clamp': 'false', 'num.partitions': '2' });
});

async function create(topics: readonly Requested[], version = 7, validateOnly = false) {
  const requested = topics.map((topic) => ({
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
    ...topic,
  }));
  return (
    await broker.request(CreateTopicsRequest, CreateTopicsResponse, version, {
      topics: requested,
      validateOnly,
    })
  ).topics;
}

test('every version creates a topic that takes records at once', async () => {
  for (const version of servedVersions(19)) {
    const name = `v${version}`;
    const [created] = await create([{ name, numPartitions: 3 }], version);
    expect(created).toMatchObject({ name, errorCode: 0 });
    if (version >= 5) expect(created).toMatchObject({ numPartitions: 3, replicationFactor: 1 });
    expect(await produceTo(broker, name, batch(['a']), { partition: 2 })).toMatchObject({ errorCode: 0 });
  }
});

// Invalid topics and their error codes.
const rules: Record<string, readonly [Requested, number]> = {
  'a replication factor above the number of brokers': [
    { name: 'x', replicationFactor: 3 },
    ErrorCode.INVALID_REPLICATION_FACTOR,
  ],
  'replication factor 0': [{ name: 'x', replicationFactor: 0 }, ErrorCode.INVALID_REPLICATION_FACTOR],
  'no partitions': [{ name: 'x', numPartitions: 0 }, ErrorCode.INVALID_PARTITIONS],
  'a negative number of partitions': [{ name: 'x', numPartitions: -2 }, ErrorCode.INVALID_PARTITIONS],
  'an unknown config': [
    { name: 'x', configs: [{ name: 'no.such.key', value: '1' }] },
    ErrorCode.INVALID_CONFIG,
  ],
  'a bad config value': [
    { name: 'x', configs: [{ name: 'retention.ms', value: 'soon' }] },
    ErrorCode.INVALID_CONFIG,
  ],
  'a null config value': [
    { name: 'x', configs: [{ name: 'retention.ms', value: null }] },
    ErrorCode.INVALID_CONFIG,
  ],
  'a bad name': [{ name: 'a/b' }, ErrorCode.INVALID_TOPIC_EXCEPTION],
  'a name that collides with another': [{ name: 'exists_already' }, ErrorCode.INVALID_TOPIC_EXCEPTION],
  'a topic that exists': [{ name: 'exists.already' }, ErrorCode.TOPIC_ALREADY_EXISTS],
  'an assignment beside a partition count': [
    { name: 'x', numPartitions: 2, assignments: [{ partitionIndex: 0, brokerIds: [1] }] },
    ErrorCode.INVALID_REQUEST,
  ],
  'an assignment to an unknown broker': [
    {
      name: 'x',
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds: [9] }],
    },
    ErrorCode.INVALID_REPLICA_ASSIGNMENT,
  ],
  'an assignment with a gap': [
    {
      name: 'x',
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 1, brokerIds: [1] }],
    },
    ErrorCode.INVALID_REPLICA_ASSIGNMENT,
  ],
};

test.each(Object.entries(rules))(
  'refuses %s, and creates the other topic',
  async (_rule, [requested, errorCode]) => {
    await createTopic(broker, 'exists.already');
    const responses = await create([requested, { name: 'neighbour' }]);
    const codes = new Map(responses.map((response) => [response.name, response.errorCode]));
    expect([codes.get(requested.name), codes.get('neighbour')]).toEqual([errorCode, 0]);
  },
);

test('-1 means the defaults, and a given assignment is used', async () => {
  const [byDefault, assigned] = await create([
    { name: 'defaults', numPartitions: -1, replicationFactor: -1 },
    {
      name: 'assigned',
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds: [1] }],
    },
  ]);
  expect(byDefault).toMatchObject({ errorCode: 0, numPartitions: 2, replicationFactor: 1 });
  expect(assigned).toMatchObject({ errorCode: 0, numPartitions: 1, replicationFactor: 1 });
});

test('a repeated name gets one INVALID_REQUEST', async () => {
  const responses = await create([{ name: 'twice' }, { name: 'once' }, { name: 'twice' }]);
  expect(responses.map(({ name, errorCode }) => `${name} ${errorCode}`).sort()).toEqual([
    'once 0',
    'twice 42',
  ]);
});

test('validateOnly returns full results and creates nothing', async () => {
  const [checked] = await create([{ name: 'dry', numPartitions: 4 }], 7, true);
  expect(checked).toMatchObject({ errorCode: 0, numPartitions: 4, replicationFactor: 1 });
  expect(broker.broker.services.metadata.image.topicsByName.has('dry')).toBe(false);
});

test('version 5 returns every effective config with its source and its exact value', async () => {
  const [created] = await create([
    { name: 't', configs: [{ name: 'retention.ms', value: '9223372036854775807' }] },
  ]);
  const configs = new Map(created!.configs!.map((config) => [config.name, config]));
  expect(configs.size).toBe(topicKeys.length);
  expect(configs.get('retention.ms')).toMatchObject({ value: '9223372036854775807', configSource: 1 });
  expect(configs.get('cleanup.policy')).toMatchObject({ value: 'delete', configSource: 5, readOnly: false });
});

test('without a properties file a replication factor above the number of brokers is reduced and logged', async () => {
  broker = await startSimulatedBroker();
  const [created] = await create([{ name: 'three', replicationFactor: 3 }]);
  expect(created).toMatchObject({ errorCode: 0, replicationFactor: 1 });
  expect(broker.lines.join('\n')).toMatch(/three/);
});

test('topics survive a power cut with their ids', async () => {
  const [created] = await create([{ name: 'kept', configs: [{ name: 'cleanup.policy', value: 'compact' }] }]);
  const again = await broker.restart('power');
  const topic = again.broker.services.metadata.image.topicsByName.get('kept');
  expect(topic).toMatchObject({ id: created!.topicId, configs: new Map([['cleanup.policy', 'compact']]) });
});

test('a failed topic has empty configs, not null', async () => {
  expect(await create([{ name: 'a b' }])).toMatchObject([
    { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION, configs: [] },
  ]);
  const duplicates = await create([{ name: 't' }, { name: 't' }, { name: 'u' }]);
  expect(duplicates).toMatchObject([
    { name: 'u', errorCode: 0 },
    { name: 't', errorCode: ErrorCode.INVALID_REQUEST, configs: [] },
  ]);
});

test('REQUEST_TIMED_OUT has no message', async () => {
  const topic = { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const { topics } = await broker.request(CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [topic],
    timeoutMs: 0,
  });
  expect(topics).toMatchObject([{ errorCode: ErrorCode.REQUEST_TIMED_OUT, errorMessage: null }]);
});
