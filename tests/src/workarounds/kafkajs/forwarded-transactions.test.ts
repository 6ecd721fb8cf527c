import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  EndTxnRequest,
  EndTxnResponse,
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  ProduceRequest,
  ProduceResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../../protocol';
import { batchOf, fetched, INDEXES, NOT_LEADER, OldClient, threeLeaders } from './old-client';

const transactionalId = 'app';
const groupId = 'group';
const otherThan = (nodeId: number): number => (nodeId % 3) + 1;

/** A transactional producer with the versions of KafkaJS. Each of the three brokers leads one partition. */
async function start(nodeIds = [1, 2, 3]) {
  const cluster = await threeLeaders({
    nodeIds,
    config: { 'transaction.state.log.num.partitions': '1', 'offsets.topic.num.partitions': '1' },
  });
  const find = async (key: string, keyType: number): Promise<number> =>
    (await cluster.request(1, FindCoordinatorRequest, FindCoordinatorResponse, 3, { key, keyType })).nodeId;
  const [coordinatorId, groupCoordinatorId] = [await find(transactionalId, 1), await find(groupId, 0)];
  await cluster.pass(500);
  const { producerEpoch, producerId } = await cluster.request(
    coordinatorId,
    InitProducerIdRequest,
    InitProducerIdResponse,
    1,
    { transactionalId, transactionTimeoutMs: 60_000 },
  );
  const identity = { transactionalId, producerId, producerEpoch };
  const connection = await OldClient.connect(cluster, coordinatorId);
  const sequences = [0, 0, 0];
  async function tryWrite(index: number, via = connection, text = 'a'): Promise<number | string> {
    const producer = `${producerId}/${producerEpoch}/${sequences[index]}`;
    const result = await via.write(text, {
      indexes: [index],
      transactionalId,
      isTransactional: true,
      producer,
    });
    if (typeof result === 'number') sequences[index]!++;
    return result;
  }
  return {
    cluster,
    connection,
    coordinatorId,
    groupCoordinatorId,
    identity,
    async add(partitions: number[]): Promise<string[]> {
      const response = await cluster.request(
        coordinatorId,
        AddPartitionsToTxnRequest,
        AddPartitionsToTxnResponse,
        1,
        {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producerId,
          v3AndBelowProducerEpoch: producerEpoch,
          v3AndBelowTopics: [{ name: 't', partitions }],
        },
      );
      return response.resultsByTopicV3AndBelow[0]!.resultsByPartition.map((one) =>
        errorName(one.partitionErrorCode),
      );
    },
    tryWrite,
    async write(index: number, via = connection): Promise<void> {
      expect(await tryWrite(index, via)).toEqual(expect.any(Number));
    },
    async end(committed: boolean, nodeId = coordinatorId, version = 1): Promise<string> {
      const request = { ...identity, committed };
      return errorName(
        (await cluster.request(nodeId, EndTxnRequest, EndTxnResponse, version, request)).errorCode,
      );
    },
    async state(): Promise<string> {
      await cluster.pass(200);
      const { transactionStates } = await cluster.request(
        coordinatorId,
        DescribeTransactionsRequest,
        DescribeTransactionsResponse,
        0,
        { transactionalIds: [transactionalId] },
      );
      return transactionStates[0]!.transactionState;
    },
  };
}

test('a repeated commit succeeds, also while its markers are being written', async () => {
  const { add, cluster, coordinatorId, end, write } = await start();
  await add(INDEXES);
  for (const index of INDEXES) await write(index);
  cluster.world.network.faults.delayMs = 2;
  for (let count = 0; count < 5; count++) expect(await end(true, coordinatorId)).toBe('NONE');
});

test('a consumer gets only committed records through a gateway', async () => {
  const { add, connection, end, write } = await start();
  await add(INDEXES);
  for (const index of INDEXES) await write(index);
  const read = () => connection.beginFetch([0, 0, 0], { isolationLevel: 1, maxWaitMs: 0 })();
  expect(fetched(await read())).toEqual(['', '', '']);
  await end(false);
  await connection.cluster.pass(200);
  const { partitions } = (await read()).responses[0]!;
  expect(partitions.map(({ abortedTransactions }) => abortedTransactions?.length)).toEqual([1, 1, 1]);
});

test('one write is rejected after a broker has gone, so that the producer refreshes its brokers', async () => {
  const { add, cluster, coordinatorId, end, tryWrite, write } = await start();
  await add([0]);
  await write(0);
  await cluster.stop(otherThan(coordinatorId));
  await cluster.pass(1_000);
  expect([await tryWrite(0), await tryWrite(0), await end(true)]).toEqual([NOT_LEADER, 1, 'NONE']);
});

