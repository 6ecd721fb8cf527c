import { apiByKey } from '../../../../protocol';
import { LINK_CLIENT_ID } from '../../../../src/cluster/hello';
import { alice } from '../../../support/acls';
import { ClusterWorld } from '../../../support/cluster-world';
import { commitOffsets, startGroupBroker } from '../../../support/groups';
import { elapse, MemoryClient } from '../../../support/memory-client';
import { MovingCluster } from '../../../support/moving-cluster';
import { problemsOf, problemText } from '../../../support/problems';
import { logIn, plainListener } from '../../../support/sasl';
import { PLAIN } from '../../../support/secured-listener';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';
import { batch, createTopic, fetchFrom, produceTo } from '../../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../../support/transactions';

let broker: SimulatedBroker;
const pass = (ms: number) => elapse(broker.world, ms, 100);
const texts = (): string[] => problemsOf(broker.broker).map(problemText);
const severities = (): string[] => problemsOf(broker.broker).map(({ severity }) => severity);
const send = (apiKey: number, version: number, body: object) =>
  broker.request(apiByKey(apiKey)!.request, apiByKey(apiKey)!.response, version, body);
const lookUp = (name: string) => send(3, 12, { topics: [{ name }], allowAutoTopicCreation: true });

async function startWithRecords(overrides = {}): Promise<void> {
  broker = await startGroupBroker({ 'group.initial.rebalance.delay.ms': '100', ...overrides });
  await createTopic(broker, 't');
  await produceTo(broker, 't', batch(['a', 'b', 'c']));
}

async function repeat(count: number, action: () => Promise<unknown>): Promise<void> {
  for (let left = count; left > 0; left--) await action().then(() => pass(1_000));
}

test('a client that gets no further than finding its coordinator has a problem, until a client at its address does', async () => {
  broker = await startSimulatedBroker({ 'advertised.listeners': 'PLAINTEXT://kafka:19092' });
  await repeat(5, () => lookUp('t').then(() => send(10, 3, { key: 'g', keyType: 0 })));
  expect(texts()).toEqual([
    expect.stringMatching(/^advertised-address-unreachable: .*127.0.0.1:9092 .* kafka:19092/),
  ]);
  expect(severities()).toEqual(['error']);
  await broker.reconnect('192.0.2.1');
  await produceTo(broker, 't', batch(['a']));
  await broker.reconnect('192.0.2.1');
  await repeat(7, () => lookUp('t'));
  expect(texts()).toEqual([]);
});

test.each([1, 12].flatMap((version) => [1_000, 3_000, 5_000].map((intervalMs) => ({ version, intervalMs }))))(
  'a health check behind a published port is only a note: Metadata v$version every $intervalMs ms',
  async ({ intervalMs, version }) => {
    broker = await startSimulatedBroker({ 'advertised.listeners': 'PLAINTEXT://localhost:19092' });
    await createTopic(broker, 't');
    for (const allowAutoTopicCreation of [version < 4, true]) {
      await broker.reconnect('192.0.2.7');
      await repeat(10, () =>
        send(3, version, { topics: [{ name: 't' }], allowAutoTopicCreation }).then(() =>
          pass(intervalMs - 1_000),
        ),
      );
      expect([severities(), broker.lines]).toEqual([['note'], []]);
    }
  },
);

test('a producer that only polls the metadata of its topic waits for a partition', async () => {
  await startWithRecords();
  await repeat(10, () => lookUp('t').then(() => produceTo(broker, 't', batch(['a']))));
  expect(texts()).toEqual([]);
  await repeat(10, () => lookUp('t'));
  expect(texts()).toEqual([expect.stringMatching(/^waiting-for-partition: .* has 1 partition/)]);
  expect([severities(), broker.lines]).toEqual([['note'], []]);
});

