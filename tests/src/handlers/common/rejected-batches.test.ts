import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../../protocol';
import {
  FORGOTTEN_MS,
  GIVEN_UP_MS,
  REJECTIONS_MAX,
  RejectedBatches,
  SETTLED_MS,
} from '../../../../src/handlers/common/rejected-batches';
import type { MonotonicClock } from '../../../../src/host/host';
import { decodeReply, elapse, MemoryClient } from '../../../support/memory-client';
import { MovingCluster } from '../../../support/moving-cluster';
import { startSimulatedBroker } from '../../../support/simulated-broker';
import { batch, createTopic, fetchFrom, produceTo, texts } from '../../../support/topics';

const LAST_SEQUENCE = 2 ** 31 - 1;
const RETRY = 'NOT_ENOUGH_REPLICAS';

describe('the rule', () => {
  function table(hasOtherBrokers: boolean) {
    const time = { ms: 0 };
    const rejections = new RejectedBatches(
      { nowMs: () => time.ms } as MonotonicClock,
      () => hasOtherBrokers,
      () => false,
    );
    const batchAt = (baseSequence: number, others = {}) => ({
      topic: 't',
      index: 0,
      producerId: 7,
      producerEpoch: 0,
      baseSequence,
      recordCount: 1,
      ...others,
    });
    const reject = (sequence: number, others = {}, errorCode: number = ErrorCode.KAFKA_STORAGE_ERROR): void =>
      rejections.rejected(batchAt(sequence, others), errorCode);
    /** Does what the handler does with a batch that nothing else rejects. */
    const isAccepted = (sequence: number, others = {}): boolean => {
      const mayBegin = rejections.mayBegin(batchAt(sequence, others), time.ms);
      if (mayBegin) rejections.acknowledged(batchAt(sequence, others));
      else reject(sequence, others, ErrorCode[RETRY]);
      return mayBegin;
    };
    return { isAccepted, reject, rejections, time };
  }

  // `!n` gets a retriable error, `xn` a final one, `-n` is rejected by the rule, `+n` is accepted, and `wait` ends the grace.
  const histories = {
    'a new producer': '+0',
    'a retry from the first batch': '!0 -1 -2 +0',
    'a retry that fails again': '!0 -1 -2 !0 -1 -2 wait !0 -1 +0',
    'a later batch that is retried by itself': '!0 -1 -1 -1 +0',
    'a later batch that is slow to arrive': '!0 wait -1 -2 +0',
    'an expired producer': '!40 -45 +40',
    'a lower batch than the rejected one': '!45 !40 -45 +40',
    'a batch that is given up': '!0 -1 -2 wait +1',
    'the successor of a batch that is given up': '!0 -1 -2 wait !1 -2 -2 +1',
    'a first batch that fails for good': 'x0 x1 +2',
    'a retry that fails for good': '!0 -1 -2 x0 +1',
    'a later batch that fails for good': '!0 x1 -2 +0',
    'a sequence that wraps': `!${LAST_SEQUENCE} -0 -1 +${LAST_SEQUENCE}`,
  };
  const play = (history: string, hasOtherBrokers: boolean): string => {
    const { isAccepted, reject, time } = table(hasOtherBrokers);
    const steps = history.split(' ').map((step) => {
      const sequence = Number(step.slice(1));
      if (step === 'wait') time.ms += GIVEN_UP_MS;
      else if (step.startsWith('!')) reject(sequence);
      else if (step.startsWith('x')) reject(sequence, {}, ErrorCode.INVALID_RECORD);
      else return `${isAccepted(sequence) ? '+' : '-'}${sequence}`;
      return step;
    });
    return steps.join(' ');
  };

  test.each(Object.entries(histories))('%s: %s', (_name, history) => {
    expect([play(history, false), play(history, true)]).toEqual([history, history]);
  });

  test.each(['-1 -2 +0', '-40 -45 +40', '-1 !0 -1 +0'])(
    'another broker may have the first batch: %s',
    (history) => {
      expect(play(history, true)).toBe(history);
    },
  );

  test('a settled leader lets an expired producer continue at once, unless it has rejected a batch', () => {
    const { isAccepted, reject, time } = table(true);
    time.ms = SETTLED_MS;
    expect(isAccepted(40)).toBe(true);
    reject(50);
    expect([isAccepted(51), isAccepted(50)]).toEqual([false, true]);
  });

  test('a single broker accepts any sequence once the rejected batch is acknowledged', () => {
    expect(play('!0 +0 +40', false)).toBe('!0 +0 +40');
  });

  test.each([{ topic: 'u' }, { index: 1 }, { producerId: 8 }, { producerEpoch: 1 }])(
    'a rejection does not hold up %j',
    (others) => {
      const { isAccepted, reject } = table(false);
      reject(0);
      expect(isAccepted(1, others)).toBe(true);
    },
  );

  test.each([
    ['CORRUPT_MESSAGE', false],
    ['MESSAGE_TOO_LARGE', true],
    ['BROKER_NOT_AVAILABLE', false],
    ['UNKNOWN_PRODUCER_ID', false],
    ['OUT_OF_ORDER_SEQUENCE_NUMBER', false],
    ['INVALID_RECORD', true],
    ['TOPIC_AUTHORIZATION_FAILED', true],
  ] as const)('after %s, the next batch is accepted: %s', (name, expected) => {
    const { isAccepted, reject } = table(false);
    reject(0, {}, ErrorCode[name]);
    expect(isAccepted(1)).toBe(expected);
  });

  test('a full table loses no protection, lets every producer continue, and is dropped in the end', () => {
    const { isAccepted, reject, rejections, time } = table(false);
    const crowd = Array.from({ length: 2 * REJECTIONS_MAX }, (_, at) => ({ producerId: 100 + at }));
    for (const one of crowd) reject(40, one);
    expect(rejections.count).toBe(REJECTIONS_MAX);
    expect(crowd.filter((one) => isAccepted(41, one))).toEqual([]);
    let waiting = crowd;
    for (let round = 0; round < 3; round++) waiting = waiting.filter((one) => !isAccepted(40, one));
    expect(waiting).toEqual([]);

    for (const one of crowd) reject(50, one);
    time.ms += GIVEN_UP_MS;
    expect([isAccepted(40), isAccepted(40)]).toEqual([false, true]);
    time.ms += FORGOTTEN_MS;
    expect([isAccepted(50), rejections.count]).toEqual([true, 0]);
  });
});