describe('a call whose response the producer has missed', () => {
  /** The first call has reached partition 0 through broker 4, which leads nothing. */
  async function startCall() {
    const started = await start([1, 2, 3, 4]);
    const { add, cluster, identity } = started;
    await add(INDEXES);
    const first = await OldClient.connect(cluster, 4);
    const producer = `${identity.producerId}/${identity.producerEpoch}/0`;
    cluster.world.network.faults.delayMs = 5;
    first.send('a', { transactionalId, isTransactional: true, producer });
    await cluster.eventually(() => cluster.replicaOn(1)!.endOffset > 0);
    return { ...started, first };
  }

  describe.each(['its gateway has crashed', 'its connection has broken'])('because %s', (cause) => {
    async function startRetry() {
      const started = await startCall();
      const { cluster, first } = started;
      if (cause === 'its gateway has crashed') cluster.crash(4, 'process');
      else first.client.reset();
      await cluster.pass(100);
      return started;
    }

    test('is refused once in another partition, so that the transaction does not commit it twice', async () => {
      const { add, end, tryWrite } = await startRetry();
      expect([await tryWrite(1), await end(false)]).toEqual(['INVALID_TXN_STATE', 'NONE']);
      await add([2]);
      expect([await tryWrite(2), await end(true)]).toEqual([expect.any(Number), 'NONE']);
    });

    test('is recognized in the same partition', async () => {
      const { end, tryWrite } = await startRetry();
      expect([await tryWrite(0), await tryWrite(1), await end(true)]).toEqual([0, 0, 'NONE']);
    });
  });

  test('does not include one that is still running, or whose gateway has responded and stopped', async () => {
    const { cluster, first, tryWrite } = await startCall();
    expect([await tryWrite(1), ...(await first.results())]).toEqual([0, 0]);
    await tryWrite(1, first);
    await cluster.stop(4);
    await cluster.pass(1_000);
    expect([await tryWrite(2), await tryWrite(2)]).toEqual([NOT_LEADER, 0]);
  });
});

test('a listed producer gets no rejection when another broker stops, because it would repeat the other requests of its call', async () => {
  const { add, cluster, tryWrite } = await start([1, 2, 3, 4]);
  await cluster.set('brokers', { 'kafkajs.direct.client.ids': '*' });
  await add([0]);
  await cluster.stop(4);
  await cluster.pass(1_000);
  expect(await tryWrite(0)).toBe(0);
});

test('a transaction goes on after a call that has thrown, although KafkaJS reuses the sequence of its stored batch', async () => {
  const { add, cluster, coordinatorId, end, identity } = await start();
  await cluster.set('topic', { 'max.message.bytes': '200' });
  await cluster.pass(200);
  await add(INDEXES);
  const producer = `${identity.producerId}/${identity.producerEpoch}/0`;
  const writing = { transactionalId, isTransactional: true, producer };
  const gateway = await OldClient.connect(cluster, 3);
  const partitionData = ['a', 'x'.repeat(200)].map((text, index) => ({
    index,
    records: batchOf(text, writing),
  }));
  const body = { transactionalId, acks: -1, timeoutMs: 30_000, topicData: [{ name: 't', partitionData }] };
  const { responses } = await gateway.begin(ProduceRequest, ProduceResponse, 7, body)();
  expect(responses[0]!.partitionResponses.map(({ errorCode }) => errorName(errorCode))).toEqual([
    'NONE',
    'MESSAGE_TOO_LARGE',
  ]);
  const other = await OldClient.connect(cluster, coordinatorId);
  expect([await other.write('b', writing), await gateway.write('b', writing), await end(true)]).toEqual([
    'INVALID_TXN_STATE',
    1,
    'NONE',
  ]);
});

test('the error of a partition that does not exist comes first, so that KafkaJS refreshes its metadata', async () => {
  expect(await (await start()).add([0, 3])).toEqual([
    'UNKNOWN_TOPIC_OR_PARTITION',
    'OPERATION_NOT_ATTEMPTED',
  ]);
});

test('a transaction may leave an added partition empty, as after an error that the application has caught', async () => {
  const { add, end, write } = await start();
  await add(INDEXES);
  await write(0);
  expect(await end(true)).toBe('NONE');
});

test('any broker takes an abort up to v1', async () => {
  const { add, coordinatorId, end, state } = await start();
  await add([0]);
  const nodeId = otherThan(coordinatorId);
  expect([await end(false, nodeId, 2), await end(false, nodeId), await state()]).toEqual([
    'NOT_COORDINATOR',
    'NONE',
    'CompleteAbort',
  ]);
});

test('any broker takes the offsets of a transaction up to v1', async () => {
  const { cluster, coordinatorId, end, groupCoordinatorId, identity, state } = await start();
  const add = async (version: number): Promise<string> => {
    const { errorCode } = await cluster.request(
      otherThan(coordinatorId),
      AddOffsetsToTxnRequest,
      AddOffsetsToTxnResponse,
      version,
      { ...identity, groupId },
    );
    return errorName(errorCode);
  };
  const send = async (version: number): Promise<string> => {
    const { topics } = await cluster.request(
      otherThan(groupCoordinatorId),
      TxnOffsetCommitRequest,
      TxnOffsetCommitResponse,
      version,
      {
        ...identity,
        groupId,
        topics: [
          { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: null }] },
        ],
      },
    );
    return errorName(topics[0]!.partitions[0]!.errorCode);
  };
  expect([await add(2), await add(1)]).toEqual(['NOT_COORDINATOR', 'NONE']);
  expect([await send(2), await send(1)]).toEqual(['NOT_COORDINATOR', 'NONE']);
  expect([await end(true), await state()]).toEqual(['NONE', 'CompleteCommit']);
  const { topics } = await cluster.request(groupCoordinatorId, OffsetFetchRequest, OffsetFetchResponse, 5, {
    groupId,
    topics: [{ name: 't', partitionIndexes: [0] }],
  });
  expect(topics[0]!.partitions[0]!.committedOffset).toBe(7);
});
