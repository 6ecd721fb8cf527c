import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  FetchRequest,
  FetchResponse,
  type Fields,
  type InputOf,
  ListOffsetsRequest,
  type Message,
  MetadataRequest,
  OffsetCommitRequest,
  ShareFetchRequest,
  ShareFetchResponse,
  SyncGroupRequest,
} from '../../../../protocol';
import { startGroupBroker } from '../../../support/groups';
import { decodeReply, elapse, elapseUntil } from '../../../support/memory-client';
import { ShareMember, startShareBroker } from '../../../support/share-groups';
import { batch, createTopic, produceTo } from '../../../support/topics';

const WAIT_MS = 5_000;
const JAVA = 'apache-kafka-java';
type Fetch = Partial<InputOf<typeof FetchRequest>> & { readonly offset?: number };

async function site(timing = 'fast') {
  const broker = await startGroupBroker({ 'client.timing': timing });
  const topicId = await createTopic(broker, 't');
  const { world } = broker;

  async function connect(clientSoftwareName = '') {
    const client = await broker.connect();
    /** Returns the time until all responses have come, in tenths of a second. */
    async function settled(): Promise<number> {
      const startMs = world.scheduler.nowMs;
      await elapseUntil(world, () => client.frames.length === client.sent, 60_000);
      return Math.floor((world.scheduler.nowMs - startMs) / 100) * 100;
    }
    function request<F extends Fields>(message: Message<F>, version: number, body: InputOf<Message<F>>) {
      client.send(message, version, body);
      return settled();
    }
    function sendFetch(version: number, { offset = 0, ...rest }: Fetch = {}): void {
      const partitions = [{ partition: 0, fetchOffset: offset, partitionMaxBytes: 1_000 }];
      const topics = [{ topic: 't', topicId, partitions }];
      client.send(FetchRequest, version, { maxWaitMs: WAIT_MS, minBytes: 1, topics, ...rest });
    }
    function fetch(version: number, body?: Fetch): Promise<number> {
      sendFetch(version, body);
      return settled();
    }
    async function lookUp(count: number): Promise<void> {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
      for (let done = 0; done < count; done++)
        await request(ListOffsetsRequest, 1, { replicaId: -1, topics });
    }
    if (clientSoftwareName !== '')
      await request(ApiVersionsRequest, 3, { clientSoftwareName, clientSoftwareVersion: '1' });
    return { client, settled, request, sendFetch, fetch, lookUp };
  }
  return { broker, connect };
}

test.each<[string, number, Fetch, number]>([
  [JAVA, 17, { maxWaitMs: 500, minBytes: 2 }, 500],
  [JAVA, 17, { maxWaitMs: 50 }, 0],
  ['kgo', 17, {}, WAIT_MS],
  ['sarama', 11, { maxWaitMs: 500, sessionEpoch: 0 }, 500],
  ['sarama', 4, { maxWaitMs: 500 }, 500],
  ['unknown', 17, { sessionEpoch: 0 }, WAIT_MS],
  ['', 17, { sessionEpoch: 0 }, WAIT_MS],
  ['', 11, {}, WAIT_MS],
  ['', 10, {}, WAIT_MS],
])('an empty poll of "%s" in v%d with %j takes %d ms', async (software, version, body, expectedMs) => {
  const { connect } = await site();
  expect(await (await connect(software)).fetch(version, body)).toBe(expectedMs);
});

const WAITS_MS = [300, 500, 600, 3_000, 5_000, 6_000];

