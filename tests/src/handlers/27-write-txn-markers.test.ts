import { errorName, WriteTxnMarkersRequest, WriteTxnMarkersResponse } from '../../../protocol';
import type { SimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';
import { committedValues, startTransactionBroker, TransactionalWriter } from '../../support/transactions';

let broker: SimulatedBroker;
let writer: TransactionalWriter;
beforeEach(async () => {
  broker = await startTransactionBroker();
  await createTopic(broker, 't');
  writer = new TransactionalWriter(broker, 'id', { version: 1 });
  await writer.init();
});

async function mark(
  rest: {
    readonly producerEpoch?: number;
    readonly coordinatorEpoch?: number;
    readonly transactionVersion?: number;
  },
  partitionIndexes: readonly number[] = [0],
) {
  const { producerEpoch, producerId } = writer;
  const topics = [{ name: 't', partitionIndexes }];
  const marker = {
    producerId,
    producerEpoch,
    coordinatorEpoch: 1,
    transactionResult: false,
    topics,
    ...rest,
  };
  const version = rest.transactionVersion === undefined ? 1 : 2;
  const { markers } = await broker.request(WriteTxnMarkersRequest, WriteTxnMarkersResponse, version, {
    markers: [marker],
  });
  return markers[0]!.topics[0]!.partitions.map(({ errorCode }) => errorName(errorCode));
}

test('an administrator can abort a hanging transaction', async () => {
  await writer.write('t', 'a b');
  expect(await committedValues(broker, 't')).toBe(' | 0');
  expect(await mark({ coordinatorEpoch: 0 }, [0, 5])).toEqual(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION']);
  expect(await committedValues(broker, 't')).toBe(' | 3');
});

test('refuses markers with an older coordinator or producer epoch', async () => {
  await writer.write('t', 'a');
  expect(await mark({ coordinatorEpoch: 5 })).toEqual(['NONE']);
  expect(await mark({ coordinatorEpoch: 4 })).toEqual(['TRANSACTION_COORDINATOR_FENCED']);
  expect(await mark({ coordinatorEpoch: 5, producerEpoch: -1 })).toEqual(['INVALID_PRODUCER_EPOCH']);
});

// In transaction version 2 the marker's epoch is above the transaction's: with the same epoch a late marker
// could end the producer's next transaction.
test('with transaction version 2 the marker has a higher epoch, and can be repeated', async () => {
  await writer.write('t', 'a');
  expect(await mark({ transactionVersion: 2 })).toEqual(['INVALID_PRODUCER_EPOCH']);
  for (let times = 0; times < 2; times++) {
    expect(await mark({ transactionVersion: 2, producerEpoch: 1 })).toEqual(['NONE']);
  }
});
