import {
  DescribeClusterRequest,
  encodeRequest,
  FetchRequest,
  InitProducerIdRequest,
  JoinGroupRequest,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
} from '../../../protocol';
import type { Handler } from '../../../src/handlers/common/handler';
import { FetchLoop } from '../../support/fetch-loop';
import { Member, startGroupBroker } from '../../support/groups';
import { elapse, elapseUntil, type MemoryClient } from '../../support/memory-client';
import { batch, createTopic, produceTo } from '../../support/topics';
import { cluster, idempotent, producerId, type Rig, scripted, startCheckedBroker, startServer } from './rig';

const KIB = 1024;
const MIB = 1024 * KIB;
const header = { correlationId: 1, clientId: '' };
const pass = ({ world }: Pick<Rig, 'world'>, durationMs: number): Promise<void> =>
  elapse(world, durationMs, 20);
const responding = (apiKey: number, response: unknown): Handler => ({
  apiKey,
  handle: () => ({ response }),
  errorResponse: () => response,
});
const quick = responding(22, producerId(0));
const produced = responding(0, { responses: [] });

function produceRequest(sizeBytes: number): Buffer {
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: Buffer.alloc(sizeBytes) }] }];
  return Buffer.concat(encodeRequest(ProduceRequest, 9, header, { acks: 1, timeoutMs: 1, topicData }));
}

async function connectMany(rig: Pick<Rig, 'connect'>, count: number): Promise<MemoryClient[]> {
  const clients: MemoryClient[] = [];
  while (clients.length < count) clients.push(await rig.connect());
  return clients;
}

function longPoll(partitionCount: number) {
  const partitions = Array.from({ length: partitionCount }, (_, partition) => ({
    partition,
    fetchOffset: 0,
    partitionMaxBytes: 1,
  }));
  return { maxWaitMs: 2 ** 30, minBytes: 1, topics: [{ topic: 't', partitions }] };
}

const closedCount = (clients: readonly MemoryClient[]): number =>
  clients.filter(({ isClosed }) => isClosed).length;

describe('socket.incomplete.request.bytes', () => {
  const limit = { 'socket.incomplete.request.bytes': String(MIB) };
  const request = produceRequest(400 * KIB);

  test('requests beyond the limit are not read, and unfinished ones give way to them', async () => {
    const rig = await startServer([produced, quick], limit);
    const [first, second] = [rig.accept(), rig.accept()];
    expect(first.deliver(request.subarray(0, -1))).toBe(0);
    await pass(rig, 10_000);
    expect(first.isDestroyed).toBe(false);
    expect(second.deliver(request.subarray(0, -1))).toBeGreaterThan(300 * KIB);
    const [producer, other] = await connectMany(rig, 2);
    producer!.sendBytes(request);
    other!.send(InitProducerIdRequest, 4, idempotent);
    await pass(rig, 100);
    expect([producer!.frames.length, other!.frames.length]).toEqual([0, 1]);
    await pass(rig, 8_000);
    expect([first.isDestroyed, second.isDestroyed, producer!.frames.length]).toEqual([true, true, 1]);
    expect(rig.lines.at(-1)).toContain('socket.incomplete.request.bytes=1048576');
  });

  test.each([
    ['keeps its reservation', 20 * KIB, false],
    ['is closed if it only trickles', 1, true],
  ])('a slow client %s', async (_name, sizeBytesPerSecond, isClosed) => {
    const rig = await startServer([produced], limit);
    const slow = rig.accept();
    slow.deliver(request.subarray(0, 64 * KIB));
    rig.accept().deliver(request);
    for (let second = 0; second < 8; second++) {
      slow.deliver(Buffer.alloc(sizeBytesPerSecond));
      await pass(rig, 1_000);
    }
    expect(slow.isDestroyed).toBe(isClosed);
  });

  test('a socket is prepared for a large request once that has its reservation', async () => {
    const rig = await startServer([produced], limit);
    const streams = [request.subarray(0, -1), request, produceRequest(16 * KIB)].map((bytes) => {
      const stream = Object.assign(rig.accept(), { expectLargeRequest: jest.fn() });
      stream.deliver(bytes);
      return stream;
    });
    const prepared = () => streams.map(({ expectLargeRequest }) => expectLargeRequest.mock.calls.length > 0);
    expect(prepared()).toEqual([true, false, false]);
    streams[0]!.deliver(request.subarray(-1));
    expect(prepared()).toEqual([true, true, false]);
    expect(streams[1]!.expectLargeRequest).toHaveBeenLastCalledWith(request.length - 4);
  });

  test('very large requests and bare size fields do not delay ordinary producers', async () => {
    const rig = await startServer([produced], limit);
    const huge = Buffer.alloc(64 * KIB);
    huge.writeInt32BE(100 * MIB);
    for (let count = 0; count < 10; count++) {
      rig.accept().deliver(huge);
      rig.accept().deliver(request.subarray(0, 100));
    }
    const producer = await rig.connect();
    producer.sendBytes(request);
    await elapseUntil(rig.world, () => producer.frames.length === 1, 500);
  });

  test('many producers all finish, also with requests above the limits', async () => {
    const rig = await startServer([produced], { ...limit, 'queued.request.bytes': String(MIB) });
    const clients = await connectMany(rig, 12);
    for (const [at, client] of clients.entries()) {
      client.sendBytes(at < 2 ? produceRequest(3 * MIB) : request);
      client.sendBytes(request);
    }
    await elapseUntil(rig.world, () => clients.every(({ frames }) => frames.length === 2));
    expect(closedCount(clients)).toBe(0);
  });
});

