/** How requests change a transaction (KIP-98, KIP-360, KIP-890), as pure functions. */
import { ErrorCode } from '../../../protocol';
import {
  hasPartition,
  isExhausted,
  isLastEpoch,
  isPrepared,
  NO_EPOCH,
  NO_PARTITIONS,
  NO_PRODUCER_ID,
  nextEpoch,
  prepared,
  step,
  type Transaction,
  withPartitions,
} from './transaction';
import type { AddPartitions, EndTransaction, InitTransactionalProducer, ProducerIdentity } from './types';

export type Decision =
  /** No record is written. NONE: the transaction already has the requested state. */
  | { readonly kind: 'answer'; readonly errorCode: ErrorCode }
  | { readonly kind: 'step'; readonly next: Transaction }
  /** The caller must repeat the decision with a new producer id. */
  | { readonly kind: 'needs-producer-id' };

/** The inputs of a decision besides request and transaction. */
export interface DecisionContext {
  readonly nowMs: number;
  /** null until the caller has allocated one. */
  readonly freshProducerId: number | null;
  /** Level of `transaction.version` in the cluster, for transactions that the coordinator ends by itself. */
  readonly transactionVersion: number;
  /** See `IdFloors`. Clients may hold epochs of lower ids that the log does not know. */
  readonly producerIdFloor?: number | undefined;
}

const respond = (errorCode: ErrorCode): Decision => ({ kind: 'answer', errorCode });
const needsProducerId: Decision = { kind: 'needs-producer-id' };

/** InitProducerId. A step to PrepareAbort aborts the open transaction of the previous producer. */
export function initProducer(
  transaction: Transaction | undefined,
  { transactionalId, timeoutMs, present }: InitTransactionalProducer,
  context: DecisionContext,
): Decision {
  const { freshProducerId, nowMs } = context;
  const begun = {
    state: 'Empty',
    partitions: NO_PARTITIONS,
    startMs: -1,
    updatedMs: nowMs,
    timeoutMs,
  } as const;
  if (transaction === undefined) {
    if (freshProducerId === null) return needsProducerId;
    const producer = { producerId: freshProducerId, producerEpoch: 0, previousProducerId: freshProducerId };
    const none = { nextProducerId: NO_PRODUCER_ID, lastProducerEpoch: NO_EPOCH, transactionVersion: 0 };
    return { kind: 'step', next: { transactionalId, ...producer, ...none, ...begun } };
  }
  if (isPrepared(transaction)) return respond(ErrorCode.CONCURRENT_TRANSACTIONS);
  if (present !== null && !isKnown(transaction, present)) return respond(ErrorCode.PRODUCER_FENCED);
  if (transaction.state === 'Ongoing') return fence(transaction, context);
  const { producerEpoch, lastProducerEpoch } = transaction;
  const isRestored = present === null && transaction.producerId < (context.producerIdFloor ?? 0);
  if (
    isRestored ||
    (isExhausted(producerEpoch) && (present === null || present.producerEpoch === producerEpoch))
  ) {
    if (freshProducerId === null) return needsProducerId;
    const kept = present === null ? NO_EPOCH : producerEpoch;
    const producer = { producerId: freshProducerId, producerEpoch: 0, lastProducerEpoch: kept };
    return { kind: 'step', next: step(transaction, { ...begun, ...producer }) };
  }
  if (present !== null && present.producerEpoch !== producerEpoch) {
    // The client repeats its request, because it did not get the response.
    if (present.producerEpoch !== lastProducerEpoch) return respond(ErrorCode.PRODUCER_FENCED);
    return { kind: 'step', next: step(transaction, begun) };
  }
  const kept = present === null ? NO_EPOCH : producerEpoch;
  const producer = { producerEpoch: producerEpoch + 1, lastProducerEpoch: kept };
  return { kind: 'step', next: step(transaction, { ...begun, ...producer }) };
}

function isKnown({ producerId, previousProducerId }: Transaction, present: ProducerIdentity): boolean {
  return (
    present.producerId === producerId ||
    (present.producerId === previousProducerId && isExhausted(present.producerEpoch))
  );
}

/** Aborts an open transaction after a timeout or for a new producer. Its old producer is fenced. */
export function fence(
  transaction: Transaction,
  { freshProducerId, nowMs, transactionVersion }: DecisionContext,
): Decision {
  const { producerEpoch } = transaction;
  const bumped = nextEpoch(producerEpoch);
  if (transactionVersion < 2) {
    const changes = { producerEpoch: bumped, lastProducerEpoch: NO_EPOCH, transactionVersion: 0 };
    return { kind: 'step', next: prepared(transaction, false, nowMs, changes) };
  }
  if (isExhausted(producerEpoch) && freshProducerId === null) return needsProducerId;
  const nextProducerId = isExhausted(producerEpoch) ? freshProducerId! : NO_PRODUCER_ID;
  const changes = {
    producerEpoch: bumped,
    lastProducerEpoch: producerEpoch,
    nextProducerId,
    transactionVersion,
  };
  return { kind: 'step', next: prepared(transaction, false, nowMs, changes) };
}