const numbered = (baseSequence: number, producerId = 7): Buffer =>
  batch([`v${baseSequence}`], { producerId, producerEpoch: 0, baseSequence });

test('a first batch for a topic that does not exist yet is not overtaken', async () => {
  const broker = await startSimulatedBroker();
  const send = async (sequence: number) =>
    errorName((await produceTo(broker, 't', numbered(sequence))).errorCode);
  expect(await send(0)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  await createTopic(broker, 't');
  expect([await send(1), await send(0), await send(1)]).toEqual([RETRY, 'NONE', 'NONE']);
  expect(texts((await fetchFrom(broker, 't', 0)).records)).toEqual(['0:v0', '1:v1']);
});

test.each([
  ['apache-kafka-java', 2, RETRY],
  ['kafka-python', 2, RETRY],
  ['apache-kafka-java', 1, 'NONE'],
  ['aiokafka', 2, 'NONE'],
  [null, 2, 'NONE'],
])(
  'after a first batch from %s with %i records that is too large, the next one gets %s',
  async (name, count, expected) => {
    const broker = await startSimulatedBroker();
    await createTopic(broker, 't', { configs: { 'max.message.bytes': '200' } });
    if (name !== null)
      await broker.request(ApiVersionsRequest, ApiVersionsResponse, 3, {
        clientSoftwareName: name,
        clientSoftwareVersion: '1',
      });
    const send = async (records: Buffer) => errorName((await produceTo(broker, 't', records)).errorCode);
    const large = batch(Array(count).fill('x'.repeat(200)), {
      producerId: 7,
      producerEpoch: 0,
      baseSequence: 0,
    });
    expect([await send(large), await send(numbered(count))]).toEqual(['MESSAGE_TOO_LARGE', expected]);
    if (expected === 'NONE') return;
    await elapse(broker.world, GIVEN_UP_MS);
    expect(await send(numbered(count))).toBe('NONE');
  },
);

// OUT_OF_ORDER_SEQUENCE_NUMBER would make librdkafka abort the transaction.
test('all batches of a transaction that wait for a rejected one get a retriable error', async () => {
  const broker = await startSimulatedBroker();
  const transactionalId = 'x';
  const init = async () => {
    await broker.request(FindCoordinatorRequest, FindCoordinatorResponse, 3, {
      key: transactionalId,
      keyType: 1,
      coordinatorKeys: [],
    });
    await elapse(broker.world, 1_000);
    return broker.request(InitProducerIdRequest, InitProducerIdResponse, 4, {
      transactionalId,
      transactionTimeoutMs: 60_000,
    });
  };
  const { errorCode, producerEpoch, producerId } = await init();
  expect(errorCode).toBe(ErrorCode.NONE);
  const send = async (baseSequence: number) => {
    const records = batch(['a'], { producerId, producerEpoch, baseSequence, isTransactional: true });
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    const body = { transactionalId, acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await broker.request(ProduceRequest, ProduceResponse, 9, body);
    return errorName(responses[0]!.partitionResponses[0]!.errorCode);
  };
  expect(await send(0)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  await createTopic(broker, 't');
  await broker.request(AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, 3, {
    transactions: [],
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: 't', partitions: [0] }],
  });
  const errors = [];
  for (const sequence of [1, 2, 0, 1, 2]) errors.push(await send(sequence));
  expect(errors).toEqual([RETRY, RETRY, 'NONE', 'NONE', 'NONE']);
});

describe('in a cluster', () => {
  let cluster: MovingCluster;
  beforeAll(async () => {
    cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });
    await cluster.write('earlier');
  });

  const requestOf = (records: Buffer) => ({
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
  });
  const errorOf = ({ responses }: ProduceResponse) =>
    errorName(responses[0]!.partitionResponses[0]!.errorCode);
  const send = async (nodeId: number, records: Buffer, version = 9) =>
    errorOf(await cluster.request(nodeId, ProduceRequest, ProduceResponse, version, requestOf(records)));

  test('a first batch that another broker has rejected is not overtaken', async () => {
    expect([await send(2, numbered(0)), await send(1, numbered(1))]).toEqual([
      'NOT_LEADER_OR_FOLLOWER',
      RETRY,
    ]);
    expect([await send(1, numbered(0)), await send(1, numbered(1))]).toEqual(['NONE', 'NONE']);
  });

  test('a producer whose state has expired continues with its first retry', async () => {
    expect([await send(1, numbered(40, 8)), await send(1, numbered(40, 8))]).toEqual([RETRY, 'NONE']);
  });

  test('KafkaJS, whose retry may go to another partition, waits only for a batch that was rejected', async () => {
    // Its batches have the leader epoch 0.
    const ofKafkaJs = (records: Buffer): Buffer => records.fill(0, 12, 16);
    expect(await send(1, ofKafkaJs(numbered(40, 20)), 7)).toBe('NONE');
    const damaged = ofKafkaJs(numbered(0, 22));
    damaged[damaged.length - 1]! ^= 1;
    expect([await send(1, damaged, 7), await send(1, ofKafkaJs(numbered(1, 22)), 7)]).toEqual([
      'CORRUPT_MESSAGE',
      RETRY,
    ]);
  });

  test.each([4, 7, 8])(
    'with Produce v%i, another client cannot overtake a batch at another broker',
    async (version) => {
      expect(await send(1, numbered(1, 30 + version), version)).toBe(RETRY);
    },
  );

  test('an expired producer needs a retry only while the leader is new', async () => {
    await cluster.pass(SETTLED_MS);
    expect(await send(1, numbered(40, 10))).toBe('NONE');
    // A transfer needs a target that has this batch too.
    await cluster.pass(100);
    for (const [from, to] of [
      [1, 3],
      [3, 1],
    ] as const) {
      expect(cluster.replicaOn(from)!.transferLeadership(to)).toBe(true);
      await cluster.eventually(() => cluster.replicaOn(to)!.isLeader);
      await cluster.pass(100);
    }
    const known = await send(1, numbered(41, 10));
    expect([known, await send(1, numbered(0, 11)), await send(1, numbered(40, 12))]).toEqual([
      'NONE',
      'NONE',
      RETRY,
    ]);
  });

  test('a rejection counts while its response is held for a transfer that is then given up', async () => {
    // This batch would be accepted when it is retried, but for the one before it.
    expect(await send(1, numbered(1, 9))).toBe(RETRY);
    const leader = cluster.replicaOn(1)!;
    const client = await MemoryClient.connect(cluster.world, 9092, cluster.node(1).machine.address);
    await cluster.pass(1_000);
    // The transfer waits for a batch that its target never gets.
    cluster.cut(1, [2]);
    const other = await MemoryClient.connect(cluster.world, 9092, cluster.node(1).machine.address);
    other.send(ProduceRequest, 9, requestOf(batch(['unsent'])));
    cluster.world.scheduler.runUntil(() => leader.endOffset > leader.highWatermark, 100_000);
    expect(leader.transferLeadership(2)).toBe(true);
    await cluster.pass(100);
    expect(leader.isHandingOver).toBe(true);
    client.send(ProduceRequest, 9, requestOf(numbered(0, 9)));
    await cluster.eventually(() => !leader.isHandingOver);
    expect(leader.isLeader).toBe(true);
    client.send(ProduceRequest, 9, requestOf(numbered(1, 9)));
    await cluster.eventually(() => client.frames.length === 2);
    const errors = client.frames.map((frame) => errorOf(decodeReply(ProduceResponse, 9, frame)));
    expect(errors).toEqual(['NOT_LEADER_OR_FOLLOWER', RETRY]);
  });
});
