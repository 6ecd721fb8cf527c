import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  ApiVersionsRequest,
  ApiVersionsResponse,
  CreateAclsRequest,
  CreateAclsResponse,
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../../protocol';
import { CompressionCode } from '../../../../protocol/batch';
import { SEARCH_MS_MAX } from '../../../../src/workarounds/kafkajs/routes';
import { ruleOf } from '../../../support/acls';
import type { ClusterWorldOptions } from '../../../support/cluster-world';
import { messageSet } from '../../../support/message-sets';
import { MovingCluster } from '../../../support/moving-cluster';
import {
  batchOf,
  connectToGateway,
  INDEXES,
  NOT_LEADER,
  OldClient,
  setQuota,
  threeLeaders,
} from './old-client';

/** Broker 1 leads `t-0`, and broker 4 has no replica. */
async function start(options: ClusterWorldOptions = {}): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3, 4], ...options });
  await cluster.eventually(() => cluster.leaders[0] === 1);
  await cluster.pass(100);
  return cluster;
}

/** Broker 4 looks healthy, but rejects the client's tunnels. */
const WITH_CLOSED_BROKER: ClusterWorldOptions = {
  nodeIds: [1, 2, 3, 4],
  configOf: (nodeId): Record<string, string> =>
    nodeId === 4 ? { 'max.connections.per.ip.overrides': '192.0.2.1:0' } : {},
};

test('a follower and a broker without a replica forward batches, in later versions than those of KafkaJS only beside a gateway', async () => {
  const cluster = await start();
  const results = [];
  for (const [nodeId, version] of [
    [2, 7],
    [4, 3],
    [2, 8],
  ] as const)
    results.push(await (await OldClient.connect(cluster, nodeId, { version })).write(`v${version}`));
  expect(results).toEqual([0, 1, NOT_LEADER]);
  expect(await cluster.read()).toBe('v7 v3');
});

