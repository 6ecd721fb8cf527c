import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  FetchRequest,
  FetchResponse,
} from '../../../../protocol';
import type { RequestContext } from '../../../../src/handlers/common/handler';
import { reportClients } from '../../../../src/handlers/reports/report-clients';
import { everyRight } from '../../../../src/security/authorizer/permissions';
import { SEARCH_MS_MAX } from '../../../../src/workarounds/kafkajs/routes';
import { MovingCluster } from '../../../support/moving-cluster';
import {
  batchOf,
  connectToGateway,
  connectVia,
  fetched,
  INDEXES,
  NOT_LEADER,
  OldClient,
  setQuota,
  threeLeaders,
} from './old-client';

const START = [0, 0, 0];

test('every version returns the records of all leaders, and opens no session', async () => {
  const cluster = await threeLeaders();
  const [consumer] = await connectToGateway(cluster);
  await consumer.write('a', { indexes: INDEXES });
  const partitions = INDEXES.map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1 << 20 }));
  const topics = [{ topic: 't', topicId: cluster.topic.id, partitions }];
  for (let version = 0; version <= FetchRequest.versions[1]; version++) {
    const { responses, sessionId } = await consumer.beginFetch(START, { sessionEpoch: 0, topics }, version)();
    const counts = responses[0]!.partitions.map(
      ({ highWatermark, records }) => records!.includes('a') && highWatermark,
    );
    expect([version, sessionId, counts]).toEqual([version, 0, [1, 1, 1]]);
  }
});

test.each([3, 11])(
  'a long poll of v%i ends when any leader has a record, and not before',
  async (version) => {
    const cluster = await threeLeaders();
    const [[consumer], [producer]] = [await connectToGateway(cluster), await connectToGateway(cluster)];
    const { scheduler } = cluster.world;
    const offsets = [...START];
    for (const index of INDEXES) {
      const response = consumer.beginFetch(offsets, {}, version);
      await cluster.pass(1_000);
      expect(consumer.client.frames.length).toBe(consumer.client.sent - 1);
      await producer.write('a', { indexes: [index] });
      const startMs = scheduler.nowMs;
      const { partitions } = (await response()).responses[0]!;
      expect(partitions.map(({ records }) => records!.length > 0)).toEqual(
        INDEXES.map((one) => one === index),
      );
      expect(scheduler.nowMs - startMs).toBeLessThan(20);
      offsets[index] = 1;
    }
  },
);

test('a former gateway wakes the consumer, but leaves the records to its next fetch', async () => {
  const cluster = await threeLeaders();
  const [producer, gatewayId] = await connectToGateway(cluster);
  const consumer = await OldClient.connect(cluster, (gatewayId % 3) + 1);
  const response = consumer.beginFetch(START);
  await cluster.pass(500);
  expect(consumer.client.frames.length).toBe(0);
  await producer.write('a');
  await cluster.pass(20);
  expect(consumer.client.frames.length).toBe(1);
  expect([fetched(await response()), fetched(await consumer.beginFetch(START)())]).toEqual([
    ['', '', ''],
    ['a', '', ''],
  ]);
});

test.each([1, 2])(
  'a consumer reads each record once, without an error, while leaders move, seed %i',
  async (seed) => {
    const cluster = await threeLeaders({ seed });
    const [[consumer], [producer]] = [await connectToGateway(cluster), await connectToGateway(cluster)];
    const texts = Array.from({ length: 40 }, (_, at) => `r${at}`);
    const read: string[][] = [[], [], []];
    for (let at = 0; read.some(({ length }) => length < texts.length); at++) {
      const response = consumer.beginFetch(
        read.map(({ length }) => length),
        { maxWaitMs: 100 },
      );
      cluster.replicaOn(cluster.leaders[0] ?? 1)!.transferLeadership(cluster.world.random.between(1, 3));
      if (at < texts.length) producer.send(texts[at]!, { indexes: INDEXES, producer: `7/0/${at}` });
      for (const [index, values] of fetched(await response()).entries())
        if (values !== '') read[index]!.push(...values.split(' '));
    }
    expect(read).toEqual([texts, texts, texts]);
  },
);