test('a producer that polls the metadata because its requests fail elsewhere waits for no partition', async () => {
  await startWithRecords();
  const other = await broker.connect();
  const fail = () =>
    other.send(apiByKey(26)!.request, 3, {
      transactionalId: 'x',
      producerId: 1,
      producerEpoch: 0,
      committed: true,
    });
  const waiting = () => texts().filter((text) => text.startsWith('waiting-for-partition'));
  await repeat(12, () => lookUp('t').then(fail));
  expect(waiting()).toEqual([]);
  await repeat(18, () => lookUp('t'));
  expect(waiting()).toHaveLength(1);
});

const offsetFetch = {
  groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] }],
  requireStable: false,
};
const listOffsets = (timestamp: number) => ({
  replicaId: -1,
  isolationLevel: 0,
  topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }],
});

test.each([
  ['begins at the end', { timestamps: [-1], hasOffset: false, fetches: true }, 1],
  ['begins at the start and asks for its lag', { timestamps: [-2, -1], hasOffset: false, fetches: true }, 0],
  ['has an offset', { timestamps: [-1], hasOffset: true, fetches: true }, 0],
  ['is only monitored', { timestamps: [-1], hasOffset: false, fetches: false }, 0],
])('a group that %s', async (_, { fetches, hasOffset, timestamps }, count) => {
  await startWithRecords();
  if (hasOffset) await commitOffsets(broker, 'g', 't', { 0: 3 });
  await send(9, 8, offsetFetch);
  for (const timestamp of timestamps) await send(2, 7, listOffsets(timestamp));
  if (fetches) await fetchFrom(broker, 't', 3);
  await pass(4_000);
  expect(texts()).toEqual(
    Array(count).fill(expect.stringMatching(/^started-at-end: .*group g: .*3 offsets/)),
  );
});

async function startAtEnd(groupId: string | null, from = '192.0.2.1'): Promise<void> {
  await broker.reconnect(from);
  if (groupId !== null) await send(9, 8, { ...offsetFetch, groups: [{ ...offsetFetch.groups[0], groupId }] });
  await send(2, 7, listOffsets(-1));
  await fetchFrom(broker, 't', 3);
}

test('a start at the end is a problem for as long as the consumer has received nothing, and then a note', async () => {
  await startWithRecords();
  await startAtEnd('g\t');
  await pass(10_000);
  expect([severities(), broker.lines]).toEqual([['note'], []]);
  await pass(290_000);
  expect([severities(), broker.lines]).toEqual([
    ['warning'],
    [expect.stringContaining("group seek $'g\\011' --to start")],
  ]);
  await produceTo(broker, 't', batch(['d']));
  await fetchFrom(broker, 't', 3);
  await pass(3_000);
  expect(severities()).toEqual(['note']);
  await pass(130_000);
  expect(severities()).toEqual([]);
});

test.each([
  ['receives the earlier records', 0, 0],
  ['resumes where it began', 3, 1],
])('a consumer that began at the end is restarted, and %s', async (_, offset, count) => {
  await startWithRecords();
  await startAtEnd('g');
  await pass(4_000);
  broker.disconnect();
  await broker.reconnect('192.0.2.1');
  await fetchFrom(broker, 't', offset);
  await pass(7_000);
  expect(texts().filter((text) => text.startsWith('started-at-end'))).toHaveLength(count);
});

test('a consumer without a group that began at the end stays a note', async () => {
  await startWithRecords();
  await startAtEnd(null);
  await pass(30_000);
  expect(problemsOf(broker.broker)).toMatchObject([
    { code: 'started-at-end', severity: 'note', group: undefined },
  ]);
});

test('of two groups with one client id and address, neither is blamed until the other has committed', async () => {
  await startWithRecords();
  await startAtEnd('shipping');
  await broker.reconnect('192.0.2.1');
  await send(9, 8, { ...offsetFetch, groups: [{ ...offsetFetch.groups[0], groupId: 'billing' }] });
  await send(2, 7, listOffsets(-2));
  await fetchFrom(broker, 't', 0);
  await pass(4_000);
  expect(texts()).toEqual([expect.not.stringMatching(/billing|shipping/)]);
  await commitOffsets(broker, 'billing', 't', { 0: 3 });
  await pass(8_000);
  expect(texts()).toEqual([expect.stringMatching(/only group shipping has no offsets yet.*KafkaJS\)\.$/)]);
});

