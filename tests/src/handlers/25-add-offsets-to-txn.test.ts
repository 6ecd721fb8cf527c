import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  coordinatorPartition,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
} from '../../../protocol';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { TransactionalWriter } from '../../support/transactions';

// A producer may send this before any client has looked up the group's coordinator. The offsets topic must
// then be created first, or the transaction would lose its offsets.
test("every version adds the group's partition of __consumer_offsets to the transaction", async () => {
  const broker = await startSimulatedBroker({ 'offsets.topic.num.partitions': '3' });
  await broker.request(FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'id', keyType: 1 });
  const { producerId, transactionalId } = await initialised(new TransactionalWriter(broker, 'id'));
  const add = async (version: number, producerEpoch: number) => {
    const body = { transactionalId, producerId, producerEpoch, groupId: 'g' };
    return errorName(
      (await broker.request(AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, version, body)).errorCode,
    );
  };
  for (const version of servedVersions(25)) expect(await add(version, 0)).toBe('NONE');
  expect(await add(1, 5)).toBe('INVALID_PRODUCER_EPOCH');
  expect(await add(2, 5)).toBe('PRODUCER_FENCED');

  const { transactionStates } = await broker.request(
    DescribeTransactionsRequest,
    DescribeTransactionsResponse,
    0,
    { transactionalIds: ['id'] },
  );
  const partition = coordinatorPartition('g', 3);
  expect(transactionStates[0]!.topics).toEqual([{ topic: '__consumer_offsets', partitions: [partition] }]);
});

async function initialised(writer: TransactionalWriter): Promise<TransactionalWriter> {
  expect(await writer.init()).toBe('NONE');
  return writer;
}