test.each<[string, number, Fetch, number, number[]]>([
  [JAVA, 17, {}, 500, WAITS_MS],
  ['confluent-kafka-python', 16, {}, 500, [500]],
  ['kafka-python', 11, {}, 500, WAITS_MS],
  ['aiokafka', 11, {}, 500, WAITS_MS],
  ['sarama', 11, {}, 500, [300, 500]],
  ['kgo', 17, { sessionEpoch: 0 }, 5_000, WAITS_MS],
  ['', 11, {}, 5_000, [5_000]],
])(
  'of the polls of "%s" in v%d with %j, only that of %d ms is shortened, and those of %j yield',
  async (software, version, body, defaultMs, yieldingMs) => {
    const { connect } = await site();
    await (await connect()).request(MetadataRequest, 6, { topics: [] });
    for (const maxWaitMs of WAITS_MS) {
      const { fetch, request, sendFetch } = await connect(software);
      expect(await fetch(version, { ...body, maxWaitMs })).toBe(maxWaitMs === defaultMs ? 100 : maxWaitMs);
      sendFetch(version, { ...body, maxWaitMs });
      const delayMs = await request(MetadataRequest, 9, { topics: [] });
      expect(delayMs).toBe(yieldingMs.includes(maxWaitMs) ? 0 : maxWaitMs);
    }
  },
);

test.each([
  [500, 100],
  [3_000, 3_000],
])('a share consumer that asks for %d ms waits for %d ms', async (maxWaitMs, expectedMs) => {
  const broker = await startShareBroker({ 'client.timing': 'fast' });
  const topicId = await createTopic(broker, 't');
  await broker.request(ApiVersionsRequest, ApiVersionsResponse, 3, {
    clientSoftwareName: JAVA,
    clientSoftwareVersion: '1',
  });
  await ShareMember.join(broker, 'm');
  const startMs = broker.world.scheduler.nowMs;
  await broker.request(ShareFetchRequest, ShareFetchResponse, 1, {
    groupId: 'g',
    memberId: 'm',
    shareSessionEpoch: 0,
    maxWaitMs,
    minBytes: 1,
    maxRecords: 10,
    batchSize: 10,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
    forgottenTopicsData: [],
  });
  expect(Math.floor((broker.world.scheduler.nowMs - startMs) / 100) * 100).toBe(expectedMs);
});

test("with Kafka's timing, a poll takes as long as the client asks", async () => {
  const { connect } = await site('kafka');
  expect(await (await connect(JAVA)).fetch(17, { maxWaitMs: 500 })).toBe(500);
});

test('KafkaJS is recognized by its other connections', async () => {
  const { connect } = await site();
  const [other, fetcher] = [await connect(), await connect()];
  await other.request(MetadataRequest, 6, { topics: [] });
  expect([await fetcher.fetch(11), await fetcher.fetch(17, { sessionEpoch: 0 })]).toEqual([100, WAIT_MS]);
});

test.each([0, 1])('kafka-go is not taken for KafkaJS if its connection %d has greeted', async (index) => {
  const { connect } = await site();
  const both = [await connect(), await connect()] as const;
  await both[index]!.request(ApiVersionsRequest, 0, {});
  await both[0].request(MetadataRequest, 6, { topics: [] });
  expect(await both[1].fetch(11)).toBe(WAIT_MS);
});

test('a member that fetches like @platformatic/kafka keeps its wait, because its stream may count fetches', async () => {
  const { connect } = await site();
  const other = await connect();
  await other.request(SyncGroupRequest, 5, { groupId: 'g', memberId: 'm', generationId: 1, assignments: [] });
  expect(await (await connect()).fetch(17, { sessionEpoch: 0 })).toBe(WAIT_MS);
});

test('the waits grow back within a minute of silence, and are short again after a record', async () => {
  const { broker, connect } = await site();
  const { fetch, request } = await connect();
  await request(MetadataRequest, 6, { topics: [] });
  const waits = new Set<number>();
  for (const untilMs = broker.world.scheduler.nowMs + 60_000; broker.world.scheduler.nowMs < untilMs;)
    waits.add(await fetch(11));
  expect([...waits]).toEqual([100, 200, 400, 800, 1_600, 3_200, WAIT_MS]);
  await produceTo(broker, 't', batch(['a']));
  expect([await fetch(11), await fetch(11, { offset: 1 })]).toEqual([0, 100]);
});

