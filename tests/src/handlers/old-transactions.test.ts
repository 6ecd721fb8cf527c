import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  ApiVersionsRequest,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  EndTxnRequest,
  EndTxnResponse,
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  MetadataRequest,
  MetadataResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../protocol';
import { SILENCE_MS } from '../../../src/handlers/producer-habits';
import { DISMISSAL_MS_MAX, TRANSACTION_MS_MAX } from '../../../src/server/dismissal';
import { decodeReply } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { OldProducer, type Writing } from '../../support/old-producer';

const INDEXES = [0, 1, 2];
const transactionalId = 'app';
const groupId = 'group';
const otherThan = (nodeId: number): number => (nodeId % 3) + 1;

/** A transactional producer with the versions of KafkaJS. Each of the three brokers leads one partition. */
async function start(seed = 1, writing: Writing = {}) {
  const cluster = await MovingCluster.with(
    [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ],
    {
      seed,
      nodeIds: [1, 2, 3],
      config: { 'transaction.state.log.num.partitions': '1', 'offsets.topic.num.partitions': '1' },
    },
  );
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
  const connection = await OldProducer.connect(cluster, coordinatorId);
  const sequences = [0, 0, 0];
  async function tryWrite(index: number, via = connection, text = 'a'): Promise<number | string> {
    const producer = `${producerId}/${producerEpoch}/${sequences[index]}`;
    const result = await via.write(text, {
      ...writing,
      index,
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
    async add(partitions: number[]): Promise<void> {
      await cluster.request(coordinatorId, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, 1, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: 't', partitions }],
      });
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

test.each([1, 2, 3])(
  'a commit is aborted exactly if an added partition has no records, seed %i',
  async (seed) => {
    const { add, cluster, end, state, write } = await start(seed);
    const { random } = cluster.world;
    const outcomes = new Set<boolean>();
    for (let round = 0; round < 20; round++) {
      const added = INDEXES.filter((index) => index === round % 3 || random.chance(0.6));
      const written = added.filter(() => random.chance(0.75));
      await add(added);
      for (const index of written) await write(index);
      const isWhole = written.length === added.length;
      outcomes.add(isWhole);
      expect([await end(true, random.between(1, 3)), await state()]).toEqual(
        isWhole ? ['NONE', 'CompleteCommit'] : ['INVALID_TXN_STATE', 'CompleteAbort'],
      );
    }
    expect(outcomes.size).toBe(2);
  },
);

test('an application may commit after a partition has refused its records, but not after a later loss there', async () => {
  const { add, cluster, connection, end, tryWrite, write } = await start();
  await cluster.set('topic', { 'max.message.bytes': '200' });
  await cluster.pass(200);
  await add(INDEXES);
  for (const index of INDEXES)
    expect(await tryWrite(index, connection, 'x'.repeat(200))).toBe('MESSAGE_TOO_LARGE');
  expect(await end(true)).toBe('NONE');
  await add([0]);
  await write(0);
  expect(await end(true)).toBe('NONE');
  await add([0]);
  expect(await end(true)).toBe('INVALID_TXN_STATE');
});

describe('a stopping broker', () => {
  /** The producer has committed one transaction through a broker that is not its coordinator, and that now stops. */
  async function startStopping(writing: Writing = {}, clientId = 'app') {
    const started = await start(1, writing);
    const { add, cluster, coordinatorId, end, write } = started;
    const nodeId = otherThan(coordinatorId);
    const index = nodeId - 1;
    const leaving = await OldProducer.connect(cluster, nodeId);
    for (const { client } of [leaving, started.connection]) client.clientId = clientId;
    cluster.world.network.faults.delayMs = 2;
    await add([index]);
    await write(index, leaving);
    expect(await end(true)).toBe('NONE');
    void cluster.broker(nodeId).stop();
    return { ...started, nodeId, index, leaving };
  }

  test.each([0, 200, 700])(
    'ends a connection only while its producer awaits a commit, with steps of %i ms',
    async (stepMs) => {
      const { add, cluster, end, index, leaving, nodeId, write } = await startStopping();
      const { scheduler } = cluster.world;
      const startMs = scheduler.nowMs;
      while (!leaving.client.isClosed) {
        await add([index]);
        await cluster.pass(stepMs);
        expect(leaving.client.isClosed).toBe(false);
        await write(index, leaving);
        await cluster.pass(stepMs);
        expect(leaving.client.isClosed).toBe(false);
        expect(await end(true)).toBe('NONE');
      }
      expect(scheduler.nowMs - startMs).toBeLessThan(2 * stepMs + 500);
      await cluster.stop(nodeId);
    },
  );

  test('fails a transaction that keeps writing with an error that KafkaJS does not retry', async () => {
    const { add, cluster, end, index, leaving, nodeId, tryWrite } = await startStopping();
    const { scheduler } = cluster.world;
    const startMs = scheduler.nowMs;
    await add([index]);
    let result: number | string;
    do {
      await cluster.pass(100);
      result = await tryWrite(index, leaving);
    } while (typeof result === 'number');
    expect(scheduler.nowMs - startMs).toBeGreaterThan(TRANSACTION_MS_MAX);
    expect([result, await end(false), leaving.client.isClosed]).toEqual(['INVALID_TXN_STATE', 'NONE', true]);
    await cluster.stop(nodeId);
  });

  test('waits for a producer that is busy elsewhere, and then fences it, because a call may be about to write', async () => {
    const { add, cluster, coordinatorId, end, leaving, nodeId, state, tryWrite } = await startStopping();
    const { scheduler } = cluster.world;
    const startMs = scheduler.nowMs;
    await add([coordinatorId - 1]);
    while (!leaving.client.isClosed) {
      await tryWrite(coordinatorId - 1);
      await cluster.pass(300);
    }
    expect(scheduler.nowMs - startMs).toBeGreaterThan(TRANSACTION_MS_MAX);
    await cluster.stop(nodeId);
    expect(await end(true)).toBe('INVALID_PRODUCER_EPOCH');
    expect(['CompleteAbort', 'Empty']).toContain(await state());
  });

  test.each([
    ['Sarama before 1.45.1', { maxTimestamp: -1 }, 'app'],
    ['a later Sarama', {}, 'sarama'],
    ['Java before 2.4', { leaderEpoch: -1 }, 'app'],
  ])('lets %s continue a long transaction, and does not wait for it', async (_name, writing, clientId) => {
    const { add, cluster, coordinatorId, end, leaving, nodeId, write } = await startStopping(
      writing,
      clientId,
    );
    await add([coordinatorId - 1]);
    const isClosed: boolean[] = [];
    for (let passedMs = 0; passedMs < DISMISSAL_MS_MAX; passedMs += 500) {
      await write(coordinatorId - 1);
      await cluster.pass(500);
      isClosed.push(leaving.client.isClosed);
    }
    await cluster.stop(nodeId);
    expect([await end(true), isClosed.indexOf(true)]).toEqual(['NONE', 0]);
  });

  test.each([
    ['there', true],
    ['only elsewhere', false],
  ])('does not fence a producer that goes on writing %s outside transactions', async (_name, isThere) => {
    const { add, cluster, connection, coordinatorId, end, index, leaving, nodeId, write } =
      await startStopping();
    await add([coordinatorId - 1]);
    await write(coordinatorId - 1);
    while (!leaving.client.isClosed) {
      if (isThere) leaving.send('b', { index });
      await connection.write('b', { index: coordinatorId - 1 });
      await cluster.pass(100);
    }
    await cluster.stop(nodeId);
    expect(await end(true)).toBe('NONE');
  });

  test('leaves a transaction open that pauses between its calls', async () => {
    const { add, cluster, coordinatorId, end, nodeId, write } = await startStopping();
    await add([coordinatorId - 1]);
    for (let count = 0; count < 3; count++) {
      await write(coordinatorId - 1);
      await cluster.pass(2 * SILENCE_MS);
    }
    await cluster.stop(nodeId);
    expect(await end(true)).toBe('NONE');
  });

  test('does not fence an idle producer because a broker of 0.7.0 cannot tell that it is idle', async () => {
    const { add, cluster, coordinatorId, end, nodeId, write } = await startStopping();
    const peers = cluster.broker(nodeId).peers!;
    const request = peers.request.bind(peers);
    peers.request = (toId, topic, ...rest) =>
      request(
        toId,
        toId !== coordinatorId && topic.startsWith('old-producers.') ? 'unknown' : topic,
        ...rest,
      );
    await cluster.stop(nodeId);
    await add([coordinatorId - 1]);
    await write(coordinatorId - 1);
    expect(await end(true)).toBe('NONE');
  });

  test('leaves a silent transaction open, and is no longer listed for its producer', async () => {
    const { add, cluster, connection, end, index, leaving, nodeId, write } = await startStopping();
    await add([index]);
    await write(index);
    await cluster.pass(SILENCE_MS / 2);
    const { client } = connection;
    client.send(MetadataRequest, 6, { topics: [] });
    await cluster.eventually(() => client.frames.length === client.sent);
    const { brokers } = decodeReply(MetadataResponse, 6, client.frames.at(-1)!);
    expect([brokers.some((broker) => broker.nodeId === nodeId), leaving.client.isClosed]).toEqual([
      false,
      false,
    ]);
    await cluster.stop(nodeId);
    expect(await end(true)).toBe('NONE');
  });
});

test('a repeated commit succeeds, also while its markers are being written', async () => {
  const { add, cluster, coordinatorId, end, write } = await start();
  await add(INDEXES);
  for (const index of INDEXES) await write(index);
  cluster.world.network.faults.delayMs = 2;
  for (let count = 0; count < 5; count++) expect(await end(true, coordinatorId)).toBe('NONE');
});

test('a leader that does not answer does not abort the transaction', async () => {
  const { add, cluster, coordinatorId, end, write } = await start();
  await add(INDEXES);
  for (const index of INDEXES) await write(index);
  cluster.crash(otherThan(coordinatorId));
  expect(await end(true)).toBe('NONE');
});

test.each([0, 2])('a commit of v%i may leave an added partition empty, as in Kafka', async (version) => {
  const { add, coordinatorId, end } = await start();
  await add([0]);
  expect(await end(true, coordinatorId, version)).toBe('NONE');
});

test('a client that has named its software may leave an added partition empty', async () => {
  const {
    add,
    cluster,
    connection: { client },
    identity,
  } = await start();
  await add([0]);
  client.send(ApiVersionsRequest, 3, { clientSoftwareName: 'sarama', clientSoftwareVersion: '1' });
  client.send(EndTxnRequest, 1, { ...identity, committed: true });
  await cluster.eventually(() => client.frames.length === 2);
  expect(errorName(decodeReply(EndTxnResponse, 1, client.frames[1]!).errorCode)).toBe('NONE');
});

test('a client whose batches are not those of KafkaJS gets the responses of Kafka', async () => {
  const { add, cluster, connection, coordinatorId, identity, tryWrite } = await start(1, {
    maxTimestamp: -1,
  });
  const { client } = connection;
  await add(INDEXES);
  expect(await tryWrite(otherThan(coordinatorId) - 1)).toBe('NOT_LEADER_OR_FOLLOWER');
  client.send(EndTxnRequest, 1, { ...identity, committed: true });
  await cluster.eventually(() => client.frames.length === 2);
  expect(errorName(decodeReply(EndTxnResponse, 1, client.frames[1]!).errorCode)).toBe('NONE');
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