test('a start at the end is found although coordinator and leader are different brokers', async () => {
  const cluster = await MovingCluster.with([[1], [2]], {
    nodeIds: [1, 2],
    config: { 'offsets.topic.num.partitions': '1' },
  });
  const ask = (nodeId: number, apiKey: number, version: number, body: object) =>
    cluster.request(nodeId, apiByKey(apiKey)!.request, apiByKey(apiKey)!.response, version, body);
  const { nodeId: coordinator } = (await ask(1, 10, 3, { key: 'g' })) as { nodeId: number };
  await cluster.pass(500);
  const [leader, index] = coordinator === 1 ? [2, 1] : [1, 0];
  await ask(leader, 0, 12, {
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name: 't', partitionData: [{ index, records: batch(['a']) }] }],
  });
  await ask(coordinator, 9, 8, {
    ...offsetFetch,
    groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [index] }] }],
  });
  await ask(leader, 2, 7, {
    ...listOffsets(-1),
    topics: [{ name: 't', partitions: [{ partitionIndex: index, timestamp: -1 }] }],
  });
  const topics = [
    { topic: 't', partitions: [{ partition: index, fetchOffset: 1, partitionMaxBytes: 1_000 }] },
  ];
  await ask(leader, 1, 12, {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1_000,
    isolationLevel: 0,
    topics,
    forgottenTopicsData: [],
  });
  await cluster.pass(3_500);
  expect(problemsOf(cluster.broker(leader))).toMatchObject([{ code: 'started-at-end', group: 'g' }]);
});

test.each([
  ['orders', 'ordres', 1, {}],
  ['orders', 'ordres', 1, { 'as.version': '4.4' }],
  ['orders-1', 'orders-2', 0, {}],
  ['orders', 'payments', 0, {}],
])('beside %s, a consumer waits on the automatically created %s', async (filled, empty, count, settings) => {
  broker = await startSimulatedBroker(settings);
  await createTopic(broker, filled);
  await produceTo(broker, filled, batch(['a']));
  await lookUp(empty);
  await repeat(6, () => fetchFrom(broker, empty, 0));
  expect(texts()).toEqual(
    Array(count).fill(expect.stringMatching(/^empty-similar-topic: .*That is orders, and ordres/)),
  );
});

test.each([
  ['shop.public.customers', 'shop.customers', 'a client', ['warning']],
  ['shop.public.customers', 'Customers', 'a client', ['warning']],
  ['db_dbo_orders', 'dbo.orders', 'a user', ['warning']],
  ['orders-archive', 'orders', 'a user', ['note']],
  ['orders', 'orders.retry', 'a client', []],
  ['shop.public.customers', 'customers.shop', 'a client', []],
  ['shop.preorders', 'orders', 'a client', []],
])('beside %s, a consumer waits on %s, which %s has created', async (filled, empty, creator, expected) => {
  broker = await startSimulatedBroker();
  await (creator === 'a user' ? createTopic(broker, empty) : lookUp(empty).then(() => pass(500)));
  await send(2, 7, { ...listOffsets(-2), topics: [{ ...listOffsets(-2).topics[0], name: empty }] });
  await repeat(3, () => fetchFrom(broker, empty, 0));
  await createTopic(broker, filled, { configs: { 'retention.ms': '-1' } });
  await produceTo(broker, filled, batch(['a']));
  await repeat(6, () => fetchFrom(broker, empty, 0));
  expect([severities(), texts()]).toEqual([
    expected,
    expected.map(() => expect.stringContaining(`That is ${filled}`)),
  ]);
});

