import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  MetadataRequest,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { ResponseBudget } from '../../../src/partition/fetch-memory';
import { ClusterWorld } from '../../support/cluster-world';
import { FetchLoop } from '../../support/fetch-loop';
import { elapse } from '../../support/memory-client';
import { heldTexts, ShareMember, startShareBroker } from '../../support/share-groups';
import type { SimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

const KIB = 1024;
const MIB = 1024 * KIB;

let broker: SimulatedBroker;
const memory = () => broker.broker.services.fetchMemory;
const pass = (durationMs: number) => elapse(broker.world, durationMs, 20);

async function start(limitBytes: number): Promise<void> {
  broker = await startShareBroker({
    'socket.unsent.response.bytes': String(Math.ceil(limitBytes / 0.75)),
    'message.max.bytes': String(4 * MIB),
  });
}

async function fill(topic: string, partitionCount: number, recordCount: number, sizeBytes: number) {
  await createTopic(broker, topic, { partitions: partitionCount });
  const records = batch([{ value: Buffer.alloc(sizeBytes, 'pattern') }]);
  for (let at = 0; at < recordCount; at++)
    await produceTo(broker, topic, records, { partition: at % partitionCount });
  return { topic, partitionCount, recordCount };
}

type Source = Awaited<ReturnType<typeof fill>> & { readonly version?: number; readonly minBytes?: number };

const consumerOf = async (source: Source) => new FetchLoop(await broker.connect(), source);

async function pause(source: Source, count: number, intervalMs = 100): Promise<FetchLoop[]> {
  const consumers: FetchLoop[] = [];
  while (consumers.length < count) {
    const consumer = await consumerOf(source);
    consumer.client.stopReading();
    consumer.send();
    consumers.push(consumer);
    await pass(intervalMs);
  }
  return consumers;
}

function finish(source: Source, consumers: readonly FetchLoop[], withinMs = 400): Promise<void> {
  for (const { client } of consumers) client.resumeReading();
  const isDone = () => consumers.every(({ recordCount }) => recordCount === source.recordCount);
  return FetchLoop.run(broker.world, consumers, isDone, withinMs);
}

async function fetchCountOf(source: Source, withinMs?: number): Promise<number> {
  const reader = await consumerOf(source);
  await finish(source, [reader], withinMs);
  return reader.fetchCount;
}

test('beside two paused consumers a reader needs at most twice its usual number of fetches', async () => {
  await start(8 * MIB);
  const backlog = await fill('backlog', 8, 80, 100 * KIB);
  const small = await fill('small', 50, 100, 25 * KIB);
  const usual = await fetchCountOf(small);
  expect(usual).toBe(3);
  const paused = await pause(backlog, 2);
  expect(memory().usedBytes).toBeGreaterThan(MIB);
  expect(await fetchCountOf(small)).toBeLessThanOrEqual(2 * usual);
  // Responses shrink until they fit into the buffers of their sockets.
  paused.push(...(await pause(backlog, 18)));
  await pass(60_000);
  expect(await fetchCountOf(small)).toBeLessThanOrEqual(4 * usual);
  expect(paused.filter(({ client }) => client.isClosed)).toEqual([]);
});

test('short responses serve the partitions in turn, and do not wait for min_bytes', async () => {
  await start(MIB);
  const reader = await consumerOf({ ...(await fill('t', 3, 12, 100 * KIB)), minBytes: 500 * KIB });
  await FetchLoop.run(broker.world, [reader], () => reader.fetchCount === 5, 400);
  expect(reader.offsets).toEqual([2, 2, 1]);
});

test.each([3, 12])(
  'large batches wait for memory in version %i, and small ones pass them',
  async (version) => {
    await start(2 * MIB);
    const large = { ...(await fill('large', 1, 1, 500 * KIB)), version };
    const small = await fill('small', 1, 3, KIB);
    const paused = await pause(large, 8, 40);
    // Three fit, and one may exceed the limit.
    expect(Math.floor(memory().usedBytes / (500 * KIB))).toBe(4);
    expect(await fetchCountOf(small)).toBe(1);
    paused.pop()!.client.close();
    await pass(100);
    await finish(large, paused);
    expect(paused.map(({ fetchCount }) => fetchCount)).toEqual(Array(7).fill(1));
    expect(memory().usedBytes).toBe(0);
  },
);

describe('a batch that exceeds its share', () => {
  let huge: Source;
  const held = () => [
    memory().usedBytes,
    memory().evictedBytes,
    memory().offered.size,
    memory().evictable.size,
  ];

  beforeEach(async () => {
    await start(MIB);
    huge = await fill('huge', 1, 2, 2 * MIB);
  });

  test('gives way while its consumer pauses, and arrives whole afterwards', async () => {
    const paused = await pause(huge, 4, 600);
    expect(await fetchCountOf(huge, 1_000)).toBe(2);
    await pass(60_000);
    expect(await fetchCountOf(huge)).toBe(2);
    paused.pop()!.client.close();
    await finish(huge, paused, 2_000);
    expect([paused.map(({ fetchCount }) => fetchCount), broker.lines]).toEqual([[2, 2, 2], []]);
    expect(held()).toEqual([0, 0, 0, 0]);
  });

  test('stays in memory while no fetch waits', async () => {
    await pause(huge, 1, 2_000);
    expect(memory().usedBytes).toBeGreaterThan(2 * MIB);
  });

  test('is followed by the later responses of its connection, and then by the close', async () => {
    await start(6 * MIB);
    const [{ client }] = (await pause(await fill('t', 1, 1, 2 * MIB), 1)) as [FetchLoop];
    client.send(MetadataRequest, 9, { topics: [] });
    client.sendBytes(Buffer.from('invalid frame'));
    await pass(100);
    client.resumeReading();
    await pass(400);
    expect([client.frames.map(({ length }) => length >> 20), client.isClosed]).toEqual([[2, 0], true]);
  });

  test('is released if its consumer leaves while it waits to be read again', async () => {
    const [first, second] = await pause(huge, 2, 600);
    first!.client.resumeReading();
    for (const { client } of [first!, second!]) {
      await pass(100);
      client.close();
    }
    await pass(100);
    expect(held()).toEqual([0, 0, 0, 0]);
  });

  test('closes its connection if it was deleted during the pause', async () => {
    const [paused] = await pause(huge, 1);
    await fetchCountOf(huge, 1_000);
    const topics = [{ name: 'huge', partitions: [{ partitionIndex: 0, offset: 1 }] }];
    await broker.request(DeleteRecordsRequest, DeleteRecordsResponse, 2, { topics, timeoutMs: 1_000 });
    paused!.client.resumeReading();
    await pass(200);
    expect([paused!.client.frames, paused!.client.isClosed, held()]).toEqual([[], true, [0, 0, 0, 0]]);
    expect(broker.lines).toEqual([expect.stringContaining('no longer readable')]);
  });

  test('is not closed for a fetch that times out in a queue that moves', async () => {
    const paused = await pause(huge, 1, 31_000);
    paused.push(...(await pause(huge, 13, 20)));
    await pass(6_000);
    expect(paused.filter(({ client }) => client.isClosed)).toEqual([]);
  });
});

test('an unread converted batch above all limits stays until its request has timed out and another consumer waits', async () => {
  await start(MIB);
  const huge = await fill('huge', 1, 1, 2 * MIB);
  const [paused] = await pause({ ...huge, version: 3 }, 1);
  const reader = await consumerOf(huge);
  await FetchLoop.run(broker.world, [reader], () => reader.fetchCount === 5, 26_000);
  expect([reader.recordCount, paused!.client.isClosed]).toEqual([0, false]);
  await finish(huge, [reader], 6_000);
  // Each empty response says that records were withheld.
  expect(reader.throttledCount).toBe(reader.fetchCount - 1);
  expect(broker.lines).toEqual([
    expect.stringContaining('other consumers wait for fetch.unsent.bytes=1048576'),
  ]);
});

test('a share fetch gets a share too, and waits for a large batch without using a delivery attempt', async () => {
  await start(MIB);
  const topicId = await createTopic(broker, 't');
  const member = await ShareMember.join(broker, 'one');
  await member.fetch(topicId);
  for (const sizeKib of [100, 100, 950]) await produceTo(broker, 't', batch(['x'.repeat(sizeKib * KIB)]));
  for (let count = 0; count < 2; count++) expect(heldTexts(await member.fetch(topicId))).toHaveLength(1);
  const [paused] = await pause(await fill('large', 1, 1, MIB), 1);
  const { length } = member.client.frames;
  const waiting = member.send(topicId);
  await pass(300);
  expect(member.client.frames).toHaveLength(length);
  paused!.client.close();
  const { acquiredRecords } = (await waiting()).responses[0]!.partitions[0]!;
  expect(acquiredRecords).toEqual([{ firstOffset: 2, lastOffset: 2, deliveryCount: 1 }]);
  expect(memory().usedBytes).toBe(0);
});

test('a follower catches up while consumers hold all the memory', async () => {
  const cluster = new ClusterWorld({ config: { 'fetch.unsent.bytes': String(MIB) } });
  await cluster.start();
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2, 3] }];
  const topics = [{ name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
  const created = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, { topics });
  await cluster.pass(200);
  cluster.crash(3);
  const budgets = Array.from({ length: 6 }, () => new ResponseBudget(cluster.broker(1).services.fetchMemory));
  for (const budget of budgets) budget.begin(MIB);
  expect(budgets.map(({ shouldWait }) => shouldWait).indexOf(true)).toBe(5);
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: batch(['x'.repeat(500 * KIB)]) }] }];
  await cluster.request(1, ProduceRequest, ProduceResponse, 12, { acks: -1, timeoutMs: 10_000, topicData });
  const { partitions } = (await cluster.until(cluster.launch(3))).services;
  await cluster.untilTrue(() => partitions.get(created.topics[0]!.topicId, 0)?.highWatermark === 1, 2_000);
});
