import { ErrorCode, errorName, ProduceRequest, ProduceResponse } from '../../../protocol';
import { CompressionCode } from '../../../protocol/batch/compression/compression';
import { decodeReply, elapse, elapseUntil } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, fetchFrom, produceTo, someTimeMs, texts } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't', { partitions: 2 });
});

test('every version appends records and returns consecutive offsets', async () => {
  const topicId = broker.broker.services.metadata.image.topicsByName.get('t')!.id;
  let next = 0;
  for (const version of servedVersions(0)) {
    const response = await broker.request(ProduceRequest, ProduceResponse, version, {
      acks: -1,
      timeoutMs: 1000,
      topicData: [
        { name: 't', topicId, partitionData: [{ index: 0, records: batch([`v${version}`, 'x']) }] },
      ],
    });
    expect(response.responses[0]).toMatchObject({
      ...(version < 13 ? { name: 't' } : { topicId }),
      partitionResponses: [{ index: 0, errorCode: 0, baseOffset: next, logAppendTimeMs: -1 }],
    });
    next += 2;
  }
  expect(texts((await fetchFrom(broker, 't', 0)).records)).toHaveLength(next);
});

test('a partition that is named twice gets the records that come last, and one answer', async () => {
  const data = (value: string, index = 1) => ({ index, records: batch([value]) });
  const response = await broker.request(ProduceRequest, ProduceResponse, 9, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [
      { name: 't', partitionData: [data('a'), data('b', 0), data('c')] },
      { name: 'missing', partitionData: [data('d'), data('e')] },
      { name: 't', partitionData: [data('f')] },
    ],
  });
  const responded = response.responses.map(({ name, partitionResponses }) => ({
    name,
    partitions: partitionResponses.map(({ baseOffset, index }) => [index, baseOffset]),
  }));
  expect(responded).toEqual([
    {
      name: 't',
      partitions: [
        [1, 0],
        [0, 0],
      ],
    },
    { name: 'missing', partitions: [[1, -1]] },
  ]);
  expect(texts((await fetchFrom(broker, 't', 0, { partition: 1 })).records)).toEqual(['0:f']);
});

test('acks 0 gets no response, and a failed partition closes the connection', async () => {
  const client = await broker.connect();
  const send = (name: string): void =>
    client.send(ProduceRequest, 9, {
      acks: 0,
      timeoutMs: 1000,
      topicData: [{ name, partitionData: [{ index: 0, records: batch(['quiet']) }] }],
    });
  send('t');
  await elapse(broker.world, 20);
  expect({ frames: client.frames, isClosed: client.isClosed }).toEqual({ frames: [], isClosed: false });
  expect(texts((await fetchFrom(broker, 't', 0)).records)).toEqual(['0:quiet']);
  send('missing');
  await elapseUntil(broker.world, () => client.isClosed);
});

test('clients cannot write to internal topics', async () => {
  await createTopic(broker, '__consumer_offsets');
  expect(await produceTo(broker, '__consumer_offsets', batch(['k=v']))).toMatchObject({
    errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION,
  });
});

// A partition takes exactly one batch with magic 2 and a valid checksum.
const damaged: Record<string, { readonly make: () => Buffer | null; readonly errorCode: number }> = {
  'no records at all': { make: () => null, errorCode: ErrorCode.INVALID_RECORD },
  'an empty record set': { make: () => Buffer.alloc(0), errorCode: ErrorCode.INVALID_RECORD },
  'two batches': {
    make: () => Buffer.concat([batch(['a']), batch(['b'])]),
    errorCode: ErrorCode.INVALID_RECORD,
  },
  'magic 1': { make: () => patched(16, 1), errorCode: ErrorCode.INVALID_RECORD },
  'a wrong checksum': { make: () => patched(70, 0xff), errorCode: ErrorCode.CORRUPT_MESSAGE },
};

function patched(at: number, value: number): Buffer {
  const bytes = batch(['hello world']);
  bytes[at] = value;
  return bytes;
}

test.each(Object.entries(damaged))('refuses %s and appends nothing', async (_name, { make, errorCode }) => {
  expect(await produceTo(broker, 't', make())).toMatchObject({ errorCode, baseOffset: -1 });
  expect(await fetchFrom(broker, 't', 0)).toMatchObject({ errorCode: 0, highWatermark: 0 });
});

