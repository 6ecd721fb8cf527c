import {
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  DescribeConfigsRequest,
  DescribeConfigsResponse,
  ErrorCode,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';
import { commitOffsets, committedOffsets, startGroupBroker } from '../../support/groups';
import { elapseUntil } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

const here = { nodeId: 1, host: '127.0.0.1', port: 9092 };
const nowhere = { nodeId: -1, host: '', port: -1 };

async function find(broker: SimulatedBroker, version: number, keys: readonly string[], keyType = 0) {
  const body =
    version >= 4
      ? { coordinatorKeys: keys, keyType }
      : { key: keys[0]!, ...(version >= 1 ? { keyType } : {}) };
  return broker.request(FindCoordinatorRequest, FindCoordinatorResponse, version, body);
}

async function offsetsTopic(broker: SimulatedBroker) {
  const { topics } = await broker.request(MetadataRequest, MetadataResponse, 12, {
    topics: [{ name: '__consumer_offsets' }],
    allowAutoTopicCreation: false,
  });
  return topics[0]!;
}

test('every version returns the coordinator; from version 4 on for each key', async () => {
  const broker = await startGroupBroker();
  for (const version of servedVersions(10)) {
    const found = await find(broker, version, ['a', '', 'b', 'a'].slice(0, version >= 4 ? 4 : 1));
    if (version < 4) {
      const message = version === 0 ? null : 'NONE';
      expect(found).toMatchObject({ ...here, errorCode: 0, errorMessage: message, coordinators: [] });
      continue;
    }
    expect(found.coordinators).toEqual(
      ['a', '', 'b', 'a'].map((key) => ({ key, ...here, errorCode: 0, errorMessage: '' })),
    );
  }
});

test('the first request creates __consumer_offsets and waits for it', async () => {
  const broker = await startSimulatedBroker({ 'offsets.topic.replication.factor': '3' });
  expect((await offsetsTopic(broker)).errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  expect(await find(broker, 3, ['g'])).toMatchObject({ ...here, errorCode: 0 });
  const topic = await offsetsTopic(broker);
  expect(topic).toMatchObject({ errorCode: 0, isInternal: true });
  expect(topic.partitions).toHaveLength(50);
  expect(topic.partitions[49]).toMatchObject({ replicaNodes: [1], leaderId: 1 });
  expect(broker.lines.join('\n')).toMatch(/__consumer_offsets.* 1 of the 3 requested replicas/);

  const { results } = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources: [{ resourceType: 2, resourceName: '__consumer_offsets', configurationKeys: null }],
  });
  const own = results[0]!.configs.filter(({ configSource }) => configSource === 1);
  expect(own.map(({ name, value }) => `${name}=${value}`).sort()).toEqual([
    'cleanup.policy=compact',
    'compression.type=producer',
    'segment.bytes=104857600',
    'write.caching=false',
  ]);
});

test('concurrent first requests create the topic once', async () => {
  const broker = await startSimulatedBroker();
  const clients = await Promise.all(Array.from({ length: 4 }, () => broker.connect()));
  for (const client of clients) client.send(FindCoordinatorRequest, 3, { key: 'g' });
  await elapseUntil(broker.world, () => clients.every(({ frames }) => frames.length === 1));
  expect(await find(broker, 3, ['g'])).toMatchObject({ ...here, errorCode: 0 });
  expect((await offsetsTopic(broker)).partitions).toHaveLength(50);
});

test('a client can create __consumer_offsets itself, or by a Metadata request', async () => {
  const own = await startSimulatedBroker();
  await createTopic(own, '__consumer_offsets', { partitions: 7 });
  expect(await find(own, 3, ['g'])).toMatchObject({ ...here, errorCode: 0 });
  expect((await offsetsTopic(own)).partitions).toHaveLength(7);

  const automatic = await startSimulatedBroker();
  const { topics } = await automatic.request(MetadataRequest, MetadataResponse, 12, {
    topics: [{ name: '__consumer_offsets' }],
  });
  expect(topics[0]).toMatchObject({ errorCode: 0, isInternal: true });
  expect(topics[0]!.partitions).toHaveLength(50);
});

