import { ErrorCode, type ProduceRequest, type ValueOf, zeroUuid } from '../../../protocol';
import { firstReadOffsets, latestTimestamp, listOffsets } from '../../../src/client/admin/offsets';
import { Cluster } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { type ConsumeLoad, consumeLoad } from '../../../src/client/perf/consume-load';
import { produceLoad } from '../../../src/client/perf/produce-load';
import { Producer } from '../../../src/client/produce/producer';
import { useFastClock } from '../../support/fast-clock';
import { scriptedBroker } from '../../support/scripted-broker';
import { closeLogs, type Log, record, serveLogs } from './scripted-logs';

type State = 'led' | 'electing' | 'offline';

useFastClock();

const open: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
  await closeLogs();
});

/** An election ends after the first Metadata request. */
async function serve(states: State[], written: number[] = []): Promise<Cluster> {
  const node = { nodeId: 1, host: '127.0.0.1', port: 0 };
  let requests = 0;
  const broker = await scriptedBroker({
    0: ({ topicData }: ValueOf<typeof ProduceRequest>) => {
      const { index } = topicData[0]!.partitionData[0]!;
      written.push(index);
      return { responses: [{ name: 't', partitionResponses: [{ index, errorCode: 0, baseOffset: 0 }] }] };
    },
    3: () => {
      const isFirst = requests++ === 0;
      const partitions = states.map((state, partitionIndex) => ({
        errorCode: 0,
        partitionIndex,
        leaderId: state === 'offline' || (state === 'electing' && isFirst) ? -1 : 1,
        replicaNodes: [state === 'offline' ? 2 : 1],
        isrNodes: [],
        offlineReplicas: state === 'offline' ? [2] : [],
      }));
      return { brokers: [node], topics: [{ name: 't', topicId: zeroUuid, errorCode: 0, partitions }] };
    },
  });
  node.port = broker.port;
  const cluster = new Cluster({ bootstrap: [node], clientId: 'test', timeoutMs: 10_000 });
  open.push(cluster, broker);
  return cluster;
}

async function startProducer(states: State[], partition: number | null = null): Promise<Producer> {
  const cluster = await serve(states);
  const options = { topic: 't', acks: 1, compression: 0, partition, allowAutoTopicCreation: false } as const;
  const producer = new Producer(cluster, options);
  await producer.start();
  return producer;
}

async function placement(producer: Producer): Promise<number[]> {
  const partitions: number[] = [];
  while (partitions.length < 6) partitions.push((await producer.write([record(1, null)]))[0]!.partition);
  return partitions;
}

test.each<[State[], number | null, number[]]>([
  [['led', 'led', 'led'], null, [0, 1, 2, 0, 1, 2]],
  [['electing', 'led', 'electing'], null, [0, 1, 2, 0, 1, 2]],
  [['offline', 'led', 'led'], null, [1, 2, 1, 2, 1, 2]],
  [['offline', 'led', 'led'], 1, [1, 1, 1, 1, 1, 1]],
])('with the partitions %j and the choice %j, keyless records go to %j', async (states, chosen, expected) => {
  expect(await placement(await startProducer(states, chosen))).toEqual(expected);
});

test('keyless records go to a partition again when it has returned', async () => {
  const states: State[] = ['offline', 'led', 'led'];
  const producer = await startProducer(states);
  states[0] = 'led';
  expect(await placement(producer)).toEqual([0, 1, 2, 0, 1, 2]);
});

test('a reader checks an offset that is out of range without the leaders of other partitions', async () => {
  const errors = { 'Fetch t': ErrorCode.OFFSET_OUT_OF_RANGE };
  const { cluster } = await serveLogs({ t: [null, [1]] }, { errors });
  const position = { topic: 't', partition: 1, offset: 0, endOffset: null };
  const reader = new Reader(cluster, [position], { isolation: 'read_uncommitted', waitMs: 0 });
  await expect(reader.poll()).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
});

const positionOf = (partition: number) => ({ topic: 't', partition, offset: 0, endOffset: 1 });

test('a reader has an outage only while all unfinished partitions are unavailable', async () => {
  const logs: Log[] = [null, []];
  const { cluster } = await serveLogs({ t: logs });
  const reader = new Reader(cluster, [0, 1].map(positionOf), { isolation: 'read_uncommitted', waitMs: 0 });
  const poll = async () => {
    await reader.poll();
    return [reader.unavailable.map(({ partition }) => partition), reader.outage?.message];
  };
  expect(await poll()).toEqual([[0], undefined]);
  logs[1] = [1];
  expect(await poll()).toEqual([[0], expect.stringMatching(/partition 0: .*LEADER_NOT_AVAILABLE/)]);
  logs[0] = [1];
  expect(await poll()).toEqual([[], undefined]);
  expect([reader.isAtEnd, reader.outage]).toEqual([true, null]);
});