test('overwrites the base offset and leader epoch of the client', async () => {
  const records = batch(['a'], { leaderEpoch: 77 });
  await produceTo(broker, 't', batch(['first']));
  await produceTo(broker, 't', records);
  const fetched = (await fetchFrom(broker, 't', 1)).records!;
  const epoch = broker.broker.services.metadata.leadership(
    broker.broker.services.metadata.image.topicsByName.get('t')!.id,
    0,
  ).leaderEpoch;
  expect({ base: fetched.readBigInt64BE(0), epoch: fetched.readInt32BE(12) }).toEqual({ base: 1n, epoch });
});

test('a batch beyond max.message.bytes is MESSAGE_TOO_LARGE', async () => {
  await createTopic(broker, 'small', { configs: { 'max.message.bytes': '100' } });
  expect(await produceTo(broker, 'small', batch(['x'.repeat(200)]))).toMatchObject({
    errorCode: ErrorCode.MESSAGE_TOO_LARGE,
  });
  expect(await produceTo(broker, 'small', batch(['x']))).toMatchObject({ errorCode: 0 });
});

test('a compacted topic refuses records without a key and lists them', async () => {
  await createTopic(broker, 'compacted', { configs: { 'cleanup.policy': 'compact' } });
  expect(await produceTo(broker, 'compacted', batch(['k=v', 'no key']))).toMatchObject({
    errorCode: ErrorCode.INVALID_RECORD,
    recordErrors: [{ batchIndex: 1 }],
  });
  expect(await produceTo(broker, 'compacted', batch(['k=v']))).toMatchObject({ errorCode: 0, baseOffset: 0 });
});

test('a timestamp too far in the future is INVALID_TIMESTAMP', async () => {
  const late = batch([{ timestamp: someTimeMs + 48 * 3_600_000, value: Buffer.from('late') }]);
  expect(await produceTo(broker, 't', late)).toMatchObject({
    errorCode: ErrorCode.INVALID_TIMESTAMP,
    recordErrors: [{ batchIndex: 0 }],
  });
});

test('acks other than -1, 0, 1 is INVALID_REQUIRED_ACKS for every partition', async () => {
  expect(await produceTo(broker, 't', batch(['a']), { acks: 2 })).toMatchObject({
    errorCode: ErrorCode.INVALID_REQUIRED_ACKS,
    baseOffset: -1,
  });
});

test('LogAppendTime is returned and stored', async () => {
  await createTopic(broker, 'stamped', { configs: { 'message.timestamp.type': 'LogAppendTime' } });
  const { logAppendTimeMs } = await produceTo(broker, 'stamped', batch(['a']));
  expect(logAppendTimeMs).toBeGreaterThanOrEqual(someTimeMs);
  const stored = (await fetchFrom(broker, 'stamped', 0)).records!;
  expect(Number(stored.readBigInt64BE(35))).toBe(logAppendTimeMs);
});

test('a duplicate batch returns its first offset, a gap is OUT_OF_ORDER_SEQUENCE_NUMBER', async () => {
  const from = (baseSequence: number, producerEpoch = 0): Buffer =>
    batch(['a', 'b'], { producerId: 5, producerEpoch, baseSequence });
  expect(await produceTo(broker, 't', from(0))).toMatchObject({ errorCode: 0, baseOffset: 0 });
  expect(await produceTo(broker, 't', from(2))).toMatchObject({ errorCode: 0, baseOffset: 2 });
  expect(await produceTo(broker, 't', from(0))).toMatchObject({ errorCode: 0, baseOffset: 0 });
  expect(await produceTo(broker, 't', from(6))).toMatchObject({
    errorCode: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  });
  expect(await produceTo(broker, 't', from(0, 1))).toMatchObject({ errorCode: 0, baseOffset: 4 });
  expect(await produceTo(broker, 't', from(4, 0))).toMatchObject({
    errorCode: ErrorCode.INVALID_PRODUCER_EPOCH,
  });
});

test('the state of idempotent producers survives a power cut', async () => {
  const from = (baseSequence: number): Buffer =>
    batch(['a'], { producerId: 5, producerEpoch: 0, baseSequence });
  await produceTo(broker, 't', from(0));
  await produceTo(broker, 't', from(1));
  const again = await broker.restart('power');
  expect(await produceTo(again, 't', from(1))).toMatchObject({ errorCode: 0, baseOffset: 1 });
  expect(await produceTo(again, 't', from(3))).toMatchObject({
    errorCode: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  });
  expect(await produceTo(again, 't', from(2))).toMatchObject({ errorCode: 0, baseOffset: 2 });
});

