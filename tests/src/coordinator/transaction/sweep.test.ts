import { initProducer } from '../../../../src/coordinator/transaction/decisions';
import { transactionRecord } from '../../../../src/coordinator/transaction/records';
import { TransactionShard } from '../../../../src/coordinator/transaction/shard';
import { expireTransactionalIds } from '../../../../src/coordinator/transaction/sweep';
import type { Transaction } from '../../../../src/coordinator/transaction/transaction';
import { PartitionWorld } from '../../../support/partition-world';
import { runtimeOn } from '../../replicated/machine-replicas';

// Ids are deleted by one operation after the other. Those that are in use stand between the others.
test('one sweep deletes all unused transactional ids, a few at a time', () => {
  const world = new PartitionWorld();
  const runtime = runtimeOn(new TransactionShard(), world.create(), world.machine.host);
  world.until(() => runtime.isReady);
  const write = (transactionalId: string, changes: Partial<Transaction>): void =>
    runtime.operate(
      (_shard, nowMs) => {
        const context = { nowMs: nowMs - 1_000, freshProducerId: 1, transactionVersion: 2 };
        const decision = initProducer(undefined, { transactionalId, timeoutMs: 1, present: null }, context);
        if (decision.kind !== 'step') throw new Error(decision.kind);
        return { records: [transactionRecord({ ...decision.next, ...changes }, 2)], response: null };
      },
      ({ refused }) => expect(refused).toBeNull(),
    );
  const begin = (transactionalId: string, ...steps: Partial<Transaction>[]): void => {
    for (const changes of [{}, ...steps]) write(transactionalId, changes);
  };
  const aborted = [{ state: 'PrepareAbort' }, { state: 'CompleteAbort' }] as const;
  // The wall clock has gone back since this id was used. It must not hide the ids behind it.
  begin('unused-99', { updatedMs: Number.MAX_SAFE_INTEGER });
  for (let at = 0; at < 10; at++) {
    begin(`unused-${at}`, ...(at % 2 === 0 ? [] : aborted));
    if (at % 4 === 0) begin(`open-${at}`, { state: 'Ongoing' });
    if (at % 4 === 1) begin(`new-${at}`, { updatedMs: world.machine.host.brokerTime.nowMs() });
  }
  world.pass(100);
  expireTransactionalIds(runtime, 1_000, 400);
  world.pass(500);
  const ids = Array.from(runtime.machine.transactions.values(), ({ transactionalId }) => transactionalId);
  expect(ids.sort()).toEqual(['new-1', 'new-5', 'new-9', 'open-0', 'open-4', 'open-8', 'unused-99']);
});