describe('a poll of kafka-go', () => {
  const READER_WAIT_MS = 9_000;
  const usual = { lookUpCount: 4, firstOffset: 0, poll: {} as Fetch, committedOffset: 1, generation: 1 };

  /** The partition has one record. */
  async function group(changes: Partial<typeof usual> = {}) {
    const { committedOffset, firstOffset, generation, lookUpCount, poll } = { ...usual, ...changes };
    const { broker, connect } = await site();
    await produceTo(broker, 't', batch(['a']));
    async function read() {
      const connection = await connect();
      await connection.lookUp(lookUpCount);
      await connection.fetch(10, { maxWaitMs: READER_WAIT_MS, offset: firstOffset });
      const ask = () => connection.sendFetch(10, { maxWaitMs: READER_WAIT_MS, offset: 1, ...poll });
      return { ask, settled: connection.settled };
    }
    async function join() {
      const member = await connect();
      const topics = [
        { name: 't', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: null }] },
      ];
      const body = { groupId: 'g', generationIdOrMemberEpoch: generation, memberId: 'm', topics };
      return async (...waiting: Awaited<ReturnType<typeof read>>[]) => {
        for (const { ask } of waiting) ask();
        await elapse(broker.world, 10);
        await member.request(OffsetCommitRequest, 2, body);
      };
    }
    return { join, read };
  }

  test("ends once a member has committed its connection's records, and the next polls are short", async () => {
    const { join, read } = await group();
    const [commit, reader] = [await join(), await read()];
    await commit(reader);
    expect(await reader.settled()).toBe(0);
    reader.ask();
    expect(await reader.settled()).toBe(100);
  });

  test.each<[string, Partial<typeof usual>]>([
    ['it has looked up less than a Reader', { lookUpCount: 2 }],
    ['it has a later deadline', { poll: { maxWaitMs: 9_001 } }],
    ['it has an earlier deadline', { poll: { maxWaitMs: 8_000 } }],
    ['it wants a batch', { poll: { minBytes: 2 } }],
    ['it reads only committed records', { poll: { isolationLevel: 1 } }],
    ['it began after the committed record', { firstOffset: 1 }],
    ['it has not reached the committed record', { committedOffset: 2 }],
    ['the commit is not of a member', { generation: -1 }],
  ])('keeps its wait if %s', async (_case, changes) => {
    const { join, read } = await group(changes);
    const [commit, reader] = [await join(), await read()];
    await commit(reader);
    expect(await reader.settled()).toBeGreaterThan(7_000);
  });

  test('keeps its wait if it follows the commit, as in a program that reads and commits in turn', async () => {
    const { join, read } = await group();
    const [commit, single] = [await join(), await read()];
    await commit();
    single.ask();
    expect(await single.settled()).toBe(READER_WAIT_MS);
  });

  test.each([0, 1])(
    'keeps its wait as connection %d of two that are newer than the member',
    async (index) => {
      const { join, read } = await group();
      const commit = await join();
      const single = [await read(), await read()][index]!;
      await commit(single);
      expect(await single.settled()).toBeGreaterThan(7_000);
    },
  );

  test('keeps its wait if its connection is older than the member, whose Reader is still recognized', async () => {
    const { join, read } = await group();
    const [single, commit] = [await read(), await join()];
    await commit(single);
    const reader = await read();
    await commit(reader);
    expect(await reader.settled()).toBe(0);
    expect(await single.settled()).toBeGreaterThan(7_000);
  });
});

describe("also with Kafka's timing, a poll", () => {
  const body = { maxWaitMs: 500 };

  test.each([
    [JAVA, 0],
    ['sarama', 0],
    ['', 400],
  ])('of "%s" holds up the request behind it for %d ms', async (software, expectedMs) => {
    const { broker, connect } = await site('kafka');
    const { client, request, sendFetch } = await connect(software);
    sendFetch(11, body);
    await elapse(broker.world, 50);
    expect(await request(MetadataRequest, 9, { topics: [] })).toBe(expectedMs);
    expect(decodeReply(FetchResponse, 11, client.frames.at(-2)!).errorCode).toBe(0);
  });

  test.each([
    [JAVA, 0],
    ['sarama', 500],
  ])('of %s holds up another Fetch for %d ms', async (software, expectedMs) => {
    const { fetch, sendFetch } = await (await site('kafka')).connect(software);
    sendFetch(11, body);
    expect(await fetch(11, { maxWaitMs: 0 })).toBe(expectedMs);
  });
});