test.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)('%s batches are stored unchanged', async (codec) => {
  const sent = batch(['one', 'two', 'x'.repeat(1000)], { compression: CompressionCode[codec] });
  const body = Buffer.from(sent.subarray(21));
  expect(await produceTo(broker, 't', sent)).toMatchObject({ errorCode: 0 });
  const { records } = await fetchFrom(broker, 't', 0);
  expect(records!.subarray(21).equals(body)).toBe(true);
  expect(texts(records)).toEqual(['0:one', '1:two', `2:${'x'.repeat(1000)}`]);
});

test('zstd needs Produce 7', async () => {
  const sent = batch(['one'], { compression: CompressionCode.zstd });
  expect(await produceTo(broker, 't', sent, { version: 6 })).toMatchObject({
    errorCode: ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  });
});

test('one bad partition does not fail the others, by topic name or by id', async () => {
  const strange = '00000000-0000-4000-8000-00000000beef';
  const byName = await broker.request(ProduceRequest, ProduceResponse, 12, {
    acks: 1,
    timeoutMs: 1000,
    topicData: [
      {
        name: 't',
        partitionData: [
          { index: 0, records: batch(['a']) },
          { index: 9, records: batch(['b']) },
        ],
      },
      { name: 'missing', partitionData: [{ index: 0, records: batch(['c']) }] },
    ],
  });
  expect(
    byName.responses.map(({ partitionResponses }) => partitionResponses.map(({ errorCode }) => errorCode)),
  ).toEqual([[0, 3], [3]]);
  const byId = await broker.request(ProduceRequest, ProduceResponse, 13, {
    acks: 1,
    timeoutMs: 1000,
    topicData: [{ topicId: strange, partitionData: [{ index: 0, records: batch(['a']) }] }],
  });
  expect(byId.responses[0]!.partitionResponses[0]!.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_ID);
});

describe('batches of a transaction', () => {
  const producer = { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  const produceIn = async (version: number, transactionalId: string | null, batches: readonly Buffer[]) => {
    const partitionData = batches.map((records, index) => ({ index, records }));
    const { responses } = await broker.request(ProduceRequest, ProduceResponse, version, {
      transactionalId,
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: 't', partitionData }],
    });
    return responses[0]!.partitionResponses.map(({ errorCode }) => errorName(errorCode));
  };

  test('need a transactional id and a single producer', async () => {
    expect(await produceIn(11, null, [batch(['a'], producer)])).toEqual([
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    ]);
    expect(await produceIn(11, 'id', [batch(['a'])])).toEqual(['NONE']);
    const other = { ...producer, producerId: 2 };
    expect(await produceIn(11, 'id', [batch(['a'], producer), batch(['b'], other)])).toEqual([
      'INVALID_PRODUCER_ID_MAPPING',
      'INVALID_PRODUCER_ID_MAPPING',
    ]);
  });

  // Producers do not know coordinator errors, but all of them retry NOT_ENOUGH_REPLICAS.
  test('get a retriable error while there is no coordinator', async () => {
    expect(await produceIn(12, 'id', [batch(['a'], producer)])).toEqual(['NOT_ENOUGH_REPLICAS']);
  });
});

// Pipelined batches must be appended in the order of their requests, also when several wait for the same
// sync.
test('pipelined requests of one connection keep their order', async () => {
  const client = await broker.connect();
  for (let count = 0; count < 20; count++) {
    const records = batch([`r${count}`], { producerId: 9, producerEpoch: 0, baseSequence: count });
    client.send(ProduceRequest, 9, {
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: 't', partitionData: [{ index: 1, records }] }],
    });
  }
  await elapseUntil(broker.world, () => client.frames.length === 20);
  const expected = Array.from({ length: 20 }, (_, at) => `${at}:r${at}`);
  expect(texts((await fetchFrom(broker, 't', 0, { partition: 1 })).records)).toEqual(expected);
});

// A large batch is validated on another thread, so that the small one behind it is ready first.
test('a small batch does not overtake a large one of its producer', async () => {
  const client = await broker.connect();
  const large = 'x'.repeat(300_000);
  const plain = { producerId: 9, producerEpoch: 0 };
  const packed = { ...plain, compression: CompressionCode.gzip };
  const batches = [
    batch([large], { ...plain, baseSequence: 0 }),
    batch(['a'], { ...plain, baseSequence: 1 }),
    batch([large], { ...packed, baseSequence: 2 }),
    batch(['b'], { ...plain, baseSequence: 3 }),
  ];
  for (const records of batches) {
    client.send(ProduceRequest, 9, {
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: 't', partitionData: [{ index: 1, records }] }],
    });
  }
  await elapseUntil(broker.world, () => client.frames.length === batches.length);
  const replies = client.frames.map((frame) => decodeReply(ProduceResponse, 9, frame));
  expect(replies.map(({ responses }) => responses[0]!.partitionResponses[0])).toMatchObject(
    batches.map((_, baseOffset) => ({ errorCode: 0, baseOffset })),
  );
  const { records } = await fetchFrom(broker, 't', 0, { partition: 1 });
  expect(texts(records).map((text) => text.slice(0, 4))).toEqual(['0:xx', '1:a', '2:xx', '3:b']);
});

