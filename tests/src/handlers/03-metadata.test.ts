import {
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ErrorCode,
  errorName,
  MetadataRequest,
  MetadataResponse,
  zeroUuid,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';
import { decodeReply, elapse, elapseUntil, MemoryClient } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
});

const request = (
  version: number,
  topics: readonly { name?: string | null; topicId?: string }[] | null,
  allow = true,
) =>
  broker.request(MetadataRequest, MetadataResponse, version, {
    topics: topics?.map(({ name = null, topicId = zeroUuid }) => ({ name, topicId })) ?? null,
    allowAutoTopicCreation: allow,
  });

test('every version describes brokers and topics', async () => {
  const topicId = await createTopic(broker, 't', { partitions: 3 });
  for (const version of servedVersions(3)) {
    const response = await request(version, [{ name: 't' }]);
    expect(response.brokers).toMatchObject([{ nodeId: 1, host: '127.0.0.1', port: 9092 }]);
    if (version >= 1) expect(response.controllerId).toBe(1);
    if (version >= 2) expect(response.clusterId).toBe(broker.broker.clusterId);
    expect(response.topics).toMatchObject([
      {
        errorCode: 0,
        name: 't',
        ...(version >= 10 ? { topicId } : {}),
        partitions: [0, 1, 2].map((partitionIndex) => ({
          errorCode: 0,
          partitionIndex,
          leaderId: 1,
          replicaNodes: [1],
          isrNodes: [1],
        })),
      },
    ]);
    if (version >= 7) expect(response.topics[0]!.partitions[0]!.leaderEpoch).toBeGreaterThanOrEqual(0);
  }
});

test('null means all topics; an empty list means none, but all in version 0', async () => {
  await createTopic(broker, 'a');
  await createTopic(broker, 'b');
  const names = async (version: number, topics: [] | null) =>
    (await request(version, topics)).topics.map(({ name }) => name).sort();
  expect(await names(12, null)).toEqual(['a', 'b']);
  expect(await names(12, [])).toEqual([]);
  expect(await names(0, [])).toEqual(['a', 'b']);
});

// Differs from Kafka on purpose: the topic is ready before the answer, so that clients need no retry.
test('creates a missing topic, usable at once, if broker and client allow it', async () => {
  const created = await request(12, [{ name: 'new' }]);
  expect(created.topics).toMatchObject([
    { errorCode: 0, name: 'new', partitions: [{ errorCode: 0, leaderId: 1 }] },
  ]);
  expect(await produceTo(broker, 'new', batch(['a']))).toMatchObject({ errorCode: 0, baseOffset: 0 });
  expect((await request(12, [{ name: 'forbidden' }], false)).topics).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, partitions: [] },
  ]);
  expect((await request(3, [{ name: 'implied' }])).topics).toMatchObject([{ errorCode: 0 }]);
});

test('many clients that ask for the same missing topic create it once', async () => {
  const clients = await Promise.all(Array.from({ length: 8 }, () => broker.connect()));
  for (const client of clients) client.send(MetadataRequest, 12, { topics: [{ name: 'shared' }] });
  await elapseUntil(broker.world, () => clients.every(({ frames }) => frames.length === 1));
  const { topics } = await request(12, [{ name: 'shared' }]);
  expect(topics).toMatchObject([{ errorCode: 0, name: 'shared' }]);
  expect(broker.broker.services.metadata.image.topicsByName.size).toBe(1);
});

test('does not create topics if auto.create.topics.enable is false', async () => {
  broker = await startSimulatedBroker({ 'auto.create.topics.enable': 'false' });
  expect((await request(12, [{ name: 'new' }])).topics).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, name: 'new' },
  ]);
});

test.each(['', '.', '..', 'a b', 'ü', 'x'.repeat(250)])(
  'the name %j is INVALID_TOPIC_EXCEPTION',
  async (name) => {
    expect((await request(12, [{ name }])).topics).toMatchObject([
      { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION, partitions: [] },
    ]);
  },
);