test('a partition without a leader neither holds up the others nor ends their long poll, and is read when its broker returns', async () => {
  const cluster = await MovingCluster.with([[1], [4]], { nodeIds: [1, 2, 3, 4] });
  const consumer = await connectVia(cluster, 2);
  await consumer.write('a', { indexes: [0, 1] });
  cluster.crash(4, 'process');
  await cluster.pass(1_000);
  expect(fetched(await consumer.beginFetch([0, 0])(), 2)).toEqual(['a', '']);
  const startMs = cluster.world.scheduler.nowMs;
  for (let count = 0; count < 4; count++)
    expect(fetched(await consumer.beginFetch([1, 0])(), 2)).toEqual(['', '']);
  expect(cluster.world.scheduler.nowMs - startMs).toBeGreaterThanOrEqual(4 * 5_000);
  await cluster.until(cluster.launch(4));
  await cluster.pass(1_000);
  expect(fetched(await consumer.beginFetch([1, 0])(), 2)).toEqual(['', 'a']);
});

test('KafkaJS gets the error for a leader that its gateway does not reach when the search ends', async () => {
  const cluster = await MovingCluster.with([[1], [4]], { nodeIds: [1, 2, 3, 4] });
  const consumer = await connectVia(cluster, 2);
  cluster.cut(2, [4]);
  await cluster.pass(1_000);
  let count = 0;
  while (count < SEARCH_MS_MAX / 20 && fetched(await consumer.beginFetch([0, 0])())[1] !== NOT_LEADER)
    count++;
  expect(count).toBeGreaterThan(10);
  expect(count).toBeLessThan(SEARCH_MS_MAX / 20);
});

test('Java 2.0 gets the error of a partition without a leader, and no empty result', async () => {
  const cluster = await MovingCluster.with([[1], [4]], { nodeIds: [1, 2, 3, 4] });
  const consumer = await connectVia(cluster, 2);
  await cluster.stop(4);
  expect(fetched(await consumer.beginFetch([0, 0], { maxWaitMs: 100 }, 8)())).toEqual(['', NOT_LEADER]);
});

test.each([4, 8, 10])(
  "a client without a gateway gets this broker's own response to v%i",
  async (version) => {
    const consumer = await OldClient.connect(await threeLeaders(), 1);
    await consumer.write('a', { indexes: INDEXES });
    expect(fetched(await consumer.beginFetch(START, {}, version)())).toEqual(['a', NOT_LEADER, NOT_LEADER]);
  },
);

test("the leader's errors reach the client, and a client that knows leader epochs gets this broker's", async () => {
  const consumer = await connectVia(await threeLeaders(), 1);
  expect(fetched(await consumer.beginFetch([0, 9, 0, 0])())).toEqual([
    '',
    'OFFSET_OUT_OF_RANGE',
    '',
    'UNKNOWN_TOPIC_OR_PARTITION',
  ]);
  const { leaderEpoch } = consumer.cluster.metadata.leadership(consumer.cluster.topic.id, 1);
  const partitions = [
    { partition: 1, currentLeaderEpoch: leaderEpoch, fetchOffset: 0, partitionMaxBytes: 1 },
  ];
  const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] };
  expect(fetched(await consumer.begin(FetchRequest, FetchResponse, 10, body)())[1]).toBe(NOT_LEADER);
});