describe('queued.request.bytes', () => {
  const limit = { 'queued.request.bytes': String(MIB) };

  test('large requests get half of it while the small requests of many clients exceed it', async () => {
    const { finish, handler, started } = scripted(0);
    const rig = await startServer([handler], { ...limit, 'socket.incomplete.request.bytes': String(MIB) });
    for (const client of await connectMany(rig, 80)) client.sendBytes(produceRequest(16 * KIB));
    await elapseUntil(rig.world, () => started.length === 80);
    for (const client of await connectMany(rig, 4)) client.sendBytes(produceRequest(300 * KIB));
    await pass(rig, 500);
    expect(started).toHaveLength(82);
    finish[80]!({ responses: [] });
    await pass(rig, 500);
    expect(started).toHaveLength(83);
  });

  test('requests that are blocked behind one without an end give way to those of other clients', async () => {
    const rig = await startServer([produced, quick, scripted(60).handler], limit);
    const [blocked, polling, producer, other] = await connectMany(rig, 4);
    for (const client of [blocked!, polling!]) client.send(DescribeClusterRequest, 1, cluster);
    blocked!.sendBytes(produceRequest(2 * MIB));
    await pass(rig, 500);
    producer!.sendBytes(produceRequest(400 * KIB));
    for (let count = 1; count <= 3; count++) {
      other!.send(InitProducerIdRequest, 4, idempotent);
      await elapseUntil(rig.world, () => other!.frames.length === count, 100);
    }
    expect(producer!.frames).toHaveLength(0);
    await pass(rig, 3_500);
    expect([blocked!.isClosed, polling!.isClosed, producer!.frames.length]).toEqual([true, false, 1]);
  });

  test('long polls end early for the requests behind them while others wait', async () => {
    const broker = await startCheckedBroker(limit);
    await createTopic(broker, 't');
    const [blocked, polling, producer] = await connectMany(broker, 3);
    for (const client of [blocked!, blocked!, blocked!, polling!]) client.send(FetchRequest, 12, longPoll(1));
    blocked!.sendBytes(produceRequest(2 * MIB));
    await pass(broker, 500);
    producer!.sendBytes(produceRequest(400 * KIB));
    await pass(broker, 3_500);
    expect([blocked!, polling!, producer!].map(({ frames }) => frames.length)).toEqual([4, 0, 1]);
  });

  test('long polls do not count', async () => {
    const broker = await startCheckedBroker(limit);
    await createTopic(broker, 't');
    const [producer, ...consumers] = await connectMany(broker, 40);
    for (const client of consumers) client.send(FetchRequest, 12, longPoll(900));
    await pass(broker, 100);
    producer!.sendBytes(produceRequest(400 * KIB));
    await pass(broker, 100);
    expect(producer!.frames).toHaveLength(1);
  });

  test('nor do fetches that wait for max.request.memory.bytes', async () => {
    const broker = await startCheckedBroker({ ...limit, 'max.request.memory.bytes': String(MIB) });
    await createTopic(broker, 't');
    const [producer, ...consumers] = await connectMany(broker, 50);
    for (const client of consumers) client.send(FetchRequest, 12, longPoll(900));
    await pass(broker, 100);
    producer!.sendBytes(produceRequest(400 * KIB));
    await pass(broker, 100);
    expect(producer!.frames).toHaveLength(1);
  });

  test('such fetches also leave the half for large requests free', async () => {
    const broker = await startCheckedBroker({ ...limit, 'max.request.memory.bytes': String(4 * MIB) });
    await createTopic(broker, 't');
    const { counters } = broker.broker.services;
    const queuedBytes = (): number => counters.heldBytes()['queued.request.bytes']!;
    const [producer, ...others] = await connectMany(broker, 141);
    broker.machine.disk.faults.isStalled = true;
    const produce = (client: MemoryClient, sizeBytes: number): void => {
      const partitionData = [{ index: 0, records: batch(['x'.repeat(sizeBytes)]) }];
      client.send(ProduceRequest, 9, {
        acks: 1,
        timeoutMs: 30_000,
        topicData: [{ name: 't', partitionData }],
      });
    };
    for (const client of others.slice(0, 60)) client.send(FetchRequest, 12, longPoll(1_500));
    await pass(broker, 100);
    for (const client of others.slice(60)) produce(client, 16 * KIB);
    await pass(broker, 100);
    const bytesBefore = queuedBytes();
    expect(bytesBefore).toBeGreaterThan(MIB);
    produce(producer!, 400 * KIB);
    await pass(broker, 100);
    expect(queuedBytes() - bytesBefore).toBeGreaterThan(300 * KIB);
    broker.machine.disk.faults.isStalled = false;
  });

  test('producers that wait for their turn are not closed', async () => {
    const rig = await startServer([produced], limit);
    const clients = await connectMany(rig, 40);
    // Each turn of the event loop takes seconds, and has time for one costly request and an overdue one.
    let readCount = 0;
    const { monotonic } = rig.host;
    Object.assign(rig.host, {
      endOfTurn: (run: () => void) => monotonic.after(4_000, run),
      monotonic: { ...monotonic, nowMs: () => monotonic.nowMs() + 20 * readCount++ },
    });
    for (const client of clients) client.sendBytes(produceRequest(100 * KIB));
    await elapseUntil(rig.world, () => rig.counters.requestsWaiting > 10, 1_000);
    await pass(rig, 10_000);
    expect(clients.filter(({ frames }) => frames.length === 0).length).toBeGreaterThan(20);
    expect(closedCount(clients)).toBe(0);
  });

  test('producers that wait for a slow log are not closed', async () => {
    const log = scripted(0);
    const rig = await startServer([log.handler], {
      ...limit,
      'socket.incomplete.request.bytes': String(MIB),
    });
    const clients = await connectMany(rig, 6);
    for (const client of clients) client.sendBytes(produceRequest(400 * KIB));
    await pass(rig, 10_000);
    expect(log.started).toHaveLength(3);
    for (let count = 0; count < 6; count++) {
      await elapseUntil(rig.world, () => log.finish.length > count);
      log.finish[count]!({ responses: [] });
    }
    await elapseUntil(rig.world, () => clients.every(({ frames }) => frames.length === 1));
  });

  test('a client that disconnects during JoinGroup releases its request', async () => {
    const broker = await startGroupBroker(limit);
    await createTopic(broker, 't');
    await (await Member.connect(broker, 'g')).alone();
    const client = await broker.connect();
    client.send(JoinGroupRequest, 3, {
      groupId: 'g',
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.alloc(MIB) }],
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 30_000,
    });
    await pass(broker, 500);
    expect(client.frames).toHaveLength(0);
    client.close();
    expect(await produceTo(broker, 't', batch(['x'.repeat(200 * KIB)]))).toMatchObject({ errorCode: 0 });
  });
});

