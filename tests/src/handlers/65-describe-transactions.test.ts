import { DescribeTransactionsRequest, DescribeTransactionsResponse, ErrorCode } from '../../../protocol';
import { createTopic } from '../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../support/transactions';

test('returns state, producer and partitions of each transactional id, in the order of the request', async () => {
  const broker = await startTransactionBroker();
  await createTopic(broker, 't', { partitions: 2 });
  const idle = new TransactionalWriter(broker, 'idle');
  await idle.init();
  const busy = new TransactionalWriter(broker, 'busy', { timeoutMs: 5_000 });
  await busy.init();
  await busy.write('t', 'a', 1);
  const { transactionStates } = await broker.request(
    DescribeTransactionsRequest,
    DescribeTransactionsResponse,
    0,
    { transactionalIds: ['busy', 'nobody', 'idle', ''] },
  );
  const nothing = {
    transactionState: '',
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0,
    producerId: 0,
    producerEpoch: 0,
    topics: [],
  };
  expect(transactionStates).toEqual([
    {
      errorCode: 0,
      transactionalId: 'busy',
      transactionState: 'Ongoing',
      transactionTimeoutMs: 5_000,
      transactionStartTimeMs: expect.any(Number),
      producerId: busy.producerId,
      producerEpoch: 0,
      topics: [{ topic: 't', partitions: [1] }],
    },
    { ...nothing, errorCode: ErrorCode.TRANSACTIONAL_ID_NOT_FOUND, transactionalId: 'nobody' },
    {
      errorCode: 0,
      transactionalId: 'idle',
      transactionState: 'Empty',
      transactionTimeoutMs: 60_000,
      transactionStartTimeMs: -1,
      producerId: idle.producerId,
      producerEpoch: 0,
      topics: [],
    },
    { ...nothing, errorCode: ErrorCode.INVALID_REQUEST, transactionalId: '' },
  ]);
});