test.each([
  ['follower', 3],
  ['leader', 1],
])('a consumer is sent to the %s in its rack, which serves it', async (_role, nodeId) => {
  const cluster = await threeLeaders({
    config: { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' },
    configOf: (id) => ({ 'broker.rack': `rack-${id}` }),
  });
  const [gateway, nearby] = [await connectVia(cluster, 2), await OldClient.connect(cluster, nodeId)];
  nearby.client.clientId = gateway.client.clientId;
  await gateway.write('a');
  await cluster.pass(100);
  const rackId = `rack-${nodeId}`;
  const response = await gateway.beginFetch([0], { rackId })();
  expect(response.responses[0]!.partitions[0]).toMatchObject({
    errorCode: ErrorCode.NONE,
    preferredReadReplica: nodeId,
  });
  expect([fetched(response), fetched(await nearby.beginFetch([0], { rackId })())]).toEqual([[''], ['a']]);
});

test('each leader charges its own records to the quota, and its throttle time reaches the client', async () => {
  const cluster = await threeLeaders();
  const [consumer] = await connectToGateway(cluster);
  await consumer.write('a'.repeat(7_000), { indexes: INDEXES });
  await setQuota(cluster, { consumer_byte_rate: 1_000 });
  const [first, second] = [await consumer.beginFetch(START)(), await consumer.beginFetch(START)()];
  expect([fetched(first).map(({ length }) => length), first.throttleTimeMs]).toEqual([
    Array(3).fill(7_000),
    0,
  ]);
  expect([fetched(second), second.throttleTimeMs > 0]).toEqual([['', '', ''], true]);
  expect(second.responses[0]!.partitions.map(({ highWatermark }) => highWatermark)).toEqual([1, 1, 1]);
});

test('consumers that stop reading hold a limited amount of forwarded records, and the others get no error', async () => {
  const sizeBytesMax = 3 << 20;
  const cluster = await threeLeaders({
    nodeIds: [1, 2, 3, 4],
    config: { 'fetch.unsent.bytes': String(sizeBytesMax) },
  });
  const sizeBytes = 400_000;
  await (await OldClient.connect(cluster, 4)).write('a'.repeat(sizeBytes), { indexes: INDEXES });
  const unsentBytes = (): number =>
    cluster.broker(4).services.counters.heldBytes()['socket.unsent.response.bytes']!;
  const consumers = [];
  for (let count = 0; count < 7; count++) consumers.push(await connectVia(cluster, 4));
  for (const { client } of consumers.slice(1)) client.stopReading();
  const responses = consumers.slice(1).map((consumer) => consumer.beginFetch(START));
  await cluster.pass(500);
  expect(unsentBytes()).toBeGreaterThan(sizeBytesMax);
  // One response may lie outside each of the two accounts.
  expect(unsentBytes()).toBeLessThan(sizeBytesMax + sizeBytesMax / 3 + 2 * 3 * sizeBytes);
  const starved = await consumers[0]!.beginFetch(START, {}, 8)();
  expect(
    starved.responses[0]!.partitions.map(({ errorCode, highWatermark }) => [errorCode, highWatermark]),
  ).toEqual(Array(3).fill([ErrorCode.NONE, 1]));
  for (const { client } of consumers) client.resumeReading();
  for (const response of responses) expect(fetched(await response())).not.toContain(NOT_LEADER);
  expect(fetched(await consumers[0]!.beginFetch(START)()).join('').length).toBe(3 * sizeBytes);
});

test.each([1, 2])(
  'consumers that catch up in little memory advance in all partitions alike, seed %i',
  async (seed) => {
    const cluster = await threeLeaders({ seed, config: { 'fetch.unsent.bytes': String(1 << 20) } });
    const { random, scheduler } = cluster.world;
    await (await OldClient.connect(cluster, 1)).write('a'.repeat(random.between(280_000, 400_000)), {
      indexes: INDEXES,
    });
    const consumers = [];
    // With the second seed, one broker is the gateway of all.
    for (let at = 0; at < 9; at++) consumers.push(await connectVia(cluster, seed === 1 ? (at % 3) + 1 : 1));
    const counts = consumers.map(() => [0, 0, 0]);
    const startMs = scheduler.nowMs;
    for (let round = 0; round < 6; round++) {
      const responses = consumers.map((consumer) => consumer.beginFetch(START));
      for (const [at, response] of responses.entries())
        for (const { errorCode, partitionIndex, records } of (await response()).responses[0]!.partitions) {
          expect(errorCode).toBe(ErrorCode.NONE);
          if (records!.length > 0) counts[at]![partitionIndex]!++;
        }
    }
    expect(Math.min(...counts.flat())).toBeGreaterThanOrEqual(2);
    expect(scheduler.nowMs - startMs).toBeLessThan(2_000);
  },
);

test("a gateway's own records and those of other leaders do not wait for each other's memory", async () => {
  const cluster = await threeLeaders({ config: { 'fetch.unsent.bytes': String(2 << 20) } });
  await (await OldClient.connect(cluster, 1)).write('a'.repeat(400_000), { indexes: INDEXES });
  const consumers = [];
  for (let count = 0; count < 8; count++) consumers.push(await connectVia(cluster, 1));
  const startMs = cluster.world.scheduler.nowMs;
  for (const response of consumers.map((consumer) => consumer.beginFetch(START)))
    expect(fetched(await response()).join('')).not.toBe('');
  expect(cluster.world.scheduler.nowMs - startMs).toBeLessThan(500);
});

test('a poll returns no records if its broker has ceased to be the gateway meanwhile', async () => {
  const cluster = await threeLeaders();
  const [, gatewayId] = await connectToGateway(cluster);
  await cluster.stop(gatewayId);
  await cluster.pass(500);
  const [[consumer], [producer]] = [await connectToGateway(cluster), await connectToGateway(cluster)];
  const response = consumer.beginFetch(START, { maxWaitMs: 15_000 });
  await cluster.until(cluster.launch(gatewayId));
  await cluster.pass(1_000);
  expect(await producer.leaderIds()).toEqual(Array(3).fill(gatewayId));
  await producer.write('a');
  expect(fetched(await response())).toEqual(['', '', '']);
});

test('only the gateway lists a client, with the traffic of all leaders', async () => {
  const cluster = await threeLeaders();
  const client = await connectVia(cluster, 2);
  await client.write('a', { indexes: INDEXES });
  await client.beginFetch(START)();
  const trafficAt = (nodeId: number) =>
    reportClients(undefined, {
      broker: cluster.broker(nodeId).services,
      permissions: everyRight,
    } as RequestContext)
      .filter(({ clientId }) => clientId === client.client.clientId)
      .map(({ reads, writes }) => [writes[0]!.bytes, reads[0]!.bytes]);
  const sizeBytes = 3 * batchOf('a').length;
  expect([1, 2, 3].map(trafficAt)).toEqual([[], [[sizeBytes, sizeBytes]], []]);
});

test.each([
  ['Java 2.0, which may get a gateway later,', 2, 8, false],
  ['Java 1.1', 1, 7, true],
  ['Java 2.1', 2, 10, true],
])(
  'in a cluster of one broker, whether %s gets a fetch session',
  async (_name, greeting, version, hasSession) => {
    const consumer = await OldClient.connect(await MovingCluster.with([[1]], { nodeIds: [1] }), 1);
    await consumer.begin(ApiVersionsRequest, ApiVersionsResponse, greeting, {})();
    const { sessionId } = await consumer.beginFetch([0], { maxWaitMs: 0, sessionEpoch: 0 }, version)();
    expect(sessionId !== 0).toBe(hasSession);
  },
);

test('a poll returns no records if its client has been listed meanwhile, because the leaders may have returned them', async () => {
  const cluster = await threeLeaders();
  const [[consumer], [producer]] = [await connectToGateway(cluster), await connectToGateway(cluster)];
  const response = consumer.beginFetch(START);
  await cluster.set('brokers', { 'kafkajs.direct.client.ids': '*' });
  await cluster.pass(100);
  await producer.write('a', { indexes: INDEXES });
  expect(fetched(await response())).toEqual(['', '', '']);
});

test('a stopping gateway responds to a long poll that it has forwarded', async () => {
  const cluster = await threeLeaders({ nodeIds: [1, 2, 3, 4] });
  const consumer = await connectVia(cluster, 4);
  const response = consumer.beginFetch(START, {}, 10);
  await cluster.pass(100);
  await cluster.stop(4);
  expect(fetched(await response())).toEqual(['', '', '']);
});
