/** Each limit of docs/reference/limits.md, on a simulated broker. `npm run bench -- scaling` compares them with the real heap. */
import { apiByKey, type CreateTopicsResponse } from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import type { MemoryLimitKey } from '../../../src/config/memory-limits';
import { newTopic, ruleOf } from '../../support/acls';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';

const [INVALID_COMMIT_OFFSET_SIZE, INVALID_REQUEST, POLICY_VIOLATION, GROUP_MAX_SIZE_REACHED] = [
  28, 42, 44, 81,
];
const SHARE_SESSION_LIMIT_REACHED = 133;

const settings = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};

let broker: SimulatedBroker;
let topicId: string;

function send(apiKey: number, version: number, body: object): Promise<unknown> {
  const { request, response } = apiByKey(apiKey)!;
  return broker.request(request, response, version, body as never);
}

/** The first error code in the response, or 0. */
const errorOf = async (...request: Parameters<typeof send>): Promise<number> =>
  Number(/"errorCode":([1-9]\d*)/.exec(JSON.stringify(await send(...request)))?.[1] ?? 0);

const setLimit = (name: string, bytes: number) =>
  errorOf(44, 1, {
    validateOnly: false,
    resources: [
      { resourceType: 4, resourceName: '', configs: [{ name, configOperation: 0, value: `${bytes}` }] },
    ],
  });

const commit = (groupId: string, committedMetadata = '') =>
  errorOf(8, 8, {
    groupId,
    memberId: '',
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata }] }],
  });

const heartbeat = (groupId: string, memberEpoch: number) =>
  errorOf(68, 1, {
    groupId,
    memberId: 'm',
    memberEpoch,
    rebalanceTimeoutMs: 9_000,
    subscribedTopicNames: ['t'],
    topicPartitions: [],
  });

const produce = (producerId: number, baseSequence: number) => {
  const records = buildBatch({
    producerId,
    producerEpoch: 0,
    baseSequence,
    records: [{ timestamp: 1, key: null, value: null }],
  });
  return errorOf(0, 9, {
    acks: -1,
    timeoutMs: 9_000,
    topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
  });
};

const initProducer = (transactionalId: string) =>
  errorOf(22, 4, { transactionalId, transactionTimeoutMs: 9_000, producerId: -1, producerEpoch: -1 });

/** Adds entries until one is rejected. Returns how many fit, and the error. */
async function fill(
  add: (id: string, at: number) => Promise<number>,
): Promise<{ count: number; errorCode: number }> {
  for (let count = 0; count < 100; count++) {
    const errorCode = await add(`id-${count}`, count);
    if (errorCode !== 0) return { count, errorCode };
  }
  return { count: 100, errorCode: 0 };
}

beforeEach(async () => {
  broker = await startSimulatedBroker(settings);
  topicId = ((await send(19, 7, { topics: [newTopic('t')] })) as CreateTopicsResponse).topics[0]!.topicId;
  for (const [keyType, key] of ['g', 'x', 'g:AAAAAAAAAAAAAAAAAAAAAQ:0'].entries())
    await send(10, 6, { keyType, coordinatorKeys: [key] });
});

test.each<[string, string, number, number, (id: string, at: number) => Promise<number>]>([
  ['topics', 'topic', 60_000, POLICY_VIOLATION, (id) => errorOf(19, 7, { topics: [newTopic(id)] })],
  [
    'ACLs',
    'metadata',
    8_000,
    POLICY_VIOLATION,
    (id) => errorOf(30, 3, { creations: [ruleOf(`allow a read topic ${id}`)] }),
  ],
  ['offsets', 'group', 8_000, INVALID_COMMIT_OFFSET_SIZE, (id) => commit(id)],
  ['consumer groups', 'group', 12_000, GROUP_MAX_SIZE_REACHED, (id) => heartbeat(id, 0)],
  [
    'classic groups',
    'group',
    12_000,
    GROUP_MAX_SIZE_REACHED,
    (groupId) =>
      errorOf(11, 3, {
        groupId,
        memberId: '',
        sessionTimeoutMs: 60_000,
        protocolType: 'p',
        protocols: [{ name: 'n', metadata: Buffer.alloc(1_000) }],
      }),
  ],
  ['producers', 'producer', 5_000, POLICY_VIOLATION, (_id, at) => produce(at, 0)],
  ['transactional ids', 'transaction', 3_000, POLICY_VIOLATION, initProducer],
  [
    'share partitions',
    'share.state',
    3_000,
    POLICY_VIOLATION,
    (groupId) =>
      errorOf(83, 0, {
        groupId,
        topics: [{ topicId, partitions: [{ partition: 0, stateEpoch: 1, startOffset: 0 }] }],
      }),
  ],
  [
    'share sessions',
    'share.session',
    5_000,
    SHARE_SESSION_LIMIT_REACHED,
    (memberId) =>
      errorOf(78, 1, {
        groupId: 'g',
        memberId,
        shareSessionEpoch: 0,
        maxWaitMs: 0,
        minBytes: 0,
        maxRecords: 1,
        batchSize: 1,
        topics: [],
        forgottenTopicsData: [],
      }),
  ],
])(
  '%s stop growing at max.%s.memory.bytes, until it is raised',
  async (_table, name, bytes, errorCode, add) => {
    const key = `max.${name}.memory.bytes`;
    expect(await setLimit(key, bytes)).toBe(0);
    const filled = await fill(add);
    expect(filled.errorCode).toBe(errorCode);
    expect(filled.count).toBeGreaterThan(1);
    expect(broker.lines.join()).toContain(`${key} is ${bytes}`);
    expect(await setLimit(key, 10 * bytes)).toBe(0);
    expect(await add('another', 1_000)).toBe(0);
  },
);