describe('socket.unsent.response.bytes', () => {
  const limit = { 'socket.unsent.response.bytes': String(4 * MIB) };
  const request = Buffer.concat(encodeRequest(DescribeClusterRequest, 1, header, cluster));
  const described = (sizeBytes: number): Handler => {
    const broker = { brokerId: 1, host: 'h'.repeat(KIB), port: 1, rack: null };
    return responding(60, {
      errorCode: 0,
      controllerId: 1,
      clusterId: 'c',
      brokers: Array(sizeBytes / KIB).fill(broker),
    });
  };

  test('the clients that have not read for the longest time are closed, until the rest fits', async () => {
    const rig = await startServer([described(MIB)], limit);
    const streams = Array.from({ length: 6 }, () => rig.accept());
    for (const stream of streams) {
      stream.deliver(request);
      await pass(rig, 100);
    }
    const reader = await rig.connect();
    reader.sendBytes(request);
    await pass(rig, 1_000);
    expect([reader.frames.length, streams.some(({ isDestroyed }) => isDestroyed)]).toEqual([1, false]);
    await pass(rig, 10_000);
    expect(streams.map(({ isDestroyed }) => isDestroyed)).toEqual([true, true, true, false, false, false]);
    expect(rig.lines.at(-1)).toContain('socket.unsent.response.bytes=4194304');
  });

  test('above half of the limit a connection has one large response at a time', async () => {
    const rig = await startServer([described(MIB)], limit);
    for (let count = 0; count < 2; count++) rig.accept().deliver(Buffer.concat(Array(8).fill(request)));
    await pass(rig, 100);
    expect(rig.counters.requests[60]).toBe(3);
  });

  test('above twice the limit, clients with large unread responses are closed at once', async () => {
    const rig = await startServer([described(3 * MIB)], limit);
    const streams = Array.from({ length: 4 }, () => rig.accept());
    for (const stream of streams) {
      stream.deliver(request);
      await pass(rig, 20);
    }
    expect(streams.map(({ isDestroyed }) => isDestroyed)).toEqual([true, true, false, false]);
  });
});