test('the first request for a transactional id creates __transaction_state', async () => {
  const broker = await startSimulatedBroker({ 'transaction.state.log.segment.bytes': '1048576' });
  expect(await find(broker, 3, ['id'], 1)).toMatchObject({ ...here, errorCode: 0 });
  const { results } = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources: [{ resourceType: 2, resourceName: '__transaction_state', configurationKeys: null }],
  });
  const own = results[0]!.configs.filter(({ configSource }) => configSource === 1);
  expect(own.map(({ name, value }) => `${name}=${value}`)).toEqual([
    'cleanup.policy=compact',
    'compression.type=uncompressed',
    'min.insync.replicas=1',
    'segment.bytes=1048576',
    'unclean.leader.election.enable=false',
    'write.caching=false',
  ]);
  expect((await offsetsTopic(broker)).errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});

test('a request without keys creates no topic', async () => {
  const broker = await startSimulatedBroker();
  expect((await find(broker, 4, [])).coordinators).toEqual([]);
  expect((await offsetsTopic(broker)).errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});

// Clients would retry a retriable error for ever.
test('a type that does not exist gets a fatal error with a message', async () => {
  const [keyType, errorCode, message] = [3, ErrorCode.INVALID_REQUEST, /no coordinator of type 3/i];
  const broker = await startGroupBroker();
  const old = await find(broker, 3, ['k'], keyType);
  expect(old).toMatchObject({ ...nowhere, errorCode });
  expect(old.errorMessage).toMatch(message);
  const { coordinators } = await find(broker, 6, ['k', 'l'], keyType);
  expect(coordinators).toMatchObject(['k', 'l'].map((key) => ({ key, ...nowhere, errorCode })));
  expect(coordinators[0]!.errorMessage).toMatch(message);
});

test('from version 6 on, the state of a share partition has a coordinator', async () => {
  const broker = await startGroupBroker();
  const key = 'g:with:colons:AAAAAAAAEAAAAAAAAAAAAQ:0';
  expect(await find(broker, 3, [key], 2)).toMatchObject({ ...nowhere, errorCode: ErrorCode.INVALID_REQUEST });
  const { coordinators } = await find(broker, 6, [key, 'g:0'], 2);
  expect(coordinators).toMatchObject([
    { key, errorCode: ErrorCode.NONE, nodeId: 1 },
    { key: 'g:0', ...nowhere, errorCode: ErrorCode.INVALID_REQUEST },
  ]);
});

test('deleting __consumer_offsets deletes all groups, and the next request creates it again', async () => {
  const broker = await startGroupBroker();
  await createTopic(broker, 't');
  await commitOffsets(broker, 'g', 't', { 0: 5 });
  await broker.request(DeleteTopicsRequest, DeleteTopicsResponse, 5, {
    topicNames: ['__consumer_offsets'],
    timeoutMs: 5_000,
  });
  const [code] = await commitOffsets(broker, 'g', 't', { 0: 6 });
  expect([15, 16]).toContain(code);
  expect(await find(broker, 3, ['g'])).toMatchObject({ ...here, errorCode: 0 });
  expect(await committedOffsets(broker, 'g')).toEqual([]);
  expect(await commitOffsets(broker, 'g', 't', { 0: 7 })).toEqual([0]);
});

// In a large cluster most brokers have no replica of these few partitions.
test('every broker returns the coordinator, even one without a replica of the topic', async () => {
  const cluster = new ClusterWorld({
    nodeIds: [1, 2, 3, 4, 5],
    config: { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '3' },
  });
  await cluster.start();
  const leaders = new Set<number>();
  for (const nodeId of [1, 2, 3, 4, 5]) {
    const body = { key: 'g', keyType: 0 };
    const found = await cluster.request(nodeId, FindCoordinatorRequest, FindCoordinatorResponse, 3, body);
    expect(found.errorCode).toBe(0);
    leaders.add(found.nodeId);
  }
  expect(leaders.size).toBe(1);
});

test.each([
  ['192.0.2.0/24', '127.0.0.1:9092'],
  ['192.0.2.0/24,!192.0.2.1', 'outside:19092'],
])('with advertised.direct.networks=%s, Metadata and FindCoordinator name %s', async (networks, expected) => {
  const broker = await startGroupBroker({
    'advertised.listeners': 'PLAINTEXT://outside:19092',
    'advertised.direct.networks': networks,
  });
  const { brokers } = await broker.request(MetadataRequest, MetadataResponse, 12, { topics: [] });
  const addresses = [...brokers, await find(broker, 3, ['a'])].map(({ host, port }) => `${host}:${port}`);
  expect(addresses).toEqual([expected, expected]);
});
