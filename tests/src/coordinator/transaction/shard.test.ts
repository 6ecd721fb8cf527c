import {
  addPartitions,
  type Decision,
  endTransaction,
  fence,
  initProducer,
} from '../../../../src/coordinator/transaction/decisions';
import { Ending } from '../../../../src/coordinator/transaction/ending';
import { transactionRecord, transactionTombstone } from '../../../../src/coordinator/transaction/records';
import { TransactionShard } from '../../../../src/coordinator/transaction/shard';
import { completed, isPrepared } from '../../../../src/coordinator/transaction/transaction';
import type { Outcome } from '../../../../src/replicated/machine';
import type { SeededRandom } from '../../../sim/random';
import { Lifetime, Scheduler, simulatedMonotonicClock } from '../../../sim/scheduler';
import { MachineReplicas } from '../../replicated/machine-replicas';

const ids = ['a', 'b', 'c'];
const clock = simulatedMonotonicClock(new Scheduler(), new Lifetime());
const partitions = ['t', 'u'].flatMap((topic) => [0, 1].map((partition) => ({ topic, partition })));

function decided(
  { transactions }: TransactionShard,
  transactionalId: string,
  random: SeededRandom,
  nowMs: number,
): Decision {
  const present = transactions.get(transactionalId);
  const context = { nowMs, freshProducerId: random.below(1_000), transactionVersion: 2 };
  const timeoutMs = 1_000 + random.below(9);
  if (present === undefined || random.chance(0.1)) {
    return initProducer(present, { transactionalId, timeoutMs, present: null }, context);
  }
  const { producerEpoch, producerId, state } = present;
  const producer = { transactionalId, producerId, producerEpoch, transactionVersion: 2 };
  if (isPrepared(present)) return { kind: 'step', next: completed(present, nowMs) };
  if (state === 'Ongoing' && random.chance(0.1)) return fence(present, context);
  if (random.chance(0.5))
    return endTransaction(present, { ...producer, isCommit: random.chance(0.7) }, context);
  return addPartitions(present, { ...producer, partitions: [random.pick(partitions)] }, context);
}

function operation(
  shard: TransactionShard,
  random: SeededRandom,
  nowMs: number,
): Omit<Outcome<unknown>, 'response'> {
  const transactionalId = random.pick(ids);
  if (random.chance(0.05)) return { records: [transactionTombstone(transactionalId)] };
  const decision = decided(shard, transactionalId, random, nowMs);
  if (decision.kind !== 'step') return { records: [] };
  const { next } = decision;
  // The coordinator keeps its decision as it is; the other replicas read it from the log.
  return {
    records: [transactionRecord(next, 2)],
    apply: () => {
      shard.take(next, nowMs);
      if (isPrepared(next)) shard.endings.set(transactionalId, new Ending(next, clock));
      else shard.endings.delete(transactionalId);
    },
  };
}

// Only the coordinator knows the last epoch: see `Transaction`.
const stateOf = ({ transactions }: TransactionShard) =>
  [...transactions.values()].map((transaction) => [
    transaction.transactionalId,
    { ...transaction, lastProducerEpoch: 0 },
  ]);

/** What a coordinator has under way. */
const extraCount = (shard: TransactionShard): number =>
  shard.endings.size + shard.timedOut(Number.POSITIVE_INFINITY).length;

// The next coordinator commits or aborts by its own copy: a transaction that it knows from a lost decision, or with
// another start or timeout, ends in another way than its client was told.
test.each([1, 2, 3])('all replicas have the transactions of the committed log (seed %i)', (seed) => {
  const replicas = new MachineReplicas(seed, {
    newMachine: () => new TransactionShard(),
    stateOf,
    extraCount,
    operation,
  });
  replicas.run(10);
  expect(Math.min(replicas.lostCount, replicas.keptCount)).toBeGreaterThan(10);
});