test('a request of any version becomes one request to each other leader', async () => {
  const cluster = await threeLeaders();
  const [producer] = await connectToGateway(cluster);
  const counts = () => [1, 2, 3].map((id) => cluster.broker(id).services.counters.requests[0]!);
  for (let version = 0; version <= ProduceRequest.versions[1]; version++) {
    const records = () =>
      version < 3 ? messageSet(0, CompressionCode.none, [{ value: Buffer.from('a') }]) : batchOf('a');
    const partitionData = INDEXES.map((index) => ({ index, records: records() }));
    const topicData = [{ name: 't', topicId: cluster.topic.id, partitionData }];
    const body = { acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await producer.begin(ProduceRequest, ProduceResponse, version, body)();
    expect(responses[0]!.partitionResponses.map(({ baseOffset }) => baseOffset)).toEqual(
      Array(3).fill(version),
    );
    expect(counts()).toEqual(Array(3).fill(version + 1));
  }
});

test('several partitions of one leader share a request', async () => {
  const cluster = await MovingCluster.with([[1], [1], [1]], { nodeIds: [1, 2, 3] });
  await cluster.pass(200);
  expect(await (await OldClient.connect(cluster, 2)).write('a', { indexes: INDEXES })).toBe(0);
  expect(cluster.broker(1).services.counters.requests[0]).toBe(1);
});

test.each([
  ['KafkaJS', {}, 1],
  ['another idempotent client', { producer: '7/0/0', leaderEpoch: -1 }, NOT_LEADER],
  ['another client, which may prefer a loss to a duplicate', { producer: '-1/-1/-1' }, NOT_LEADER],
])('a batch of %s whose leader crashes before it responds', async (_name, writing, result) => {
  const cluster = await start();
  const producer = await OldClient.connect(cluster, 4);
  await producer.write('first');
  cluster.crash(1);
  expect(await producer.write('a', writing)).toBe(result);
});

test.each([
  ['KafkaJS', {}, 1],
  ['another client', { leaderEpoch: -1 }, 0],
])(
  'other records of %s with a used sequence, at the leader and through a gateway',
  async (_name, writing, offset) => {
    const cluster = await threeLeaders();
    const producer = await OldClient.connect(cluster, 1);
    for (const text of 'ab') producer.send(text, { ...writing, producer: '7/0/0', indexes: [0, 1] });
    expect(await producer.results()).toEqual([0, 0, offset, offset]);
  },
);

test('a leader does not take a connection for KafkaJS that its gateway has told from it', async () => {
  const producer = await OldClient.connect(await start(), 2);
  await producer.leaderIds(7);
  for (const text of 'ab') producer.send(text, { producer: '7/0/0' });
  expect(await producer.results()).toEqual([0, 0]);
});

test("KafkaJS with Sarama's timeout is recognized on a new connection, once any broker has given it a gateway", async () => {
  const cluster = await start();
  const offsetsOf = async (producerId: number) => {
    const producer = await OldClient.connect(cluster, 2);
    for (const text of 'ab') producer.send(text, { producer: `${producerId}/0/0`, timeoutMs: 10_000 });
    return producer.results();
  };
  expect(await offsetsOf(7)).toEqual([0, 0]);
  await (await OldClient.connect(cluster, 3)).leaderIds();
  expect(await offsetsOf(8)).toEqual([1, 2]);
});

test('a stopping gateway responds to a batch that takes long to be stored', async () => {
  const cluster = await MovingCluster.with([[5]]);
  const producer = await OldClient.connect(cluster, 4);
  await producer.write('a');
  const { disk } = cluster.node(5).machine;
  disk.faults.isStalled = true;
  producer.send('b');
  await cluster.pass(10);
  const stopped = cluster.broker(4).stop();
  await cluster.pass(1_000);
  expect(producer.client.frames.length).toBe(1);
  disk.faults.isStalled = false;
  await cluster.until(stopped);
  expect(await producer.results()).toEqual([1]);
});

test.each([0, 1_000])(
  'a call of KafkaJS goes around a link that has been broken for %i ms',
  async (brokenMs) => {
    const cluster = await threeLeaders();
    const producer = await OldClient.connect(cluster, 1);
    cluster.cut(1, [2]);
    await cluster.pass(brokenMs);
    const startMs = cluster.world.scheduler.nowMs;
    producer.send('a', { indexes: INDEXES });
    expect(await producer.results()).toEqual([0, 0, 0]);
    expect(cluster.world.scheduler.nowMs - startMs).toBeLessThan(2_000);
  },
);

test('a request without topics closes the connection', async () => {
  const { client, cluster } = await OldClient.connect(await start(), 2);
  client.send(ProduceRequest, 7, { acks: -1, timeoutMs: 30_000, topicData: [] });
  await cluster.eventually(() => client.isClosed);
  expect(client.frames).toEqual([]);
});

test('no batch is repeated or started for a client that has gone, and will send it again', async () => {
  const cluster = await start();
  const [producer, other] = [await OldClient.connect(cluster, 4), await OldClient.connect(cluster, 1)];
  await other.write('a', { producer: '7/0/0' });
  // The first batch waits for its predecessor, and the second for the first.
  producer.send('c', { producer: '7/0/2' });
  await cluster.pass(50);
  producer.send('d');
  await cluster.pass(50);
  producer.client.reset();
  await cluster.pass(50);
  await other.write('b', { producer: '7/0/1' });
  await cluster.pass(2_000);
  expect(await cluster.read()).toBe('a b');
});

test.each([1, 2, 3])(
  'batches that fail one after the other are repeated in their order, seed %i',
  async (seed) => {
    const cluster = await start({ seed });
    const producer = await OldClient.connect(cluster, 4);
    await producer.write('first');
    // The rejections of the old leader reach the gateway at several times, and before it hears of the new one.
    const { network, random } = cluster.world;
    network.shape('10.0.0.1', '10.0.0.4', { bytesPerSecond: 1e9, delayMs: 7 });
    network.shape('10.0.0.2', '10.0.0.4', { bytesPerSecond: 1e9, delayMs: 100 });
    cluster.replicaOn(1)!.transferLeadership(2);
    const texts = Array.from({ length: 20 }, (_, at) => `r${at}`);
    for (const text of texts) {
      producer.send(text);
      await cluster.pass(random.exponential(2));
    }
    expect(await producer.results()).toEqual(texts.map((_, at) => at + 1));
  },
);

test('a client that has named its software gets the error', async () => {
  const producer = await OldClient.connect(await start(), 2);
  producer.begin(ApiVersionsRequest, ApiVersionsResponse, 3, {
    clientSoftwareName: 'sarama',
    clientSoftwareVersion: '1',
  });
  expect(await producer.write('a')).toBe(NOT_LEADER);
});

test('a batch with acks 0 is forwarded, and the connection stays open', async () => {
  const cluster = await start();
  const producer = await OldClient.connect(cluster, 2);
  producer.send('a', { acks: 0 });
  await cluster.pass(200);
  expect([await cluster.read(), producer.client.isClosed]).toEqual(['a', false]);
});

test("the leader's result reaches the client", async () => {
  const producer = await OldClient.connect(await start(), 2);
  for (const [text, sequence] of [
    ['a', 0],
    ['a', 0],
    ['b', 1],
    ['c', 5],
  ] as const)
    producer.send(text, { producer: `7/0/${sequence}` });
  expect(await producer.results()).toEqual([0, 0, 1, 'OUT_OF_ORDER_SEQUENCE_NUMBER']);
});

test('a batch that is sent directly waits for an earlier one that is being forwarded', async () => {
  const cluster = await start();
  const [direct, forwarded] = [await OldClient.connect(cluster, 1), await OldClient.connect(cluster, 2)];
  await direct.write('a', { producer: '7/0/0' });
  direct.send('c', { producer: '7/0/2' });
  await cluster.pass(100);
  expect([await forwarded.write('b', { producer: '7/0/1' }), ...(await direct.results())]).toEqual([1, 2]);
});

test('a batch that its leader keeps rejecting is sent only a few times, because each counts towards the quota', async () => {
  const cluster = await start();
  const producer = await OldClient.connect(cluster, 2);
  await producer.write('a', { producer: '7/0/0' });
  expect(await producer.write('c', { producer: '7/0/2' })).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  expect(cluster.replicaOn(1)!.traffic.produceRequests).toBeLessThan(20);
});

test('brokers whose memory is full of requests for each other still serve them', async () => {
  const config = { 'queued.request.bytes': String(1 << 20) };
  const cluster = await MovingCluster.with([[1], [2]], { nodeIds: [1, 2, 3], config });
  await cluster.pass(500);
  const producers = [];
  for (let at = 0; at < 8; at++) producers.push(await OldClient.connect(cluster, 2 - (at % 2)));
  const startMs = cluster.world.scheduler.nowMs;
  for (const [at, producer] of producers.entries())
    for (let count = 0; count < 4; count++) producer.send('a'.repeat(300_000), { indexes: [at % 2] });
  for (const producer of producers) expect(await producer.results()).not.toContain(NOT_LEADER);
  expect(cluster.world.scheduler.nowMs - startMs).toBeLessThan(SEARCH_MS_MAX);
});

test.each([1, 2, 3, 4])(
  'pipelined batches keep their order while the leader keeps moving, seed %i',
  async (seed) => {
    const cluster = await start({ seed });
    const producer = await OldClient.connect(cluster, 2);
    const { random } = cluster.world;
    const texts = Array.from({ length: 300 }, (_, at) => `r${at}`);
    for (const [at, text] of texts.entries()) {
      producer.send(text, seed % 2 === 0 ? {} : { producer: `7/0/${at}` });
      const [leaderId] = cluster.leaders;
      if (leaderId !== undefined && random.chance(0.1))
        cluster.replicaOn(leaderId)!.transferLeadership(random.between(1, 3));
      await cluster.pass(random.exponential(2));
    }
    expect(await producer.results()).toEqual(texts.map((_, at) => at));
    expect(await cluster.read()).toBe(texts.join(' '));
    expect(cluster.metadata.leadership(cluster.topic.id, 0).leaderEpoch).toBeGreaterThan(8);
  },
);

test('a batch that a deposed leader has already stamped is forwarded as the client sent it', async () => {
  const cluster = await start();
  await cluster.set('topic', { 'message.timestamp.type': 'LogAppendTime' });
  const producer = await OldClient.connect(cluster, 1);
  await producer.write('a');
  cluster.cut(1, [2, 3]);
  producer.send('b'.repeat(60_000), { producer: '7/0/0' });
  await cluster.eventually(() => cluster.replicaOn(1)!.leaderId !== 1);
  cluster.world.network.heal();
  expect(await producer.results()).toEqual([1]);
});

test('during a search, a request holds its memory, and those behind it get no search of their own', async () => {
  const cluster = await MovingCluster.with([[4], [4], [4]], WITH_CLOSED_BROKER);
  const producer = await OldClient.connect(cluster, 2);
  const heldBytes = (): number => cluster.broker(2).services.counters.heldBytes()['queued.request.bytes']!;
  producer.send('b'.repeat(100_000));
  await cluster.pass(50);
  for (const index of [0, 0, 1, 1, 2, 2]) producer.send('c', { indexes: [index] });
  await cluster.pass(SEARCH_MS_MAX - 150);
  expect(heldBytes()).toBeGreaterThan(100_000);
  // Each of the others makes one attempt, which the full broker takes a while to reject.
  await cluster.pass(SEARCH_MS_MAX);
  expect([heldBytes(), producer.client.frames.length]).toEqual([0, 7]);
  expect(await producer.results()).toEqual(Array(7).fill(NOT_LEADER));
});

test('batches with acks 0 share one search, after which the records for other partitions are stored', async () => {
  const cluster = await MovingCluster.with([[2], [4]], WITH_CLOSED_BROKER);
  const producer = await OldClient.connect(cluster, 2);
  for (const text of 'abc') {
    producer.send('lost', { acks: 0, indexes: [1] });
    await cluster.pass(50);
    producer.send(text, { acks: 0 });
  }
  await cluster.pass(SEARCH_MS_MAX + 500);
  expect(await cluster.read()).toBe('a b c');
});

test("the leader authorizes the client's own identity", async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  };
  const cluster = await start({ config });
  const creations = [{ ...ruleOf('allow ANONYMOUS write topic t'), host: '192.0.2.7' }];
  await cluster.request(1, CreateAclsRequest, CreateAclsResponse, 3, { creations });
  await cluster.pass(100);
  const results = [];
  for (const from of ['192.0.2.7', '192.0.2.8'])
    results.push(await (await OldClient.connect(cluster, 2, { from })).write('a'));
  expect(results).toEqual([0, 'TOPIC_AUTHORIZATION_FAILED']);
});