test('large batches are validated like small ones', async () => {
  const large = 'x'.repeat(300_000);
  const late = batch([{ timestamp: someTimeMs + 48 * 3_600_000, value: Buffer.from(large) }]);
  expect(await produceTo(broker, 't', late)).toMatchObject({
    errorCode: ErrorCode.INVALID_TIMESTAMP,
    recordErrors: [{ batchIndex: 0 }],
  });
  const damaged = batch([large]);
  damaged[100_000]! ^= 1;
  expect(await produceTo(broker, 't', damaged)).toMatchObject({
    errorCode: ErrorCode.CORRUPT_MESSAGE,
    baseOffset: -1,
  });
  expect(await fetchFrom(broker, 't', 0)).toMatchObject({ errorCode: 0, highWatermark: 0 });
});

// One transactional batch without a transactional id fails the whole request, idempotent batches included.
test('a transactional batch without a transactional id refuses every partition', async () => {
  const transactional = batch(['x'], {
    producerId: 5,
    producerEpoch: 0,
    baseSequence: 0,
    isTransactional: true,
  });
  const response = await broker.request(ProduceRequest, ProduceResponse, 9, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [
      {
        name: 't',
        partitionData: [
          { index: 0, records: batch(['plain']) },
          { index: 1, records: transactional },
        ],
      },
    ],
  });
  expect(response.responses[0]!.partitionResponses).toMatchObject([
    { errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED },
    { errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED },
  ]);
  expect((await fetchFrom(broker, 't', 0)).highWatermark).toBe(0);
});

test('from version 13 on a topic without an id is UNKNOWN_TOPIC_ID', async () => {
  const response = await broker.request(ProduceRequest, ProduceResponse, 13, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ partitionData: [{ index: 0, records: batch(['x']) }] }],
  });
  expect(response.responses[0]!.partitionResponses).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_ID },
  ]);
});

test('errors have a log start offset if the log was read, and a message if they list records', async () => {
  await createTopic(broker, 'keys', { configs: { 'cleanup.policy': 'compact' } });
  const told = async (topic: string, records: Buffer) => {
    const { errorCode, logStartOffset, errorMessage } = await produceTo(broker, topic, records);
    return { errorCode, logStartOffset, hasMessage: errorMessage !== null };
  };
  expect(await told('t', Buffer.alloc(0))).toEqual({
    errorCode: ErrorCode.INVALID_RECORD,
    logStartOffset: -1,
    hasMessage: false,
  });
  expect(await told('t', batch(['x'], { isControl: true }))).toEqual({
    errorCode: ErrorCode.INVALID_RECORD,
    logStartOffset: 0,
    hasMessage: false,
  });
  expect(await told('keys', batch(['x']))).toEqual({
    errorCode: ErrorCode.INVALID_RECORD,
    logStartOffset: 0,
    hasMessage: true,
  });
});

test("a timeout of zero still waits for the leader's own sync", async () => {
  for (const timeoutMs of [0, -1]) {
    const response = await broker.request(ProduceRequest, ProduceResponse, 9, {
      acks: -1,
      timeoutMs,
      topicData: [{ name: 't', partitionData: [{ index: 0, records: batch(['x']) }] }],
    });
    expect(response.responses[0]!.partitionResponses).toMatchObject([{ errorCode: 0 }]);
  }
});

test('a transactional batch creates the missing topic of its coordinator, so that a retry gets a final response', async () => {
  const records = batch(['a'], { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  const send = async (): Promise<string> => {
    const request = { transactionalId: 'x', acks: -1, timeoutMs: 1000, topicData };
    const { responses } = await broker.request(ProduceRequest, ProduceResponse, 12, request);
    return errorName(responses[0]!.partitionResponses[0]!.errorCode);
  };
  expect(await send()).toBe('NOT_ENOUGH_REPLICAS');
  await elapse(broker.world, 1_000);
  expect(await send()).toBe('INVALID_PRODUCER_ID_MAPPING');
});