test('queries by topic id, from version 12 on; an unknown id is UNKNOWN_TOPIC_ID', async () => {
  const topicId = await createTopic(broker, 't');
  const unknown = '00000000-0000-4000-8000-00000000beef';
  expect((await request(12, [{ topicId }])).topics).toMatchObject([{ errorCode: 0, name: 't', topicId }]);
  expect((await request(12, [{ topicId: unknown }])).topics).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: null, topicId: unknown },
  ]);
  expect((await request(11, [{ topicId }])).topics[0]!.errorCode).toBe(ErrorCode.INVALID_REQUEST);
});

test('returns authorized operations if requested, else the int32 minimum', async () => {
  await createTopic(broker, 't');
  const requested = await broker.request(MetadataRequest, MetadataResponse, 10, {
    topics: [{ name: 't' }],
    includeTopicAuthorizedOperations: true,
    includeClusterAuthorizedOperations: true,
  });
  expect([requested.topics[0]!.topicAuthorizedOperations, requested.clusterAuthorizedOperations]).toEqual([
    3576, 8096,
  ]);
  const plain = await request(10, [{ name: 't' }]);
  expect([plain.topics[0]!.topicAuthorizedOperations, plain.clusterAuthorizedOperations]).toEqual([
    -(2 ** 31),
    -(2 ** 31),
  ]);
});

test('leader epochs do not decrease after a restart', async () => {
  await createTopic(broker, 't');
  const epochOf = async () => (await request(12, [{ name: 't' }])).topics[0]!.partitions[0]!.leaderEpoch;
  const before = await epochOf();
  broker = await broker.restart('power');
  expect(await epochOf()).toBeGreaterThanOrEqual(before);
});

test('advertised.listeners overrides the address that the client connected to', async () => {
  broker = await startSimulatedBroker({ 'advertised.listeners': 'PLAINTEXT://kafka.example:19092' });
  expect((await request(12, [])).brokers).toMatchObject([{ host: 'kafka.example', port: 19092 }]);
});

test('port 0 in advertised.listeners stands for the port of the listener', async () => {
  broker = await startSimulatedBroker({ 'advertised.listeners': 'PLAINTEXT://kafka.example:0' });
  expect((await request(12, [])).brokers).toMatchObject([{ host: 'kafka.example', port: 9092 }]);
});

test('ignores names in a request that has a topic id', async () => {
  const topicId = await createTopic(broker, 'a');
  await createTopic(broker, 'b');
  const { topics } = await request(12, [{ name: 'b' }, { topicId }, { name: 'missing' }]);
  expect(topics.map(({ name }) => name)).toEqual(['a']);
});

test('before version 12 a topic id is refused, and no broker is listed', async () => {
  const topicId = await createTopic(broker, 'a');
  const { brokers, clusterId, controllerId, topics } = await request(10, [{ name: 'a', topicId }]);
  expect({ brokers, clusterId, controllerId }).toEqual({ brokers: [], clusterId: null, controllerId: -1 });
  expect(topics).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST, name: 'a', topicId }]);
});

test('returns authorized operations for a missing topic too', async () => {
  const { topics } = await broker.request(MetadataRequest, MetadataResponse, 8, {
    topics: [{ name: 'missing' }],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  });
  expect(topics).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, topicAuthorizedOperations: 3576 },
  ]);
});

test('version 0 leaves out replicas that are not there, and calls that an error', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  const describe = async (version: number) => {
    const { topics } = await cluster.request(1, MetadataRequest, MetadataResponse, version, {
      topics: [{ name: 't' }],
    });
    const { errorCode, replicaNodes, isrNodes } = topics[0]!.partitions[0]!;
    return `${errorName(errorCode)} ${[...replicaNodes].sort()} ${[...isrNodes].sort()}`;
  };
  // Creates the topic.
  await describe(0);
  expect(await describe(0)).toBe('NONE 1,2,3 1,2,3');
  cluster.crash(3);
  await cluster.pass(15_000);
  expect(await describe(0)).toBe('REPLICA_NOT_AVAILABLE 1,2 1,2');
  expect(await describe(1)).toBe('NONE 1,2,3 1,2');
});