test('a consumer that reads both of two similar topics has no problem', async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 'user.subscribed');
  await produceTo(broker, 'user.subscribed', batch(['a']));
  await lookUp('user.unsubscribed');
  await repeat(6, () =>
    fetchFrom(broker, 'user.unsubscribed', 0).then(() => fetchFrom(broker, 'user.subscribed', 1)),
  );
  expect(texts()).toEqual([]);
});

describe('an open transaction', () => {
  async function open(isolationLevel: number): Promise<() => Promise<void>> {
    broker = await startTransactionBroker();
    await createTopic(broker, 't', { configs: { 'retention.ms': '-1' } });
    const writer = new TransactionalWriter(broker, 'x');
    await writer.init();
    await writer.write('t', 'a');
    await pass(13_000);
    expect(texts()).toEqual([]);
    return () => repeat(2, () => fetchFrom(broker, 't', 0, { isolationLevel }));
  }

  test('is a note, and a problem only when its timeout is near', async () => {
    const read = await open(1);
    await read();
    expect([severities(), broker.lines]).toEqual([['note'], []]);
    await pass(30_000).then(read);
    expect(severities()).toEqual(['warning']);
    expect(texts()).toEqual([expect.not.stringContaining('pyralog transaction abort')]);
    await new TransactionalWriter(broker, 'x').init();
    await pass(6_000);
    expect(texts()).toEqual([]);
  });

  test('whose producer has gone is a problem, and the abort comes last with its cost', async () => {
    const read = await open(1);
    broker.disconnect();
    await broker.reconnect('192.0.2.2').then(read);
    expect(severities()).toEqual(['warning']);
    expect(texts()).toEqual([
      expect.stringMatching(/disconnected.*Flink.*for good.* pyralog transaction abort x$/),
    ]);
  });

  test('holds no reader of uncommitted records back', async () => {
    await (await open(0))();
    expect(texts()).toEqual([]);
  });
});

test('a deletion that passes a group is a problem of that group', async () => {
  await startWithRecords();
  await commitOffsets(broker, 'g', 't', { 0: 1 });
  await send(21, 2, {
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, offset: 3 }] }],
    timeoutMs: 1_000,
  });
  await pass(100);
  expect(texts()).toEqual([expect.stringMatching(/^unread-records-deleted: Group g: .*offsets 1 to 2/)]);
});

test.each([
  ['gives up after ApiVersions', [], 1],
  ['describes the cluster', [60], 0],
])('a client of a controller listener that %s', async (_, further, count) => {
  const config = {
    'controller.listener.names': 'CONTROLLER',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  };
  const cluster = await MovingCluster.with([[1]], { nodeIds: [1, 2], config });
  const client = await MemoryClient.connect(cluster.world, 9093, cluster.node(1).machine.address);
  client.send(apiByKey(18)!.request, 0, {});
  for (const key of further)
    client.send(apiByKey(key)!.request, 1, { includeClusterAuthorizedOperations: false, endpointType: 2 });
  await cluster.pass(100);
  client.close();
  await cluster.pass(2_000);
  expect(problemsOf(cluster.broker(1)).map(({ code }) => code)).toEqual(
    Array(count).fill('controller-listener'),
  );
});

test('a failed login while a broker waits for its cluster is not an error of the broker', async () => {
  const cluster = new ClusterWorld({
    config: {
      ...plainListener,
      'security.inter.broker.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${PLAIN} username="alice" password="secret" user_alice="secret";`,
      'controller.quorum.voters': [1, 2, 3].map((id) => `${id}@10.0.0.${id}:9092`).join(),
    },
  });
  void cluster.launch(1);
  await cluster.pass(500);
  const client = await MemoryClient.connect(cluster.world, 9092, cluster.node(1).machine.address);
  client.clientId = LINK_CLIENT_ID;
  expect((await logIn(cluster.world, client, { ...alice, password: 'wrong' }))?.errorCode).toBe(58);
  await cluster.pass(2_000);
  expect(cluster.node(1).lines.filter((line) => line.startsWith('error'))).toEqual([]);
});