test('stored state loads above its limits, and its clients keep working', async () => {
  expect([await commit('g'), await produce(1, 0), await initProducer('x')]).toEqual([0, 0, 0]);
  const limits = ['topic', 'metadata', 'group', 'producer', 'transaction'].map((name) => [
    `max.${name}.memory.bytes`,
    '0',
  ]);
  broker = await broker.restart('process', { ...settings, ...Object.fromEntries(limits) });
  expect([await commit('g'), await produce(1, 1), await initProducer('x')]).toEqual([0, 0, 0]);
  expect([await commit('g', 'longer'), await produce(2, 0), await initProducer('y')]).toEqual([
    INVALID_COMMIT_OFFSET_SIZE,
    POLICY_VIOLATION,
    POLICY_VIOLATION,
  ]);
  expect(await setLimit('max.metadata.memory.bytes', 1_000_000)).toBe(0);
});

test('deleting groups and topics frees their memory', async () => {
  await setLimit('max.group.memory.bytes', 8_000);
  await setLimit('max.topic.memory.bytes', 60_000);
  const createTopic = (id: string) => errorOf(19, 7, { topics: [newTopic(id)] });
  const before = [await fill((id) => commit(id)), await fill(createTopic)];
  const [groupsNames, topicNames] = before.map(({ count }) =>
    Array.from({ length: count }, (_, at) => `id-${at}`),
  );
  expect([
    await errorOf(42, 2, { groupsNames }),
    await errorOf(20, 5, { topicNames, timeoutMs: 9_000 }),
  ]).toEqual([0, 0]);
  const after = [await fill((id) => commit(id)), await fill(createTopic)];
  expect(after).toEqual(before);
});

test('a request with too many elements, or a long name for many, closes its connection', async () => {
  await setLimit('max.request.memory.bytes', 500_000);
  const fetchOffsets = (name: string, count: number) =>
    errorOf(9, 7, {
      groupId: 'g',
      topics: [{ name, partitionIndexes: Array.from({ length: count }, (_, at) => at) }],
    });
  // The memory of each one is released with its response.
  expect([await fetchOffsets('t', 1_000), await fetchOffsets('t', 1_000)]).toEqual([0, 0]);
  await expect(fetchOffsets('t', 2_000)).rejects.toThrow('the connection was closed');
  await expect(fetchOffsets('t'.repeat(1_000), 500)).rejects.toThrow('the connection was closed');
  expect(broker.lines.join()).toContain('max.request.memory.bytes is 500000');
});

test('a repeated name is described each time, unless the copies exceed max.request.memory.bytes', async () => {
  await setLimit('max.request.memory.bytes', 500_000);
  await commit('g', 'm'.repeat(4_000));
  const groups = (count: number) => ({ groups: new Array(count).fill({ groupId: 'g', topics: null }) });
  expect(await send(9, 8, groups(3))).toMatchObject({
    groups: new Array(3).fill({ errorCode: 0, topics: [{ name: 't' }] }),
  });
  expect(await errorOf(9, 8, groups(100))).toBe(INVALID_REQUEST);
  expect(
    await errorOf(9, 7, { groupId: 'g', topics: [{ name: 't', partitionIndexes: new Array(100).fill(0) }] }),
  ).toBe(INVALID_REQUEST);
  const topics = ['a', 'b'].map((name) => ({ name, topicId }));
  expect(await send(3, 12, { topics, includeTopicAuthorizedOperations: false })).toMatchObject({
    topics: [{ name: 't' }],
  });
});

test.each<[string, number, (id: string, at: number) => Promise<number>]>([
  ['producer', 30_000, (_id, at) => produce(at, 0)],
  ['transaction', 30_000, initProducer],
  ['group', 300_000, (id) => commit(id)],
])(
  'a client that has reached max.%s.memory.bytes does not keep another one out',
  async (name, bytes, add) => {
    const key = `max.${name}.memory.bytes`;
    await setLimit(key, bytes);
    broker.broker.services.memory.table(key as MemoryLimitKey, () => 0.99 * bytes);
    expect((await fill(add)).errorCode).not.toBe(0);
    await broker.reconnect('192.0.2.99');
    expect(await add('other', 1_000)).toBe(0);
  },
);

test('descriptions of more producers or groups than fit into max.request.memory.bytes say so', async () => {
  for (let at = 0; at < 10; at++) expect([await produce(at, 0), await commit(`g${at}`)]).toEqual([0, 0]);
  await heartbeat('active', 0);
  await setLimit('max.request.memory.bytes', 1_000);
  expect(await errorOf(61, 0, { topics: [{ name: 't', partitionIndexes: [0] }] })).toBe(POLICY_VIOLATION);
  const query = { includeClusterAuthorizedOperations: false, reportQuery: Buffer.from('{"name":"groups"}') };
  const { report } = (await send(60, 2, query)) as { report: Buffer };
  expect(JSON.parse(report.toString())).toMatchObject([{ group: 'active', omittedGroups: 10 }]);
});

test('a list of transactional ids that takes several turns is complete', async () => {
  broker = await startSimulatedBroker({ 'transaction.state.log.num.partitions': '3' });
  await send(10, 6, { keyType: 1, coordinatorKeys: ['x'] });
  for (let at = 0; at < 30; at++) expect(await initProducer(`${at}`.padStart(30_000, 'x'))).toBe(0);
  const listed = await send(66, 0, { stateFilters: [], producerIdFilters: [] });
  expect(listed).toHaveProperty('transactionStates.length', 30);
});