test('the outage of a reader names a leader that closes its connections', async () => {
  const { cluster } = await serveLogs({ t: [[1]] }, { errors: { 'Fetch t': 'close' } });
  const reader = new Reader(cluster, [positionOf(0)], { isolation: 'read_uncommitted', waitMs: 0 });
  await reader.poll();
  expect(reader.outage).toMatchObject({ name: 'BrokerConnectionError', code: 'CLOSED' });
});

test('a read from the start needs the leader of one partition', async () => {
  const { cluster } = await serveLogs({ t: [null, [1]] }, { timeoutMs: 1_000 });
  expect([...(await firstReadOffsets(cluster, [0, 1].map(positionOf)))]).toEqual([
    ['t 0', 0],
    ['t 1', 0],
  ]);
  await expect(firstReadOffsets(cluster, [positionOf(0)])).rejects.toMatchObject({
    code: 'LEADER_NOT_AVAILABLE',
  });
});

test('a reader reports a storage error when the other partitions have no more records', async () => {
  const { cluster } = await serveLogs(
    { t: [[1], [1]] },
    { errors: { 'Fetch t-0': ErrorCode.KAFKA_STORAGE_ERROR } },
  );
  const positions = [0, 1].map((partition) => ({ ...positionOf(partition), endOffset: null }));
  const reader = new Reader(cluster, positions, { isolation: 'read_uncommitted', waitMs: 0 });
  expect(await reader.poll()).toMatchObject([{ partition: 1 }]);
  expect(reader.unavailable).toMatchObject([{ partition: 0 }]);
  await expect(reader.poll().then(() => reader.poll())).rejects.toMatchObject({
    code: 'KAFKA_STORAGE_ERROR',
  });
});

const UNREPORTED = { reportIntervalMs: Number.POSITIVE_INFINITY, report: () => {} };
const READ_TO_END: ConsumeLoad = {
  ...UNREPORTED,
  topics: ['t'],
  count: null,
  group: null,
  commits: false,
  from: 'earliest',
  isolation: 'read_uncommitted',
  idleMs: 1_000,
};

test('a load reads to the end', async () => {
  const { cluster } = await serveLogs({ t: [[1], [1, 2]] });
  expect(await consumeLoad(cluster, { ...READ_TO_END, idleMs: 30_000 })).toMatchObject({ records: 3 });
});

test('a load that reads to the end fails if a partition is lost on the way', async () => {
  const { cluster } = await serveLogs(
    { t: [[1]] },
    { errors: { 'Fetch t-0': ErrorCode.NOT_LEADER_OR_FOLLOWER } },
  );
  await expect(consumeLoad(cluster, READ_TO_END)).rejects.toMatchObject({ code: 'LEADER_NOT_AVAILABLE' });
});

test('a load that reads to the end fails if the records stop before it', async () => {
  const { cluster } = await serveLogs({ t: [[1]] }, { recordsPerFetch: 0 });
  await expect(consumeLoad(cluster, { ...READ_TO_END, idleMs: 100 })).rejects.toMatchObject({
    code: 'TIMED_OUT',
  });
});

test('a load with a count reads the partitions that have a leader', async () => {
  const { cluster } = await serveLogs({ t: [null, [1, 2]] });
  expect(await consumeLoad(cluster, { ...READ_TO_END, count: 2, idleMs: 30_000 })).toMatchObject({
    records: 2,
  });
});

test('a load without keys spreads its records over the partitions that are online', async () => {
  const written: number[] = [];
  await produceLoad(await serve(['offline', 'led', 'led'], written), {
    ...UNREPORTED,
    topic: 't',
    acks: 1,
    compression: 0,
    count: 4,
    recordsPerSecond: Number.POSITIVE_INFINITY,
    batchSizeBytes: 1,
    keyAt: () => null,
    valueAt: () => Buffer.alloc(20_000),
  });
  expect(written.sort()).toEqual([1, 1, 2, 2]);
});

test('the look-up of an offset names a partition that has no leader', async () => {
  const { cluster } = await serveLogs({ t: [null] });
  const topic = await cluster.topic('t', false, []);
  await expect(listOffsets(cluster, topic, latestTimestamp)).rejects.toThrow(
    /Topic t, partition 0: .*LEADER_NOT_AVAILABLE/,
  );
});