test('each leader charges its own batches to the quota, and its throttle time reaches the client', async () => {
  const cluster = await threeLeaders();
  await setQuota(cluster, { producer_byte_rate: 1_000 });
  const producer = await OldClient.connect(cluster, 1);
  const throttleTimeOf = async (indexes: readonly number[]): Promise<number> => {
    // Each broker alone allows this much at once.
    const partitionData = indexes.map((index) => ({ index, records: batchOf('a'.repeat(7_000)) }));
    const body = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 't', partitionData }] };
    return (await producer.begin(ProduceRequest, ProduceResponse, 7, body)()).throttleTimeMs;
  };
  expect(await throttleTimeOf(INDEXES)).toBe(0);
  expect(await throttleTimeOf([1])).toBeGreaterThan(1_000);
});

test('a quota slows down batches with acks 0, drops none, and takes little memory at the gateway', async () => {
  const cluster = await start();
  await setQuota(cluster, { producer_byte_rate: 2_000 });
  const producer = await OldClient.connect(cluster, 4);
  const heldBytes = (): number => cluster.broker(4).services.counters.heldBytes()['queued.request.bytes']!;
  const texts = Array.from({ length: 3 }, (_, at) => String(at).repeat(160_000));
  producer.send(texts[0]!, { acks: 0 });
  producer.send(texts[1]!, { acks: 0 });
  await cluster.pass(1_000);
  const before = heldBytes();
  producer.send(texts[2]!, { acks: 0 });
  await cluster.pass(1_000);
  expect(heldBytes()).toBe(before);
  // The second batch waits at the leader for longer than a request may take.
  await cluster.pass(65_000);
  cluster.replicaOn(1)!.transferLeadership(2);
  await cluster.eventually(() => cluster.replicaOn(2)!.highWatermark === 3, 100_000);
  expect(await cluster.read()).toBe(texts.join(' '));
});