/** AddPartitionsToTxn. */
export function addPartitions(
  transaction: Transaction | undefined,
  { partitions, transactionVersion, ...producer }: AddPartitions,
  { nowMs }: DecisionContext,
): Decision {
  // Checked first: the producer may already use the id that it gets after this transaction.
  if (transaction !== undefined && isPrepared(transaction)) return respond(ErrorCode.CONCURRENT_TRANSACTIONS);
  const refused = checkProducer(transaction, producer);
  if (transaction === undefined || refused !== ErrorCode.NONE) return respond(refused);
  const isOpen = transaction.state === 'Ongoing';
  if (isOpen && partitions.every((one) => hasPartition(transaction.partitions, one))) {
    return respond(ErrorCode.NONE);
  }
  return {
    kind: 'step',
    next: step(transaction, {
      state: 'Ongoing',
      partitions: withPartitions(transaction.partitions, partitions),
      startMs: isOpen ? transaction.startMs : nowMs,
      updatedMs: nowMs,
      transactionVersion,
    }),
  };
}

/** AddPartitionsToTxn with `verifyOnly` (KIP-890): one error code per partition. */
export function verifyPartitions(
  transaction: Transaction | undefined,
  { partitions, ...producer }: AddPartitions,
): readonly ErrorCode[] {
  let refused = checkProducer(transaction, producer);
  if (transaction === undefined) return partitions.map(() => refused);
  if (refused === ErrorCode.NONE && isPrepared(transaction)) refused = ErrorCode.CONCURRENT_TRANSACTIONS;
  return partitions.map((one) => {
    if (refused !== ErrorCode.NONE) return refused;
    return hasPartition(transaction.partitions, one) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE;
  });
}

function checkProducer(
  transaction: Transaction | undefined,
  { producerId, producerEpoch }: ProducerIdentity,
): ErrorCode {
  if (transaction === undefined || transaction.producerId !== producerId) {
    return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  }
  return transaction.producerEpoch === producerEpoch ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
}

/** EndTxn. */
export function endTransaction(
  transaction: Transaction | undefined,
  request: EndTransaction,
  context: DecisionContext,
): Decision {
  if (transaction === undefined) return respond(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  return request.transactionVersion >= 2
    ? endWithEpoch(transaction, request, context)
    : endPlainly(transaction, request, context);
}

/** A request that repeats the decision gets the response of the first one. */
const endAgain = ({ state }: Transaction, isCommit: boolean): Decision =>
  respond(
    state === (isCommit ? 'CompleteCommit' : 'CompleteAbort') ? ErrorCode.NONE : ErrorCode.INVALID_TXN_STATE,
  );

/** Transaction version 1: the epoch does not change, so a repeated request looks like a new one. */
function endPlainly(transaction: Transaction, request: EndTransaction, { nowMs }: DecisionContext): Decision {
  const refused = checkProducer(transaction, request);
  if (refused !== ErrorCode.NONE) return respond(refused);
  if (isPrepared(transaction)) return respond(ErrorCode.CONCURRENT_TRANSACTIONS);
  if (transaction.state !== 'Ongoing') return endAgain(transaction, request.isCommit);
  return {
    kind: 'step',
    next: prepared(transaction, request.isCommit, nowMs, { transactionVersion: 0 }),
  };
}

/**
 * Transaction version 2: each end moves the producer to its next epoch, or to a new id when its epochs are
 * exhausted. A request with the previous epoch is a repetition. A client that does not know whether its
 * transaction was begun may abort a transaction that does not exist.
 */
function endWithEpoch(transaction: Transaction, request: EndTransaction, context: DecisionContext): Decision {
  const { isCommit, producerEpoch, producerId, transactionVersion } = request;
  const { state } = transaction;
  // Decided and answered, markers not written yet: the producer may already end its next transaction.
  if (isPrepared(transaction)) return respond(ErrorCode.CONCURRENT_TRANSACTIONS);
  const isOverflown =
    transaction.previousProducerId === producerId &&
    isLastEpoch(producerEpoch) &&
    transaction.producerEpoch === 0;
  // An older client ends its transaction without a new epoch, so the next epoch does not show a repetition.
  const hasEpochs = transaction.transactionVersion >= 2;
  const isAgain = hasEpochs && (transaction.producerEpoch === producerEpoch + 1 || isOverflown);
  if (transaction.producerId !== producerId && !isOverflown) {
    return respond(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  }
  const isPresent = transaction.producerEpoch === producerEpoch;
  const isOpenOrNew = state === 'Ongoing' || state === 'Empty';
  if (!isPresent && (isOpenOrNew || !isAgain)) return respond(ErrorCode.PRODUCER_FENCED);
  if (!isOpenOrNew && isAgain) return endAgain(transaction, isCommit);
  if (state !== 'Ongoing' && isCommit) return respond(ErrorCode.INVALID_TXN_STATE);

  const isUsedUp = isExhausted(transaction.producerEpoch);
  if (isUsedUp && context.freshProducerId === null) return needsProducerId;
  const { nowMs, freshProducerId } = context;
  return {
    kind: 'step',
    next: prepared(transaction, isCommit, nowMs, {
      producerEpoch: nextEpoch(transaction.producerEpoch),
      lastProducerEpoch: transaction.producerEpoch,
      nextProducerId: isUsedUp ? freshProducerId! : NO_PRODUCER_ID,
      startMs: state === 'Ongoing' ? transaction.startMs : nowMs,
      transactionVersion,
    }),
  };
}
