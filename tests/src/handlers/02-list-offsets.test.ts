import {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  ErrorCode,
  ListOffsetsRequest,
  ListOffsetsResponse,
} from '../../../protocol';
import { CompressionCode } from '../../../protocol/batch/compression/compression';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo, someTimeMs } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't');
});

async function look(
  timestamp: number | bigint,
  version = 11,
  currentLeaderEpoch = -1,
  name = 't',
  partitionIndex = 0,
) {
  const response = await broker.request(ListOffsetsRequest, ListOffsetsResponse, version, {
    replicaId: -1,
    topics: [{ name, partitions: [{ partitionIndex, currentLeaderEpoch, timestamp }] }],
  });
  return response.topics[0]!.partitions[0]!;
}

const at = (minute: number, text: string) => ({
  timestamp: someTimeMs + minute * 60_000,
  value: Buffer.from(text),
});

test('every version finds the ends of the log', async () => {
  await produceTo(broker, 't', batch(['a', 'b', 'c']));
  for (const version of servedVersions(2)) {
    expect(await look(-1, version)).toMatchObject({ errorCode: 0, offset: 3, timestamp: -1 });
    expect(await look(-2, version)).toMatchObject({ errorCode: 0, offset: 0, timestamp: -1 });
  }
});

test('special timestamps, each from its first version on', async () => {
  await produceTo(broker, 't', batch([at(1, 'a'), at(9, 'b'), at(5, 'c')]));
  expect(await look(-3)).toMatchObject({ errorCode: 0, offset: 1, timestamp: someTimeMs + 9 * 60_000 });
  expect(await look(-4)).toMatchObject({ errorCode: 0, offset: 0 });
  expect(await look(-5)).toMatchObject({ errorCode: 0, offset: -1, leaderEpoch: -1 });
  expect(await look(-6)).toMatchObject({ errorCode: 0, offset: -1 });
  for (const [timestamp, since] of [
    [-3, 7],
    [-4, 8],
    [-5, 9],
    [-6, 11],
  ] as const) {
    expect((await look(timestamp, since)).errorCode).toBe(0);
    expect((await look(timestamp, since - 1)).errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION);
  }
  expect((await look(-7)).errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION);
});

test.each(['none', 'gzip', 'lz4'] as const)('finds the record, not its batch (%s)', async (codec) => {
  const compression = CompressionCode[codec];
  await produceTo(broker, 't', batch([at(0, 'a'), at(2, 'b'), at(4, 'c')], { compression }));
  await produceTo(broker, 't', batch([at(6, 'd'), at(8, 'e')], { compression }));
  const found = async (minute: number): Promise<string> => {
    const { offset, timestamp } = await look(someTimeMs + minute * 60_000);
    return `${offset} at ${timestamp < 0 ? timestamp : (timestamp - someTimeMs) / 60_000}`;
  };
  expect(await found(-5)).toBe('0 at 0');
  expect(await found(1)).toBe('1 at 2');
  expect(await found(4)).toBe('2 at 4');
  expect(await found(5)).toBe('3 at 6');
  expect(await found(7)).toBe('4 at 8');
  expect(await found(9)).toBe('-1 at -1');
  expect(await look(2n ** 62n)).toMatchObject({ errorCode: 0, offset: -1, timestamp: -1 });
});

test('leader epochs are checked, unless the client says that it knows none', async () => {
  broker = await broker.restart('process');
  const { leaderEpoch } = await look(-1);
  expect(leaderEpoch).toBeGreaterThan(1);
  expect((await look(-1, 11, leaderEpoch - 1)).errorCode).toBe(ErrorCode.FENCED_LEADER_EPOCH);
  expect((await look(-1, 11, 0)).errorCode).toBe(0);
  expect((await look(-1, 11, leaderEpoch + 1)).errorCode).toBe(ErrorCode.UNKNOWN_LEADER_EPOCH);
  expect((await look(-1, 11, leaderEpoch)).errorCode).toBe(0);
});

