import { ErrorCode } from '../../../../protocol';
import { initProducer } from '../../../../src/coordinator/transaction/decisions';
import { listTransactions } from '../../../../src/coordinator/transaction/descriptions';
import { TransactionShard } from '../../../../src/coordinator/transaction/shard';

const ALL = { states: [], producerIds: [], durationMs: -1 };
const ids = Array.from({ length: 1_000 }, (_, at) => `sink-${at}`);

function filled() {
  const machine = new TransactionShard();
  for (const transactionalId of ids) {
    const context = { nowMs: 0, freshProducerId: 1, transactionVersion: 2 };
    const decision = initProducer(undefined, { transactionalId, timeoutMs: 1, present: null }, context);
    if (decision.kind === 'step') machine.transactions.set(decision.next);
  }
  return { isReady: true, machine };
}

test('a long list comes in pages, and has each id once although ids are used in between', () => {
  const shard = filled();
  const { transactions } = shard.machine;
  const pages: string[][] = [];
  for (const page of listTransactions([shard], ALL, 0)) {
    pages.push(page.transactions.map(({ transactionalId }) => transactionalId));
    transactions.set(transactions.get(ids[0]!)!);
    transactions.set({ ...transactions.get(ids.at(-1)!)!, state: 'Ongoing' });
  }
  expect(pages).toHaveLength(3);
  expect(pages.flat()).toEqual(ids);
});

test('a list ends with an error if a later partition has lost its leader meanwhile', () => {
  const later = { isReady: true, machine: new TransactionShard() };
  const pages = listTransactions([filled(), later], ALL, 0);
  pages.next();
  later.isReady = false;
  expect([...pages].at(-1)).toEqual({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, transactions: [] });
});