describe('max.request.memory.bytes', () => {
  const limit = { 'max.request.memory.bytes': String(MIB) };
  const metadata = (count: number) => ({ topics: Array(count).fill({ name: 't' }) });

  test('a long poll that fills it ends early for another request', async () => {
    const broker = await startCheckedBroker(limit);
    await createTopic(broker, 't');
    const polling = await broker.connect();
    polling.send(FetchRequest, 12, longPoll(2_400));
    await pass(broker, 3_500);
    expect(polling.frames).toHaveLength(0);
    expect((await broker.request(MetadataRequest, MetadataResponse, 9, metadata(400))).topics).toHaveLength(
      1,
    );
    await pass(broker, 20);
    expect([polling.frames.length, polling.isClosed, broker.lines]).toEqual([1, false, []]);
  });

  test('idle consumers of many partitions take turns without a busy loop, and delay no other request', async () => {
    const broker = await startCheckedBroker(limit);
    await createTopic(broker, 't');
    const [other, ...clients] = await connectMany(broker, 16);
    const consumers = clients.map(
      (client) => new FetchLoop(client, { topic: 't', partitionCount: 500, maxWaitMs: 60_000 }),
    );
    const untilMs = broker.world.scheduler.nowMs + 2_200;
    await FetchLoop.run(broker.world, consumers, () => broker.world.scheduler.nowMs > untilMs);
    const counts = consumers.map(({ fetchCount }) => fetchCount);
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(3);
    expect(Math.max(...counts)).toBeLessThanOrEqual(5);
    other!.send(MetadataRequest, 9, metadata(400));
    await elapseUntil(broker.world, () => other!.frames.length === 1, 20);
    for (const client of clients) client.close();
    await pass(broker, 100);
    expect(broker.broker.services.memory.table('max.request.memory.bytes').usedBytes).toBe(0);
  });

  test('other requests do not wait behind fetches for the quarter that is theirs', async () => {
    const { finish, handler, started } = scripted(3);
    const rig = await startServer([handler, scripted(1).handler], limit);
    for (const [at, client] of (await connectMany(rig, 4)).entries()) {
      if (at < 2) client.send(FetchRequest, 12, longPoll(1_800));
      else client.send(MetadataRequest, 9, metadata(600));
      await pass(rig, 40);
    }
    expect(started).toHaveLength(1);
    finish[0]!({ brokers: [], topics: [] });
    await elapseUntil(rig.world, () => started.length === 2, 40);
  });

  test('a request without an end gives way after 30 seconds', async () => {
    const { handler, started } = scripted(3);
    const rig = await startServer([handler], limit);
    const clients = await connectMany(rig, 2);
    for (const client of clients) {
      client.send(MetadataRequest, 9, metadata(2_000));
      await pass(rig, 14_000);
    }
    expect([started.length, closedCount(clients)]).toEqual([1, 0]);
    await pass(rig, 3_000);
    expect(clients.map(({ isClosed }) => isClosed)).toEqual([true, false]);
  });
});