test('refuses only the unknown and repeated partitions', async () => {
  expect(await look(-1, 11, -1, 'missing')).toMatchObject({
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    offset: -1,
    timestamp: -1,
  });
  expect(await look(-1, 11, -1, 't', 4)).toMatchObject({ errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION });
  const partition = { partitionIndex: 0, timestamp: -1 };
  const response = await broker.request(ListOffsetsRequest, ListOffsetsResponse, 5, {
    replicaId: -1,
    topics: [{ name: 't', partitions: [partition, partition] }],
  });
  expect(response.topics[0]!.partitions.map(({ errorCode }) => errorCode)).toEqual([
    ErrorCode.INVALID_REQUEST,
    ErrorCode.INVALID_REQUEST,
  ]);
});

test('an unsupported timestamp is reported before an unknown topic', async () => {
  expect(await look(-9, 11, -1, 'missing')).toMatchObject({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
  expect(await look(-1, 11, -1, 'missing')).toMatchObject({
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  });
});

test('a leader epoch below -1 is fenced', async () => {
  expect(await look(-1, 11, -2)).toMatchObject({ errorCode: ErrorCode.FENCED_LEADER_EPOCH });
});

test('an unknown isolation level fails every partition', async () => {
  const response = await broker.request(ListOffsetsRequest, ListOffsetsResponse, 11, {
    replicaId: -1,
    isolationLevel: 2,
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
  });
  expect(response.topics[0]!.partitions[0]).toMatchObject({
    errorCode: ErrorCode.UNKNOWN_SERVER_ERROR,
    offset: -1,
  });
});

test('version 0 lists the segments before a time, also for records without timestamps', async () => {
  await createTopic(broker, 'old', { configs: { 'segment.bytes': '100' } });
  const times: number[] = [];
  for (let count = 0; count < 3; count++) {
    times.push(Math.floor(broker.broker.services.host.brokerTime.nowMs()) - 500);
    await produceTo(broker, 'old', batch([{ timestamp: -1, value: Buffer.from('a') }]));
    await elapse(broker.world, 1_000);
  }
  const lists: unknown[] = [];
  for (const timestamp of [...times, -1, -2]) {
    const { topics } = await broker.request(ListOffsetsRequest, ListOffsetsResponse, 0, {
      replicaId: -1,
      topics: [{ name: 'old', partitions: [{ partitionIndex: 0, timestamp, maxNumOffsets: 3 }] }],
    });
    lists.push(topics[0]!.partitions[0]!.oldStyleOffsets);
  }
  expect(lists).toEqual([[], [0], [1, 0], [3, 2, 1], [0]]);
});

test('version 0 includes a segment from the time of its last record, and begins at the log start', async () => {
  await produceTo(broker, 't', batch([at(-2, 'a'), at(-1, 'b')]));
  await broker.request(DeleteRecordsRequest, DeleteRecordsResponse, 2, {
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1 }] }],
    timeoutMs: 1_000,
  });
  const partitions = [-60_001, -60_000, 60_000].map((ms) => ({
    partitionIndex: 0,
    timestamp: someTimeMs + ms,
    maxNumOffsets: 9,
  }));
  const { topics } = await broker.request(ListOffsetsRequest, ListOffsetsResponse, 0, {
    replicaId: -1,
    topics: [{ name: 't', partitions }],
  });
  expect(topics[0]!.partitions.map(({ oldStyleOffsets }) => oldStyleOffsets)).toEqual([[], [1], [2, 1]]);
});

test('the response waits for the searches of all partitions', async () => {
  await createTopic(broker, 'u');
  for (const name of ['t', 'u']) await produceTo(broker, name, batch([at(0, 'a'), at(2, 'b')]));
  broker = await broker.restart('process');
  const partitions = [{ partitionIndex: 0, timestamp: someTimeMs + 1 }];
  const { topics } = await broker.request(ListOffsetsRequest, ListOffsetsResponse, 5, {
    replicaId: -1,
    topics: ['t', 'u'].map((name) => ({ name, partitions })),
  });
  expect(topics.map((topic) => topic.partitions[0]!.offset)).toEqual([1, 1]);
});
