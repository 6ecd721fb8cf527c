/** Transactional producers that outlive a test's `reset` or `restore` of the data. */
import { ErrorCode } from '../../../protocol';
import type { TransactionalProducer } from '../../host/id-floors';
import type { Decision, DecisionContext } from './decisions';
import {
  completed,
  isPrepared,
  NO_EPOCH,
  NO_PARTITIONS,
  NO_PRODUCER_ID,
  nextEpoch,
  prepared,
  type Transaction,
} from './transaction';

/** What the producer holds once it has the response to this step. */
export function heldBy(transaction: Transaction): TransactionalProducer {
  const { producerId, producerEpoch, state, timeoutMs } = isPrepared(transaction)
    ? completed(transaction, 0)
    : transaction;
  return { producerId, producerEpoch, timeoutMs, hasOpenTransaction: state === 'Ongoing' };
}

/**
 * The next step towards the survivor's id and epoch. No transaction spans the replacement of the data, because
 * it could commit with some of its records missing: one that is open in the new data is aborted, and a producer
 * that was inside one is fenced, as after a timeout.
 */
export function adoptSurvivor(
  stored: Transaction | undefined,
  transactionalId: string,
  { hasOpenTransaction, producerEpoch, producerId, timeoutMs }: TransactionalProducer,
  { nowMs }: DecisionContext,
): Decision {
  if (stored !== undefined && isPrepared(stored))
    return { kind: 'answer', errorCode: ErrorCode.CONCURRENT_TRANSACTIONS };
  // Without a new epoch, which the survivor may hold.
  if (stored?.state === 'Ongoing')
    return { kind: 'step', next: prepared(stored, false, nowMs, { transactionVersion: 0 }) };
  const next: Transaction = {
    transactionalId,
    producerId,
    producerEpoch: hasOpenTransaction ? nextEpoch(producerEpoch) : producerEpoch,
    previousProducerId: producerId,
    nextProducerId: NO_PRODUCER_ID,
    lastProducerEpoch: hasOpenTransaction ? producerEpoch : NO_EPOCH,
    timeoutMs,
    state: 'Empty',
    partitions: NO_PARTITIONS,
    startMs: -1,
    updatedMs: nowMs,
    transactionVersion: 0,
  };
  return { kind: 'step', next };
}
