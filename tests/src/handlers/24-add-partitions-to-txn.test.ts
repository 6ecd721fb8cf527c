import { AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, errorName } from '../../../protocol';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../support/transactions';

let broker: SimulatedBroker;
let writer: TransactionalWriter;
beforeAll(async () => {
  broker = await startTransactionBroker();
  await createTopic(broker, 't', { partitions: 2 });
  writer = new TransactionalWriter(broker, 'id', { version: 1 });
  await writer.init();
});

type Topics = readonly { readonly name: string; readonly partitions: readonly number[] }[];

/** `topic-partition error` of each, in order. */
async function add(
  version: number,
  topics: Topics,
  rest: { verifyOnly?: boolean; producerEpoch?: number } = {},
) {
  const { producerEpoch, producerId, transactionalId } = { ...writer, ...rest };
  const body =
    version >= 4
      ? { transactions: [{ transactionalId, producerId, producerEpoch, topics, ...rest }] }
      : {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producerId,
          v3AndBelowProducerEpoch: producerEpoch,
          v3AndBelowTopics: topics,
        };
  const response = await broker.request(AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, version, body);
  const results =
    version >= 4 ? response.resultsByTransaction[0]!.topicResults : response.resultsByTopicV3AndBelow;
  return results.flatMap(({ name, resultsByPartition }) =>
    resultsByPartition.map((one) => `${name}-${one.partitionIndex} ${errorName(one.partitionErrorCode)}`),
  );
}

test('every version adds partitions, and accepts them again', async () => {
  for (const version of servedVersions(24)) {
    expect(await add(version, [{ name: 't', partitions: [0, 1] }])).toEqual(['t-0 NONE', 't-1 NONE']);
  }
});

test('adds all partitions or none', async () => {
  const topics = [
    { name: 't', partitions: [0, 7] },
    { name: 'nope', partitions: [0] },
  ];
  expect(await add(3, topics)).toEqual([
    't-0 OPERATION_NOT_ATTEMPTED',
    't-7 UNKNOWN_TOPIC_OR_PARTITION',
    'nope-0 UNKNOWN_TOPIC_OR_PARTITION',
  ]);
});

test('a producer with another epoch is fenced; the error depends on the version', async () => {
  const topics = [{ name: 't', partitions: [0] }];
  expect(await add(1, topics, { producerEpoch: 9 })).toEqual(['t-0 INVALID_PRODUCER_EPOCH']);
  expect(await add(2, topics, { producerEpoch: 9 })).toEqual(['t-0 PRODUCER_FENCED']);
});

test('verifyOnly checks partitions without adding them', async () => {
  await createTopic(broker, 'u');
  const requested = [
    { name: 't', partitions: [0] },
    { name: 'u', partitions: [0] },
  ];
  for (let times = 0; times < 2; times++) {
    expect(await add(4, requested, { verifyOnly: true })).toEqual(['t-0 NONE', 'u-0 TRANSACTION_ABORTABLE']);
  }
  expect(await add(5, requested, { verifyOnly: true, producerEpoch: 9 })).toEqual([
    't-0 PRODUCER_FENCED',
    'u-0 PRODUCER_FENCED',
  ]);
});

test('an unknown transactional id is INVALID_PRODUCER_ID_MAPPING', async () => {
  const response = await broker.request(AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, 3, {
    v3AndBelowTransactionalId: 'stranger',
    v3AndBelowProducerId: writer.producerId,
    v3AndBelowProducerEpoch: 0,
    v3AndBelowTopics: [{ name: 't', partitions: [0] }],
  });
  const [result] = response.resultsByTopicV3AndBelow[0]!.resultsByPartition;
  expect(errorName(result!.partitionErrorCode)).toBe('INVALID_PRODUCER_ID_MAPPING');
});