test('a batch that is never repeated outlasts a long throttle time in its tunnel', async () => {
  const cluster = await start();
  await setQuota(cluster, { producer_byte_rate: 2_000 });
  const producer = await OldClient.connect(cluster, 4);
  for (const text of ['a'.repeat(100_000), 'b'])
    producer.send(text, { acks: 0, leaderEpoch: -1, timeoutMs: 1_000 });
  await cluster.eventually(() => cluster.replicaOn(1)!.highWatermark === 2, 50_000);
  expect(producer.client.isClosed).toBe(false);
});

test('a transaction works through any broker, and only in the partitions that it has added', async () => {
  const cluster = await start({ config: { 'transaction.state.log.num.partitions': '1' } });
  const key = { key: 'app', keyType: 1 };
  const { nodeId } = await cluster.request(1, FindCoordinatorRequest, FindCoordinatorResponse, 3, key);
  await cluster.pass(200);
  const init = { transactionalId: 'app', transactionTimeoutMs: 60_000 };
  const { producerEpoch, producerId } = await cluster.request(
    nodeId,
    InitProducerIdRequest,
    InitProducerIdResponse,
    1,
    init,
  );
  const add = async (version: number): Promise<string> => {
    const response = await cluster.request(
      (nodeId % 4) + 1,
      AddPartitionsToTxnRequest,
      AddPartitionsToTxnResponse,
      version,
      {
        v3AndBelowTransactionalId: 'app',
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: 't', partitions: [0] }],
      },
    );
    return errorName(response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode);
  };
  const producer = await OldClient.connect(cluster, 2);
  const writing = {
    transactionalId: 'app',
    isTransactional: true,
    producer: `${producerId}/${producerEpoch}/0`,
  };
  expect(await producer.write('a', writing)).toBe('INVALID_TXN_STATE');
  expect([await add(2), await add(1)]).toEqual(['NOT_COORDINATOR', 'NONE']);
  expect(await producer.write('a', writing)).toBe(0);
});