// A client later asks only the brokers that it was last told of, and any of them may be the one that returns.
test('when all brokers stop, each names all of them to the end', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  const client = await MemoryClient.connect(cluster.world, 9092, '10.0.0.2');
  const stopping = [1, 2, 3].map((nodeId) => cluster.broker(nodeId).stop());
  await cluster.untilTrue(() => {
    if (!client.isClosed) client.send(MetadataRequest, 12, { topics: [] });
    return client.isClosed;
  });
  const lists = client.frames.map((frame) => decodeReply(MetadataResponse, 12, frame).brokers);
  expect(new Set(lists.map((brokers) => brokers.map(({ nodeId }) => nodeId).join()))).toEqual(
    new Set(['1,2,3']),
  );
  await cluster.until(Promise.all(stopping));
});

test('a leader is in sync as soon as it is named', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  await cluster.request(1, MetadataRequest, MetadataResponse, 12, { topics: [{ name: 't' }] });
  const { id } = cluster.broker(1).services.metadata.image.topicsByName.get('t')!;
  const leaderships = () => cluster.running.map((node) => node.broker!.services.metadata.leadership(id, 0));
  const [first] = leaderships();
  cluster.crash(first!.leaderId);
  await cluster.untilTrue(() => {
    const named = leaderships().filter(({ leaderId }) => leaderId >= 0);
    for (const { leaderId, inSyncReplicas } of named) expect(inSyncReplicas).toContain(leaderId);
    return named.length === 2 && named.every(({ leaderId }) => leaderId !== first!.leaderId);
  });
});

test.each([{}, { 'as.version': '4.4' }])(
  'with %j, the reason why a topic cannot be created is logged once, if it stays missing',
  async (settings) => {
    broker = await startSimulatedBroker({ 'cordoned.log.dirs': '*', ...settings });
    const counts: number[] = [];
    for (const pauseMs of [0, 9_000, 10_000]) {
      broker.world.scheduler.advance(pauseMs);
      expect((await request(12, [{ name: 't' }])).topics[0]!.errorCode).toBe(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      );
      counts.push(broker.lines.filter((line) => line.includes('could not be created automatically')).length);
    }
    expect(counts).toEqual([0, 1, 1]);
  },
);

test('a topic that is created causes no warning, and one that exceeds a limit gets its error', async () => {
  expect([(await request(12, [{ name: 'new' }])).topics[0]!.errorCode, broker.lines]).toEqual([0, []]);
  broker = await startSimulatedBroker({ 'max.topic.memory.bytes': '100000', 'num.partitions': '1000' });
  expect((await request(12, [{ name: 'new' }])).topics[0]!.errorCode).toBe(ErrorCode.POLICY_VIOLATION);
});

test.each([
  ['3.2', ErrorCode.LEADER_NOT_AVAILABLE],
  ['3.3', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
  ['4.4', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
])('as Kafka %s, an automatically created topic is missing at first', async (release, errorCode) => {
  broker = await startSimulatedBroker({ 'as.version': release });
  await createTopic(broker, 'old');
  const topics = [{ name: 'old' }, { name: 'new' }];
  const missing = [{ errorCode: 0 }, { errorCode, partitions: [] }];
  expect((await request(9, topics)).topics).toMatchObject(missing);
  const { metadata } = broker.broker.services;
  await elapseUntil(broker.world, () => metadata.image.topicsByName.has('new'));
  // librdkafka repeats the request of one look-up on another connection.
  await broker.reconnect('127.0.0.2');
  expect((await request(9, topics)).topics).toMatchObject(missing);
  await elapse(broker.world, 250);
  expect((await request(9, topics)).topics).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }]);
});

test('as Kafka, a topic that replaces an automatically created one is there at once', async () => {
  broker = await startSimulatedBroker({ 'as.version': '4.4' });
  await request(9, [{ name: 't' }]);
  await elapse(broker.world, 50);
  await broker.request(DeleteTopicsRequest, DeleteTopicsResponse, 5, { topicNames: ['t'], timeoutMs: 1_000 });
  await createTopic(broker, 't');
  expect((await request(9, [{ name: 't' }])).topics).toMatchObject([{ errorCode: 0 }]);
});

test('as Kafka, the response does not wait for a slow creation', async () => {
  broker = await startSimulatedBroker({ 'as.version': '4.4' });
  broker.machine.disk.faults.isStalled = true;
  const startMs = broker.world.scheduler.nowMs;
  await request(9, [{ name: 't' }]);
  expect(broker.world.scheduler.nowMs - startMs).toBeLessThan(100);
});
